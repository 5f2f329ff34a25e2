import { beforeEach, expect, test, vi } from 'vitest';
import { ImmutableError } from '../errors.ts';
import { updateManifest } from '../manifest-store.ts';
import type { Manifest } from '../manifest.ts';
import { TestLog, TestTimeline } from '../testing/archives.ts';
import { manifestAt } from '../testing/manifests.ts';
import { MemoryDestination } from '../testing/memory-destination.ts';
import { damageMarker, pauseObject, timelineObject, type Point } from './names.ts';
import { pruneArchive } from './prune-archive.ts';

const HOUR_MS = 3_600_000;
const START_MS = Date.parse('2026-01-01T00:00:00Z');
const CURRENT = '0002-00000000';
const EARLIER = '0001-00000000';
const SHOP = { name: 'shop', id: 'abc' };
const OTHER = { name: 'shop', id: 'def' };
/** A backup of a cluster that nothing links to the running one. */
const UNRELATED = {
  cluster: { name: 'shop', id: '123' },
  lineage: { instance: '123', follows: [] },
};

let nowMs: number;
let destination: MemoryDestination;
let notes: string[];

beforeEach(() => {
  destination = new MemoryDestination(() => nowMs);
  notes = [];
});

function setHour(hour: number): string {
  nowMs = START_MS + hour * HOUR_MS;
  return new Date(nowMs).toISOString();
}

/** One segment for each hour, and a base backup at each of `baseHours`. */
async function archive(id: string, from: number, to: number, baseHours: number[], cluster = SHOP) {
  const log = new TestLog();
  setHour(from);
  const points = [log.timestamp(nowMs)];
  const timeline = await TestTimeline.create(destination, { id, cluster, start: points[0]! });
  const segments: string[] = [];
  const bases: Manifest[] = [];
  for (let hour = from + 1; hour <= to; hour++) {
    const savedAt = setHour(hour);
    log.put('key', `${hour}`);
    const [start, end] = [points.at(-1)!, log.timestamp(nowMs)];
    points.push(end);
    segments.push(...(await timeline.addSegments(log, start, end)));
    const backup = manifestAt(savedAt, { reason: 'archive', cluster });
    if (baseHours.includes(hour)) bases.push(await timeline.addBase(backup, start, end));
  }
  return { points, segments, bases, tail: points.at(-1)! };
}

function pruneAt(tail: Point, windowHours = 5, id = CURRENT): Promise<boolean> {
  const context = {
    destination,
    owner: { name: 'shop' },
    clock: { wallMs: () => nowMs },
    settings: { windowMs: windowHours * HOUR_MS },
    key: async () => undefined,
    note: (line: string) => void notes.push(line),
  };
  return pruneArchive(context, id, tail);
}

const exists = (name: string): boolean => destination.objects.has(name);
const hasData = ({ data }: Manifest): boolean => exists(data.object);

/** Returns the names whose removal was attempted and rejected. */
function lock(isLocked: (name: string) => boolean): string[] {
  const rejected: string[] = [];
  vi.spyOn(destination, 'remove').mockImplementation(async (name) => {
    if (!isLocked(name)) return void destination.objects.delete(name);
    rejected.push(name);
    throw new ImmutableError('delete from', 'memory', name);
  });
  return rejected;
}

async function addPause({ index, timeMs, revision }: Point, timeline = CURRENT): Promise<string> {
  const times = { fromMs: timeMs - 1, toMs: timeMs };
  const name = pauseObject({
    timeline,
    index,
    ...times,
    fromRevision: revision,
    toRevision: revision,
  });
  await destination.put(name, Buffer.alloc(0));
  return name;
}

test('what precedes the last base backup before the window is deleted', async () => {
  const { segments, bases, points, tail } = await archive(CURRENT, 0, 10, [1, 4, 8]);
  const pauses = [await addPause(points[3]!), await addPause(points[4]!)];
  const marker = damageMarker(segments[0]!);
  const unknown = `${segments[0]}.unknown`;
  for (const name of [marker, unknown]) await destination.put(name, Buffer.alloc(0));
  expect(await pruneAt(tail)).toBe(true);
  expect(bases.map(hasData)).toEqual([false, true, true]);
  expect(segments.filter(exists)).toEqual(segments.slice(3));
  expect([...pauses, marker, unknown].filter(exists)).toEqual([pauses[1], unknown]);
  await pruneAt(tail);
  expect(notes).toEqual(['deleted 7 objects that are no longer needed']);
});

test('a segment is kept if the first needed base backup starts inside it', async () => {
  const log = new TestLog();
  const [start, middle, end] = [0, 1, 2].map((hour) => log.timestamp(Date.parse(setHour(hour))));
  const timeline = await TestTimeline.create(destination, {
    id: CURRENT,
    cluster: SHOP,
    start: start!,
  });
  const segments = await timeline.addSegments(log, start!, end!);
  await timeline.addBase(manifestAt(setHour(2), { reason: 'archive' }), middle!, end!);
  const tail = log.timestamp(Date.parse(setHour(10)));
  await timeline.addSegments(log, end!, tail);
  expect(await pruneAt(tail)).toBe(true);
  expect(segments.map(exists)).toEqual([true]);
});

test('nothing is deleted unless the tail can be restored', async () => {
  const { tail } = await archive(CURRENT, 0, 10, [1, 4]);
  const count = destination.objects.size;
  expect(await pruneAt({ ...tail, index: tail.index + 1 })).toBe(false);
  expect(await pruneAt(tail, 5, EARLIER)).toBe(false);
  expect(destination.objects.size).toBe(count);
});

test('a locked base backup keeps its log and its pauses', async () => {
  const { segments, bases, points, tail } = await archive(CURRENT, 0, 10, [1, 3, 5]);
  const pauses = [await addPause(points[1]!), await addPause(points[3]!)];
  lock((name) => name.startsWith(bases[1]!.name));
  await pruneAt(tail, 4);
  expect(segments.filter(exists)).toEqual(segments.slice(2));
  expect(pauses.map(exists)).toEqual([false, true]);
});

test('an expired timeline keeps its record until its last segment is deleted', async () => {
  const earlier = await archive(EARLIER, 0, 2, [1]);
  const { tail } = await archive(CURRENT, 3, 12, [4]);
  lock((name) => name === earlier.segments[0]);
  await pruneAt(tail);
  expect([...earlier.segments, timelineObject(EARLIER)].map(exists)).toEqual([true, false, true]);
  lock(() => false);
  await pruneAt(tail);
  expect([...earlier.segments, timelineObject(EARLIER)].filter(exists)).toEqual([]);
});

test('an expired timeline is deleted whatever its indexes are', async () => {
  const log = new TestLog(5_000_000_000);
  const [start, end] = [0, 1].map((hour) => log.timestamp(Date.parse(setHour(hour))));
  const timeline = await TestTimeline.create(destination, {
    id: EARLIER,
    cluster: SHOP,
    start: start!,
  });
  const segments = await timeline.addSegments(log, start!, end!);
  await pruneAt((await archive(CURRENT, 3, 12, [4])).tail);
  expect(segments.map(exists)).toEqual([false]);
});

test('after twenty locked segments, the newer ones are not tried', async () => {
  const { segments, tail } = await archive(CURRENT, 0, 32, [25]);
  const rejected = lock(() => true);
  await pruneAt(tail);
  expect(rejected).toEqual(segments.slice(0, 20));
});

test.each([
  ['its own, next to another cluster', SHOP, true, false],
  ['one with another ID, next to another cluster', { ...SHOP, id: 'fed' }, true, true],
  ['one with another ID, if no other cluster has the name', { ...SHOP, id: 'fed' }, false, false],
])('an expired timeline without a base backup: %s', async (_, cluster, isShared, isKept) => {
  await archive(EARLIER, 0, 2, [], cluster);
  if (isShared) await addUnlinked(2, UNRELATED);
  const { tail } = await archive(CURRENT, 3, 12, [4]);
  await pruneAt(tail);
  expect(exists(timelineObject(EARLIER))).toBe(isKept);
});

test('the timeline of a linked cluster expires, even next to an unrelated one', async () => {
  await archive(EARLIER, 0, 2, [1], OTHER);
  await addUnlinked(2, UNRELATED);
  const { tail } = await archive(CURRENT, 3, 12, [4]);
  await addUnlinked(12, { lineage: { instance: SHOP.id, follows: [OTHER.id] } });
  await pruneAt(tail);
  expect(exists(timelineObject(EARLIER))).toBe(false);
});

async function addUnlinked(hour: number, more: Partial<Manifest>): Promise<Manifest> {
  const backup = manifestAt(setHour(hour + 0.5), { reason: 'archive', ...more });
  await destination.put(backup.data.object, Buffer.alloc(0));
  return updateManifest(destination, backup);
}

const FOLLOWED = { cluster: OTHER, lineage: { instance: OTHER.id, follows: [SHOP.id] } };

test.each<[string, boolean, number, Partial<Manifest>, number]>([
  ['before the window', false, 2, {}, 5],
  ['within the window', true, 7, {}, 5],
  ['without a window', true, 2, {}, 0],
  ['that was saved by hand', true, 2, { reason: 'manual' }, 5],
  ['of a linked cluster with another ID', true, 2, FOLLOWED, 5],
  ['of another name', true, 2, { cluster: { ...SHOP, name: 'mail' } }, 5],
])('a backup outside any timeline %s is kept: %s', async (_, isKept, hour, more, windowHours) => {
  const backup = await addUnlinked(hour, more);
  const { tail } = await archive(CURRENT, 0, 10, [1]);
  await pruneAt(tail, windowHours);
  expect(hasData(backup)).toBe(isKept);
});
