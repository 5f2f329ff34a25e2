// Where encryption at rest hides owner references, no order of writes is certain to put owners
// first. So the restore looks for objects that the garbage collector has deleted, and writes them
// again now that all owners exist.
import { setTimeout as sleep } from 'node:timers/promises';
import { bytesFromLatin1 } from '../../../foundation/base/index.ts';
import type { Client } from '../../../foundation/client/index.ts';
import type { KeyDifference } from './difference.ts';

const COLLECTOR_WAIT_MS = 5_000;
const MAX_REWRITES = 2;
/** Controllers delete and replace these in normal operation. */
const REPLACEABLE = /\/(pods|events|endpointslices|leases)\/[^/]+\/[^/]+$/;

/** Returns the keys that were deleted again after every attempt. */
export async function rewriteCollected(
  client: Client,
  written: readonly KeyDifference[],
  write: (keys: readonly KeyDifference[]) => Promise<unknown>,
  wait = (): Promise<unknown> => sleep(COLLECTOR_WAIT_MS),
): Promise<string[]> {
  if (!written.some(({ isEncrypted }) => isEncrypted)) return [];
  const uids = new Set(written.map(({ metadata }) => metadata?.uid));
  const uncertain = written
    .filter(
      ({ isEncrypted, metadata }) =>
        isEncrypted || metadata?.ownerUids.some((uid) => !uids.has(uid)),
    )
    .filter(({ key }) => !REPLACEABLE.test(key));
  for (let rewrites = 0; ; rewrites++) {
    await wait();
    const missing: KeyDifference[] = [];
    for (const one of uncertain)
      if ((await client.count(bytesFromLatin1(one.key))) === 0)
        missing.push({ ...one, change: 'deleted', modRevision: 0 });
    if (missing.length === 0 || rewrites === MAX_REWRITES) return missing.map(({ key }) => key);
    await write(missing);
  }
}
