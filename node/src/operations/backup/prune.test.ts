import { beforeEach, expect, test, vi } from 'vitest';
import { updateManifest } from './manifest-store.ts';
import type { Manifest } from './manifest.ts';
import { prune, type PruneOptions } from './prune.ts';
import { TestLog, TestTimeline } from './testing/archives.ts';
import { explicitly, manifestAt } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const DAY_MS = 24 * 3_600_000;
const WEEK = explicitly({ count: 0, days: 7 });

/** The destination's clock, relative to this machine's. */
let behindDays: number;
let destination: MemoryDestination;

beforeEach(() => {
  behindDays = 0;
  destination = new MemoryDestination(() => Date.now() - behindDays * DAY_MS);
});

/** Stores a backup. Without `hasManifest`, only its data. */
async function add(ageDays: number, more: Partial<Manifest> = {}, hasManifest = true) {
  behindDays = ageDays;
  const backup = manifestAt(new Date(Date.now() - ageDays * DAY_MS).toISOString(), more);
  await destination.put(backup.data.object, Buffer.alloc(0));
  if (hasManifest) await updateManifest(destination, backup);
  behindDays = 0;
  return backup.name;
}

async function deletedBy(options: PruneOptions = {}): Promise<string[]> {
  const { deleted } = await prune(destination, WEEK, options);
  return deleted.map(({ name }) => name);
}

const probesIn = (calls: readonly (readonly unknown[])[]) =>
  calls.filter(([name]) => String(name).endsWith('.probe'));

test("a backup that expired before the last upload needs no look at the destination's clock", async () => {
  const old = await add(20);
  const newest = await add(1);
  const put = vi.spyOn(destination, 'put');
  const { deleted, kept } = await prune(destination, WEEK);
  expect([deleted, kept.backups]).toMatchObject([[{ name: old }], [{ name: newest }]]);
  expect(probesIn(put.mock.calls)).toEqual([]);
});

test('a clock that is ahead of the destination expires nothing', async () => {
  const older = await add(21);
  await add(20);
  behindDays = 19;
  expect(await deletedBy()).toEqual([]);
  expect(await deletedBy({ dryRun: true })).toEqual([older]);
  behindDays = 0;
  expect(await deletedBy()).toEqual([older]);
});

test("a given time overrides the destination's", async () => {
  const older = await add(21);
  await add(20);
  behindDays = 19;
  expect(await deletedBy({ now: new Date() })).toEqual([older]);
});

test('data without a manifest is removed after an hour by both clocks', async () => {
  await add(2, {}, false);
  await add(0, {}, false);
  behindDays = 2;
  expect(await prune(destination, WEEK)).toMatchObject({ leftovers: 0 });
  behindDays = 0;
  expect(await prune(destination, WEEK)).toMatchObject({ leftovers: 1 });
  expect(destination.objects.size).toBe(1);
});

test('locked data is not counted as removed', async () => {
  await add(2, {}, false);
  destination.lockMs = Infinity;
  expect(await prune(destination, WEEK)).toMatchObject({ leftovers: 0 });
});

test('a dry run counts, and only a real one removes and sweeps', async () => {
  await add(20);
  await add(1);
  await add(2, {}, false);
  vi.spyOn(destination, 'sweep').mockResolvedValue(10);
  const before = [...destination.objects.keys()];
  expect(await prune(destination, WEEK, { dryRun: true })).toMatchObject({ leftovers: 1 });
  expect([...destination.objects.keys()]).toEqual(before);
  expect(await prune(destination, WEEK)).toMatchObject({ leftovers: 11 });
});

test('a name that two clusters use is not pruned', async () => {
  await add(30);
  await add(20);
  await add(1, { cluster: { name: 'shop', id: 'def' }, lineage: { instance: 'def', follows: [] } });
  expect(await prune(destination, WEEK)).toMatchObject({ deleted: [], shared: ['shop'] });
});

test('an expired backup is removed from the destination, unless it is locked', async () => {
  const old = await add(20);
  await add(1);
  const isStored = () => destination.objects.keys().some((name) => name.startsWith(old));
  destination.lockMs = Infinity;
  expect(await prune(destination, WEEK)).toMatchObject({ deleted: [], locked: 1 });
  expect(isStored()).toBe(true);
  destination.lockMs = 0;
  expect(await prune(destination, WEEK)).toMatchObject({ deleted: [{ name: old }], locked: 0 });
  expect(isStored()).toBe(false);
});

test("the archive's base backups are left to the archiver", async () => {
  const start = new TestLog().timestamp(Date.now() - 30 * DAY_MS);
  const cluster = { name: 'shop', id: 'abc' };
  const timeline = await TestTimeline.create(destination, { id: '0001-00000000', cluster, start });
  behindDays = 30;
  const base = manifestAt(new Date(start.timeMs).toISOString(), { reason: 'archive' });
  await timeline.addBase(base, start, start);
  const old = await add(20);
  await add(1);
  expect(await deletedBy()).toEqual([old]);
});

test('a default does not expire backups whose retention is unknown', async () => {
  await add(20);
  await add(1);
  const byDefault = { ...WEEK, explicit: [], isConfigured: false };
  expect(await prune(destination, byDefault)).toMatchObject({
    deleted: [],
    advice: [expect.stringContaining('no record of their retention')],
  });
});
