// SPDX-License-Identifier: Apache-2.0
'use strict';
const {setMaxListeners} = require('events');
const {constants} = require('./native');
const {BlixardError} = require('./error');

function closedError(outcome) {
  return new BlixardError(constants.BLX_ECANCELED, {outcome, message: 'the handle is closed'});
}

/** Owns a pointer. It is freed once, after everything that depends on it. */
class Handle {
  #pointer;
  #free;
  #parent;
  #closing;
  #children = new Set();
  #calls = new Set();
  #ending = new AbortController();

  constructor(pointer, free, parent) {
    [this.#pointer, this.#free, this.#parent] = [pointer, free, parent];
    parent?.#children.add(this);
    setMaxListeners(0, this.#ending.signal);
  }

  get isClosed() {
    return this.#closing !== undefined;
  }

  get handle() {
    if (this.isClosed) {
      throw closedError();
    }
    return this.#pointer;
  }

  /** Runs work(pointer, signal), and keeps the pointer valid until that has settled. close() aborts
   * the signal, to end a wait without limit. */
  async use(work) {
    const result = work(this.handle, this.#ending.signal);
    this.#calls.add(result);
    try {
      return await result;
    } finally {
      this.#calls.delete(result);
    }
  }

  close() {
    if (!this.isClosed) {
      // First, because #end() runs the listeners of locks, which may call close() again.
      let follow;
      this.#closing = new Promise((resolve) => (follow = resolve));
      follow(this.#end());
    }
    return this.#closing;
  }

  async #end() {
    // The first round releases locks that a running call may wait for. The second one closes what
    // such a call has opened.
    const closeChildren = () => Promise.all([...this.#children].map((child) => child.close()));
    await closeChildren();
    if (this.#calls.size > 0) {
      this.#ending.abort(closedError(constants.BLX_OUTCOME_NOT_APPLIED));
    }
    await Promise.allSettled(this.#calls);
    await closeChildren();
    await this.#free(this.#pointer);
    this.#parent?.#children.delete(this);
  }
}

if (Symbol.asyncDispose) {
  Handle.prototype[Symbol.asyncDispose] = function dispose() {
    return this.close();
  };
}

module.exports = {Handle};
