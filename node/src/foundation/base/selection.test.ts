import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Selection } from './selection.ts';
import { runToCompletion } from './steps.ts';

test('a selection equals the start of a stable sort, without holding all items', async () => {
  const ranks = fc.array(fc.nat(40), { maxLength: 5000, size: 'max' });
  await fc.assert(
    fc.property(ranks, fc.nat(50), (all, limit) => {
      const items = all.map((rank, at) => ({ rank, at }));
      const order = (a: { rank: number }, b: { rank: number }): number => a.rank - b.rank;
      const selection = new Selection<(typeof items)[number]>(order, limit);
      for (const item of items) {
        selection.offer(item);
        runToCompletion(selection.trim());
      }
      if (limit > 0) expect(selection.items.length).toBeLessThan(400);
      runToCompletion(selection.finish());
      expect(selection.items).toEqual(items.toSorted(order).slice(0, limit || undefined));
      expect(selection.more).toBe(limit > 0 && items.length > limit);
    }),
    { numRuns: 40 },
  );
});
