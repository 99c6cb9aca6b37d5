// SPDX-License-Identifier: Apache-2.0
// Locks and elections. The library acquires and renews them. Its call blocks, so a waiter first
// watches in node's loop until the lock is free, and only then takes a thread.
'use strict';
const {addon, constants, keepAlive} = require('./addon');
const {duration, milliseconds, optionalText} = require('./arguments');
const {BlixardError} = require('./error');
const {Handle} = require('./handle');
const {textOf} = require('./results');
const {TIMER_MAX_MS, Lane, Poll, call, lanes, onAbort} = require('./waiting');
const {Watch} = require('./watch');

const ATTEMPT_MS = 5000;
const LOST_RACE_CHECK_MS = 100;
const RECHECK_MS = 10000; // a watch does not report that the cluster is lost
const NOT_APPLIED = constants.BLX_OUTCOME_NOT_APPLIED;

class Lock extends Handle {
  #ended = new AbortController();
  #poll;

  constructor(acquired, client) {
    super(acquired, true, client);
    this.#poll = new Poll(acquired.record, () => this.signal);
    this.fence = acquired.fence;
    this.path = textOf(acquired.path);
  }

  get leftMs() {
    return this.isClosed ? 0 : addon.lockLeftMs({lock: this.handle});
  }

  get signal() {
    if (this.leftMs === 0) {
      this.#end(constants.BLX_ECONFLICT, 'lost');
    } else if (!this.#ended.signal.aborted) {
      this.#poll.arm();
    }
    return this.#ended.signal;
  }

  async waitLost() {
    const {signal} = this;
    const release = keepAlive();
    await new Promise((resolve) => onAbort(signal, resolve));
    release();
  }

  #end(code, cause) {
    this.#poll.close();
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

  /** claim has the name, and for an election the data. */
  constructor(client, path, claim, {timeoutMs, ttlMs, holder, fair, signal}) {
    Object.assign(this, {client, path, fair, signal});
    this.timeoutMs = duration(timeoutMs) || constants.BLX_TIMEOUT_DEFAULT_MS;
    this.deadline = performance.now() + this.timeoutMs;
    this.args = {...claim, client, ttlMs: milliseconds(ttlMs), holder: optionalText(holder), fair: Boolean(fair)};
  }

  /** Returns the lock of the addon. The waiters of one queue take turns, in order. */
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
    return new BlixardError(constants.BLX_ETIMEOUT, {outcome: NOT_APPLIED, message: `lock ${this.args.name}: ${cause}`});
  }

  #call(ms, other) {
    return call('acquire', {...this.args, timeoutMs: Math.max(1, milliseconds(ms))}, [this.signal, other]);
  }

  /** The library keeps the place in the cluster's queue, so this wait needs its thread. */
  #queue(closing) {
    return this.#call(this.deadline - performance.now(), closing);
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

  /** A waiter that has lost the race gives its thread back. */
  async #attempt() {
    const lost = new AbortController();
    let check;
    const timer = setInterval(() => {
      check ??= this.#isHeld().then((isHeld) => isHeld && lost.abort(), () => {}).then(() => (check = undefined));
    }, LOST_RACE_CHECK_MS);
    try {
      return await this.#call(Math.min(this.timeoutMs, ATTEMPT_MS), lost.signal);
    } finally {
      clearInterval(timer);
      await check;
    }
  }

  /** After a lasting error, such as a wrong name, the attempt reports the cause. */
  async #isHeld() {
    const timeoutMs = Math.max(1, milliseconds(Math.min(this.timeoutMs, ATTEMPT_MS)));
    try {
      this.#holder = await call('get', {client: this.client, path: this.path, timeoutMs});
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
    const from = this.#holder.revision + 1n;
    const watch = new Watch(await call('watch', {client: this.client, pattern: this.path, from}));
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

  async acquire(client, path, claim, options, closing) {
    const waiter = new Waiter(client, path, claim, options);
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
