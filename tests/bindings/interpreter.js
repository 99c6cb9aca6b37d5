// SPDX-License-Identifier: Apache-2.0
// Performs the steps of README.md with the package of bindings/node.
'use strict';
const blixard = require('../../bindings/node');

let client, txn, watch, timeoutMs;
const locks = {};

const data = (hex) => Buffer.from(hex.slice(1), 'hex');
const word = (bytes) => (bytes === null ? '-' : `x${bytes.toString('hex')}`);

// A step returns a BigInt, an array of words, or something that is not printed.
const steps = {
  open: async (address) => (client = await blixard.open(address)),
  close: () => client.close(),
  timeout: (ms) => (timeoutMs = Number(ms)),
  put: (path, value) => client.put(path, data(value), {timeoutMs}),
  put_leased: (path, value, lease) => client.put(path, data(value), {lease: BigInt(lease)}),
  put_if_absent: (path, value) => client.putIfAbsent(path, data(value)),
  cas: (path, expect, value) => client.cas(path, data(expect), data(value)),
  cas_revision: (path, revision, value) => client.casRevision(path, BigInt(revision), data(value)),
  delete: (path) => client.delete(path),
  delete_tree: (path) => client.deleteTree(path),
  txn: () => (txn = new blixard.Txn()),
  txn_if_absent: (path) => txn.ifAbsent(path),
  txn_if_value: (path, value) => txn.ifValue(path, data(value)),
  txn_if_revision: (path, revision) => txn.ifRevision(path, BigInt(revision)),
  txn_if_held: (lock) => txn.ifHeld(locks[lock]),
  txn_put: (path, value) => txn.put(path, data(value)),
  txn_delete: (path) => txn.delete(path),
  txn_get: (path) => txn.get(path),
  txn_else: () => txn.otherwise(),
  watch: async (pattern, from) => (watch = await client.watch(pattern, {from: BigInt(from)})),
  unwatch: () => watch.close(),
  lease_grant: (ttlMs) => client.grant(Number(ttlMs)),
  lease_renew: (lease) => client.renew(BigInt(lease)),
  lease_revoke: (lease) => client.revoke(BigInt(lease)),
  lock: async (lock, name) => (locks[lock] = await client.lock(name, {timeoutMs})).fence,
  unlock: (lock) => locks[lock].close(),

  async get(path) {
    const value = await client.get(path, {timeoutMs});
    return [word(value.data), value.revision, value.version];
  },
  async list(path) {
    return (await client.list(path)).entries.flatMap((entry) => [entry.name, word(entry.data)]);
  },
  async commit() {
    const {succeeded, revision, results} = await client.commit(txn);
    return [succeeded ? 'then' : 'else', revision, ...results.map((op) => word(op.data))];
  },
  async next() {
    const event = await watch.next(5000);
    return [event.kind, event.path, word(event.data), event.revision];
  },
};

async function main() {
  for await (const line of require('readline').createInterface({input: process.stdin})) {
    const [name, ...words] = line.split(' ');
    try {
      const result = await steps[name](...words);
      const isPrinted = typeof result === 'bigint' || Array.isArray(result);
      console.log(['ok', isPrinted ? result : []].flat().join(' '));
    } catch (error) {
      if (!(error instanceof blixard.BlixardError)) {
        throw error;
      }
      console.log(`error ${error.code} ${error.outcome} ${error.revision}`);
    }
  }
}

main();
