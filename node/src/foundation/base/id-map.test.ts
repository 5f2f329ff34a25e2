import { strictEqual } from 'node:assert';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { IdMap } from './id-map.ts';

test('behaves like a Map', async () => {
  const key = fc.integer({ min: -3, max: 40 });
  const operation = fc.oneof(
    { weight: 6, arbitrary: fc.record({ kind: fc.constant('set' as const), key }) },
    { weight: 3, arbitrary: fc.record({ kind: fc.constant('delete' as const), key }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('take' as const), key }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('clear' as const), key }) },
  );
  await fc.assert(
    fc.property(
      fc.array(operation, { maxLength: 400, size: 'max' }),
      fc.constantFrom(1, 2 ** 32, 2 ** 16),
      fc.boolean(),
      (operations, stride, isBig) => {
        const model = new Map<number | bigint, number>();
        const map = new IdMap<number | bigint, number>();
        // Vitest's `expect` is too slow for every step.
        operations.forEach(({ kind, key: number }, i) => {
          const id = isBig ? BigInt(number * stride) : number * stride;
          if (kind === 'set') {
            model.set(id, i);
            map.set(id, i);
          } else if (kind === 'delete') {
            strictEqual(map.delete(id), model.delete(id));
          } else if (kind === 'take') {
            strictEqual(map.take(id), model.get(id));
            model.delete(id);
          } else {
            model.clear();
            map.clear();
          }
          strictEqual(map.has(id), model.has(id));
          strictEqual(map.get(id), model.get(id));
          strictEqual(map.size, model.size);
        });
        expect([...map.values()]).toEqual([...model.values()]);
      },
    ),
  );
});

test('handles thousands of insertions and deletions, gradually and in bulk', () => {
  const map = new IdMap<number, string>();
  for (let id = 1; id < 20_000; id += 2) {
    map.set(id, `${id}`);
    if (id > 60) expect(map.delete(id - 60)).toBe(true);
  }
  expect(map.size).toBe(30);
  for (let id = 30_001; id < 50_000; id += 2) map.set(id, `${id}`);
  expect(map.get(49_999)).toBe('49999');
  for (const value of map.values()) map.delete(Number(value));
  expect(map.size).toBe(0);
  expect([...map.values()]).toEqual([]);
});

test('unlike a Map, does not retain deleted entries until a full collection', () => {
  const collect = garbageCollector();
  const collectYoung = () => collect({ type: 'minor' });
  const keptBytes = (map: IdMap<number, object> | Map<number, object>): number => {
    const pass = (from: number, to: number): void => {
      for (let id = from; id < to; id++) {
        map.set(id, new Array(128).fill(id));
        map.delete(id - 10);
      }
    };
    // A full collection that was already due would free other tests' garbage during the
    // measurement.
    collect({ type: 'major' });
    pass(0, 1000);
    for (let i = 0; i < 4; i++) collectYoung(); // what the map is made of grows old
    const before = process.memoryUsage().heapUsed;
    pass(1000, 6000);
    for (let i = 0; i < 4; i++) collectYoung();
    return process.memoryUsage().heapUsed - before;
  };
  expect(keptBytes(new IdMap())).toBeLessThan(300_000);
  expect(keptBytes(new Map())).toBeGreaterThan(1_000_000);
});

function garbageCollector() {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as (options: { type: 'minor' | 'major' }) => void;
}

test('keys chosen to collide do not collide under a secret factor', () => {
  // With the default factor, their hashes share the same low bits.
  const keys: number[] = [];
  for (let key = 1; keys.length < 15_000; key += 2) {
    const mixed = Math.imul(key, 0x9e3779b1);
    if (((mixed ^ (mixed >>> 15)) & 0x7fff) < 2) keys.push(key);
  }
  const cpuMicroseconds = (map: IdMap<number, number>): number => {
    const before = process.cpuUsage();
    for (const key of keys) map.set(key, key);
    return process.cpuUsage(before).user;
  };
  const usual = cpuMicroseconds(new IdMap());
  expect(cpuMicroseconds(new IdMap(0x2545f491))).toBeLessThan(usual / 4);
});
