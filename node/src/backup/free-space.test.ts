import { expect, test } from 'vitest';
import { loadCatalog, updateManifest } from './catalog.ts';
import { freeSpace } from './free-space.ts';
import type { Manifest } from './manifest.ts';
import { VERIFIED, manifestAt } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const GOOD = { verified: VERIFIED };
const UNVERIFIED = {};
const TRUNCATED = { ...GOOD, storedBytes: 1 };

type Stored = Partial<Manifest> & { readonly storedBytes?: number };

/** Backups of 100 bytes, one per day from the first on. Returns the days that remain. */
async function remaining(backups: readonly Stored[], databaseBytes: number, verifies = true) {
  const destination = new MemoryDestination();
  for (const [i, { storedBytes = 100, ...more }] of backups.entries()) {
    const manifest = manifestAt(`2026-01-0${i + 1}T00:00:00Z`, more);
    await updateManifest(destination, { ...manifest, data: { ...manifest.data, bytes: 100 } });
    await destination.put(manifest.data.object, Buffer.alloc(storedBytes));
  }
  const request = { owner: { name: 'shop' }, databaseBytes, freeBytes: 50, verifies };
  await freeSpace(destination, request, new Date('2026-02-01'));
  const catalog = await loadCatalog(destination);
  expect(catalog.orphans).toEqual([]);
  return catalog.backups.map(({ savedAt }) => new Date(savedAt).getUTCDate()).reverse();
}

test('only as many of the oldest backups are deleted as the next one needs', async () => {
  expect(await remaining([GOOD, GOOD, GOOD, GOOD], 40)).toEqual([1, 2, 3, 4]);
  expect(await remaining([GOOD, GOOD, GOOD, GOOD], 200)).toEqual([3, 4]);
});

test('nothing is deleted if that would not make enough space', async () => {
  expect(await remaining([GOOD, GOOD, GOOD], 300)).toEqual([1, 2, 3]);
});

test('a good backup always remains', async () => {
  expect(await remaining([UNVERIFIED, UNVERIFIED], 100)).toEqual([1, 2]);
  expect(await remaining([UNVERIFIED, UNVERIFIED], 100, false)).toEqual([2]);
  expect(await remaining([GOOD, TRUNCATED], 100)).toEqual([1, 2]);
});

test('the backups of failed runs are deleted first, but not a safety backup', async () => {
  const safety = { reason: 'before-restore' };
  expect(await remaining([GOOD, safety, UNVERIFIED, GOOD], 100)).toEqual([1, 2, 4]);
});

test('the backups of another cluster, or of a replaced one, are kept', async () => {
  const other = { ...GOOD, cluster: { name: 'other', id: '1' } };
  expect(await remaining([other, GOOD, GOOD], 100)).toEqual([1, 3]);
  const successor = { ...GOOD, replaces: manifestAt('2026-01-01T00:00:00Z').name };
  expect(await remaining([GOOD, successor, successor], 100)).toEqual([1, 3]);
});
