// SPDX-License-Identifier: Apache-2.0
// Waiting in node's loop, and ending waits.
'use strict';
const {constants, library, koffi} = require('./native');
const {BlixardError} = require('./error');
const fs = require('fs');

const TIMER_MAX_MS = 2 ** 31 - 1;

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

/** Waits for a descriptor of the library to be readable, without a thread. */
class Poll {
  #handle;
  #waiters = new Set();

  #wake = () => {
    this.#handle?.stop();
    this.#waiters.forEach((wake) => wake());
  };

  /** Also returns after that time, at close(), and when another waiter returns. */
  wait(fd, ms) {
    if (this.#handle === undefined) {
      this.#handle = koffi.node.poll(fd, {readable: true}, this.#wake);
    } else {
      this.#handle.start({readable: true}, this.#wake);
    }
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

  close() {
    this.#wake();
    this.#handle?.close();
    this.#handle = undefined;
  }
}

const atExit = new Set();
// node waits for its workers before it exits, and cannot interrupt a call of C.
process.on('exit', () => atExit.forEach((end) => end()));

let eventfd;

/** Runs work(fd, stop). stop(), the signals and the exit make the stop_fd readable. */
async function withStopFd(signals, work) {
  eventfd ??= {open: library.func('int eventfd(uint32_t, int)'), close: library.func('int close(int)')};
  const fd = eventfd.open(0, 0o2000000); // EFD_CLOEXEC
  if (fd < 0) {
    throw new BlixardError(constants.BLX_EBUSY, {message: 'out of file descriptors'});
  }
  const stop = () => atExit.has(stop) && fs.writeSync(fd, new BigUint64Array([1n]));
  atExit.add(stop);
  const forgets = signals.map((signal) => onAbort(signal, stop));
  try {
    return await work(fd, stop);
  } finally {
    forgets.forEach((forget) => forget());
    atExit.delete(stop);
    eventfd.close(fd);
  }
}

module.exports = {TIMER_MAX_MS, Lane, Poll, atExit, onAbort, withStopFd};
