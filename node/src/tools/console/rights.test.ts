import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { covers, partsWithin, type KeyRange } from './rights.ts';

/** An end of 0 is open. */
const range = fc
  .tuple(fc.integer({ min: 1, max: 9 }), fc.nat(9))
  .map(([key, end]) => ({ key: Uint8Array.of(key), rangeEnd: Uint8Array.of(end) }));

const has = (n: number) => (one: KeyRange) => one.key[0]! <= n && n < (one.rangeEnd[0] || Infinity);

test('the parts contain each wanted and readable key once, and no other', async () => {
  const property = fc.property(range, fc.array(range), (wanted, readable) => {
    const parts = partsWithin(
      wanted,
      readable.toSorted((a, b) => a.key[0]! - b.key[0]!),
    );
    for (let n = 1; n <= 10; n++)
      expect(parts.filter(has(n))).toHaveLength(Number(has(n)(wanted) && readable.some(has(n))));
  });
  await fc.assert(property);
});

test('ranges cover another one exactly if they contain each of its keys', async () => {
  const keys = Array.from({ length: 10 }, (_, i) => i + 1);
  const property = fc.property(range, fc.array(range), (wanted, permitted) => {
    const needed = keys.filter((n) => has(n)(wanted));
    fc.pre(needed.length > 0);
    const sorted = permitted.toSorted((a, b) => a.key[0]! - b.key[0]!);
    expect(covers(sorted, wanted)).toBe(needed.every((n) => permitted.some(has(n))));
  });
  await fc.assert(property);
});
