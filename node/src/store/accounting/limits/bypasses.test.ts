// Limits apply on every path, are checked after permissions, and do not affect legitimate work.
import { beforeEach, describe, expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText as bytes } from '../../../foundation/base/index.ts';
import {
  electionService,
  kvService,
  leaseService,
  lockService,
  watchService,
  type Registration,
} from '../../api/index.ts';
import {
  FakeCall,
  callBidi,
  callServerStream,
  callUnary,
  settle,
  statusOf,
} from '../../api/testing/fake-call.ts';
import { FakeMember } from '../../api/testing/fake-member.ts';
import { PermissionType } from '../../../foundation/wire/gen/auth.ts';
import {
  DeleteRangeRequest,
  PutRequest,
  RequestOp,
  WatchCreateRequest,
  WatchRequest,
  type WatchResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { withPipeline } from '../requests/pipeline.ts';
import { ClientLimits } from './limits.ts';

let member: FakeMember;
let services: Registration[];
beforeEach(async () => {
  member = await FakeMember.start();
  const { store, hub, api, streaming } = member;
  const limits = new ClientLimits({ ...api, store, hub, logger: SILENT_LOGGER });
  services = [
    kvService(api),
    leaseService(api, streaming),
    lockService(api, streaming),
    electionService(api, streaming),
    watchService(api, { ...streaming, admitWatcher: limits.admitWatcher.bind(limits) }),
  ].flatMap((service) => service.map((one) => withPipeline(one, { access: api.access, limits })));
});

const limit = (subject: string, limits: object, lease = 0n) =>
  member.put(`_binnacle/limits/${subject}`, JSON.stringify(limits), lease);

/** Returns 'OK', or the status and message that the client receives. */
function send(name: string, fields: object, certificate?: string): Promise<string> {
  const { method } = services.find(({ path }) => path.endsWith(`/${name}`))!;
  const call = new FakeCall({}, certificate);
  return callUnary(services, name, method.request.create(fields), call).then(() => 'OK', statusOf);
}

const put = (key: string, size = 0, user?: string) =>
  send('Put', { key: bytes(key), value: new Uint8Array(size) }, user);
const get = (key: string, end = '', user?: string) =>
  send('Range', { key: bytes(key), rangeEnd: bytes(end) }, user);
const putOp = (key: string, size = 0) =>
  RequestOp.create({
    requestPut: PutRequest.create({ key: bytes(key), value: new Uint8Array(size) }),
  });

async function watch(key: string, end = '') {
  const call = callBidi<WatchRequest, WatchResponse>(services, 'Watch');
  const createRequest = WatchCreateRequest.create({ key: bytes(key), rangeEnd: bytes(end) });
  call.requests.send(WatchRequest.create({ createRequest }));
  await settle();
  return { isOpen: !call.responses.received[0]!.canceled, close: () => call.call.cancel() };
}

const NO_SPACE = 'ResourceExhausted: etcdserver: mvcc: database space exceeded';

describe('quotas', () => {
  test('count the branch with fewer bytes too, and nested branches', async () => {
    await limit('prefix/jobs/', { keys: 1 });
    await put('jobs/1');
    const failure = [putOp('duplicates/2', 100)];
    expect(await send('Txn', { success: [putOp('jobs/2')], failure })).toContain('keys=1');
    const requestTxn = { compare: [], success: failure, failure: [putOp('jobs/2')] };
    expect(await send('Txn', { success: [RequestOp.create({ requestTxn })] })).toContain('keys=1');
  });

  test('count only one of two branches, and allow a rename in a full prefix', async () => {
    await limit('prefix/jobs/', { keys: 1 });
    expect(await send('Txn', { success: [putOp('jobs/1')], failure: [putOp('jobs/2')] })).toBe(
      'OK',
    );
    const requestDeleteRange = DeleteRangeRequest.create({ key: bytes('jobs/1') });
    const success = [RequestOp.create({ requestDeleteRange }), putOp('jobs/3')];
    expect(await send('Txn', { success })).toBe('OK');
    expect(await put('jobs/4')).toContain('keys=1');
  });

  test('count the keys and values of locks and elections', async () => {
    await limit('prefix/jobs/', { keys: 1, storedBytes: 1000 });
    await send('LeaseGrant', { id: 7n, ttl: 60 });
    expect(await send('Campaign', { name: bytes('jobs/a'), lease: 7n })).toBe('OK');
    const leader = { name: bytes('jobs/a'), key: bytes('jobs/a/7'), rev: 3, lease: 7n };
    expect(await send('Proclaim', { leader, value: new Uint8Array(1000) })).toBe(NO_SPACE);
    expect(await send('Lock', { name: bytes('jobs/b'), lease: 7n })).toContain('keys=1');
    expect(await send('Lock', { name: bytes('jobs') })).toContain('keys=1');
  });

  test('count a value that a put keeps', async () => {
    await limit('prefix/jobs/', { storedBytes: 1000 });
    await put('jobs/1', 600);
    expect(await send('Put', { key: bytes('jobs/1'), ignoreValue: true })).toBe(NO_SPACE);
  });

  test('allow a value to shrink, but not byte by byte without end', async () => {
    await put('jobs/1', 5000);
    await limit('prefix/jobs/', { storedBytes: 4000 });
    expect(await put('jobs/1', 5000)).toBe(NO_SPACE);
    expect(await put('jobs/1', 4900)).toBe('OK');
    expect(await put('jobs/1', 4899)).toBe(NO_SPACE);
    expect(await put('jobs/1', 4000)).toBe('OK');
    expect(await put('jobs/1', 5)).toBe('OK');
    expect(await send('Txn', { success: [putOp('jobs/1'), putOp('jobs/2')] })).toBe(NO_SPACE);
  });
});

describe('rates', () => {
  test.each([
    ['before the prefix', 'jobs'],
    ['among the limits', '_binnacle/limits/'],
  ])('apply to a range that starts %s', async (_, key) => {
    await limit('prefix/jobs/', { requestsPerSecond: 1 });
    expect(await get(key, '\0')).toBe('OK');
    expect(await get(key, '\0')).toContain('requests-per-second=1');
    expect(await get(key, 'jobs/')).toBe('OK');
  });

  test('do not charge a prefix for bytes outside it', async () => {
    await limit('prefix/jobs/', { bytesPerSecond: 1000 });
    await put('other', 5000);
    expect([await get('a', 'z'), await get('jobs/1')]).toEqual(['OK', 'OK']);
  });

  test('apply to Unlock and Resign, unless they release a lock', async () => {
    await send('LeaseGrant', { id: 7n, ttl: 60 });
    await send('Lock', { name: bytes('jobs/lock'), lease: 7n });
    await limit('prefix/jobs/', { requestsPerSecond: 1 });
    await put('jobs/1');
    expect(await send('Unlock', { key: bytes('jobs/1') })).toContain('requests-per-second');
    const leader = { name: bytes(''), key: bytes('jobs/1'), rev: 4, lease: 0n };
    expect(await send('Resign', { leader })).toContain('requests-per-second');
    expect(await send('Unlock', { key: bytes('jobs/lock/7') })).toBe('OK');
  });

  test('never reject a health check, the count of a backup or a revocation', async () => {
    await send('LeaseGrant', { id: 7n, ttl: 60 });
    await limit('certificate/ops', { requestsPerSecond: 1 });
    await get('a', '', 'ops');
    expect(await get('a', '', 'ops')).toContain('requests-per-second');
    expect(await get('health', '', 'ops')).toBe('OK');
    const all = { key: bytes('\0'), rangeEnd: bytes('\0') };
    expect(await send('Range', { ...all, countOnly: true }, 'ops')).toBe('OK');
    expect(await send('LeaseRevoke', { id: 7n }, 'ops')).toBe('OK');
    expect(await send('LeaseRevoke', { id: 7n }, 'ops')).toContain('requests-per-second');
  });
});

describe('watchers', () => {
  test('stop counting when they close', async () => {
    await limit('prefix/w/', { watchers: 1 });
    for (let i = 0; i < 5; i++) {
      const { isOpen, close } = await watch('w/a');
      expect(isOpen).toBe(true);
      close();
      await settle();
    }
  });

  test('count if they were open before the limit, or start before the prefix', async () => {
    const first = await watch('a', '\0');
    await limit('prefix/w/', { watchers: 1 });
    expect((await watch('w', 'x')).isOpen).toBe(false);
    first.close();
    await settle();
    expect((await watch('w', 'x')).isOpen).toBe(true);
  });

  test('include Observe', async () => {
    await limit('prefix/w/', { watchers: 1 });
    const observe = () => callServerStream(services, 'Observe', { name: bytes('w/vote') });
    const first = observe();
    await settle();
    expect(await observe().ended).toContain('watchers=1');
    first.call.cancel();
    await first.ended;
    expect((await watch('w/a')).isOpen).toBe(true);
  });
});

describe('with authentication enabled', () => {
  const DENIED = 'etcdserver: permission denied';

  beforeEach(async () => {
    const { auth } = member;
    for (const name of ['root', 'batch', 'guest']) {
      auth.apply({
        authUserAdd: { name, password: '', hashedPassword: '', options: { noPassword: true } },
      });
      auth.apply({ authRoleAdd: { name } });
      auth.apply({ authUserGrantRole: { user: name, role: name } });
    }
    const perm = { permType: PermissionType.READWRITE, key: bytes('\0'), rangeEnd: bytes('\0') };
    auth.apply({ authRoleGrantPermission: { name: 'batch', perm } });
    await send('LeaseGrant', { id: 7n, ttl: 60 });
    await limit('user/batch', { watchers: 5 }, 7n);
    await put('hr/alice');
    await limit('prefix/hr/', { keys: 1, requestsPerSecond: 1 });
    auth.enable();
  });

  const key = bytes('_binnacle/limits/user/batch');
  const leader = { name: bytes('x'), key, rev: 2, lease: 7n };

  test.each([
    ['Unlock', { key }],
    ['Proclaim', { leader, value: bytes('{}') }],
    ['Resign', { leader }],
    ['Campaign', { name: bytes('_binnacle/limits/certificate'), value: bytes('{}') }],
    ['Lock', { name: bytes('_binnacle/limits/certificate'), lease: 7n }],
    ['LeaseRevoke', { id: 7n }],
  ])('only root changes a limit with %s', async (name, fields) => {
    const { revision } = member.store;
    expect(await send(name, fields, 'batch')).toContain(DENIED);
    expect(member.store.revision).toBe(revision);
    expect(await send(name, fields, 'root')).toBe('OK');
    expect(member.store.revision).toBe(revision + 1);
  });

  test('a client without permission learns nothing and uses up nothing', async () => {
    expect(await put('hr/alice', 0, 'guest')).toBe(`PermissionDenied: ${DENIED}`);
    expect(await put('hr/carol', 0, 'guest')).toBe(`PermissionDenied: ${DENIED}`);
    expect(await get('hr/alice', '', 'guest')).toBe(`PermissionDenied: ${DENIED}`);
    expect(await get('hr/alice')).toContain('user name is empty');
    expect(await get('hr/alice', '', 'batch')).toBe('OK');
    expect(await get('hr/alice', '', 'guest')).toBe(`PermissionDenied: ${DENIED}`);
  });
});
