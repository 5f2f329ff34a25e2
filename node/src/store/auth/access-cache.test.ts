import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EMPTY_BYTES, bytesFromLatin1 as bytes } from '../../foundation/base/index.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { Permission } from '../../foundation/wire/gen/auth.ts';
import { AccessCache, MAX_PERMISSION_BYTES } from './access-cache.ts';
import { PermittedKeys } from './permissions.ts';
import { AuthRecords } from './records.ts';

function setUp(roles: Permission[][], users: number[][]) {
  const records = new AuthRecords(new MemoryBackend());
  for (const [i, keyPermission] of roles.entries())
    records.roles.set(`r${i}`, { ...records.roles.blank(`r${i}`), keyPermission });
  for (const [i, own] of users.entries())
    records.users.set(`u${i}`, { ...records.users.blank(`u${i}`), roles: own.map((n) => `r${n}`) });
  const cache = new AccessCache(records);
  const reads = (user: number, key: string, end = '') =>
    cache.permits(cache.user(`u${user}`)!, 'read', bytes(key), bytes(end));
  return { cache, reads };
}

const keys = (prefix: string, count: number, length = 0) =>
  Array.from({ length: count }, (_, i) =>
    Permission.create({ key: bytes(`${prefix}${i}`.padEnd(length)), rangeEnd: EMPTY_BYTES }),
  );

test('the roles of a user permit what one list of their permissions does', async () => {
  const letter = fc.constantFrom(...'abcdefg');
  const range = fc.tuple(letter, fc.oneof(letter, fc.constantFrom('', '\0')));
  const grant = fc
    .tuple(
      range.filter(([key, end]) => end < 'a' || key < end),
      fc.nat(2),
    )
    .map(([[key, end], permType]) => ({ key: bytes(key), rangeEnd: bytes(end), permType }));
  const roles = fc.array(fc.array(grant, { maxLength: 4 }), { maxLength: 4 });
  const property = fc.property(roles, fc.array(range), (granted, ranges) => {
    const { reads } = setUp(granted, [[...granted.keys()]]);
    const all = new PermittedKeys(granted.flat(), 'read');
    for (const [key, end] of ranges)
      expect(reads(0, key, end)).toBe(all.include(bytes(key), bytes(end)));
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test('users who share a role share its permissions, also beside roles of their own', () => {
  const own = Array.from({ length: 2000 }, (_, i) => keys(`own${i}/`, 1));
  const users = own.map((_, i) => [0, i + 1]);
  const { cache, reads } = setUp([keys('shared', 2000), ...own], users);
  for (const i of users.keys()) expect(reads(i, `own${i}/0`) && reads(i, 'shared7')).toBe(true);
  expect(cache.permissionBytes).toBeLessThan(4 * 1024 ** 2);
});

test('the cache exceeds its bound by the permissions of one user at most', () => {
  const roles = Array.from({ length: 40 }, (_, i) => keys(`${i}/`, 1, 500_000));
  const users = roles.map((_, i) => [i]);
  const { cache, reads } = setUp(roles, users);
  for (const i of users.keys()) {
    expect(reads(i, `${i}/0`.padEnd(500_000))).toBe(true);
    expect(cache.permissionBytes).toBeLessThan(MAX_PERMISSION_BYTES + 2 * 1024 ** 2);
  }
});
