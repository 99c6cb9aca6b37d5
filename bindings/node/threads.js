// SPDX-License-Identifier: Apache-2.0
// Runs the calls of the library that wait. None runs in libuv's pool, which belongs to the program.
//
// One worker starts all asynchronous calls, and gets their callbacks. In the main thread a callback
// would stop the library, and with it the renewal of leases, whenever the program is busy.
// A call that has only a blocking form gets a worker to itself. worker.js is the other side.
//
// koffi aborts the process if a callback meets a worker that is being terminated. So the exit first
// cancels all calls. A worker of the program gets no notice of its end, and uses no callbacks.
'use strict';
const {Worker, isMainThread} = require('worker_threads');
const {BlixardError} = require('./error');
const {Lane, atExit} = require('./waiting');

const IDLE_MS = 10000;
const DRAIN_MS = 10000;
const SHORT_CALLS_MAX = 4;

/** A worker. It keeps the process alive only while it has a call. */
class Thread {
  hasFailed = false;
  #worker = new Worker(require.resolve('./worker'), {execArgv: []});
  #calls = new Map();
  #lastId = 0;

  constructor() {
    this.#worker.on('message', (message) => this.#receive(message));
    this.#worker.on('error', (error) => {
      this.hasFailed = true;
      this.#calls.forEach((call) => call.reject(error));
    });
    this.#worker.unref();
  }

  run(kind, name, args, onEvent) {
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      this.#worker.postMessage({id, kind, name, args});
      this.#calls.set(id, {resolve, reject, onEvent});
      this.#worker.ref();
    });
  }

  #receive({id, event, code, error, result, thrown}) {
    const call = this.#calls.get(id);
    if (event) {
      call.onEvent(event);
      return;
    }
    this.#calls.delete(id);
    if (this.#calls.size === 0) {
      this.#worker.unref();
    }
    if (thrown || code < 0) {
      call.reject(thrown ?? new BlixardError(code, error));
    } else {
      call.resolve(result);
    }
  }

  /** Cancels the asynchronous calls, and blocks until their callbacks have returned. */
  drain() {
    if (this.#calls.size > 0 && !this.hasFailed) {
      const drained = new Int32Array(new SharedArrayBuffer(4));
      this.#worker.postMessage({kind: 'drain', args: [drained]});
      Atomics.wait(drained, 0, 0, DRAIN_MS);
    }
  }

  end() {
    this.#worker.postMessage(null);
  }
}

let dispatcher;
const idle = [];
atExit.add(() => dispatcher?.drain());

/** Starts the worker for asynchronous calls, if it does not run. */
function prepare() {
  if (isMainThread && (dispatcher?.hasFailed ?? true)) {
    dispatcher = new Thread();
  }
}

/** Calls NAME_async() with the arguments before its callback. Returns what the callback gets. */
function request(name, ...args) {
  prepare();
  return dispatcher?.run('request', `${name}_async`, args) ?? lanes.request.run(() => block(name, ...args));
}

/** Keeps a worker for the next call. All but one end if there is none for a while. */
function park(thread) {
  const timer = setTimeout(() => {
    if (idle.length > 1) {
      idle.splice(idle.findIndex((other) => other.thread === thread), 1);
      thread.end();
    }
  }, IDLE_MS).unref();
  idle.push({thread, timer});
}

async function alone(kind, name, args, onEvent) {
  const {thread = new Thread(), timer} = idle.pop() ?? {};
  clearTimeout(timer);
  try {
    return await thread.run(kind, name, args, onEvent);
  } finally {
    if (!thread.hasFailed) {
      park(thread);
    }
  }
}

/** Calls a blocking function with the arguments before its output. Returns that output. */
function block(name, ...args) {
  return alone('block', name, args);
}

// Each kind of short call has its own limit, so that a release never waits for an acquisition.
const lanes = Object.fromEntries(
  ['open', 'acquire', 'free', 'request'].map((name) => [name, new Lane(SHORT_CALLS_MAX)]));

module.exports = {alone, block, lanes, prepare, request};
