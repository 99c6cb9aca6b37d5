// SPDX-License-Identifier: Apache-2.0
// workers.js COUNT [END]: workers end in each way at random moments, from before their require()
// on. The process must not abort, their locks must pass on, and they must leave nothing. BLX_SEED
// repeats the delays, but not the timing.
'use strict';
const assert = require('assert/strict');
const {once} = require('events');
const fs = require('fs');
const {setTimeout: sleep} = require('timers/promises');
const {Worker, isMainThread, workerData} = require('worker_threads');

const PACKAGE = '../../bindings/node';
const address = process.env.BLIXARD_ADDRESS;
const WAIT_MS = 60000;
// Far longer than the wait, so only a release lets a lock pass on in time.
const LASTING = {ttlMs: '1h', timeoutMs: Infinity};
const STAGES = ['loading', 'opening', 'acquiring', 'calling', 'closing'];
const ENDS = ['terminate', 'terminate', 'terminate', 'throw', 'exit'];

async function work({progress, stage, end, delayMs}) {
  const reach = (name) => {
    if (name === stage) {
      Atomics.store(progress, 0, 1);
      Atomics.notify(progress, 0);
      setTimeout(() => (end === 'exit' ? process.exit(0) : end === 'throw' && assert.fail('a bug')), delayMs);
    }
  };
  setInterval(() => {}, WAIT_MS);
  reach('loading');
  const blixard = require(PACKAGE);
  reach('opening');
  const client = await blixard.open(address);
  reach('acquiring');
  const repeat = (step) => step().then(() => repeat(step));
  const background = Promise.allSettled([
    client.lock('taken', {...LASTING, fair: true}), client.elect('taken', '', LASTING),
    client.trigger('workers', '/workers/*', () => sleep(1), {existing: true, ttlMs: '1h'})]);
  const [lock, watch] = await Promise.all([client.lock('worker', LASTING), client.watch('/workers/*')]);
  reach('calling');
  const calls = Promise.allSettled([
    background, lock.waitLost(), repeat(() => watch.next()), repeat(() => client.status()),
    repeat(() => client.commit(new blixard.Txn().ifHeld(lock).put('/workers/a', 'one').get('/workers/a'))),
    repeat(() => client.list('/workers')), repeat(async () => (await client.lock('passing', LASTING)).close())]);
  if (stage === 'closing') {
    await client.put('/workers/b', '');
    reach('closing');
    await Promise.all([client.close(), calls]);
  }
}

const count = (dir) => fs.readdirSync(`/proc/self/${dir}`).length;

// Polls every 5 ms, since no event tells of these conditions.
async function until(isSo) {
  for (const deadline = Date.now() + WAIT_MS; !await isSo(); await sleep(5)) {
    assert.ok(Date.now() < deadline, `${isSo}`);
  }
}

async function endWorker(stage, end, delayMs) {
  const progress = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(__filename, {workerData: {progress, stage, end, delayMs}});
  const exited = new Promise((resolve) => worker.on('exit', resolve));
  worker.on('error', (error) => assert.equal(error.message, 'a bug'));
  assert.notEqual(Atomics.wait(progress, 0, 0, WAIT_MS), 'timed-out', `the worker has not begun ${stage}`);
  if (end === 'terminate') {
    Atomics.wait(progress, 0, 1, delayMs); // unlike a timer, it takes fractions of a millisecond
    worker.terminate();
  }
  await exited;
}

async function main() {
  let seed = Number(process.env.BLX_SEED ?? Date.now() % 2 ** 31) || 1;
  console.log(`seed ${seed}`);
  const random = () => (seed = seed * 48271 % (2 ** 31 - 1)) / 2 ** 31;
  const client = await require(PACKAGE).open(address);
  await Promise.all([client.lock('taken', LASTING), client.elect('taken', '', LASTING), client.put('/workers/a', '')]);
  const names = async (path) => (await client.list(path)).entries.map(({name}) => name).join();
  const isClean = async () => await names('/:locks') === 'taken' && await names('/:elections') === 'taken';

  // A worker whose loop runs empty leaves its lock too.
  const holder = `require(${JSON.stringify(require.resolve(PACKAGE))}).open('${address}')
    .then((client) => client.lock('worker', {ttlMs: '1h', timeoutMs: Infinity}))`;
  await once(new Worker(holder, {eval: true}), 'exit');
  await until(isClean);

  const before = {fd: count('fd'), task: count('task')};
  for (let i = 0; i < Number(process.argv[2]); i++) {
    const end = ENDS[Math.floor(i / STAGES.length + i) % ENDS.length];
    await endWorker(STAGES[i % STAGES.length], process.argv[3] ?? end, 40 * random() ** 2);
    await until(isClean);
  }
  await until(() => count('fd') <= before.fd && count('task') <= before.task);
  await client.close();
  process.exitCode = 0;
}

if (isMainThread) {
  process.exitCode = 1; // a promise that never settles would end node with the status 0
  main();
} else {
  work(workerData);
}
