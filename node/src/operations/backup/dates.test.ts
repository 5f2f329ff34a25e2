// Backups that were saved, selected or pruned with a wrong clock.
import { expect, test } from 'vitest';
import { choose, loadCatalog } from './catalog.ts';
import { dateWarnings } from './dates.ts';
import { BackupError } from './errors.ts';
import { updateManifest } from './manifest-store.ts';
import { prune } from './prune.ts';
import { explicitly, VERIFIED, manifestAt } from './testing/manifests.ts';
import { MemoryDestination } from './testing/memory-destination.ts';

const DAY_MS = 24 * 3_600_000;
const NOW_MS = Date.now();
const daysAgo = (days: number): Date => new Date(NOW_MS - days * DAY_MS);

/**
 * The revisions are 1, 2, 3 and so on.
 * @param ages in days: the true age of each backup, and the age that it is dated with
 */
async function storing(ages: [number, number?][], presentDaysAgo = 0) {
  let age = 0;
  const destination = new MemoryDestination(() => daysAgo(age).getTime());
  for (const [i, [actual, dated = actual]] of ages.entries()) {
    age = actual;
    const content = { ...VERIFIED, revision: i + 1 };
    const more = { verified: VERIFIED, content, newestRevision: i + 1 };
    const backup = manifestAt(daysAgo(dated).toISOString(), more);
    await destination.put(backup.data.object, new Uint8Array(0));
    await updateManifest(destination, backup);
  }
  age = presentDaysAgo;
  return destination;
}

async function keptRevisions(destination: MemoryDestination, days: number): Promise<number[]> {
  const { kept } = await prune(destination, explicitly({ count: 0, days }));
  return kept.backups.map(({ content }) => content.revision);
}

test('a backup from a slow clock is the latest, and is not taken for an earlier time', async () => {
  const destination = await storing([[5], [3], [1, 4]]);
  const catalog = await loadCatalog(destination);
  const latest = choose(catalog, {}, '');
  expect(latest.content.revision).toBe(3);
  expect(dateWarnings(catalog, {}, latest).join()).toContain('dated by a wrong clock');
  expect(choose(catalog, { time: daysAgo(3.5) }, '').content.revision).toBe(1);
});

test('a wrong date neither expires a backup nor keeps it', async () => {
  const destination = await storing([[10, -365], [9], [3], [2, 365], [0.5]]);
  expect(await keptRevisions(destination, 7)).toEqual([5, 4, 3]);
});

test('if the destination shared the wrong clock, the choice is an error', async () => {
  const catalog = await loadCatalog(await storing([[5], [3], [4]]));
  const warningFor = (choice: { time?: Date }): string =>
    dateWarnings(catalog, choice, choose(catalog, choice, '')).join();
  expect(() => warningFor({})).toThrow(/uncertain.*earlier backup.*--revision/);
  expect(() => warningFor({ time: daysAgo(3.5) })).toThrow(/uncertain.*later backup.*--revision/);
  expect(warningFor({ time: daysAgo(4.5) })).toBe('');
});

test('the upload times of a copy change no date', async () => {
  const destination = await storing([[0.1, 30], [0.3, 20], [0.2, 2], [0]]);
  expect((await loadCatalog(destination)).correctedDatesMs?.size).toBe(0);
  expect(await keptRevisions(destination, 7)).toEqual([4, 3]);
});

test('a clock that is ahead of the destination expires nothing, but time that passed does', async () => {
  const ages: [number][] = [[110], [103], [102], [101]];
  const ahead = await storing(ages, 100);
  expect(await keptRevisions(ahead, 7)).toEqual([4, 3, 2]);
  expect([...ahead.objects.keys()].filter((name) => !name.startsWith('policy-'))).toHaveLength(6);
  expect(await keptRevisions(await storing(ages), 7)).toEqual([4]);
});

test('an upload in progress is not pruned by a machine whose clock is ahead', async () => {
  const destination = await storing([[0.3]], 0.2);
  const { data } = manifestAt(daysAgo(0.2).toISOString());
  await destination.put(data.object, new Uint8Array(0));
  expect((await prune(destination, explicitly({ count: 0, days: 7 }))).leftovers).toBe(0);
  destination.put = () => Promise.reject(new BackupError('Destination', 'access denied'));
  expect((await prune(destination, explicitly({ count: 0, days: 7 }))).leftovers).toBe(0);
  expect(destination.objects.has(data.object)).toBe(true);
});
