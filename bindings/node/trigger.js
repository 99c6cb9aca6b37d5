// SPDX-License-Identifier: Apache-2.0
// The consumer of a trigger. blx_trigger_run() runs on a thread of the addon, and the handler here.
'use strict';
const {addon, start} = require('./addon');
const {eventOf} = require('./results');
const {finish, onAbort} = require('./waiting');

/** Resolves when the run ends by itself. signal lets the handler finish, and closing does not. */
async function runTrigger(args, handler, signal, closing) {
  signal?.throwIfAborted();
  let failure;
  const answer = (isHandled) => addon.answer({id: run.id, isHandled});
  const run = start('trigger', args, async (event) => {
    try {
      await handler(eventOf(event));
      answer(true);
    } catch (reason) {
      failure = {reason};
      answer(false);
    }
  });
  const forget = onAbort(closing, () => answer(false));
  try {
    await finish(run, [signal, closing]);
  } catch (error) {
    const isAborted = signal?.aborted && error.code === 'BLX_ECANCELED';
    throw failure ? failure.reason : isAborted ? signal.reason : error;
  } finally {
    forget();
  }
}

module.exports = {runTrigger};
