// What is listed of an archive, and what that costs.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { loadCatalog } from '../../backup/catalog.ts';
import { coverageOf } from '../../backup/archive/coverage.ts';
import { at } from '../testing/archived-cluster.ts';
import { DAY_SECONDS, LongArchive, pointAtSecond } from '../testing/long-archive.ts';
import { MemoryDestination } from '../../backup/testing/memory-destination.ts';
import { loadArchive, type Scope } from '../../backup/archive/catalog.ts';
import { damageMarker, segmentObject } from '../../backup/archive/names.ts';
import { listSegments } from '../../backup/archive/segment-listing.ts';
import { baseFor } from '../../backup/archive/timeline.ts';

async function loaded(days: number, scope?: Scope) {
  const archive = await LongArchive.create(days);
  const { timelines } = await loadArchive(archive, scope);
  return { timeline: timelines[0]!, cost: [archive.requests, archive.listedObjects] };
}

test('90 days of one-second segments cost as much to list as 7, and the rest is not claimed', async () => {
  const week = await loaded(7);
  const months = await loaded(90);
  expect(months.cost[0]).toBeLessThan(700);
  expect(months.cost[1]).toBeLessThan(week.cost[1]! * 1.1);
  expect(months.timeline.all.length).toBeLessThan(3_000);
  expect(coverageOf([months.timeline])).toMatchObject([
    { state: 'unchecked', from: at(8).toISOString() },
    { state: 'recoverable', to: at(90 * DAY_SECONDS).toISOString() },
  ]);
});

test('a point of two months ago is listed when it is asked for', async () => {
  const { index, timeMs } = pointAtSecond(30.5 * DAY_SECONDS);
  const { timeline, cost } = await loaded(90, { sinceMs: timeMs, untilMs: timeMs });
  expect(baseFor(timeline, index)?.savedAt).toBe(at(30 * DAY_SECONDS + 7).toISOString());
  expect(cost[0]).toBeLessThan(1_000);
});

test('backups are listed without the log', async () => {
  const archive = await LongArchive.create(90);
  expect((await loadCatalog(archive)).backups).toHaveLength(90);
  expect(archive.requests).toBe(1);
});

test('skipping the parts of merged segments never changes which entries are available', async () => {
  const SECONDS = 2_000;
  const second = fc.nat(SECONDS - 1);
  const faults = fc.record({
    lostParts: fc.array(fc.tuple(second, fc.nat(400)), { maxLength: 3 }),
    lostMerged: fc.uniqueArray(fc.nat(19), { maxLength: 3 }),
    damagedMerged: fc.uniqueArray(fc.nat(19), { maxLength: 3 }),
    ofSecondArchiver: fc.array(second, { maxLength: 3 }),
    savesRequests: fc.boolean(),
  });
  const property = fc.property(faults, async (input) => {
    const destination = new MemoryDestination(() => 0);
    const available = new Set<number>();
    const add = (from: number, length: number, isDamaged = false): void => {
      const first = pointAtSecond(from);
      const last = pointAtSecond(from + length);
      const info = { timeline: '0001-00000000', first, last, minTimeMs: 0, maxTimeMs: 0 };
      const name = segmentObject({ ...info, isMerged: length > 1, keyId: undefined });
      for (const one of isDamaged ? [name, damageMarker(name)] : [name])
        void destination.put(one, Buffer.alloc(0));
      if (!isDamaged) for (let i = from; i < from + length; i++) available.add(i);
    };
    for (let i = 0; i < SECONDS; i++) {
      if (!input.lostParts.some(([from, count]) => i >= from && i <= from + count)) add(i, 1);
      if (i % 100 === 0 && !input.lostMerged.includes(i / 100))
        add(i, 100, input.damagedMerged.includes(i / 100));
    }
    for (const from of input.ofSecondArchiver) add(from, 101);
    const span = { fromIndex: 1, toIndex: Infinity };
    const { segments } = await listSegments(
      destination.openListing(),
      '0001-00000000',
      span,
      input,
    );
    const found = new Set<number>();
    for (const { first, last } of segments.filter(({ defect }) => defect === undefined))
      for (let index = first.index; index < last.index; index += 11) found.add((index - 1) / 11);
    expect([...available].filter((i) => !found.has(i))).toEqual([]);
    expect(found.size).toBe(available.size);
  });
  await fc.assert(property, { numRuns: Number(process.env['LISTING_RUNS'] ?? 25) });
});
