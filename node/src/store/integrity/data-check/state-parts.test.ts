import { expect, test } from 'vitest';
import { bytesFromLatin1 as bytes, utf8FromText } from '../../../foundation/base/index.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { PermissionType, Role, User } from '../../../foundation/wire/gen/auth.ts';
import { BUCKETS } from './state-parts.ts';

const { READ, WRITE, READWRITE } = PermissionType;
const KEY = bytes('key');

type Grant = [type: typeof READ | typeof WRITE | typeof READWRITE, rangeEnd: string];

function role(...grants: Grant[]) {
  const keyPermission = grants.map(([permType, end]) => ({
    permType,
    key: bytes('/app'),
    rangeEnd: bytes(end),
  }));
  return BUCKETS.permissions['authRoles']!(encode(Role, { name: KEY, keyPermission }), KEY);
}

const user = (fields: Partial<User>) =>
  BUCKETS.permissions['authUsers']!(encode(User, User.create({ name: KEY, ...fields })), KEY);
const member = (json: string) => BUCKETS.members['members']!(utf8FromText(json), KEY);

test('roles are equal if they grant the same, in any order', () => {
  expect(role([READ, ''], [READ, '/apq'])).toEqual(role([READ, '/apq'], [READ, '']));
  expect(role([READ, ''], [READWRITE, ''])).toEqual(role([READWRITE, '']));
  expect(role([READ, ''])).not.toEqual(role([WRITE, '']));
  expect(role([READ, ''])).not.toEqual(role([READ, '/apq']));
});

test('users are equal whether or not default options are stored', () => {
  expect(user({ options: { noPassword: false } })).toEqual(user({}));
  expect(user({ options: { noPassword: true } })).not.toEqual(user({}));
  expect(user({ roles: ['a'] })).not.toEqual(user({}));
});

test('members are equal whatever the order of their fields and URLs', () => {
  const stored = member('{"id":1,"peerURLs":["a","b"],"name":"m"}');
  expect(member('{"name":"m","isLearner":false,"peerURLs":["b","a"],"id":1}')).toEqual(stored);
  expect(member('{"id":1,"peerURLs":["a","c"],"name":"m"}')).not.toEqual(stored);
});
