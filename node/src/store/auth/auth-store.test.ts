// Users, roles and enabling authentication. test/conformance/auth compares the results with etcd.
import { beforeEach, expect, test } from 'vitest';
import {
  EMPTY_BYTES,
  EtcdError,
  SILENT_LOGGER,
  utf8FromText,
} from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { PermissionType } from '../../foundation/wire/gen/auth.ts';
import { AuthStore } from './auth-store.ts';
import { SimpleTokens } from './simple-tokens.ts';

let backend: MemoryBackend;
let auth: AuthStore;

const open = (): AuthStore =>
  new AuthStore(backend, new SimpleTokens(new FakeClock(), 300), SILENT_LOGGER);

/** `c2VjcmV0` is "secret" in base64. */
const userNamed = (name: string) => ({
  name,
  password: '',
  hashedPassword: 'c2VjcmV0',
  options: undefined,
});

beforeEach(() => {
  backend = new MemoryBackend();
  auth = open();
  for (const name of ['root', 'alice']) auth.apply({ authUserAdd: userNamed(name) });
  auth.apply({ authUserGrantRole: { user: 'root', role: 'root' } });
});

const codeOf = (work: () => unknown): string => {
  try {
    work();
    return 'ok';
  } catch (error) {
    return error instanceof EtcdError ? error.code : String(error);
  }
};

const mayRead = (username: string, key: string, authRevision = auth.revision): string =>
  codeOf(() => auth.checkRange({ username, authRevision }, 'read', utf8FromText(key), EMPTY_BYTES));

function grant(role: string, key: string, permType: number = PermissionType.READ): void {
  const perm = { permType, key: utf8FromText(key), rangeEnd: EMPTY_BYTES };
  auth.apply({ authRoleGrantPermission: { name: role, perm } });
}

test('everything is permitted until authentication is enabled; then roles apply, and root may do anything', () => {
  auth.apply({ authRoleAdd: { name: 'reader' } });
  grant('reader', 'a');
  auth.apply({ authUserGrantRole: { user: 'alice', role: 'reader' } });
  expect(mayRead('nobody', 'b', 0)).toBe('ok');
  auth.enable();
  expect(mayRead('alice', 'a')).toBe('ok');
  expect(mayRead('alice', 'b')).toBe('PermissionDenied');
  expect(mayRead('root', 'b')).toBe('ok');
  expect(mayRead('nobody', 'a')).toBe('PermissionDenied');
  expect(mayRead('', 'a', 0)).toBe('UserEmpty');
});

test('a change to users or roles takes effect immediately and invalidates older auth revisions', () => {
  auth.apply({ authRoleAdd: { name: 'reader' } });
  grant('reader', 'a');
  auth.apply({ authUserGrantRole: { user: 'alice', role: 'reader' } });
  auth.enable();
  const before = auth.revision;
  expect(mayRead('alice', 'a')).toBe('ok');
  auth.apply({
    authRoleRevokePermission: { role: 'reader', key: utf8FromText('a'), rangeEnd: EMPTY_BYTES },
  });
  expect(mayRead('alice', 'a', before)).toBe('AuthOldRevision');
  expect(mayRead('alice', 'a')).toBe('PermissionDenied');
});

test('deleting a role revokes it from its users', () => {
  auth.apply({ authRoleAdd: { name: 'reader' } });
  auth.apply({ authUserGrantRole: { user: 'alice', role: 'reader' } });
  auth.apply({ authRoleDelete: { role: 'reader' } });
  expect(auth.records.users.existing('alice').roles).toEqual([]);
});

test('authentication requires a root user, who cannot be removed while it is enabled', () => {
  auth.apply({ authUserRevokeRole: { name: 'root', role: 'root' } });
  expect(codeOf(() => auth.enable())).toBe('RootRoleNotExist');
  auth.apply({ authUserDelete: { name: 'root' } });
  expect(codeOf(() => auth.enable())).toBe('RootUserNotExist');
  auth.apply({ authUserAdd: userNamed('root') });
  auth.apply({ authUserGrantRole: { user: 'root', role: 'root' } });
  auth.enable();
  expect(codeOf(() => auth.apply({ authUserDelete: { name: 'root' } }))).toBe('InvalidAuthMgmt');
  expect(codeOf(() => auth.apply({ authUserRevokeRole: { name: 'root', role: 'root' } }))).toBe(
    'InvalidAuthMgmt',
  );
  auth.disable();
  expect(codeOf(() => auth.apply({ authUserDelete: { name: 'root' } }))).toBe('ok');
});

test('tokens are invalidated by a password change, user deletion or disabling authentication', () => {
  auth.enable();
  const newToken = (): string => auth.authenticate('alice', 'prefix', 7);
  let token = newToken();
  expect(token).toBe('prefix.7');
  expect(auth.tokens.use(token)).toBe('alice');
  auth.apply({ authUserChangePassword: { name: 'alice', password: '', hashedPassword: 'bmV3' } });
  expect(auth.tokens.use(token)).toBeUndefined();
  token = newToken();
  auth.apply({ authUserDelete: { name: 'alice' } });
  expect(auth.tokens.use(token)).toBeUndefined();
  auth.apply({ authUserAdd: userNamed('alice') });
  token = newToken();
  auth.disable();
  expect(auth.tokens.use(token)).toBeUndefined();
  expect(codeOf(newToken)).toBe('AuthNotEnabled');
});

test('the state survives a restart and is replaced by another backend’s', () => {
  auth.enable();
  const again = open();
  expect([again.isEnabled, again.revision, again.usernames()]).toEqual([
    ...[true, auth.revision],
    ['alice', 'root'],
  ]);
  again.tokens.assign('token.1', 'alice');
  again.recover(new MemoryBackend());
  expect(again.tokens.use('token.1')).toBeUndefined();
  expect([again.isEnabled, again.revision, again.usernames()]).toEqual([false, 0, []]);
});

test('a client-supplied hash must be valid base64', () => {
  const request = { ...userNamed('bob'), hashedPassword: 'no base64' };
  expect(codeOf(() => auth.apply({ authUserAdd: request }))).toContain(
    'password was given for no password user',
  );
  expect(auth.usernames()).not.toContain('bob');
});
