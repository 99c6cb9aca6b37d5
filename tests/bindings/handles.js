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

async function callsBeyondTheLimitOfKoffiQueue(client) {
  await client.put('/node/many', 'one');

  const values = await Promise.all(Array.from({length: 600}, () => client.get('/node/many', {local: true})));

  assert.ok(values.every((value) => `${value.data}` === 'one'));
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

// A promise that never settles would end node with the status 0.
process.exitCode = 1;
(async () => {
  for (const test of [pathsAreNeitherCutNorChanged, watchesOutnumberTheWorkerThreads,
    callsBeyondTheLimitOfKoffiQueue, closeEndsWhatDependsOnTheClient]) {
    const client = await blixard.open(process.env.BLIXARD_ADDRESS);
    await test(client);
    await client.close();
  }
  process.exitCode = 0;
})();
