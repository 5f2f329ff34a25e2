// Compares prefix reports with a key-by-key count.
import * as fc from 'fast-check';
import { beforeEach, expect, test } from 'vitest';
import {
  SILENT_LOGGER,
  latin1FromBytes,
  prefixEnd,
  utf8FromText,
} from '../../../foundation/base/index.ts';
import { MvccStore } from '../../storage/mvcc/index.ts';
import { MemoryBackend } from '../../storage/mvcc/testing/memory-backend.ts';
import { QUICK_CLOCK } from '../../storage/mvcc/testing/quick-clock.ts';
import { PrefixActivity } from './prefix-activity.ts';
import { PrefixReports } from './prefix-report.ts';
import { isFullDepth, prefixOf } from './prefixes.ts';

const RANDOM = { uint32: () => 7 };
let store: MvccStore;

beforeEach(async () => {
  store = await MvccStore.open(new MemoryBackend(), { clock: QUICK_CLOCK, logger: SILENT_LOGGER });
});

function put(...keys: readonly string[]): void {
  const txn = store.beginWrite();
  for (const key of keys) txn.put(utf8FromText(key), utf8FromText('value'), 0n);
  txn.end();
}

function reportsOf(depth: number): { reports: PrefixReports; activity: PrefixActivity } {
  const activity = new PrefixActivity(depth, RANDOM);
  return { reports: new PrefixReports(store, activity, depth, { clock: QUICK_CLOCK }), activity };
}

/** [keys, bytes] by prefix. */
function recount(depth: number): Record<string, [number, number]> {
  const counted: Record<string, [number, number]> = {};
  for (const { key } of store.range(new Uint8Array(1), new Uint8Array(1)).kvs) {
    const name = latin1FromBytes(key);
    const sizes = (counted[prefixOf(name, depth)] ??= [0, 0]);
    const { liveBytes, historyBytes } = store.sizeOf(name, `${name}\0`);
    sizes[0]++;
    sizes[1] += liveBytes + historyBytes;
  }
  return counted;
}

test('a prefix has as many segments as the depth, or as its key if that has fewer', () => {
  expect(prefixOf('/registry/pods/default/web', 2)).toBe('/registry/pods/');
  expect(prefixOf('/registry/pods/default/web', 1)).toBe('/registry/');
  expect(prefixOf('app/jobs/1', 2)).toBe('app/jobs/');
  expect(prefixOf('app/version', 2)).toBe('app/');
  expect(prefixOf('/version', 2)).toBe('/');
  expect(prefixOf('version', 2)).toBe('');
  expect(prefixOf('a//b', 2)).toBe('a//');
  expect([isFullDepth('/registry/pods/', 2), isFullDepth('/registry/', 2)]).toEqual([true, false]);
});

test('the end of a prefix is the first key after all keys that start with it', () => {
  expect([prefixEnd('a/'), prefixEnd('a\xff'), prefixEnd('\xff\xff'), prefixEnd('')]).toEqual([
    'a0',
    'b',
    '',
    '',
  ]);
});

const part = fc.constantFrom('a', 'b', 'c', 'dd', '');
const key = fc
  .array(part, { minLength: 1, maxLength: 5 })
  .map((parts) => parts.join('/'))
  .filter((each) => each !== '');

test('each prefix reports the count and size of its keys, whatever their form', async () => {
  await fc.assert(
    fc.property(
      fc.array(key, { minLength: 1 }),
      fc.integer({ min: 1, max: 4 }),
      async (keys, depth) => {
        const { reports } = reportsOf(depth);
        put(...keys);
        const { prefixes, other } = await reports.make([]);
        const told = prefixes
          .filter(({ keys: count }) => count > 0)
          .map((use) => [
            latin1FromBytes(use.prefix),
            [use.keys, use.liveBytes + use.historyBytes],
          ]);
        expect(Object.fromEntries(told)).toEqual(recount(depth));
        expect(other.keys + other.liveBytes + other.historyBytes).toBe(0);
      },
    ),
    { numRuns: 100, seed: 23 },
  );
});

test('beyond 1,000 prefixes, the largest are listed and the rest are summed', async () => {
  const keys = Array.from({ length: 6000 }, (_, i) => `tenant${i}/a/key`);
  put(...keys, 'flat', 'tenant5/top');
  for (let i = 0; i < 9; i++) put('tenant77/a/key', 'tenant5999/a/key');
  const { reports } = reportsOf(2);
  const { prefixes, other } = await reports.make([]);
  expect(prefixes).toHaveLength(1000);
  const names = prefixes.map(({ prefix }) => latin1FromBytes(prefix));
  expect(names.slice(0, 2).sort()).toEqual(['tenant5999/a/', 'tenant77/a/']);
  const total = store.sizeOf('', '');
  for (const field of ['keys', 'liveBytes', 'historyBytes'] as const)
    expect(prefixes.reduce((sum, use) => sum + use[field], other[field])).toBe(total[field]);
});

test('activity is counted by the same prefixes, and none is lost when there are too many', async () => {
  const { reports, activity } = reportsOf(2);
  put('/registry/pods/a/b');
  for (const name of ['/registry/pods/a/b', '/registry/pods/c/d', 'x'])
    activity.ofName(name).reads++;
  const { prefixes } = await reports.make([]);
  expect(prefixes.map((use) => [latin1FromBytes(use.prefix), use.reads])).toEqual([
    ['/registry/pods/', 2],
    ['', 1],
  ]);
  for (let i = 0; i < 10_000; i++) activity.ofName(`t${i}/a/`).reads++;
  const after = await reports.make([]);
  expect(after.prefixes.reduce((sum, use) => sum + use.reads, after.other.reads)).toBe(10_003);
  expect(after.prefixes[0]?.reads).toBe(2);
});
