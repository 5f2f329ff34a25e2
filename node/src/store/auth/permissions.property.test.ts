import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { bytesFromLatin1, latin1FromBytes } from '../../foundation/base/index.ts';
import { PermissionType, type Permission } from '../../foundation/wire/gen/auth.ts';
import { PermittedKeys, isPermissionRange } from './permissions.ts';

const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c', 'd'), minLength: 1, maxLength: 3 });
/** A single key, an open-ended range, or an end key. */
const rangeEnd = fc.oneof(fc.constantFrom('', '\0'), key);
const range = fc
  .record({ key: key.map(bytesFromLatin1), rangeEnd: rangeEnd.map(bytesFromLatin1) })
  .filter((one) => isPermissionRange(one.key, one.rangeEnd));
const permission = fc
  .tuple(range, fc.constantFrom(...Object.values(PermissionType)))
  .map(([where, permType]): Permission => ({ ...where, permType }));

type Range = Pick<Permission, 'key' | 'rangeEnd'>;

function covers({ key, rangeEnd }: Range, one: string): boolean {
  const begin = latin1FromBytes(key);
  const end = latin1FromBytes(rangeEnd);
  if (end === '') return one === begin;
  return one >= begin && (end === '\0' || one < end);
}

/**
 * Permission can change only where a permission starts or ends, so this checks each such point in
 * the range.
 */
function allows(permissions: readonly Range[], wanted: Range): boolean {
  const places = permissions.flatMap(({ key, rangeEnd }) => {
    const begin = latin1FromBytes(key);
    return [begin, rangeEnd.length === 0 ? `${begin}\0` : latin1FromBytes(rangeEnd)];
  });
  return [latin1FromBytes(wanted.key), ...places]
    .filter((place) => covers(wanted, place))
    .every((place) => permissions.some((one) => covers(one, place)));
}

test('a range is permitted if every key in it is covered by some permission', async () => {
  await fc.assert(
    fc.property(fc.array(permission, { maxLength: 12 }), range, (all, wanted) => {
      const but = (type: number): Permission[] => all.filter(({ permType }) => permType !== type);
      const allow = (access: 'read' | 'write'): boolean =>
        new PermittedKeys(all, access).include(wanted.key, wanted.rangeEnd);
      expect(allow('read')).toBe(allows(but(PermissionType.WRITE), wanted));
      expect(allow('write')).toBe(allows(but(PermissionType.READ), wanted));
    }),
    { numRuns: 2000 },
  );
});
