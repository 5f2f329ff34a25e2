// Which calls each user may make with authentication enabled.
import { beforeEach, describe, expect, test } from 'vitest';
import { EtcdError, SILENT_LOGGER, utf8FromText } from '../../foundation/base/index.ts';
import { PermissionType } from '../../foundation/wire/gen/auth.ts';
import {
  AlarmAction,
  AlarmRequest,
  CompactionRequest,
  HashKVRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  MemberListRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { LockRequest } from '../../foundation/wire/gen/v3lock.ts';
import { AccessControl, type SignedTokens } from './access.ts';
import { clusterService } from './cluster.ts';
import { kvService } from './kv.ts';
import { leaseService } from './lease.ts';
import { lockService } from './lock.ts';
import { maintenanceService } from './maintenance.ts';
import type { MemberApi } from './member-api.ts';
import type { Registration } from './registration.ts';
import { FakeCall, callBidi, callServerStream, callUnary, settle } from './testing/fake-call.ts';
import { Alarms } from '../apply/index.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { FakeMember } from './testing/fake-member.ts';

const text = utf8FromText;
const mine = text('mine');
let fake: FakeMember;
let api: MemberApi;

const TOKENS = { alice: 'alice.1', root: 'root.2' };
const callOf = (token: string | undefined): FakeCall =>
  new FakeCall(token === undefined ? {} : { token });

/** Alice has full access to the key `mine`. */
beforeEach(async () => {
  fake = await FakeMember.start();
  const defragment = async (): Promise<void> => {};
  const stored = {
    alarms: new Alarms(new MemoryBackend()),
    quota: fake.api.quota,
    sizeBytes: 0,
    sizeInUseBytes: 0,
    storageVersion: '',
  };
  api = { ...fake.api, defragment, stored: () => stored };
  const { auth } = fake;
  for (const name of ['root', 'alice'])
    auth.apply({ authUserAdd: { name, password: '', hashedPassword: '', options: undefined } });
  auth.apply({ authRoleAdd: { name: 'hers' } });
  const perm = { permType: PermissionType.READWRITE, key: mine, rangeEnd: text('') };
  auth.apply({ authRoleGrantPermission: { name: 'hers', perm } });
  auth.apply({ authUserGrantRole: { user: 'alice', role: 'hers' } });
  auth.apply({ authUserGrantRole: { user: 'root', role: 'root' } });
  await fake.api.propose({ leaseGrant: { id: 5n, ttl: 60 } });
  await fake.put('others', '1', 5n);
  auth.enable();
  for (const [name, token] of Object.entries(TOKENS)) auth.tokens.assign(token, name);
});

async function outcomeOf(
  service: () => Registration[],
  name: string,
  request: object,
  token?: string,
) {
  try {
    await callUnary(service(), name, request, callOf(token));
    return 'ok';
  } catch (error) {
    return error instanceof EtcdError ? error.code : (error as Error).message;
  }
}

const kv = () => kvService(api);
const lease = () => leaseService(api, fake.streaming);
const lock = () => lockService(api, fake.streaming);
const cluster = () => clusterService(api);
const maintenance = () =>
  maintenanceService(api, '3.7.3', SILENT_LOGGER, { started() {}, finished() {} });
const readTxn = (key: string): TxnRequest =>
  TxnRequest.create({
    success: [RequestOp.create({ requestRange: RangeRequest.create({ key: text(key) }) })],
  });

test.each<[string, () => Registration[], string, object, string, string]>([
  ['her key', kv, 'Range', RangeRequest.create({ key: mine }), 'UserEmpty', 'ok'],
  [
    ...(['another key, from this member', kv, 'Range'] as const),
    ...([RangeRequest.create({ key: text('others'), serializable: true }), 'UserEmpty'] as const),
    'PermissionDenied',
  ],
  ['a put', kv, 'Put', PutRequest.create({ key: mine }), 'UserEmpty', 'ok'],
  ['her key in a transaction', kv, 'Txn', readTxn('mine'), 'UserEmpty', 'ok'],
  ['others in a transaction', kv, 'Txn', readTxn('others'), 'UserEmpty', 'PermissionDenied'],
  [
    ...(['a compaction', kv, 'Compact', CompactionRequest.create({ revision: 1 })] as const),
    ...(['UserEmpty', 'PermissionDenied'] as const),
  ],
  ['a lease', lease, 'LeaseGrant', LeaseGrantRequest.create({ ttl: 9 }), 'UserEmpty', 'ok'],
  [
    ...(['revoking another user’s lease', lease, 'LeaseRevoke'] as const),
    ...([LeaseRevokeRequest.create({ id: 5n }), 'UserEmpty', 'PermissionDenied'] as const),
  ],
  [
    ...(['a lease’s TTL', lease, 'LeaseTimeToLive'] as const),
    ...([LeaseTimeToLiveRequest.create({ id: 5n }), 'UserEmpty', 'ok'] as const),
  ],
  [
    ...(['the keys of another user’s lease', lease, 'LeaseTimeToLive'] as const),
    LeaseTimeToLiveRequest.create({ id: 5n, keys: true }),
    ...(['UserEmpty', 'PermissionDenied'] as const),
  ],
  ['all leases', lease, 'LeaseLeases', {}, 'UserEmpty', 'PermissionDenied'],
  [
    ...(['a lock elsewhere', lock, 'Lock', LockRequest.create({ name: text('x') })] as const),
    ...(['etcdserver: user name is empty', 'etcdserver: permission denied'] as const),
  ],
  ['the members', cluster, 'MemberList', MemberListRequest.create(), 'UserEmpty', 'ok'],
  ['a membership change', cluster, 'MemberRemove', { id: 1n }, 'UserEmpty', 'PermissionDenied'],
  ['the alarms', maintenance, 'Alarm', AlarmRequest.create(), 'UserEmpty', 'ok'],
  [
    ...(['disarming an alarm', maintenance, 'Alarm'] as const),
    AlarmRequest.create({ action: AlarmAction.DEACTIVATE }),
    ...(['UserEmpty', 'PermissionDenied'] as const),
  ],
  ['a defragmentation', maintenance, 'Defragment', {}, 'UserEmpty', 'PermissionDenied'],
  ['a hash', maintenance, 'HashKV', HashKVRequest.create(), 'UserEmpty', 'PermissionDenied'],
])('%s', async (_name, service, method, request, toNobody, toAlice) => {
  expect(await outcomeOf(service, method, request)).toBe(toNobody);
  expect(await outcomeOf(service, method, request, TOKENS.alice)).toBe(toAlice);
  expect(await outcomeOf(service, method, request, 'forged')).toMatch(/InvalidAuthToken|invalid/);
  if (toAlice !== 'ok') {
    const toRoot = await outcomeOf(service, method, request, TOKENS.root);
    expect(toRoot).not.toMatch(/PermissionDenied|permission denied/);
  }
});

test('RangeStream and lease renewals also require permission', async () => {
  const request = RangeRequest.create({ key: text('others') });
  const call = callOf(TOKENS.alice);
  expect(await callServerStream(kv(), 'RangeStream', request, { call }).ended).toBe(
    'PermissionDenied: etcdserver: permission denied',
  );
  const renewal = callBidi(lease(), 'LeaseKeepAlive', { call });
  renewal.requests.send({ id: 5n });
  expect(await renewal.ended).toBe('PermissionDenied: etcdserver: permission denied');
});

test('a large response is rejected if users changed while it was built', async () => {
  const slow: MemberApi = {
    ...api,
    store: {
      ...api.store,
      openRange: (...range) => {
        fake.auth.apply({ authRoleAdd: { name: 'meanwhile' } });
        return fake.store.openRange(...range);
      },
    },
  };
  const request = RangeRequest.create({ key: mine });
  const response = callUnary(kvService(slow), 'Range', request, callOf(TOKENS.alice));
  await expect(response).rejects.toMatchObject({ code: 'AuthOldRevision' });
});

describe('caller identity', () => {
  const nameOf = async (access: AccessControl, call: FakeCall): Promise<string | undefined> =>
    (await access.identify(call))?.username;

  test('comes from the certificate if there is no token, except through the gateway', async () => {
    const { access } = fake.api;
    expect(await nameOf(access, new FakeCall({}, 'carol'))).toBe('carol');
    expect(await nameOf(access, new FakeCall({ token: TOKENS.alice }, 'carol'))).toBe('alice');
    const bearer = { authorization: `Bearer ${TOKENS.alice}` };
    expect(await nameOf(access, new FakeCall(bearer, 'carol'))).toBe('alice');
    const gateway = new FakeCall({ 'grpcgateway-accept': 'x' }, 'carol');
    expect(await nameOf(access, gateway)).toBeUndefined();
    await expect(nameOf(access, new FakeCall({ token: 'old.1' }, 'carol'))).rejects.toMatchObject({
      code: 'InvalidAuthToken',
    });
  });

  test('a certificate without a name is logged in but has no permissions', async () => {
    const call = new FakeCall({}, '');
    await callUnary(cluster(), 'MemberList', MemberListRequest.create(), call);
    const denied = { code: 'PermissionDenied' };
    const get = RangeRequest.create({ key: mine });
    await expect(callUnary(kv(), 'Range', get, call)).rejects.toMatchObject(denied);
    const put = PutRequest.create({ key: mine });
    await expect(callUnary(kv(), 'Put', put, call)).rejects.toMatchObject(denied);
  });

  test('waits for a token that another member issued', async () => {
    let apply: () => void = () => {};
    const applied = new Promise<void>((resolve) => (apply = resolve));
    const waitedFor: number[] = [];
    const access = new AccessControl({
      auth: fake.auth,
      signedTokens: undefined,
      namesInCertificates: false,
      applied: (index) => {
        waitedFor.push(index);
        return applied;
      },
    });
    const name = nameOf(access, callOf('new.8'));
    await settle();
    expect(waitedFor).toEqual([9]);
    fake.auth.tokens.assign('new.8', 'alice');
    apply();
    expect(await name).toBe('alice');
  });

  test('limits the waits of one connection, and still waits for the token of another', async () => {
    let giveUp: () => void = () => {};
    const applied = new Promise<void>((_resolve, reject) => (giveUp = reject));
    const parts = { auth: fake.auth, signedTokens: undefined, namesInCertificates: false };
    const access = new AccessControl({ ...parts, applied: () => applied });
    const invalid = { code: 'InvalidAuthToken' };
    const identify = (): Promise<unknown> =>
      access.identify(callOf('x.999999999999')).catch((error: unknown) => error);
    const waiting = Array.from({ length: 875 }, identify);
    expect(await identify()).toMatchObject(invalid);
    expect(await nameOf(access, callOf(TOKENS.alice))).toBe('alice');
    const other = access.identify(
      Object.assign(callOf('other.8'), { remoteAddress: '10.9.9.9:1' }),
    );
    fake.auth.tokens.assign('other.8', 'alice');
    giveUp();
    expect(await other).toMatchObject({ username: 'alice' });
    for (const one of await Promise.all(waiting)) expect(one).toMatchObject(invalid);
    const name = nameOf(access, callOf('new.8'));
    fake.auth.tokens.assign('new.8', 'alice');
    expect(await name).toBe('alice');
  });

  test('a signed token carries the auth revision at which it was issued', async () => {
    const signedTokens: SignedTokens = {
      read: (token) => (token === 'good' ? { username: 'alice', authRevision: 1 } : undefined),
      issue: async () => 'good',
    };
    const parts = { auth: fake.auth, namesInCertificates: false, applied: async () => {} };
    const access = new AccessControl({ ...parts, signedTokens });
    const read = access.requireRange(callOf('good'), 'read', mine, text(''));
    await expect(read).rejects.toMatchObject({ code: 'AuthOldRevision' });
    await expect(access.identify(callOf(TOKENS.alice))).rejects.toMatchObject({
      code: 'InvalidAuthToken',
    });
  });
});

test('the name for logging matches the one used for authorization', async () => {
  const { auth } = fake;
  const applied = () => Promise.resolve();
  const access = new AccessControl({
    auth,
    signedTokens: undefined,
    namesInCertificates: true,
    applied,
  });
  const gateway = new FakeCall({ 'grpcgateway-accept': '*/*' }, 'alice');
  const calls = [new FakeCall({}, 'alice'), gateway, new FakeCall({ token: TOKENS.root }, 'alice')];
  const identities = await Promise.all(calls.map((call) => access.identify(call)));
  const names = identities.map((identity) => identity?.username ?? '');
  expect(names).toEqual(['alice', '', 'root']);
  expect(calls.map((call) => access.nameOf(call))).toEqual(names);
});
