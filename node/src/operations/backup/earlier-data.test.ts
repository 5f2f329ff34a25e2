import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { earlierData, earlierDataAt } from './earlier-data.ts';
import { DeniedError } from './errors.ts';
import { manifestObject, manifestText, type Manifest } from './manifest.ts';
import { manifestAt } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const SHOP = { name: 'shop' };
const BACKUP = manifestAt('2026-11-21T00:00:00Z');

async function foundWith(backup: Manifest, text = manifestText(backup)) {
  const destination = new MemoryDestination();
  await destination.put(manifestObject(backup.name), Buffer.from(text));
  return earlierData(destination, SHOP);
}

test('a backup of the same name counts, and so does one that cannot be read', async () => {
  expect(await foundWith(BACKUP)).toContain(`backup ${BACKUP.name} of shop`);
  expect(await foundWith(BACKUP, '{')).toContain('cannot be read');
});

test('another cluster, an empty one, and a directory that does not exist do not count', async () => {
  const cluster = { ...BACKUP.cluster, namespace: 'other' };
  expect(await foundWith({ ...BACKUP, cluster })).toBeUndefined();
  expect(
    await foundWith({ ...BACKUP, content: { ...BACKUP.content, revision: 1 } }),
  ).toBeUndefined();
  expect(await earlierDataAt(join(tmpdir(), 'binnacle-absent', 'backups'), SHOP)).toBeUndefined();
});

test('a destination that cannot be listed is not taken for an empty one', async () => {
  const destination = new MemoryDestination();
  destination.openListing = () => () => Promise.reject(new DeniedError('access denied'));
  await expect(earlierData(destination, SHOP)).rejects.toThrow('access denied');
});
