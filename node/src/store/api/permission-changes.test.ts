// What happens to calls in progress when users, roles or permissions change.
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { COMPACTION_ROLE } from '../auth/index.ts';
import { MANAGED_ROLE, utf8FromText as text } from '../../foundation/base/index.ts';
import { PermissionType } from '../../foundation/wire/gen/auth.ts';
import {
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  WatchCreateRequest,
  WatchRequest,
  type WatchResponse,
} from '../../foundation/wire/gen/rpc.ts';
import { electionService } from './election.ts';
import { kvService } from './kv.ts';
import type { MemberApi } from './member-api.ts';
import { FakeCall, callBidi, callServerStream, callUnary, settle } from './testing/fake-call.ts';
import { FakeMember } from './testing/fake-member.ts';
import { watchService } from './watch.ts';

let fake: FakeMember;

const rangeOf = (name: string) => ({ key: text(`${name}/`), rangeEnd: text(`${name}0`) });
const byCertificate = () => new FakeCall({}, 'alice');
const byToken = () => new FakeCall({ token: 'alice.1' });
const revoke = (name: string) =>
  fake.auth.apply({ authRoleRevokePermission: { role: 'hers', ...rangeOf(name) } });

/** Alice can use a/ and b/, once authentication is enabled. */
beforeEach(async () => {
  fake = await FakeMember.start();
  const { auth } = fake;
  for (const name of ['root', 'alice'])
    auth.apply({ authUserAdd: { name, password: '', hashedPassword: '', options: undefined } });
  auth.apply({ authRoleAdd: { name: 'hers' } });
  for (const name of ['a', 'b']) {
    const perm = { permType: PermissionType.READWRITE, ...rangeOf(name) };
    auth.apply({ authRoleGrantPermission: { name: 'hers', perm } });
  }
  auth.apply({ authUserGrantRole: { user: 'alice', role: 'hers' } });
  auth.apply({ authUserGrantRole: { user: 'root', role: 'root' } });
  auth.tokens.assign('alice.1', 'alice');
});

const putAsRoot = (key: string) =>
  fake.api.propose({ put: PutRequest.create({ key: text(key) }) }, fake.auth.rootIdentity);

describe('a watch', () => {
  /** Watches a/ and b/. The result lists what each watcher receives for one put under each. */
  async function watchBoth(call: FakeCall): Promise<() => Promise<string[]>> {
    const { access } = fake.api;
    const service = watchService(fake.api, {
      ...fake.streaming,
      authorizeRange: (from, key, end) =>
        access.isEnabled ? access.requireRange(from, 'read', key, end) : undefined,
    });
    const stream = callBidi<WatchRequest, WatchResponse>(service, 'Watch', { call });
    for (const name of ['a', 'b']) {
      const createRequest = WatchCreateRequest.create(rangeOf(name));
      stream.requests.send(WatchRequest.create({ createRequest }));
    }
    await settle();
    return async () => {
      await putAsRoot('a/1');
      await putAsRoot('b/1');
      await settle();
      return stream.responses.received
        .filter(({ created }) => !created)
        .map((each) => `${each.watchId} ${each.cancelReason.split(': ').at(-1) || 'event'}`);
    };
  }

  test.each([byCertificate, byToken])('ends with its permission, and no other', async (callOf) => {
    fake.auth.enable();
    const received = await watchBoth(callOf());
    revoke('a');
    expect(await received()).toEqual(['0 permission denied', '1 event']);
  });

  test.each([byCertificate, byToken])('ends when its user is deleted', async (callOf) => {
    fake.auth.enable();
    const received = await watchBoth(callOf());
    fake.auth.apply({ authUserDelete: { name: 'alice' } });
    expect(await received()).toEqual(['0 permission denied', '1 permission denied']);
  });

  test('of an anonymous caller ends when declared clients enable authentication', async () => {
    const received = await watchBoth(new FakeCall());
    fake.auth.apply({ authRoleAdd: { name: MANAGED_ROLE } });
    fake.auth.enable();
    expect(await received()).toEqual(['0 permission denied', '1 permission denied']);
  });

  test('outlives its token and unrelated changes', async () => {
    fake.auth.enable();
    const received = await watchBoth(byToken());
    fake.auth.tokens.clear();
    fake.auth.apply({ authRoleAdd: { name: 'other' } });
    fake.auth.disable();
    expect(await received()).toEqual(['0 event', '1 event']);
  });

  test.each([
    ['alice', ['0 event', '1 event']],
    [undefined, ['0 event', '1 event']],
    ['unknown', ['0 permission denied', '1 permission denied']],
  ])('of certificate %s is checked when authentication is enabled', async (name, expected) => {
    const received = await watchBoth(new FakeCall({}, name));
    fake.auth.enable();
    expect(await received()).toEqual(expected);
  });
});

test('an election observer ends instead of receiving a value that it may no longer read', async () => {
  fake.auth.enable();
  const service = electionService(fake.api, fake.streaming);
  const call = byCertificate();
  const { responses, ended } = callServerStream(service, 'Observe', { name: text('a') }, { call });
  await putAsRoot('a/1');
  await settle();
  revoke('a');
  await putAsRoot('a/1');
  expect(await ended).toContain('permission denied');
  expect(responses.received).toHaveLength(1);
});

describe('a write that is applied after a change', () => {
  function putAfter(change: () => void, call: FakeCall): Promise<unknown> {
    const changes = [change];
    const api: MemberApi = {
      ...fake.api,
      submit: (...args) => {
        changes.pop()?.();
        fake.api.submit(...args);
      },
    };
    return callUnary(kvService(api), 'Put', PutRequest.create({ key: text('a/1') }), call);
  }
  const versions = () => fake.store.range(text('a/1'), undefined).kvs.map((kv) => kv.version);

  test('succeeds once for a certificate if authentication was enabled', async () => {
    await putAfter(() => fake.auth.enable(), byCertificate());
    expect(versions()).toEqual([1]);
  });

  test('succeeds once for a certificate that still has permission', async () => {
    fake.auth.enable();
    await putAfter(() => revoke('b'), byCertificate());
    expect(versions()).toEqual([1]);
  });

  test.each([
    ['PermissionDenied', byCertificate],
    ['AuthOldRevision', byToken],
  ])('fails with %s otherwise', async (code, callOf) => {
    fake.auth.enable();
    await expect(putAfter(() => revoke('a'), callOf())).rejects.toMatchObject({ code });
    expect(versions()).toEqual([]);
  });
});

test('a read by certificate is checked again if permissions change while it runs', async () => {
  fake.auth.enable();
  const readWhile = (change: () => void) => {
    vi.spyOn(fake.store, 'openRange').mockImplementationOnce((...range) => {
      change();
      return fake.store.openRange(...range);
    });
    return callUnary(
      kvService(fake.api),
      'Range',
      RangeRequest.create({ key: text('a/1') }),
      byCertificate(),
    );
  };
  await readWhile(() => revoke('b'));
  await expect(readWhile(() => revoke('a'))).rejects.toMatchObject({ code: 'PermissionDenied' });
});

test('the compaction role allows compaction', async () => {
  await putAsRoot('a/1');
  fake.auth.enable();
  const request = CompactionRequest.create({ revision: 2 });
  const compact = () => callUnary(kvService(fake.api), 'Compact', request, byCertificate());
  await expect(compact()).rejects.toMatchObject({ code: 'PermissionDenied' });
  fake.auth.apply({ authRoleAdd: { name: COMPACTION_ROLE } });
  fake.auth.apply({ authUserGrantRole: { user: 'alice', role: COMPACTION_ROLE } });
  await expect(compact()).resolves.toHaveProperty('header');
});

test('only a caller with permission learns that the result of a write is too large', async () => {
  for (const name of ['a', 'c']) await fake.put(`${name}/1`, 'v'.repeat(100_000));
  fake.auth.enable();
  vi.spyOn(fake.api, 'admitResult').mockImplementation(() => {
    throw new Error('too large');
  });
  const remove = (name: string) =>
    callUnary(
      kvService(fake.api),
      'DeleteRange',
      DeleteRangeRequest.create({ ...rangeOf(name), prevKv: true }),
      byToken(),
    );
  await expect(remove('a')).rejects.toThrow('too large');
  await expect(remove('c')).rejects.toThrow('permission denied');
  expect(fake.store.count(text('a/1'), undefined)).toBe(1);
});
