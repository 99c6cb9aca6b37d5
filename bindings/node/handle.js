// SPDX-License-Identifier: Apache-2.0
'use strict';
const {setMaxListeners} = require('events');
const {constants} = require('./addon');
const {BlixardError} = require('./error');
const {call, lanes} = require('./waiting');

function closedError(outcome) {
  return new BlixardError(constants.BLX_ECANCELED, {outcome, message: 'the handle is closed'});
}

/** Owns a pointer. It is freed once, after everything that depends on it, or at the end of this thread. */
class Handle {
  #pointer;
  #record;
  #blocks;
  #parent;
  #closing;
  #children = new Set();
  #calls = new Set();
  #ending = new AbortController();

  /** The first argument is the addon's result. blocks: the free takes a thread. */
  constructor({pointer, record}, blocks, parent) {
    [this.#pointer, this.#record, this.#blocks, this.#parent] = [pointer, record, blocks, parent];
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
    const free = () => call('free', {record: this.#record});
    await (this.#blocks ? lanes.free.run(free) : free());
    this.#parent?.#children.delete(this);
  }
}

if (Symbol.asyncDispose) {
  Handle.prototype[Symbol.asyncDispose] = function dispose() {
    return this.close();
  };
}

module.exports = {Handle};
