import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { KeyValue } from '../wire/gen/kv.ts';
import { RangeRequest, SortOrder, SortTarget } from '../wire/gen/rpc.ts';
import { Selection } from './range.ts';

test('a selection equals the start of a full sort, without holding all keys', async () => {
  const versions = fc.array(fc.nat(40), { maxLength: 1200, size: 'max' });
  await fc.assert(
    fc.property(
      versions,
      fc.integer({ min: 1, max: 50 }),
      fc.constantFrom(1, -1),
      (all, limit, sign) => {
        const kvs = all.map((version, modRevision) => KeyValue.create({ version, modRevision }));
        const sortOrder = sign > 0 ? SortOrder.ASCEND : SortOrder.DESCEND;
        const selection = new Selection(
          RangeRequest.create({ limit, sortOrder, sortTarget: SortTarget.VERSION }),
        );
        for (const kv of kvs) selection.offer(kv);
        expect(selection.kvs.length).toBeLessThan(400);
        kvs.sort((a, b) => sign * (a.version - b.version));
        expect(selection.finish().kvs).toEqual(kvs.slice(0, limit));
        expect(selection.more).toBe(kvs.length > limit);
      },
    ),
    { numRuns: 40 },
  );
});
