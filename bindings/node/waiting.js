// SPDX-License-Identifier: Apache-2.0
// Waiting in node's loop, and ending waits.
'use strict';
const {addon, readers, start} = require('./addon');
const {BlixardError, resultOf} = require('./error');

const TIMER_MAX_MS = 2 ** 31 - 1;
const SHORT_CALLS_MAX = 4;

/** Calls the listener once if the signal is or gets aborted. Returns a function that undoes this. */
function onAbort(signal, listener) {
  if (signal?.aborted) {
    listener();
  }
  signal?.addEventListener('abort', listener, {once: true});
  return () => signal?.removeEventListener('abort', listener);
}

/** Lets a limited number of functions run at once. The others wait in order. */
class Lane {
  #width;
  #free;
  #waiting = new Set();

  constructor(width) {
    this.#width = this.#free = width;
  }

  get isIdle() {
    return this.#free === this.#width;
  }

  /** The signal ends the wait for a turn, but not the work. */
  async run(work, signal) {
    if (this.#free > 0) {
      this.#free--;
    } else {
      await this.#turn(signal);
    }
    try {
      return await work();
    } finally {
      const [next] = this.#waiting;
      this.#free += next ? 0 : 1;
      next?.();
    }
  }

  #turn(signal) {
    return new Promise((resolve, reject) => {
      const begin = () => {
        this.#waiting.delete(begin);
        forget();
        resolve();
      };
      this.#waiting.add(begin);
      const forget = onAbort(signal, () => {
        this.#waiting.delete(begin);
        reject(signal.reason);
      });
    });
  }
}

// Calls that block each take a thread. Each kind has its own limit, so that a release never waits
// for an acquisition.
const lanes = Object.fromEntries(['open', 'acquire', 'free'].map((name) => [name, new Lane(SHORT_CALLS_MAX)]));

/** Returns the result of a call that has started. The signals end its wait with BLX_ECANCELED. */
async function finish({id, answer}, signals) {
  const forgets = signals.map((signal) => onAbort(signal, () => addon.stop({id})));
  try {
    return resultOf(await answer);
  } finally {
    forgets.forEach((forget) => forget());
  }
}

function call(name, args, signals = []) {
  return finish(start(name, args), signals);
}

/** Calls the listener soon after the descriptor of a watch or a lock is readable, and maybe before.
 * That does not keep the process alive. */
class Poll {
  #record;
  #listener;

  constructor(record, listener) {
    [this.#record, this.#listener] = [record, listener];
  }

  /** For one call of the listener. */
  arm() {
    const code = addon.awaitReadable({record: this.#record});
    if (code < 0) {
      throw new BlixardError(code);
    }
    readers.set(this.#record, this.#listener);
  }

  /** A later handle may get the same record. */
  close() {
    if (readers.get(this.#record) === this.#listener) {
      readers.delete(this.#record);
    }
  }
}

module.exports = {TIMER_MAX_MS, Lane, Poll, call, finish, lanes, onAbort};
