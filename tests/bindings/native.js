// SPDX-License-Identifier: Apache-2.0
// The raw interface loads only when it is used, and takes the handles of the package.
'use strict';
const assert = require('assert/strict');
const blixard = require('../../bindings/node');

try {
  require.resolve('koffi');
} catch {
  console.log('skipped: koffi is missing; run scripts/deps all');
  process.exit(77);
}
const hasKoffi = () => Object.keys(require.cache).some((file) => file.includes('/koffi/'));

process.exitCode = 1; // a promise that never settles would end node with the status 0
(async () => {
  const client = await blixard.open(process.env.BLIXARD_ADDRESS);
  const [lock, watch] = [await client.lock('native'), await client.watch('/native/*')];
  const revision = await client.put('/native/%FF', 'one');
  assert.equal(blixard.native.constants.BLX_EVENT_PUT, 1);
  assert.equal(hasKoffi(), false);

  const {C, struct, copyEvent, copyText} = blixard.native;
  const event = struct('blx_event');

  assert.equal(hasKoffi(), true);
  assert.equal(BigInt(C.blx_client_written(client.handle)), revision);
  assert.equal(copyText(C.blx_lock_path(lock.handle)), lock.path);
  assert.equal(C.blx_watch_next(watch.handle, 30000, event, null), 0);
  assert.deepEqual(copyEvent(event), {kind: 'put', path: '/native/%FF', data: Buffer.from('one'), revision});
  assert.equal(copyText(event.path), '/native/%FF');
  await client.close();
  process.exitCode = 0;
})();
