// SPDX-License-Identifier: Apache-2.0
// The consumer of a trigger. blx_trigger_run() runs in a worker, and the handler here.
'use strict';
const {isMainThread} = require('worker_threads');
const {constants, struct} = require('./native');
const {alone} = require('./threads');
const {atExit, onAbort, withStopFd} = require('./waiting');

const EXIT_WAIT_MS = 15000; // an acknowledgement and a release, without a cluster

/** Resolves when the run ends by itself. signal lets the handler finish, and closing does not. */
async function runTrigger(client, name, pattern, handler, fields, signal, closing) {
  // koffi answers 0 for a callback whose worker is being terminated, and 0 acknowledges the event.
  // So the run must end first, and only the main thread is always told of its exit.
  if (!isMainThread) {
    throw new Error('blixard: trigger() works in the main thread only');
  }
  // The verdict is -1 while there is none. The worker resets an ACK, and a FAIL stays.
  // The state is 0 before the run, 1 during it, and 2 after it or instead of it.
  const shared = new Int32Array(new SharedArrayBuffer(8)).fill(-1, 0, 1);
  const [verdict, state] = [shared.subarray(0, 1), shared.subarray(1)];
  const answer = (value) => {
    Atomics.compareExchange(verdict, 0, -1, value);
    Atomics.notify(verdict, 0);
  };
  const refuse = () => {
    Atomics.store(verdict, 0, constants.BLX_TRIGGER_FAIL);
    Atomics.notify(verdict, 0);
  };
  let failure;
  const onEvent = async ({data, ...event}) => {
    try {
      if (!closing.aborted) {
        await handler({...event, data: data && Buffer.from(data)});
        answer(constants.BLX_TRIGGER_ACK);
      }
    } catch (reason) {
      failure = {reason};
      refuse();
    }
  };

  return withStopFd([signal, closing], async (fd) => {
    const onExit = () => {
      answer(constants.BLX_TRIGGER_FAIL);
      Atomics.compareExchange(state, 0, 0, 2);
      for (let waited = 0; waited < EXIT_WAIT_MS && Atomics.wait(state, 0, 1, 10) === 'timed-out';) {
        answer(constants.BLX_TRIGGER_FAIL);
        waited += 10;
      }
    };
    const forget = onAbort(closing, refuse);
    atExit.add(onExit);
    try {
      const opts = struct('blx_trigger_opts', {...fields, stop_fd: fd});
      await alone('trigger', 'blx_trigger_run', [shared, client, name, pattern, opts], onEvent);
    } catch (error) {
      const isAborted = signal?.aborted && error.code === 'BLX_ECANCELED';
      throw failure ? failure.reason : isAborted ? signal.reason : error;
    } finally {
      atExit.delete(onExit);
      forget();
    }
  });
}

module.exports = {runTrigger};
