// Every later version must restore archives that earlier ones wrote. Add a directory for a new
// format; never regenerate one.
//
// testdata/format-1 was written by `binnacle archive` for a member that etcdctl wrote to. It has
// authentication, a transaction, a compaction, an expired lease, a range delete, and encrypted
// segments. The expected values are that member's responses.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadArchive } from '../../backup/archive/catalog.ts';
import { openDestination } from '../../backup/destinations/open-destination.ts';
import { sealingKey } from '../../backup/encryption.ts';
import { valuesOf } from '../testing/archived-cluster.ts';
import { findRestorePoint, type PointChoice } from './restore-point.ts';
import { withStateAt } from './restored-state.ts';
import { verifyTimeline } from './verify-archive.ts';

const key = sealingKey(Buffer.from('2'.padStart(64, '0'), 'hex'));
const destination = await openDestination(join(import.meta.dirname, 'testdata/format-1'));
const source = { destination, key };
const catalog = await loadArchive(destination);

async function restored(choice: PointChoice) {
  return withStateAt(source, await findRestorePoint(source, catalog, choice), async (replay) => ({
    ...(await replay.store.hashKv(0)),
    values: valuesOf(replay),
    leases: [...replay.leaseTable.values()].map((lease) => lease.sortedKeys()),
    users: replay.auth.isEnabled && replay.auth.usernames(),
  }));
}

test('the latest point has the hash that the member reported', async () => {
  expect(await restored({})).toMatchObject({ revision: 12, compactRevision: 4, hash: 321441374 });
});

test('a time before the range delete has its keys, lease and users', async () => {
  const { values, leases, users } = await restored({ time: new Date('2026-12-26T06:48:49Z') });
  expect(values).toEqual({
    '/config/db': 'primary',
    '/config/flags': '{"beta":true}',
    '/config/leader': 'web-1',
    '/config/timeout': '30s',
    '/orders/1': 'paid',
  });
  expect([leases, users]).toEqual([[['/config/leader']], ['deploy', 'root']]);
});

test('the log leads to the next backup', async () => {
  const result = await verifyTimeline(source, catalog.timelines[0]!, catalog.backups, 'all');
  expect(result?.matched).toEqual(['20261226T064858Z-805d01']);
});
