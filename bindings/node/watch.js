// SPDX-License-Identifier: Apache-2.0
'use strict';
const {addon, constants} = require('./addon');
const {duration} = require('./arguments');
const {BlixardError} = require('./error');
const {Handle} = require('./handle');
const {eventOf} = require('./results');
const {TIMER_MAX_MS, Poll} = require('./waiting');

/** Waits for its descriptor, so that it occupies no thread. */
class Watch extends Handle {
  #poll;
  #waiters = new Set();
  #wake = () => this.#waiters.forEach((wake) => wake());

  constructor(opened, client) {
    super(opened, false, client);
    this.#poll = new Poll(opened.record, this.#wake);
  }

  async next(timeoutMs = Infinity) {
    const deadline = performance.now() + duration(timeoutMs);
    for (;;) {
      const {error, result: event} = addon.nextEvent({watch: this.handle});
      if (event?.kind === constants.BLX_EVENT_COMPACTED) {
        throw new BlixardError(constants.BLX_ECOMPACTED, {revision: event.revision});
      }
      if (event) {
        return eventOf(event);
      }
      if (error.code !== constants.BLX_ETIMEOUT || performance.now() >= deadline) {
        throw new BlixardError(error.code, error);
      }
      await this.#wait(deadline - performance.now());
    }
  }

  /** Also returns after that time, at close(), and when another waiter returns. */
  #wait(ms) {
    this.#poll.arm();
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        this.#waiters.delete(wake);
        resolve();
      };
      const timer = setTimeout(this.#wake, Math.min(ms, TIMER_MAX_MS));
      this.#waiters.add(wake);
    });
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
    this.#wake();
    return super.close();
  }
}

module.exports = {Watch};
