import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { commonPrefix, squarified } from './treemap.ts';

test('areas are proportional to their sizes and stay within the bounds', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 1_000_000 }), { minLength: 1, maxLength: 60 });
  await fc.assert(
    fc.property(sizes, fc.integer({ min: 50, max: 2_000 }), (given, width) => {
      const sorted = given.toSorted((a, b) => b - a);
      const found = squarified(sorted, { left: 0, top: 0, width, height: 300 });
      const sum = sorted.reduce((total, size) => total + size, 0);
      return found.every(({ left, top, width: w, height: h }, i) => {
        const isInside = left > -0.01 && top > -0.01 && left + w < width + 0.01 && top + h < 300.01;
        return isInside && Math.abs(w * h - (sorted[i]! / sum) * width * 300) < 0.01 * width;
      });
    }),
  );
});

test.each([
  [['/registry/pods/', '/registry/events/'], '/registry/'],
  [['/registry/pods/', 'compact_rev_key'], ''],
  [['/registry/pods/', '/other/x/'], '/'],
  [['jobs/a/'], 'jobs/'],
  [['a', 'b'], ''],
  [[], ''],
])('the common prefix of %j is %j', (names, shared) => {
  expect(commonPrefix(names)).toBe(shared);
});
