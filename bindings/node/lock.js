// SPDX-License-Identifier: Apache-2.0
// Locks and elections. The library acquires and renews them. Its call blocks, so a waiter first
// watches in node's loop until the lock is free, and only then takes a worker.
'use strict';
const {C, constants, struct, copyBytes, copyText, koffi} = require('./native');
const {duration, milliseconds, optionalText} = require('./arguments');
const {BlixardError, checked} = require('./error');
const {Handle} = require('./handle');
const {block, lanes, request} = require('./threads');
const {TIMER_MAX_MS, Lane, onAbort, withStopFd} = require('./waiting');
const {Watch} = require('./watch');

const ATTEMPT_MS = 5000;
const LOST_RACE_CHECK_MS = 100;
const RECHECK_MS = 10000; // a watch does not report that the cluster is lost
const NOT_APPLIED = constants.BLX_OUTCOME_NOT_APPLIED;

class Lock extends Handle {
  #ended = new AbortController();
  #poll;

  constructor(pointer, client) {
    super(pointer, (lock) => lanes.free.run(() => block('blx_lock_free', lock)), client);
    this.fence = BigInt(C.blx_lock_fence(pointer));
    this.path = copyText(C.blx_lock_path(pointer));
  }

  get leftMs() {
    return this.isClosed ? 0 : C.blx_lock_left_ms(this.handle);
  }

  get signal() {
    const lose = () => this.#end(constants.BLX_ECONFLICT, 'lost');
    if (this.leftMs === 0) {
      lose();
    } else if (!this.#poll && !this.#ended.signal.aborted) {
      this.#poll = koffi.node.poll(checked(C.blx_lock_fd(this.handle)), {readable: true}, lose);
      this.#poll.unref();
    }
    return this.#ended.signal;
  }

  async waitLost() {
    const {signal} = this;
    this.#poll?.ref();
    await new Promise((resolve) => onAbort(signal, resolve));
  }

  #end(code, cause) {
    this.#poll?.close();
    this.#poll = undefined;
    if (!this.#ended.signal.aborted) {
      this.#ended.abort(new BlixardError(code, {message: `the lock ${this.path} is ${cause}`}));
    }
  }

  close() {
    const closing = super.close();
    this.#end(constants.BLX_ECANCELED, 'released');
    return closing;
  }
}

/** One call that waits for a lock. */
class Waiter {
  #stop = new AbortController();
  #holder; // the last one seen

  /** call is the name of the C function, and its arguments between the client and the options. */
  constructor(client, path, call, {timeoutMs, ttlMs, holder, fair, signal}) {
    Object.assign(this, {client, path, call, fair, signal});
    this.timeoutMs = duration(timeoutMs) || constants.BLX_TIMEOUT_DEFAULT_MS;
    this.deadline = performance.now() + this.timeoutMs;
    this.fields = {
      ttl_ms: milliseconds(ttlMs), holder: optionalText(holder),
      flags: fair ? constants.BLX_LOCK_FAIR : 0,
    };
  }

  /** Returns the pointer of the lock. The waiters of one queue take turns, in order. */
  async acquire(queue, closing) {
    this.signal?.throwIfAborted();
    const forgets = [this.signal, closing].map(
      (signal) => onAbort(signal, () => this.#stop.abort(signal.reason)));
    const timer = this.timeoutMs > TIMER_MAX_MS ? undefined :
      setTimeout(() => this.#stop.abort(this.#late()), this.timeoutMs);
    try {
      return await queue.run(() => (this.fair ? this.#queue(closing) : this.#race()), this.#stop.signal);
    } catch (error) {
      throw this.signal?.aborted && error.code === 'BLX_ECANCELED' ? this.signal.reason : error;
    } finally {
      clearTimeout(timer);
      forgets.forEach((forget) => forget());
    }
  }

  #late() {
    const {data, revision} = this.#holder ?? {};
    const by = data?.length > 0 ? ` by "${data.subarray(0, 100)}",` : '';
    const cause = data ? `it is held${by} since revision ${revision}` : 'timed out';
    return new BlixardError(constants.BLX_ETIMEOUT, {outcome: NOT_APPLIED, message: `lock ${this.call[1]}: ${cause}`});
  }

  #call(ms, fd) {
    const [name, ...args] = this.call;
    const timeout = Math.max(1, milliseconds(ms));
    return block(name, this.client, ...args,
      struct('blx_lease_opts', {...this.fields, timeout_ms: timeout, stop_fd: fd}));
  }

  /** The library keeps the place in the cluster's queue, so this wait needs its worker. */
  #queue(closing) {
    return withStopFd([this.signal, closing], (fd) => this.#call(this.deadline - performance.now(), fd));
  }

  async #race() {
    for (;;) {
      while (await this.#isHeld()) {
        await this.#change();
      }
      try {
        return await lanes.acquire.run(() => this.#attempt(), this.#stop.signal);
      } catch (error) {
        if (error.code !== 'BLX_ETIMEOUT' && error.code !== 'BLX_ECANCELED') {
          throw error;
        }
        this.#stop.signal.throwIfAborted();
      }
    }
  }

  /** A waiter that has lost the race gives its worker back. */
  #attempt() {
    return withStopFd([this.signal], async (fd, stop) => {
      let check;
      const timer = setInterval(() => {
        check ??= this.#isHeld().then((isHeld) => isHeld && stop(), () => {}).then(() => (check = undefined));
      }, LOST_RACE_CHECK_MS);
      try {
        return await this.#call(Math.min(this.timeoutMs, ATTEMPT_MS), fd);
      } finally {
        clearInterval(timer);
        await check;
      }
    });
  }

  /** After a lasting error, such as a wrong name, the attempt reports the cause. */
  async #isHeld() {
    const opts = struct('blx_read_opts', {
      consistency: constants.BLX_READ_LINEARIZABLE,
      timeout_ms: Math.max(1, milliseconds(Math.min(this.timeoutMs, ATTEMPT_MS))),
    });
    try {
      const value = await request('blx_get', this.client, this.path, opts);
      const data = copyBytes(C.blx_value_data(value), C.blx_value_len(value));
      this.#holder = {data, revision: BigInt(C.blx_value_revision(value))};
      C.blx_value_free(value);
      return true;
    } catch (error) {
      if (error.temporary && error.code !== 'BLX_ETIMEOUT' && error.code !== 'BLX_EBUSY') {
        throw Object.assign(error, {outcome: 'not_applied'});
      }
      return false;
    }
  }

  /** Waits until the holder's value changes. With a first revision, the watch opens at once. */
  async #change() {
    this.#stop.signal.throwIfAborted();
    const [ret, error] = [[null], struct('blx_error')];
    const opts = struct('blx_watch_opts', {from_revision: this.#holder.revision + 1n});
    checked(C.blx_watch_open(this.client, this.path, opts, ret, error), error);
    const watch = new Watch(ret[0]);
    const forget = onAbort(this.#stop.signal, () => watch.close());
    try {
      await watch.next(RECHECK_MS);
    } catch (failure) {
      if (!watch.isClosed && failure.code !== 'BLX_ETIMEOUT' && failure.code !== 'BLX_ECOMPACTED') {
        throw failure;
      }
    } finally {
      forget();
      await watch.close();
    }
  }
}

/** The waiters of one client, by the path of their lock. */
class Waiters {
  #queues = new Map();

  async acquire(client, path, call, options, closing) {
    const waiter = new Waiter(client, path, call, options);
    const queue = this.#queues.get(path) ?? new Lane(1);
    this.#queues.set(path, queue);
    try {
      return await waiter.acquire(queue, closing);
    } finally {
      if (this.#queues.get(path)?.isIdle) {
        this.#queues.delete(path);
      }
    }
  }
}

module.exports = {Lock, Waiters};
