// SPDX-License-Identifier: Apache-2.0
'use strict';
const {C, constants, struct, copyEvent} = require('./native');
const {duration} = require('./arguments');
const {BlixardError, checked} = require('./error');
const {Handle} = require('./handle');
const {Poll} = require('./waiting');

/** Waits for its descriptor in node's loop, so that it occupies no thread. */
class Watch extends Handle {
  #poll = new Poll();

  constructor(pointer, client) {
    super(pointer, C.blx_watch_free, client);
  }

  async next(timeoutMs = Infinity) {
    const deadline = performance.now() + duration(timeoutMs);
    for (;;) {
      const [event, error] = [struct('blx_event'), struct('blx_error')];
      const code = C.blx_watch_next(this.handle, 0, event, error);
      if (code === 0 && event.kind === constants.BLX_EVENT_COMPACTED) {
        throw new BlixardError(constants.BLX_ECOMPACTED, {revision: event.revision});
      }
      if (code === 0) {
        return copyEvent(event);
      }
      if (code !== constants.BLX_ETIMEOUT || performance.now() >= deadline) {
        throw new BlixardError(code, error);
      }
      await this.#poll.wait(checked(C.blx_watch_fd(this.handle)), deadline - performance.now());
    }
  }

  async *[Symbol.asyncIterator]() {
    try {
      for (;;) {
        yield await this.next();
      }
    } catch (error) {
      if (!this.isClosed) {
        throw error;
      }
    } finally {
      await this.close();
    }
  }

  close() {
    this.#poll.close();
    return super.close();
  }
}

module.exports = {Watch};
