import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PageSet } from './free-pages.ts';
import { RunFinder } from './run-finder.ts';

const END = 5_000;

test('finds the same runs as a search from the start', async () => {
  const nearBlockEnd = fc
    .tuple(fc.integer({ min: 1, max: 4 }), fc.integer({ min: -12, max: 12 }))
    .map(([block, offset]) => block * 1024 + offset);
  const length = fc.oneof(fc.integer({ min: 1, max: 12 }), fc.integer({ min: 900, max: 1100 }));
  const step = fc.record({ frees: fc.boolean(), first: nearBlockEnd, length });
  await fc.assert(
    fc.property(fc.array(step, { size: 'medium' }), (steps) => {
      const free = new PageSet();
      const finder = new RunFinder(free);
      for (const { frees, first, length } of steps) {
        if (frees) {
          for (let id = first; id < Math.min(END, first + length); id++) {
            if (free.has(id)) continue;
            free.add(id);
            finder.freed(id);
          }
          continue;
        }
        const found = finder.find(length, END);
        expect(found).toBe(free.findRun(length, 0, END));
        for (let i = 0; found !== 0 && i < length; i++) free.remove(found + i);
      }
    }),
  );
});

test('does not search holes that are too small again after each commit', () => {
  const free = new PageSet();
  for (let id = 10; id < 1_000_000; id += 2) free.add(id);
  let searched = 0;
  const finder = new RunFinder({
    findRun(length, from, end) {
      searched += end - from;
      return free.findRun(length, from, end);
    },
  });
  expect(finder.find(3, 1_000_000)).toBe(0);
  searched = 0;
  free.add(2);
  finder.freed(2);
  expect(finder.find(3, 1_000_000)).toBe(0);
  expect(searched).toBeLessThan(3_000);
});
