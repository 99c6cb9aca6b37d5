// SPDX-License-Identifier: Apache-2.0
// libblixard for Node.js. Calls that wait return promises. README.md lists them.
'use strict';
const {constants} = require('./addon');
const {text, optionalText, bytes, unsigned, milliseconds, options: known} = require('./arguments');
const {BlixardError} = require('./error');
const {Handle} = require('./handle');
const {Lock, Waiters} = require('./lock');
const {textOf} = require('./results');
const {runTrigger} = require('./trigger');
const {Lane, call, lanes} = require('./waiting');
const {Watch} = require('./watch');

const REQUESTS_MAX = 256; // of one client; the library refuses too many, so further ones queue here

const READ = ['timeoutMs', 'local'];
const PUT = ['timeoutMs', 'lease', 'ttlMs'];
const LOCK = ['timeoutMs', 'ttlMs', 'holder', 'fair', 'signal'];
const TRIGGER = ['existing', 'ttlMs', 'waitMs', 'idleMs', 'holder', 'signal'];
const OPEN = ['timeoutMs', 'credentials', 'otherCredentials', 'root', 'zone', 'noWait'];

/** Records guards and operations. Each step gives its arguments when a commit needs them. */
class Txn {
  steps = [];

  #add(kind, path, data) {
    this.steps.push(() => ({kind, path, data}));
    return this;
  }

  ifAbsent(path) { return this.#add('ifAbsent', text(path)); }
  ifExists(path) { return this.#add('ifExists', text(path)); }
  ifValue(path, data) { return this.#add('ifValue', text(path), bytes(data)); }
  put(path, data) { return this.#add('put', text(path), bytes(data)); }
  delete(path) { return this.#add('delete', text(path)); }
  deleteTree(path) { return this.#add('deleteTree', text(path)); }
  get(path) { return this.#add('get', text(path)); }
  otherwise() { return this.#add('otherwise'); }

  ifRevision(path, revision) {
    text(path);
    this.steps.push(() => ({kind: 'ifRevision', path, revision: unsigned(revision)}));
    return this;
  }

  ifHeld(lock) {
    if (!(lock instanceof Lock)) {
      throw new TypeError('blixard: ifHeld() needs a lock');
    }
    this.steps.push(() => ({kind: 'ifHeld', lock: lock.handle}));
    return this;
  }
}

/** For calls whose only option is the timeout. */
function timeoutOf(method, options) {
  return {timeoutMs: milliseconds(known(method, options, ['timeoutMs']).timeoutMs)};
}

function readOf(method, path, options) {
  const {timeoutMs, local} = known(method, options, READ);
  return {path: text(path), timeoutMs: milliseconds(timeoutMs), local: Boolean(local)};
}

function putOf(method, path, data, options) {
  const {timeoutMs, lease, ttlMs} = known(method, options, PUT);
  return {
    path: text(path), data: bytes(data), timeoutMs: milliseconds(timeoutMs), lease: unsigned(lease ?? 0),
    ttlMs: milliseconds(ttlMs),
  };
}

class Client extends Handle {
  #requests = new Lane(REQUESTS_MAX);
  #waiters = new Waiters();

  constructor(opened) {
    super(opened, true);
  }

  #ask(name, args) {
    return this.use((client) => this.#requests.run(() => call(name, {...args, client})));
  }

  async get(path, options) {
    return this.#ask('get', readOf('get', path, options));
  }

  async list(path, options) {
    const {revision, entries} = await this.#ask('list', readOf('list', path, options));
    return {revision, entries: entries.map((entry) => ({...entry, name: textOf(entry.name)}))};
  }

  async put(path, data, options) {
    return this.#ask('put', putOf('put', path, data, options));
  }

  async putIfAbsent(path, data, options) {
    return this.#ask('put', {...putOf('putIfAbsent', path, data, options), absent: true});
  }

  async cas(path, expect, data, options) {
    return this.#ask('put', {...putOf('cas', path, data, options), expect: bytes(expect)});
  }

  async casRevision(path, revision, data, options) {
    return this.#ask('put', {...putOf('casRevision', path, data, options), revision: unsigned(revision)});
  }

  async delete(path, options) {
    return this.#ask('delete', {...timeoutOf('delete', options), path: text(path)});
  }

  async deleteTree(path, options) {
    return this.#ask('delete', {...timeoutOf('deleteTree', options), path: text(path), tree: true});
  }

  /** A lock may be closed while the commit is queued, so its pointer is read only at the call. */
  async commit(txn, options) {
    const [args, steps] = [timeoutOf('commit', options), [...txn.steps]];
    return this.use((client) =>
      this.#requests.run(() => call('commit', {...args, client, steps: steps.map((step) => step())})));
  }

  async watch(pattern, options) {
    const {timeoutMs, from, existing} = known('watch', options, ['timeoutMs', 'from', 'existing']);
    const args = {
      pattern: text(pattern), timeoutMs: milliseconds(timeoutMs), from: unsigned(from ?? 0), existing: Boolean(existing),
    };
    return this.use(async (client) => new Watch(await lanes.open.run(() => call('watch', {...args, client})), this));
  }

  async trigger(name, pattern, handler, options) {
    const {existing, ttlMs, waitMs, idleMs, holder, signal} = known('trigger', options, TRIGGER);
    if (typeof handler !== 'function') {
      throw new TypeError('blixard: trigger(): the handler must be a function');
    }
    const args = {
      name: text(name), pattern: text(pattern), existing: Boolean(existing), ttlMs: milliseconds(ttlMs),
      waitMs: milliseconds(waitMs), idleMs: milliseconds(idleMs), holder: optionalText(holder),
    };
    return this.use((client, closing) => runTrigger({...args, client}, handler, signal, closing));
  }

  async removeTrigger(name, options) {
    const args = {...timeoutOf('removeTrigger', options), name: text(name)};
    await this.use((client) => lanes.open.run(() => call('removeTrigger', {...args, client})));
  }

  async grant(ttlMs, options) {
    return this.#ask('grant', {...timeoutOf('grant', options), ttlMs: milliseconds(ttlMs)});
  }

  async renew(lease, options) {
    await this.#ask('renew', {...timeoutOf('renew', options), lease: unsigned(lease)});
  }

  async revoke(lease, options) {
    await this.#ask('revoke', {...timeoutOf('revoke', options), lease: unsigned(lease)});
  }

  #acquire(path, claim, options) {
    return this.use(async (client, closing) =>
      new Lock(await this.#waiters.acquire(client, path, claim, options, closing), this));
  }

  async lock(name, options) {
    return this.#acquire(`/:locks/${text(name)}`, {name}, known('lock', options, LOCK));
  }

  async elect(name, data, options) {
    return this.#acquire(`/:elections/${text(name)}`, {name, data: bytes(data)}, known('elect', options, LOCK));
  }

  async elected(name, options) {
    return this.#ask('get', readOf('elected', `/:elections/${text(name)}`, options)).catch((error) => {
      const hasOnlyWaiters = error.code === 'BLX_ENOVALUE';
      throw hasOnlyWaiters ? new BlixardError(constants.BLX_ENOENT, {message: `${name}: nobody is elected`}) : error;
    });
  }

  async status(options) {
    return JSON.parse(await this.#ask('status', timeoutOf('status', options)));
  }
}

async function open(address, options) {
  const {timeoutMs, credentials, otherCredentials, root, zone, noWait} = known('open', options, OPEN);
  const args = {
    address: optionalText(address), timeoutMs: milliseconds(timeoutMs), credentials: optionalText(credentials),
    otherCredentials: optionalText(otherCredentials), root: optionalText(root), zone: optionalText(zone),
    noWait: Boolean(noWait),
  };
  return new Client(await lanes.open.run(() => call('open', args)));
}

// Each property loads what it needs at its first use.
const native = {};
for (const name of ['api', 'constants']) {
  Object.defineProperty(native, name, {enumerable: true, get: () => require('./api')[name]});
}
for (const name of ['C', 'library', 'struct', 'copyBytes', 'copyEvent', 'copyText', 'koffi']) {
  Object.defineProperty(native, name, {enumerable: true, get: () => require('./native')[name]});
}

module.exports = {open, Txn, BlixardError, native};
