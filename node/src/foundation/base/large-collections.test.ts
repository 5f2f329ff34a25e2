import * as fc from 'fast-check';
import { afterEach, expect, test } from 'vitest';
import { LargeMap, LargeSet, tableLimit } from './large-collections.ts';
import { withTableLimit } from './testing/table-limit.ts';

const { entries } = tableLimit;
afterEach(() => void (tableLimit.entries = entries));

const sorted = (items: Iterable<unknown>): string[] => [...items].map(String).sort();

test('LargeMap and LargeSet behave like Map and Set', async () => {
  const key = fc.oneof(fc.nat(40).map(String), fc.bigInt(-20n, 20n));
  const changes = fc.array(fc.tuple(key, fc.option(fc.nat(), { freq: 3 })), { size: 'large' });
  const property = fc.property(fc.integer({ min: 1, max: 8 }), changes, (limit, all) => {
    tableLimit.entries = limit;
    const map = new LargeMap<string | bigint, number>();
    const set = new LargeSet<string | bigint>();
    const model = new Map<string | bigint, number>();
    for (const [name, value] of all) {
      const had = model.has(name);
      expect([map.get(name), map.has(name), set.has(name)]).toEqual([model.get(name), had, had]);
      if (value === null) {
        model.delete(name);
        expect([map.delete(name), set.delete(name)]).toEqual([had, had]);
      } else {
        model.set(name, value);
        map.set(name, value);
        set.add(name);
      }
    }
    expect([map.size, set.size]).toEqual([model.size, model.size]);
    expect(sorted(map)).toEqual(sorted(model));
    expect(sorted(map.values())).toEqual(sorted(model.values()));
    expect(sorted(set)).toEqual(sorted(model.keys()));
  });
  await fc.assert(property, { seed: 1, numRuns: 20 });
});

test('no native table outgrows the limit, and entries can be deleted during iteration', async () => {
  const map = new LargeMap<string, number>();
  let sum = 0;
  await withTableLimit(50, () => {
    for (let i = 1; i <= 10_000; i++) map.set(`key${i}`, i);
    for (const [key, value] of map) if (map.delete(key)) sum += value;
  });
  expect([sum, map.size]).toEqual([50_005_000, 0]);
});
