import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { WatchHub } from './hub.ts';
import { MemoryStore } from './testing/memory-store.ts';
import { RecordingSink } from './testing/recording-sink.ts';
import { END_OF_KEYS, Watcher, type WatchOptions } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

const text = fc.string({ unit: fc.constantFrom('a', 'b', '\xff'), maxLength: 3 });
const range = fc.tuple(text, fc.oneof(text, fc.constantFrom(undefined, END_OF_KEYS)));

const hub = new WatchHub(new MemoryStore(), {
  clock: new FakeClock(),
  logger: SILENT_LOGGER,
  fitsInMemory: () => true,
});
const stream = hub.openStream(new RecordingSink());

function watcher(id: bigint, key: string, end: string | undefined): Watcher {
  const options = { key, end: end !== undefined && end <= key ? undefined : end } as WatchOptions;
  return new Watcher(id, stream, options);
}

const holds = ({ options: { key, end } }: Watcher, probe: string): boolean =>
  end === undefined ? probe === key : key <= probe && probe < end;

test('finds exactly the watchers whose range contains a key, after any additions and removals', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(range, fc.boolean()), { maxLength: 80, size: 'max' }),
      fc.array(text, { minLength: 1, maxLength: 10, size: 'max' }),
      (changes, probes) => {
        const index = new WatcherIndex({ monotonicMs: () => 1234.5678 });
        const inside: Watcher[] = [];
        let id = 0n;
        for (const [[key, end], isRemoval] of changes) {
          if (isRemoval && inside.length > 0) {
            index.remove(inside.splice(Number(id) % inside.length, 1)[0]!);
          } else {
            const added = watcher(id, key, end);
            index.add(added);
            inside.push(added);
          }
          id++;
        }
        expect(index.size).toBe(inside.length);
        for (const probe of probes) {
          const lists: Watcher[][] = [];
          index.match(probe, lists);
          const found = lists.flat().map((w) => w.id);
          const expected = inside.filter((w) => holds(w, probe)).map((w) => w.id);
          expect(found.sort()).toEqual(expected.sort());
          expect(index.has(probe)).toBe(expected.length > 0);
        }
      },
    ),
    { numRuns: 300 },
  );
});

test('ranges ordered to unbalance the tree for one seed do not overflow the stack for another', () => {
  let x = 1;
  const priorities = Array.from({ length: 30_000 }, () => {
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    return x >>> 0;
  });
  const fill = (startedMs: number) => () => {
    const index = new WatcherIndex({ monotonicMs: () => startedMs });
    for (const priority of priorities)
      index.add(watcher(1n, String(priority).padStart(10, '0'), END_OF_KEYS));
  };
  expect(fill(0)).toThrow(RangeError);
  expect(fill(1234.5678)).not.toThrow();
});
