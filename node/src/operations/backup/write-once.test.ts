// Manifests, pruning, markers and retries under a retention policy.
import { expect, test } from 'vitest';
import { bootstrapMarker, listMarkers, renewMarkers } from './bootstrap-markers.ts';
import { loadCatalog } from './catalog.ts';
import { copyDelay } from './copy-backoff.ts';
import { updateManifest } from './manifest-store.ts';
import type { Manifest } from './manifest.ts';
import { prune } from './prune.ts';
import { explicitly, VERIFIED, manifestAt } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const FAILED = { verified: null, failed: { at: '', reason: 'the hash differs' } };

function locked(): MemoryDestination {
  return Object.assign(new MemoryDestination(), { lockMs: Infinity });
}

async function addVerified(destination: MemoryDestination, day = 1): Promise<Manifest> {
  const saved = await updateManifest(destination, manifestAt(`2026-01-0${day}T00:00:00Z`));
  await destination.put(saved.data.object, Buffer.alloc(0));
  return updateManifest(destination, { ...saved, verified: VERIFIED });
}

const newestIn = async (destination: MemoryDestination) =>
  (await loadCatalog(destination)).backups[0]!;

test('the last amendment counts, also after the policy is removed', async () => {
  const destination = locked();
  const stale = await addVerified(destination);
  for (let i = 0; i < 10; i++) await updateManifest(destination, stale);
  expect(await newestIn(destination)).toMatchObject({ verified: VERIFIED });
  destination.lockMs = undefined;
  await updateManifest(destination, { ...(await newestIn(destination)), ...FAILED });
  expect(await newestIn(destination)).toMatchObject(FAILED);
});

test('an amendment cannot hide the data, and an unreadable one verifies nothing', async () => {
  const destination = locked();
  const backup = await addVerified(destination);
  await updateManifest(destination, { ...backup, data: { ...backup.data, bytes: 7 } });
  await destination.put(`${backup.name}.json.3`, Buffer.from('{'));
  expect(await newestIn(destination)).toMatchObject({ data: backup.data, verified: null });
});

test('pruning keeps a locked backup whole, and deletes all of it later', async () => {
  const destination = locked();
  for (const day of [1, 2]) await addVerified(destination, day);
  const retention = { count: 1, days: 0 };
  expect(await prune(destination, explicitly(retention))).toMatchObject({ deleted: [], locked: 1 });
  const backupObjects = () => [...destination.objects.keys()].filter((name) => /^\d/.test(name));
  expect(backupObjects()).toHaveLength(6);
  destination.lockMs = 0;
  expect(await prune(destination, explicitly(retention))).toMatchObject({ locked: 0 });
  expect(backupObjects()).toHaveLength(3);
});

test('a locked bootstrap marker outlives its expiry as a copy', async () => {
  const destination = locked();
  const marker = bootstrapMarker([]);
  const { name } = manifestAt('2026-01-01T00:00:00Z');
  await destination.put(marker, Buffer.from('applied'));
  expect(await renewMarkers(destination, name)).toBeUndefined();
  destination.objects.delete(marker);
  expect((await listMarkers(destination)).get(marker)).toEqual([`${marker}.${name}`]);
  destination.lockMs = 0;
  await renewMarkers(destination, name);
  expect([...destination.objects].map(([object, { bytes }]) => [object, String(bytes)])).toEqual([
    [marker, 'applied'],
  ]);
});

const point = { index: 1, id: '', timeMs: 0, revision: 1 };
const LINKED = { archive: { timeline: '', start: point, end: point } };

test.each([
  ['fail verification', { ...LINKED, ...FAILED }, 11],
  ['never join a timeline', {}, 11],
  ['have no manifest', undefined, 11],
  ['keep losing their log', { ...LINKED, isRepair: true }, 16],
  ['succeed', LINKED, 288],
])('a day of base backups that %s, tried every five minutes', (_, outcome, copies) => {
  const backups: Manifest[] = [];
  const orphans = [];
  for (let minute = 0; minute < 24 * 60; minute += 5) {
    const now = new Date(Date.UTC(2026, 0, 1, 0, minute));
    if (copyDelay({ backups, orphans }, { name: 'shop' }, 'archive', { now })) continue;
    const copy = manifestAt(now.toISOString(), { reason: 'archive', ...outcome });
    if (outcome) backups.unshift(copy);
    else orphans.push({ name: copy.data.object, bytes: 0, modifiedAtMs: now.getTime() });
  }
  expect(backups.length + orphans.length).toBe(copies);
});
