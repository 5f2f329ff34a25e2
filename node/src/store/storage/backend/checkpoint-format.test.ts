import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RecordedPages } from './checkpoint-format.ts';
import { PageSet } from './free-pages.ts';

const idsOf = (set: PageSet): number[] => {
  const ids: number[] = [];
  set.forEach((id) => ids.push(id));
  return ids;
};

test('commit frames reproduce the free pages of files that grow and shrink', async () => {
  // The largest bitmaps span several blocks.
  const commit = fc
    .constantFrom(100, 33_000, 150_000)
    .chain((highWater) => fc.tuple(fc.constant(highWater), fc.uniqueArray(fc.nat(highWater - 1))));
  await fc.assert(
    fc.property(fc.array(commit, { minLength: 1 }), (commits) => {
      let writer = new RecordedPages();
      const bodies: Uint8Array[] = [];
      for (const [txid, [highWater, ids]] of commits.entries()) {
        const free = new PageSet();
        for (const id of ids) free.add(id);
        bodies.push(writer.encode([txid], free).body);
        const reader = new RecordedPages();
        const matches = bodies.map((body) => reader.decode(body, [txid], highWater));
        expect(matches.indexOf(true)).toBe(txid);
        expect(idsOf(reader.toPageSet())).toEqual(idsOf(free));
        if (txid % 2 === 0) writer = reader; // a restart
      }
    }),
    { numRuns: 30 },
  );
});
