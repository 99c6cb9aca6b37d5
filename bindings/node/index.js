// SPDX-License-Identifier: Apache-2.0
// libblixard for Node.js. Calls that wait return promises. README.md lists them.
'use strict';
const native = require('./native');
const {text, optionalText, bytes, milliseconds, options: known} = require('./arguments');
const {BlixardError, checked} = require('./error');
const {Handle} = require('./handle');
const {Lock, Waiters} = require('./lock');
const {block, lanes, prepare, request} = require('./threads');
const {runTrigger} = require('./trigger');
const {Lane} = require('./waiting');
const {Watch} = require('./watch');
const {C, constants, struct, copyBytes, copyText} = native;

const REQUESTS_MAX = 256; // of one client; the library refuses too many, so further ones queue here

const READ = ['timeoutMs', 'local'];
const PUT = ['timeoutMs', 'lease', 'ttlMs'];
const LOCK = ['timeoutMs', 'ttlMs', 'holder', 'fair', 'signal'];
const TRIGGER = ['existing', 'ttlMs', 'waitMs', 'idleMs', 'holder', 'signal'];
const OPEN = ['timeoutMs', 'credentials', 'otherCredentials', 'root', 'zone'];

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

/** Copies the items of a list or of a transaction's result. */
function items(result, prefix, type, copy) {
  return Array.from({length: Number(C[`${prefix}_count`](result))}, (_, i) => {
    const item = struct(type);
    checked(C[`${prefix}_at`](result, i, item));
    return copy(item);
  });
}

/** For calls whose only option is the timeout. */
function timeoutOf(call, options) {
  return milliseconds(known(call, options, ['timeoutMs']).timeoutMs);
}

function readOptionsOf(type, call, options) {
  const {timeoutMs, local} = known(call, options, READ);
  const consistency = local ? constants.BLX_READ_LOCAL : constants.BLX_READ_LINEARIZABLE;
  return struct(type, {timeout_ms: milliseconds(timeoutMs), consistency});
}

function putOptionsOf(call, options) {
  const {timeoutMs, lease, ttlMs} = known(call, options, PUT);
  return struct('blx_write_opts', {
    timeout_ms: milliseconds(timeoutMs), lease_id: lease ?? 0, ttl_ms: milliseconds(ttlMs),
  });
}

class Client extends Handle {
  #requests = new Lane(REQUESTS_MAX);
  #waiters = new Waiters();

  constructor(pointer) {
    super(pointer, (client) => lanes.free.run(() => block('blx_client_free', client)));
  }

  #ask(name, args, convert = () => {}) {
    return this.use(async (client) => convert(await this.#requests.run(() => request(name, client, ...args))));
  }

  async get(path, options) {
    return this.#ask('blx_get', [text(path), readOptionsOf('blx_read_opts', 'get', options)], copyValue);
  }

  async list(path, options) {
    const args = [text(path), readOptionsOf('blx_list_opts', 'list', options)];
    return this.#ask('blx_list_children', args, copyList);
  }

  async put(path, data, options) {
    return this.#ask('blx_put', [text(path), ...bytes(data), putOptionsOf('put', options)], BigInt);
  }

  async putIfAbsent(path, data, options) {
    const args = [text(path), ...bytes(data), putOptionsOf('putIfAbsent', options)];
    return this.#ask('blx_put_if_absent', args, BigInt);
  }

  async cas(path, expect, data, options) {
    const args = [text(path), ...bytes(expect), ...bytes(data), putOptionsOf('cas', options)];
    return this.#ask('blx_cas', args, BigInt);
  }

  async casRevision(path, revision, data, options) {
    const args = [text(path), revision, ...bytes(data), putOptionsOf('casRevision', options)];
    return this.#ask('blx_cas_revision', args, BigInt);
  }

  #delete(call, path, options, flags) {
    const opts = struct('blx_write_opts', {timeout_ms: timeoutOf(call, options), flags});
    return this.#ask('blx_delete', [text(path), opts], BigInt);
  }

  async delete(path, options) {
    return this.#delete('delete', path, options, 0);
  }

  async deleteTree(path, options) {
    return this.#delete('deleteTree', path, options, constants.BLX_DELETE_TREE);
  }

  async commit({steps}, options) {
    const opts = struct('blx_write_opts', {timeout_ms: timeoutOf('commit', options)});
    const ret = [null];
    checked(C.blx_txn_create(ret), {outcome: constants.BLX_OUTCOME_NOT_APPLIED});
    const [txn] = ret;
    try {
      // The library remembers an error while building, and the commit returns it.
      steps.forEach((step) => step(txn));
      return await this.#ask('blx_txn_commit', [txn, opts], copyTxnResult);
    } finally {
      C.blx_txn_free(txn);
    }
  }

  async watch(pattern, options) {
    const {timeoutMs, from, existing} = known('watch', options, ['timeoutMs', 'from', 'existing']);
    const args = [text(pattern), struct('blx_watch_opts', {
      timeout_ms: milliseconds(timeoutMs), from_revision: from ?? 0,
      flags: existing ? constants.BLX_WATCH_INITIAL : 0,
    })];
    return this.use(async (client) =>
      new Watch(await lanes.open.run(() => block('blx_watch_open', client, ...args)), this));
  }

  async trigger(name, pattern, handler, options) {
    const {existing, ttlMs, waitMs, idleMs, holder, signal} = known('trigger', options, TRIGGER);
    if (typeof handler !== 'function') {
      throw new TypeError('blixard: trigger(): the handler must be a function');
    }
    const fields = {
      flags: existing ? constants.BLX_WATCH_INITIAL : 0, ttl_ms: milliseconds(ttlMs),
      wait_ms: milliseconds(waitMs), idle_ms: milliseconds(idleMs), holder: optionalText(holder),
    };
    return this.use((client, closing) =>
      runTrigger(client, text(name), text(pattern), handler, fields, signal, closing));
  }

  async removeTrigger(name, options) {
    const args = [text(name), timeoutOf('removeTrigger', options)];
    await this.use((client) => lanes.open.run(() => block('blx_trigger_remove', client, ...args)));
  }

  async grant(ttlMs, options) {
    return this.#ask('blx_lease_grant', [milliseconds(ttlMs), null, timeoutOf('grant', options)], BigInt);
  }

  async renew(lease, options) {
    return this.#ask('blx_lease_renew', [lease, timeoutOf('renew', options)]);
  }

  async revoke(lease, options) {
    return this.#ask('blx_lease_revoke', [lease, timeoutOf('revoke', options)]);
  }

  #acquire(path, call, options) {
    return this.use(async (client, closing) =>
      new Lock(await this.#waiters.acquire(client, path, call, options, closing), this));
  }

  async lock(name, options) {
    return this.#acquire(`/:locks/${text(name)}`, ['blx_lock_acquire', name], known('lock', options, LOCK));
  }

  async elect(name, data, options) {
    const call = ['blx_elect', text(name), ...bytes(data)];
    return this.#acquire(`/:elections/${name}`, call, known('elect', options, LOCK));
  }

  async elected(name, options) {
    const args = [`/:elections/${text(name)}`, readOptionsOf('blx_read_opts', 'elected', options)];
    return this.#ask('blx_get', args, copyValue).catch((error) => {
      const hasOnlyWaiters = error.code === 'BLX_ENOVALUE';
      throw hasOnlyWaiters ? new BlixardError(constants.BLX_ENOENT, {message: `${name}: nobody is elected`}) : error;
    });
  }

  async status(options) {
    return this.#ask('blx_status', [timeoutOf('status', options)], JSON.parse);
  }
}

function copyValue(value) {
  return consume(value, C.blx_value_free, () => ({
    data: copyBytes(C.blx_value_data(value), C.blx_value_len(value)),
    revision: BigInt(C.blx_value_revision(value)),
    version: BigInt(C.blx_value_version(value)),
  }));
}

function copyList(list) {
  return consume(list, C.blx_list_free, () => ({
    revision: BigInt(C.blx_list_revision(list)),
    entries: items(list, 'blx_list', 'blx_list_entry', (entry) => ({
      name: copyText(entry.name),
      data: entry.has_value ? copyBytes(entry.value, entry.value_len) : null,
      revision: BigInt(entry.revision),
    })),
  }));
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

async function open(address, options) {
  const {timeoutMs, credentials, otherCredentials, root, zone} = known('open', options, OPEN);
  const args = [optionalText(address), struct('blx_client_opts', {
    connect_timeout_ms: milliseconds(timeoutMs), credentials: optionalText(credentials),
    other_credentials: optionalText(otherCredentials), root: optionalText(root), zone: optionalText(zone),
  })];
  prepare();
  return new Client(await lanes.open.run(() => block('blx_client_open', ...args)));
}

module.exports = {open, Txn, BlixardError, native};
