import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ACCESSES } from '../../kubernetes/index.ts';
import { declaredPermissions, rightsOf } from '../testing/permissions.ts';
import { grantOf, nextRoleChange, type Grant } from './permissions.ts';

const isSubset = (part: readonly string[], whole: readonly string[]): boolean =>
  part.every((right) => whole.includes(right));

const heldGrants = fc.uniqueArray(
  fc.record({
    access: fc.constantFrom(...ACCESSES),
    key: fc.constantFrom('a', 'a/', 'a/a', 'b'),
    rangeEnd: fc.constantFrom('', '\0', 'b0', 'c'),
  }),
  { selector: ({ key, rangeEnd }) => `${key} ${rangeEnd}`, maxLength: 4 },
);

test('a role keeps what old and new permissions share, and never exceeds both', async () => {
  const declared = declaredPermissions.map((all) => all.map(grantOf));
  const property = fc.property(fc.oneof(heldGrants, declared), declared, (first, wanted) => {
    const before = rightsOf(first);
    const after = rightsOf(wanted);
    const shared = before.filter((right) => after.includes(right));
    let held: readonly Grant[] = first;
    for (let steps = 0; steps < 40; steps++) {
      const next = nextRoleChange(held, wanted);
      if (next === undefined) break;
      const { key, rangeEnd } = next.grant;
      held = held.filter((one) => one.key !== key || one.rangeEnd !== rangeEnd);
      if (next.kind === 'grant') held = [...held, next.grant];
      const now = rightsOf(held);
      expect(isSubset(shared, now)).toBe(true);
      expect(isSubset(now, before) || isSubset(now, after)).toBe(true);
    }
    expect(new Set(held)).toEqual(new Set(wanted));
  });
  await fc.assert(property, { numRuns: 300 });
});
