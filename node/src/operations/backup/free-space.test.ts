import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { loadCatalog } from './catalog.ts';
import { updateManifest } from './manifest-store.ts';
import { planEviction } from './free-space.ts';
import { deletable, identityOf } from './lineage.ts';
import type { Manifest } from './manifest.ts';
import { VERIFIED, manifestAt } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const GOOD = { verified: VERIFIED };
const UNVERIFIED = {};
const TRUNCATED = { ...GOOD, storedBytes: 1 };

type Stored = Partial<Manifest> & { readonly storedBytes?: number };

/** Backups of 100 bytes, one per day from the first on. Returns the days that remain. */
async function remaining(
  backups: readonly Stored[],
  databaseBytes: number,
  verifies = true,
  restoring?: string,
) {
  const destination = new MemoryDestination();
  for (const [i, { storedBytes = 100, ...more }] of backups.entries()) {
    const manifest = manifestAt(`2026-01-0${i + 1}T00:00:00Z`, more);
    await updateManifest(destination, { ...manifest, data: { ...manifest.data, bytes: 100 } });
    await destination.put(manifest.data.object, Buffer.alloc(storedBytes));
  }
  const catalog = await loadCatalog(destination);
  const own = deletable(catalog, { name: 'shop' }, identityOf(catalog.backups[0]!))!;
  const shortage = {
    owner: { name: 'shop' },
    missingBytes: databaseBytes - 50,
    verifies,
    restoring,
  };
  const { deleted, unproven } = planEviction(own, shortage, new Date('2026-02-01'));
  const dayOf = ({ savedAt }: Manifest) => new Date(savedAt).getUTCDate();
  return catalog.backups
    .filter((one) => !deleted.includes(one))
    .map((one) => (one === unproven ? `${dayOf(one)} once verified` : dayOf(one)))
    .reverse();
}

test('only as many of the oldest backups are deleted as the next one needs', async () => {
  expect(await remaining([GOOD, GOOD, GOOD, GOOD], 40)).toEqual([1, 2, 3, 4]);
  expect(await remaining([GOOD, GOOD, GOOD, GOOD], 200)).toEqual([3, 4]);
});

test('nothing is deleted if that would not make enough space', async () => {
  expect(await remaining([GOOD, GOOD, GOOD], 300)).toEqual([1, 2, 3]);
});

test('a good backup always remains', async () => {
  expect(await remaining([UNVERIFIED, UNVERIFIED], 100)).toEqual(['2 once verified']);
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

test('with space for two copies, the one that a restore or its undo needs remains', async () => {
  const safety = { reason: 'before-restore' };
  const first = manifestAt('2026-01-01T00:00:00Z').name;
  expect(await remaining([GOOD, UNVERIFIED], 100)).toEqual([1]);
  expect(await remaining([GOOD, safety], 100)).toEqual(['2 once verified']);
  expect(await remaining([GOOD, GOOD], 100, true, first)).toEqual([1]);
  expect(await remaining([GOOD, safety, safety], 100)).toEqual([1, 3]);
});

test.for([UNVERIFIED, GOOD])(
  'an import never displaces the newest good backup: %j',
  async (state) => {
    const imported = { ...state, reason: 'imported' };
    const safety = { reason: 'before-restore' };
    const second = manifestAt('2026-01-02T00:00:00Z').name;
    for (const newest of [GOOD, safety])
      expect(await remaining([newest, imported], 100)).toEqual([1, 2]);
    expect(await remaining([GOOD, imported], 40)).toEqual([1, 2]);
    expect(await remaining([GOOD, GOOD, imported], 100)).toEqual([2, 3]);
    expect(await remaining([GOOD, imported, imported], 100)).toEqual([1, 3]);
    expect(await remaining([imported, GOOD], 100)).toEqual([2]);
    expect(await remaining([GOOD, imported, safety], 100)).toEqual([1, 3]);
    expect(await remaining([GOOD, safety, imported], 100)).toEqual(['2 once verified', 3]);
    const restored = state === GOOD ? 2 : '2 once verified';
    expect(await remaining([GOOD, imported], 100, true, second)).toEqual([restored]);
  },
);

test.for([UNVERIFIED, GOOD])('a restore deletes the newest import last: %j', async (state) => {
  const imported = { ...state, reason: 'imported' };
  const first = manifestAt('2026-01-01T00:00:00Z').name;
  const restoreFirst = (backups: Stored[], bytes: number) => remaining(backups, bytes, true, first);
  expect(await restoreFirst([GOOD, imported, GOOD, GOOD], 200)).toEqual([1, 2]);
  expect(await restoreFirst([GOOD, GOOD, imported], 100)).toEqual([1, 3]);
  expect(await restoreFirst([GOOD, imported, imported, GOOD], 200)).toEqual([1, 3]);
  expect(await restoreFirst([GOOD, GOOD, imported], 200)).toEqual([1]);
});

test('deleting a compressed backup frees only its stored size', async () => {
  const snapshot = { bytes: 1_000, sha256: '0'.repeat(64) };
  const compressed: Stored = { ...GOOD, format: 2, compression: 'zstd', snapshot };
  expect(await remaining([compressed, compressed, GOOD, compressed], 200)).toEqual([3, 4]);
});

test('the next backup fits after an eviction, or else the shortfall is exact', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 100 }), { minLength: 1, maxLength: 9 });
  await fc.assert(
    fc.property(sizes, fc.nat(400), fc.nat(20), (stored, missingBytes, marginBytes) => {
      const backups = stored.map((bytes, i) => {
        const manifest = manifestAt(`2026-01-0${i + 1}T00:00:00Z`, GOOD);
        return { ...manifest, data: { ...manifest.data, bytes } };
      });
      const plan = (missingBytes: number) =>
        planEviction(
          { backups, incomplete: new Map() },
          { owner: { name: 'shop' }, missingBytes, marginBytes, verifies: true },
          new Date('2026-02-01'),
        );
      const total = (some: readonly Manifest[]) =>
        some.reduce((sum, one) => sum + one.data.bytes, 0);
      const { deleted, shortfall } = plan(missingBytes);
      const fits = total(backups.slice(0, -1)) >= missingBytes - marginBytes;
      expect(deleted).toEqual(backups.slice(0, -1).slice(0, deleted.length));
      expect(shortfall === undefined).toBe(fits);
      if (shortfall === undefined) {
        expect(total(deleted)).toBeGreaterThanOrEqual(missingBytes - marginBytes);
        if (deleted.length > 0) expect(total(deleted.slice(0, -1))).toBeLessThan(missingBytes);
      } else {
        expect(deleted).toEqual([]);
        expect(plan(missingBytes - shortfall.bytes).shortfall).toBeUndefined();
      }
    }),
  );
});
