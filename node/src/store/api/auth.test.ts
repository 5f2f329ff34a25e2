import { beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText } from '../../foundation/base/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { AuthUserAddRequest, type AuthenticateResponse } from '../../foundation/wire/gen/rpc.ts';
import { authService } from './auth.ts';
import type { AuthDependencies } from './login.ts';
import type { MemberApi } from './member-api.ts';
import type { Registration } from './registration.ts';
import { FakeCall, callUnary } from './testing/fake-call.ts';
import { FakeMember } from './testing/fake-member.ts';

let fake: FakeMember;
let proposed: Partial<InternalRaftRequest>[];
let service: Registration[];
/** Runs while a password is being compared. */
let meanwhile: () => void;
let hashed: string[];

/** The fake hash is the password itself. */
const passwords: AuthDependencies['passwords'] = {
  hash: async (password) => {
    hashed.push(password);
    return Buffer.from(password).toString('base64');
  },
  matches: async (password, hash) => {
    meanwhile();
    return Buffer.from(hash).equals(utf8FromText(password));
  },
};

beforeEach(async () => {
  fake = await FakeMember.start();
  proposed = [];
  hashed = [];
  meanwhile = () => {};
  const api: MemberApi = {
    ...fake.api,
    propose: (request, caller) => {
      proposed.push(request);
      return fake.api.propose(request, caller);
    },
    submit: (request, outcome, caller) => {
      proposed.push(request);
      fake.api.submit(request, outcome, caller);
    },
  };
  service = authService(api, { passwords, random: fake.random, logger: SILENT_LOGGER });
  await addUser('root', 'secret');
  fake.auth.apply({ authUserGrantRole: { user: 'root', role: 'root' } });
});

const addUser = (name: string, password: string): Promise<unknown> =>
  callUnary(service, 'UserAdd', AuthUserAddRequest.create({ name, password }));
const authenticate = (password: string): Promise<AuthenticateResponse> =>
  callUnary(service, 'Authenticate', { name: 'root', password });

test('passwords never reach the raft log', async () => {
  fake.auth.enable();
  await authenticate('secret');
  expect(proposed).toHaveLength(2);
  expect(proposed.map((one) => (one.authUserAdd ?? one.authenticate)?.password)).toEqual(['', '']);
});

test('only the correct password gets a token', async () => {
  await expect(authenticate('secret')).rejects.toMatchObject({ code: 'AuthNotEnabled' });
  fake.auth.enable();
  const { token } = await authenticate('secret');
  expect(token).toMatch(/^[a-zA-Z]{16}\.0$/);
  expect(fake.auth.tokens.use(token)).toBe('root');
  await expect(authenticate('wrong')).rejects.toMatchObject({ code: 'AuthFailed' });
});

test('a password that changes during the comparison is compared again', async () => {
  fake.auth.enable();
  meanwhile = () => {
    meanwhile = () => {};
    fake.auth.apply({
      authUserChangePassword: { name: 'root', password: '', hashedPassword: 'bmV3' },
    });
  };
  await expect(authenticate('secret')).rejects.toMatchObject({ code: 'AuthFailed' });
});

test('a change to another user does not repeat the comparison', async () => {
  fake.auth.enable();
  let comparisons = 0;
  meanwhile = () => {
    if (comparisons++ === 0)
      fake.auth.apply({ authUserAdd: AuthUserAddRequest.create({ name: 'other' }) });
  };
  expect((await authenticate('secret')).token).not.toBe('');
  expect(comparisons).toBe(1);
});

test('a name that is too long for the database is never proposed', async () => {
  const name = 'a'.repeat(32_769);
  proposed = [];
  for (const [method, request] of [
    ['RoleAdd', { name }],
    ['UserAdd', AuthUserAddRequest.create({ name, password: 'secret' })],
  ] as const) {
    await expect(callUnary(service, method, request)).rejects.toThrow(
      'must not exceed 32768 bytes',
    );
  }
  expect(proposed).toEqual([]);
  await callUnary(service, 'RoleAdd', { name: name.slice(1) });
  expect(proposed).toHaveLength(1);
});

test('passwords are hashed only for callers who may manage users', async () => {
  const call = new FakeCall({ token: 'alice.1' });
  await addUser('alice', 'x');
  fake.auth.enable();
  fake.auth.tokens.assign('alice.1', 'alice');
  hashed = [];
  const request = { name: 'alice', password: 'new' };
  for (const method of ['UserAdd', 'UserChangePassword'])
    await expect(callUnary(service, method, request, call)).rejects.toMatchObject({
      code: 'PermissionDenied',
    });
  expect(hashed).toEqual([]);
  fake.auth.apply({ authUserGrantRole: { user: 'alice', role: 'root' } });
  await callUnary(service, 'UserChangePassword', request, call);
  expect(hashed).toEqual(['new']);
});
