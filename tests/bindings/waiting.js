// SPDX-License-Identifier: Apache-2.0
// Waits for locks and triggers, options, and the end of the process.
'use strict';
const assert = require('assert/strict');
const {execFile} = require('child_process');
const {once} = require('events');
const fs = require('fs');
const {setTimeout: sleep} = require('timers/promises');
const {promisify} = require('util');
const {Worker} = require('worker_threads');

const PACKAGE = require.resolve('../../bindings/node');
const blixard = require(PACKAGE);
const address = process.env.BLIXARD_ADDRESS;
const WAIT_MS = 30000;
const count = (dir) => fs.readdirSync(`/proc/self/${dir}`).length;
const range = (length) => Array.from({length}, (_, i) => i);

// Polls every 5 ms, since no event tells of these conditions.
async function until(isSo) {
  for (const deadline = Date.now() + WAIT_MS; !await isSo(); await sleep(5)) {
    assert.ok(Date.now() < deadline, `${isSo}`);
  }
}

/** Runs the body of an async function with a client, in a process that must end with 0. */
function runProgram(body) {
  const code = `require('${PACKAGE}').open('${address}').then(async (client) => {${body}})`;
  return promisify(execFile)(process.execPath, ['-e', code], {timeout: WAIT_MS, killSignal: 'SIGKILL'});
}

const tests = {
  // node.sh gives the pool one thread. The stats must end while all tasks still wait.
  async sixtyFourTasksTakeOneLockAndLeaveThePoolFree(client) {
    const [first, order] = [await client.lock('one'), []];
    const tasks = range(64).map(async (i) => {
      const lock = await client.lock('one', {timeoutMs: Infinity});
      order.push(i);
      await client.commit(new blixard.Txn().ifHeld(lock).put('/one', `${i}`));
      await lock.close();
    });
    const began = performance.now();
    for (const _ of range(100)) {
      await fs.promises.stat('/');
    }
    assert.ok(performance.now() - began < 2000);
    assert.deepEqual(order, []);

    await first.close();
    await Promise.all(tasks);

    assert.deepEqual(order, range(64));
  },

  async waitsForManyLocksTakeNoThreads(client, other) {
    const held = await Promise.all(range(80).map((i) => other.lock(`many${i}`, {timeoutMs: WAIT_MS})));
    const threads = count('task');
    const waits = range(80).map((i) => client.lock(`many${i}`, {timeoutMs: Infinity}));

    await (await client.lock('free')).close();
    assert.ok(count('task') < threads + 10);

    await Promise.all(held.map((lock) => lock.close()));
    await Promise.all(waits);
  },

  async clientsThatRaceEachGetTheLockAlone(client, other) {
    let holders = 0;
    await Promise.all(range(8).map(async (i) => {
      const lock = await [client, other][i % 2].lock('race', {timeoutMs: Infinity});
      assert.equal(++holders, 1);
      await sleep(i < 2 ? 250 : 0); // the loser of the first race gives up its worker
      holders--;
      await lock.close();
    }));
  },

  async aWaitEndsByItsTimeoutItsSignalAndItsClient(client, other) {
    await other.lock('held', {holder: 'the other', ttlMs: '10min'});
    for (const fair of [false, true]) {
      await assert.rejects(client.lock('held', {timeoutMs: '300ms', fair}), {code: 'BLX_ETIMEOUT'});
      await assert.rejects(client.lock('held', {timeoutMs: Infinity, fair, signal: AbortSignal.timeout(50)}),
        {name: 'TimeoutError'});
    }
    const waits = [true, false, true].map((fair) =>
      assert.rejects(client.lock('held', {timeoutMs: Infinity, fair}), {code: 'BLX_ECANCELED'}));
    await until(async () => (await other.list('/:locks/held')).entries.length === 1);

    await Promise.all([client.close(), ...waits]);

    assert.equal((await other.list('/:leases')).entries.length, 1);
  },

  async aHolderLearnsOfItsLoss(client) {
    const [lost, released] = [await client.elect('boss', 'me', {ttlMs: '10min'}), await client.lock('released')];
    assert.equal(`${(await client.elected('boss')).data}`, 'me');
    assert.equal(lost.signal.aborted, false);

    await Promise.all([lost.waitLost(), client.delete(lost.path), released.waitLost(), released.close()]);

    assert.deepEqual([lost.leftMs, lost.signal.reason.code, released.signal.reason.code],
      [0, 'BLX_ECONFLICT', 'BLX_ECANCELED']);
  },

  async aBusyProgramKeepsItsLock(client) {
    const lock = await client.lock('busy', {ttlMs: 2000});
    const written = client.put('/busy', 'one');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2500);
    await written;
    await client.commit(new blixard.Txn().ifHeld(lock).delete('/busy'));
  },

  async optionsAreCheckedAndDurationsMayBeTexts(client) {
    for (const [options, message] of [
      [{ttl: 5}, /put\(\): unknown option "ttl"; did you mean ttlMs\?/], [{timeoutMS: 5}, /did you mean timeoutMs/],
      [{laese: 5n}, /did you mean lease/], [{colour: 1}, /"colour".*timeoutMs.*lease/], [500, /must be an object/],
      [{ttlMs: 'soon'}, /duration "soon"/], [{ttlMs: new Date()}, /must be milliseconds/]]) {
      await assert.rejects(client.put('/option', 'one', options), {name: 'TypeError', message});
    }
    await assert.rejects(blixard.open(address, {credential: 'x'}), /did you mean credentials/);
    const watch = await client.watch('/option', {existing: true});

    await client.put('/option', 'one', {ttlMs: '0.1s'});

    for (const kind of ['synced', 'put', 'delete']) {
      assert.equal((await watch.next('30s')).kind, kind);
    }
  },

  async aTriggerRepeatsOnlyWhatWasNotHandled(client) {
    const [seen, stop] = [[], new AbortController()];
    const run = (handler, options) => client.trigger('jobs', '/jobs/*', async (event) => {
      seen.push(`${event.data}`);
      await handler(`${event.data}`);
    }, options);
    await client.put('/jobs/0', '0');
    await run(() => {}, {existing: true, idleMs: 50});
    for (const i of [1, 2, 3, 4]) {
      await client.put(`/jobs/${i}`, `${i}`);
    }

    await assert.rejects(run((data) => assert.notEqual(data, '2')), assert.AssertionError);
    await assert.rejects(run(() => stop.abort(), {signal: stop.signal}), {name: 'AbortError'});
    await runProgram('await client.trigger("jobs", "/jobs/*", () => process.exit(0))');
    await assert.rejects(run((data) => data === '4' && client.close()), {code: 'BLX_ECANCELED'});

    assert.deepEqual(seen, ['0', '1', '2', '2', '3', '4']);
    client = await blixard.open(address);
    await run(() => {}, {idleMs: 200});
    assert.equal(seen.at(-1) + seen.length, '47');
    await client.removeTrigger('jobs');
    await client.close();
  },

  async aProcessEndsWithOpenHandlesAndWithCallsInProgress(client) {
    await client.lock('exit', {ttlMs: '10min'});
    await runProgram('(await client.lock("open", {ttlMs: 100})).signal; await client.watch("/a");');
    await Promise.all(range(4).map(() => runProgram(`client.lock("exit", {timeoutMs: Infinity, fair: true});
      const read = () => client.status().then(read);
      Array.from({length: 100}, read);
      await client.put("/exit", "one");
      process.exit(0);`)));
  },

  async aWorkerOfTheProgramMayBeTerminatedDuringItsCalls() {
    const worker = new Worker(`require('${PACKAGE}').open('${address}').then(async (client) => {
      await client.put('/worker', (await client.status()).name);
      const read = () => client.get('/worker').then(read);
      Array.from({length: 20}, read);
      require('worker_threads').parentPort.postMessage(String((await client.get('/worker')).data));
    })`, {eval: true});

    assert.deepEqual(await once(worker, 'message'), ['n1']);
    await worker.terminate();
  },

  async handlesLeaveNoDescriptors() {
    const round = async () => {
      const client = await blixard.open(address);
      const [lock, watch] = [await client.lock('round'), await client.watch('/round')];
      const waits = [lock.waitLost(), watch.next().catch(() => {})];
      assert.equal((await client.status()).name, 'n1');
      await client.close();
      await Promise.all(waits);
    };
    await round();
    const before = count('fd');
    for (const _ of range(10)) {
      await round();
    }
    assert.ok(count('fd') <= before);
  },
};

// A promise that never settles would end node with the status 0.
process.exitCode = 1;
(async () => {
  for (const [name, test] of Object.entries(tests)) {
    const [client, other] = [await blixard.open(address), await blixard.open(address)];
    console.log(name);
    await test(client, other);
    await Promise.all([client.close(), other.close()]);
  }
  process.exitCode = 0;
})();
