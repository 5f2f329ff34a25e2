// Random permissions over a few keys, and what they allow.
import * as fc from 'fast-check';
import { ACCESSES, type KitPermission } from '../../kubernetes/index.ts';
import { grantOf, type Grant } from '../clients/permissions.ts';

const KEYS = ['a', 'a/', 'a/a', 'a/a/x', 'a/b', 'a/z', 'a0', 'b', 'b/', 'b/a', 'b0', 'c', 'z'];

/** Such as `read a/`, for each of a fixed set of keys. */
export function rightsOf(grants: readonly Grant[]): string[] {
  const contains = ({ key, rangeEnd }: Grant, probe: string): boolean =>
    rangeEnd === '' ? probe === key : key <= probe && (rangeEnd === '\0' || probe < rangeEnd);
  return ['read', 'write'].flatMap((verb) =>
    [...KEYS, 'compact_rev_key']
      .filter((probe) => grants.some((one) => one.access.includes(verb) && contains(one, probe)))
      .map((probe) => `${verb} ${probe}`),
  );
}

const RANGES = [
  ...['a', 'a/', 'a/a', 'b/'].map((prefix) => ({ prefix })),
  ...['a/', 'a/b', 'b'].map((key) => ({ key })),
  { key: 'a/b', rangeEnd: 'b/a' },
  { key: 'b', rangeEnd: 'd' },
];

export const anyPermission: fc.Arbitrary<KitPermission> = fc
  .tuple(fc.constantFrom(...RANGES), fc.constantFrom(...ACCESSES))
  .map(([range, access]) => ({ ...range, access }));

const keysOf = (one: KitPermission): string[] => rightsOf([grantOf({ ...one, access: 'read' })]);

/** As validation allows them: at least one, and no overlap. */
export const declaredPermissions = fc
  .array(anyPermission, { minLength: 1, maxLength: 4 })
  .map((all) =>
    all.filter((one, index) =>
      all.slice(0, index).every((other) => !keysOf(other).some((key) => keysOf(one).includes(key))),
    ),
  );
