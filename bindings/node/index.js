// SPDX-License-Identifier: Apache-2.0
// libblixard for Node.js. Calls that wait return promises. README.md lists them.
'use strict';
const {promisify} = require('util');
const native = require('./native');
const {C, constants, struct, copyBytes, copyText, koffi} = native;

const LOCK_TURN_MS = 5000;
const WORKER_CALLS_MAX = 128; // half of koffi's limit

class BlixardError extends Error {
  constructor(code, {outcome = 0, revision = 0, message} = {}) {
    super(message || copyText(C.blx_strerror(code)));
    this.name = 'BlixardError';
    this.code = copyText(C.blx_err_name(code));
    this.outcome = ['none', 'not_applied'][outcome] ?? 'unknown';
    this.revision = BigInt(revision);
  }
}

// C would end the text at a NUL, and then act on another path.
function text(value) {
  if (typeof value !== 'string' || value.includes('\0')) {
    throw new TypeError('blixard: a text must be a string without NUL');
  }
  return value;
}

// A copy, because the caller may change its buffer while a worker thread reads it.
function bytes(value) {
  const copy = Buffer.from(value);
  return [copy, copy.length];
}

function milliseconds(ms = 0) {
  return Math.max(0, Math.min(Math.ceil(ms), constants.BLX_FOREVER));
}

let running = 0;
const queued = [];

/** Runs a function on a worker thread. koffi refuses too many calls at once, so these queue here. */
async function onWorker(cFunction, ...args) {
  if (running++ >= WORKER_CALLS_MAX) {
    await new Promise((resolve) => queued.push(resolve));
  }
  try {
    return await promisify(cFunction.async)(...args);
  } finally {
    running--;
    queued.shift()?.();
  }
}

/** Runs a function that takes a blx_error. */
async function call(name, ...args) {
  const error = struct('blx_error');
  const code = await onWorker(C[name], ...args, error);
  if (code < 0) {
    throw new BlixardError(code, error);
  }
}

/** Copies a result, and frees it. */
function consume(result, free, copy) {
  try {
    return copy();
  } finally {
    free(result);
  }
}

/** Records guards and operations. Each commit builds its own blx_txn from them. */
class Txn {
  steps = [];

  #add(name, ...args) {
    this.steps.push((txn) => C[`blx_txn_${name}`](txn, ...args));
    return this;
  }

  ifAbsent(path) { return this.#add('if_absent', text(path)); }
  ifExists(path) { return this.#add('if_exists', text(path)); }
  ifValue(path, data) { return this.#add('if_value', text(path), ...bytes(data)); }
  ifRevision(path, revision) { return this.#add('if_revision', text(path), revision); }
  put(path, data) { return this.#add('put', text(path), ...bytes(data)); }
  delete(path) { return this.#add('delete', text(path)); }
  deleteTree(path) { return this.#add('delete_tree', text(path)); }
  get(path) { return this.#add('get', text(path)); }
  otherwise() { return this.#add('else'); }

  ifHeld(lock) {
    if (!(lock instanceof Lock)) {
      throw new TypeError('blixard: ifHeld() needs a lock');
    }
    this.steps.push((txn) => C.blx_txn_if_held(txn, lock.handle));
    return this;
  }
}

/** Owns a pointer. It is freed once, after everything that depends on it. */
class Handle {
  #pointer;
  #free;
  #parent;
  #closing;
  #children = new Set();
  #calls = new Set();

  constructor(pointer, free, parent) {
    [this.#pointer, this.#free, this.#parent] = [pointer, free, parent];
    parent?.#children.add(this);
  }

  get isClosed() {
    return this.#closing !== undefined;
  }

  get handle() {
    if (this.isClosed) {
      throw new BlixardError(constants.BLX_ECANCELED, {message: 'the handle is closed'});
    }
    return this.#pointer;
  }

  /** Runs work(pointer), and keeps the pointer valid until that has settled. */
  async use(work) {
    const result = work(this.handle);
    this.#calls.add(result);
    try {
      return await result;
    } finally {
      this.#calls.delete(result);
    }
  }

  close() {
    return (this.#closing ??= this.#end());
  }

  async #end() {
    // The first round releases locks that a running call may wait for. The second one closes what
    // such a call has opened.
    const closeChildren = () => Promise.all([...this.#children].map((child) => child.close()));
    await closeChildren();
    await Promise.allSettled(this.#calls);
    await closeChildren();
    await onWorker(this.#free, this.#pointer);
    this.#parent?.#children.delete(this);
  }
}

class Lock extends Handle {
  constructor(pointer, client) {
    super(pointer, C.blx_lock_free, client);
    this.fence = BigInt(C.blx_lock_fence(pointer));
  }

  get leftMs() {
    return this.isClosed ? 0 : C.blx_lock_left_ms(this.handle);
  }
}

/** Waits for its descriptor in node's loop, so that it occupies no worker thread. */
class Watch extends Handle {
  #poll;
  #waiters = new Set();

  constructor(pointer, client) {
    super(pointer, C.blx_watch_free, client);
  }

  #wake = () => {
    this.#poll?.stop();
    this.#waiters.forEach((wake) => wake());
  };

  #wait(ms) {
    if (this.#poll === undefined) {
      const fd = C.blx_watch_fd(this.handle);
      if (fd < 0) {
        throw new BlixardError(fd);
      }
      this.#poll = koffi.node.poll(fd, {readable: true}, this.#wake);
    } else {
      this.#poll.start({readable: true}, this.#wake);
    }
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        this.#waiters.delete(wake);
        resolve();
      };
      const timer = setTimeout(this.#wake, Math.min(ms, 2 ** 31 - 1));
      this.#waiters.add(wake);
    });
  }

  async next(timeoutMs = Infinity) {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const [event, error] = [struct('blx_event'), struct('blx_error')];
      const code = C.blx_watch_next(this.handle, 0, event, error);
      if (code === 0) {
        return copyEvent(event);
      }
      if (code !== constants.BLX_ETIMEOUT || performance.now() >= deadline) {
        throw new BlixardError(code, error);
      }
      await this.#wait(deadline - performance.now());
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
    this.#wake();
    this.#poll?.close();
    this.#poll = undefined;
    return super.close();
  }
}

function copyEvent({kind, path, value, value_len: len, revision}) {
  if (kind === constants.BLX_EVENT_COMPACTED) {
    throw new BlixardError(constants.BLX_ECOMPACTED, {revision});
  }
  const isPut = kind === constants.BLX_EVENT_PUT;
  const data = isPut ? copyBytes(value, len) : null;
  return {kind: isPut ? 'put' : 'delete', path: copyText(path), data, revision: BigInt(revision)};
}

/** Copies the items of a list or of a transaction's result. */
function items(result, prefix, type, copy) {
  return Array.from({length: Number(C[`${prefix}_count`](result))}, (_, i) => {
    const item = struct(type);
    const code = C[`${prefix}_at`](result, i, item);
    if (code < 0) {
      throw new BlixardError(code);
    }
    return copy(item);
  });
}

function optionsOf(name, options, fields) {
  return struct(name, {timeout_ms: milliseconds(options?.timeoutMs), ...fields});
}

function readOptionsOf(name, options) {
  const consistency = options?.local ? constants.BLX_READ_LOCAL : constants.BLX_READ_LINEARIZABLE;
  return optionsOf(name, options, {consistency});
}

class Client extends Handle {
  /** For functions that end with one output and the error. */
  #ask(name, args, convert) {
    return this.use(async (client) => {
      const ret = [null];
      await call(name, client, ...args, ret);
      return convert(ret[0]);
    });
  }

  #write(name, args, options, flags = 0) {
    const opts = optionsOf('blx_write_opts', options, {flags, lease_id: options?.lease ?? 0});
    return this.#ask(name, [...args, opts], BigInt);
  }

  get(path, options) {
    return this.use(async (client) => {
      const ret = [null];
      await call('blx_get', client, text(path), readOptionsOf('blx_read_opts', options), ret, null);
      const [value] = ret;
      return consume(value, C.blx_value_free, () => ({
        data: copyBytes(C.blx_value_data(value), C.blx_value_len(value)),
        revision: BigInt(C.blx_value_revision(value)),
        version: BigInt(C.blx_value_version(value)),
      }));
    });
  }

  async list(path, options) {
    const args = [text(path), readOptionsOf('blx_list_opts', options)];
    return this.#ask('blx_list_children', args, (list) => consume(list, C.blx_list_free, () => ({
      revision: BigInt(C.blx_list_revision(list)),
      entries: items(list, 'blx_list', 'blx_list_entry', (entry) => ({
        name: copyText(entry.name),
        data: entry.has_value ? copyBytes(entry.value, entry.value_len) : null,
        revision: BigInt(entry.revision),
      })),
    })));
  }

  async put(path, data, options) {
    return this.#write('blx_put', [text(path), ...bytes(data)], options);
  }

  async putIfAbsent(path, data, options) {
    return this.#write('blx_put_if_absent', [text(path), ...bytes(data)], options);
  }

  async cas(path, expect, data, options) {
    return this.#write('blx_cas', [text(path), ...bytes(expect), ...bytes(data)], options);
  }

  async casRevision(path, revision, data, options) {
    return this.#write('blx_cas_revision', [text(path), revision, ...bytes(data)], options);
  }

  async delete(path, options) {
    return this.#write('blx_delete', [text(path)], options);
  }

  async deleteTree(path, options) {
    return this.#write('blx_delete', [text(path)], options, constants.BLX_DELETE_TREE);
  }

  async commit({steps}, options) {
    const ret = [null];
    const code = C.blx_txn_create(ret);
    if (code < 0) {
      throw new BlixardError(code, {outcome: constants.BLX_OUTCOME_NOT_APPLIED});
    }
    const [txn] = ret;
    try {
      // The library remembers an error while building, and the commit returns it.
      steps.forEach((step) => step(txn));
      const args = [txn, optionsOf('blx_write_opts', options)];
      return await this.#ask('blx_txn_commit', args, copyTxnResult);
    } finally {
      C.blx_txn_free(txn);
    }
  }

  async watch(pattern, options) {
    const opts = optionsOf('blx_watch_opts', options, {from_revision: options?.from ?? 0});
    return this.#ask('blx_watch_open', [text(pattern), opts], (made) => new Watch(made, this));
  }

  grant(ttlMs, options) {
    const args = [milliseconds(ttlMs), null, milliseconds(options?.timeoutMs)];
    return this.#ask('blx_lease_grant', args, BigInt);
  }

  renew(lease, options) {
    return this.use((client) => call('blx_lease_renew', client, lease, milliseconds(options?.timeoutMs)));
  }

  revoke(lease, options) {
    return this.use((client) => call('blx_lease_revoke', client, lease, milliseconds(options?.timeoutMs)));
  }

  // A wait takes a worker thread, and close() cannot end it. So a long wait is made in turns.
  async lock(name, options) {
    const deadline = performance.now() + (options?.timeoutMs || constants.BLX_TIMEOUT_DEFAULT_MS);
    for (;;) {
      const timeoutMs = Math.max(1, Math.min(deadline - performance.now(), LOCK_TURN_MS));
      const opts = optionsOf('blx_lease_opts', {timeoutMs}, {ttl_ms: milliseconds(options?.ttlMs)});
      try {
        return await this.#ask('blx_lock_acquire', [text(name), opts], (made) => new Lock(made, this));
      } catch (error) {
        if (error.code !== 'BLX_ETIMEOUT' || performance.now() >= deadline) {
          throw error;
        }
      }
    }
  }
}

function copyTxnResult(result) {
  return consume(result, C.blx_txn_result_free, () => ({
    succeeded: C.blx_txn_result_succeeded(result) !== 0,
    revision: BigInt(C.blx_txn_result_revision(result)),
    results: items(result, 'blx_txn_result', 'blx_txn_op_result', (op) => ({
      existed: op.existed === 1,
      data: op.value ? copyBytes(op.value, op.value_len) : null,
    })),
  }));
}

async function open(address, {credentials, root} = {}) {
  const optional = (value) => (value === undefined || value === null ? null : text(value));
  const opts = struct('blx_client_opts', {credentials: optional(credentials), root: optional(root)});
  const ret = [null];
  await call('blx_client_open', optional(address), opts, ret);
  return new Client(ret[0], C.blx_client_free);
}

module.exports = {open, Txn, BlixardError, native};
