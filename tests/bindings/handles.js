// SPDX-License-Identifier: Apache-2.0
// What the conformance script does not reach.
'use strict';
const assert = require('assert/strict');
const blixard = require('../../bindings/node');

const canceled = {code: 'BLX_ECANCELED'};

async function pathsAreNeitherCutNorChanged(client) {
  await client.put('/node/a/é%FF', 'one');

  await assert.rejects(client.deleteTree('/node\0b'), TypeError);

  const {entries: [{name}]} = await client.list('/node/a');
  assert.equal(`${(await client.get(`/node/a/${name}`)).data}`, 'one');
}

async function watchesOutnumberTheWorkerThreads(client) {
  const watches = await Promise.all(Array.from({length: 16}, () => client.watch('/node/w')));
  await assert.rejects(watches[0].next(1), {code: 'BLX_ETIMEOUT'});
  const events = Promise.all(watches.map((watch) => watch.next()));

  const revision = await client.put('/node/w', 'one');

  assert.deepEqual((await events).map((event) => event.revision), Array(16).fill(revision));
}

async function callsBeyondTheLimitOfAClientQueue(client) {
  await client.put('/node/many', 'one');

  const values = await Promise.all(Array.from({length: 600}, () => client.get('/node/many', {local: true})));

  assert.ok(values.every((value) => `${value.data}` === 'one'));
}

// The addon takes a missing argument for zero, which would be another condition.
async function aRevisionThatIsNoNumberIsRefused(client) {
  for (const revision of [undefined, null, '0', NaN]) {
    await assert.rejects(client.casRevision('/node/typed', revision, 'one'), TypeError);
    await assert.rejects(client.commit(new blixard.Txn().ifRevision('/node/typed', revision)), TypeError);
  }
  await assert.rejects(client.cas('/node/typed', '', 'one'), {code: 'BLX_ECONFLICT'});
  await client.casRevision('/node/typed', 0, '');
  await client.cas('/node/typed', '', new Uint8Array([1, 2, 3]).subarray(1));
  assert.deepEqual((await client.get('/node/typed')).data, Buffer.from([2, 3]));
}

// The ids are random, so half of them have the highest bit.
async function theIdsOfLeasesHaveNoSign(client) {
  const leases = await Promise.all(Array.from({length: 32}, () => client.grant(60000)));

  assert.ok(leases.every((lease) => lease > 0n));
  await Promise.all(leases.map((lease) => client.revoke(lease)));
}

async function closeEndsWhatDependsOnTheClient(client) {
  const [watch, lock] = [await client.watch('/node/none'), await client.lock('node', {ttlMs: 60000})];
  const loop = (async () => {
    for await (const event of watch) {
      assert.fail(event.path);
    }
  })();
  const [written, late] = [client.put('/node/late', 'one'), client.lock('node', {timeoutMs: Infinity})];

  await Promise.all([client.close(), client.close(), loop, written]);

  assert.deepEqual([lock.leftMs, (await late).leftMs], [0, 0]);
  await assert.rejects(client.get('/node/late'), canceled);
  await assert.rejects(watch.next(), canceled);
}

// The listeners of a lock run within close(), while the client is only beginning to close.
async function aListenerMayCloseWhatIsBeingClosed() {
  for (const first of ['client', 'lock']) {
    const client = await blixard.open(process.env.BLIXARD_ADDRESS);
    const handles = {client, watch: await client.watch('/node/none'), lock: await client.lock('listened')};
    const closes = [];
    handles.lock.signal.addEventListener('abort', () => closes.push(...Object.values(handles).map((h) => h.close())));

    await handles[first].close();
    await Promise.all(closes);

    assert.equal(closes[0], client.close());
  }
}

async function aListenerMayCloseTheClientOfALostLock(client) {
  const [lock, other] = [await client.lock('lost'), await blixard.open(process.env.BLIXARD_ADDRESS)];
  const closed = new Promise((resolve) => lock.signal.addEventListener('abort', () => resolve(client.close())));

  await Promise.all([lock.waitLost(), other.delete(lock.path), closed]);

  await assert.rejects(other.commit(new blixard.Txn().ifHeld(lock)), canceled);
  await Promise.all([lock.close(), lock.waitLost(), other.close()]);
}

async function closeMayComeAtAnyTurnOfTheCalls() {
  for (let turns = 0; turns < 12; turns++) {
    const client = await blixard.open(process.env.BLIXARD_ADDRESS);
    const calls = Promise.allSettled([
      client.watch('/node/none').then((watch) => Promise.all([watch.next(), watch.next()])),
      client.lock('turns').then((lock) => lock.waitLost()), client.lock('turns', {timeoutMs: Infinity}),
      client.commit(new blixard.Txn().put('/node/turns', '')), client.trigger('turns', '/node/none', () => {}),
    ]);
    for (let i = 0; i < turns; i++) {
      await client.status();
    }

    await client.close();

    for (const {reason} of await calls) {
      assert.equal(reason?.code ?? canceled.code, canceled.code);
    }
  }
}

async function aClientOpensWhileNoMemberListens() {
  const early = await blixard.open(`${process.env.BLIXARD_ADDRESS}.none`, {noWait: true});

  await assert.rejects(early.get('/node/none', {timeoutMs: 500}), {code: 'BLX_ECONNECT'});
  await early.close();
}

// A promise that never settles would end node with the status 0.
process.exitCode = 1;
(async () => {
  for (const test of [pathsAreNeitherCutNorChanged, watchesOutnumberTheWorkerThreads,
    callsBeyondTheLimitOfAClientQueue, closeEndsWhatDependsOnTheClient, aListenerMayCloseWhatIsBeingClosed,
    aListenerMayCloseTheClientOfALostLock, closeMayComeAtAnyTurnOfTheCalls, theIdsOfLeasesHaveNoSign,
    aRevisionThatIsNoNumberIsRefused, aClientOpensWhileNoMemberListens]) {
    const client = await blixard.open(process.env.BLIXARD_ADDRESS);
    await test(client);
    await client.close();
  }
  process.exitCode = 0;
})();
