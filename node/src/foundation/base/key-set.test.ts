import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { AFTER_ALL_KEYS, KeySet } from './key-set.ts';

test('a key set is the union of the spans and sets added to it', async () => {
  const key = fc.stringMatching(/^[a-c]{1,3}$/);
  const span = fc.record({ from: key, to: fc.oneof(key, fc.constant(AFTER_ALL_KEYS)) });
  await fc.assert(
    fc.property(fc.array(fc.array(span)), key, (groups, wanted) => {
      const all = new KeySet();
      for (const group of groups) {
        const some = new KeySet();
        for (const one of group) some.add(one);
        all.addAll(some);
      }
      expect(all.has(wanted)).toBe(
        groups.flat().some(({ from, to }) => from <= wanted && wanted < to),
      );
    }),
    { numRuns: 1000 },
  );
});
