// Access is never wider than it last was, whatever the users were at the restored point.
import { compareSync } from 'bcryptjs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { AuthRecords, compareAccounts } from '../../../store/auth/index.ts';
import { utf8FromText } from '../../../foundation/base/index.ts';
import { MemoryBackend } from '../../../store/storage/mvcc/testing/memory-backend.ts';
import { Accounts } from '../../../foundation/wire/gen/archive.ts';
import { Permission, Role, User } from '../../../foundation/wire/gen/auth.ts';
import { restoreAccess, type TargetAccess } from './restored-access.ts';

const bytes = fc.constantFrom('x', 'y', 'z').map(utf8FromText);
const named = <T>(names: string[], of: (name: Uint8Array) => fc.Arbitrary<T>) =>
  fc.subarray(names).chain((some) => fc.tuple(...some.map((name) => of(utf8FromText(name)))));
const user = (name: Uint8Array) =>
  fc
    .record({ password: bytes, roles: fc.subarray(['app', 'root']) })
    .map((fields) => User.create({ name, ...fields }));
const role = (name: Uint8Array) =>
  bytes.map((key) => Role.create({ name, keyPermission: [Permission.create({ key })] }));
const accounts = fc
  .record({
    isEnabled: fc.boolean(),
    revision: fc.integer({ min: 1, max: 9 }),
    users: named(['ann', 'bob', 'root'], user),
    roles: named(['app', 'root'], role),
  })
  .map((fields) => Accounts.create(fields));

function restored(point: Accounts, access: Partial<TargetAccess>): Accounts {
  const records = new AuthRecords(new MemoryBackend());
  records.accounts = point;
  const unmanaged = { hasClients: false, ledger: undefined, certificateUser: undefined };
  restoreAccess(records, { ...unmanaged, login: undefined, saltSeed: 'seed', ...access });
  return records.accounts;
}

test('the restored data has exactly the newest accounts', async () => {
  await fc.assert(
    fc.property(accounts, accounts, fc.boolean(), (point, newest, isRunning) => {
      const running = isRunning ? newest : undefined;
      const login = { user: 'ann', password: 'unused' };
      const access = { newest, running, login, wasAuthEnabled: newest.isEnabled };
      expect(restored(point, access)).toEqual(newest);
    }),
  );
});

test('recorded accounts apply only if they are newer than all others', async () => {
  await fc.assert(
    fc.property(
      accounts,
      fc.option(accounts, { nil: undefined }),
      accounts,
      (point, newest, recorded) => {
        const other = newest ?? point;
        const expected = compareAccounts(recorded, other) > 0 ? recorded : other;
        expect(restored(point, { newest, recorded })).toEqual(expected);
      },
    ),
  );
});

test('the accounts of the point invalidate current tokens, and never disable authentication', async () => {
  await fc.assert(
    fc.property(accounts, accounts, (point, current) => {
      const running = { ...current, isEnabled: true };
      const result = restored(point, { running, wasAuthEnabled: true, certificateUser: 'root' });
      expect(result.isEnabled).toBe(true);
      expect(result.revision).toBeGreaterThan(running.revision);
      expect(result.roles).toEqual(point.roles);
    }),
  );
});

test('authentication is disabled only on request, and only if it was at the point', async () => {
  await fc.assert(
    fc.property(accounts, accounts, (point, current) => {
      const newest = { ...current, isEnabled: true };
      const result = restored(point, { newest, wasAuthEnabled: true, disablesAuth: true });
      expect([result.isEnabled, result.users]).toEqual([point.isEnabled, newest.users]);
    }),
  );
});

test('without the newest accounts or a login, a point from before `auth enable` is rejected', () => {
  expect(() => restored(Accounts.create(), { wasAuthEnabled: true })).toThrow('--disable-auth');
});

test("root's password from the command line applies, with the same hash on every member", () => {
  const [first, second] = [1, 2].map(() => restored(Accounts.create(), { rootPassword: 'new' }));
  expect(first).toEqual(second);
  expect(first?.isEnabled).toBe(true);
  expect(compareSync('new', Buffer.from(first!.users[0]!.password).toString())).toBe(true);
});
