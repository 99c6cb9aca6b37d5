// SPDX-License-Identifier: Apache-2.0
// Right use of the package for Node.js compiles, and misuse does not. It is not run.
import {BlixardError, Txn, open} from 'blixard';

export async function use(): Promise<bigint> {
  const client = await open('unix:/a', {timeoutMs: '5s'});
  const lock = await client.lock('a', {fair: true, timeoutMs: Infinity});
  for await (const event of await client.watch('/a', {existing: true})) {
    // @ts-expect-error only a put has data
    event.data.length;
    if (event.kind === 'put' && event.data.length > 0 && !lock.signal.aborted) {
      break;
    }
  }
  // @ts-expect-error an unknown option
  await client.put('/a', 'b', {ttl: 500});
  // @ts-expect-error a number is no value
  await client.put('/a', 1);
  // @ts-expect-error a revision is a BigInt
  const revision: number = await client.delete('/a');
  try {
    return (await client.commit(new Txn().ifHeld(lock).ifRevision('/a', revision))).revision;
  } catch (error) {
    return error instanceof BlixardError && error.outcome === 'not_applied' ? error.revision : 0n;
  }
}
