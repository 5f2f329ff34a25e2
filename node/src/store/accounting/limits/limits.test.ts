import { beforeEach, expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText } from '../../../foundation/base/index.ts';
import { kvService, watchService, type Registration } from '../../api/index.ts';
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
  RangeRequest,
  RequestOp,
  TxnRequest,
  WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { withPipeline } from '../requests/pipeline.ts';
import { ClientLimits } from './limits.ts';

const ALL = new Uint8Array(1);

let member: FakeMember;
let limits: ClientLimits;
let kv: readonly Registration[];
let watch: readonly Registration[];
beforeEach(async () => {
  member = await FakeMember.start();
  const { store, hub, api } = member;
  limits = new ClientLimits({ ...api, store, hub, logger: SILENT_LOGGER });
  kv = kvService(api).map((method) => withPipeline(method, { access: api.access, limits }));
  const admitWatcher = limits.admitWatcher.bind(limits);
  watch = watchService(api, { ...member.streaming, admitWatcher });
});

const limit = (subject: string, limits: object): Promise<void> =>
  member.put(`_binnacle/limits/${subject}`, JSON.stringify(limits));

/** Returns 'OK', or the status and message that the client receives. */
const outcome = (call: Promise<unknown>): Promise<string> => call.then(() => 'OK', statusOf);

const put = (key: string, value = '', call?: FakeCall): Promise<string> => {
  const request = PutRequest.create({ key: utf8FromText(key), value: utf8FromText(value) });
  return outcome(callUnary(kv, 'Put', request, call));
};

const get = (key: string, call?: FakeCall): Promise<string> =>
  outcome(callUnary(kv, 'Range', RangeRequest.create({ key: utf8FromText(key) }), call));

const remove = (key: string, rangeEnd = new Uint8Array(0), call?: FakeCall): Promise<string> => {
  const request = DeleteRangeRequest.create({ key: utf8FromText(key), rangeEnd });
  return outcome(callUnary(kv, 'DeleteRange', request, call));
};

async function tally(count: number, ask: () => Promise<string>): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  for (let i = 0; i < count; i++) {
    const text = await ask();
    found.set(text, (found.get(text) ?? 0) + 1);
  }
  return found;
}

test('nothing is limited by default', async () => {
  expect([...(await tally(5000, () => get('/registry/pods/1')))]).toEqual([['OK', 5000]]);
});

test('requests over a prefix’s rate are rejected with a retry delay', async () => {
  await limit('prefix//jobs/', { requestsPerSecond: 10 });
  const refusal =
    'ResourceExhausted: etcdserver: limit requests-per-second=10 of prefix "/jobs/" is reached: try again in 100ms';
  expect([...(await tally(12, () => put('/jobs/1')))]).toEqual([
    ['OK', 10],
    [refusal, 2],
  ]);
  expect(limits.rejected).toBe(2);
  expect(await put('/jobsother')).toBe('OK');
  member.clock.advance(100);
  expect(await get('/jobs/1')).toBe('OK');
  expect(await get('/jobs/1')).toBe(refusal);
});

test('a certificate’s rate applies to all of its requests', async () => {
  await limit('certificate/Zoë', { requestsPerSecond: 2 });
  const zoe = new FakeCall({}, 'Zoë');
  expect((await tally(5, () => get('a', zoe))).get('OK')).toBe(2);
  expect((await tally(5, () => get('a', new FakeCall({}, 'other')))).get('OK')).toBe(5);
});

test('response bytes count, and an overdraft delays later requests', async () => {
  await limit('prefix/big', { bytesPerSecond: 1000 });
  await member.put('big', 'x'.repeat(3000));
  expect(await get('big')).toBe('OK');
  expect(await get('big')).toContain('limit bytes-per-second=1000 of prefix "big" is reached');
  member.clock.advance(1000);
  expect(await get('big')).toContain('try again in');
  member.clock.advance(2500);
  expect(await get('big')).toBe('OK');
});

test('the bytes of a streamed range count too', async () => {
  await limit('prefix/big', { bytesPerSecond: 1000 });
  await member.put('big', 'x'.repeat(3000));
  const request = RangeRequest.create({ key: utf8FromText('big') });
  const stream = () => callServerStream(kv, 'RangeStream', request).ended;
  expect(await stream()).toBe('OK');
  expect(await stream()).toContain('bytes-per-second=1000');
});

test('a full prefix rejects writes without affecting other prefixes', async () => {
  await limit('prefix/full/', { storedBytes: 1000 });
  expect(await put('full/1', 'x'.repeat(600))).toBe('OK');
  const noSpace = 'ResourceExhausted: etcdserver: mvcc: database space exceeded';
  expect(await put('full/2', 'x'.repeat(600))).toBe(noSpace);
  const operation = {
    requestPut: PutRequest.create({ key: utf8FromText('full/2'), value: new Uint8Array(600) }),
  };
  const txn = TxnRequest.create({ success: [RequestOp.create(operation)] });
  expect(await outcome(callUnary(kv, 'Txn', txn))).toBe(noSpace);
  expect(await put('other/2', 'x'.repeat(600))).toBe('OK');
  expect(await remove('full/1')).toBe('OK');
  // Its history remains until a compaction.
  expect(await put('full/2', 'x'.repeat(600))).toBe(noSpace);
  await member.store.compact(member.store.revision);
  expect(await put('full/2', 'x'.repeat(600))).toBe('OK');
});

test('concurrent writes cannot exceed a prefix’s limit', async () => {
  await limit('prefix/full/', { storedBytes: 2000, keys: 2 });
  const outcomes = await Promise.all(['1', '2', '3'].map((name) => put(`full/${name}`, 'x')));
  expect(outcomes).toEqual(['OK', 'OK', expect.stringContaining('limit keys=2')]);
  expect(member.store.keysTotal).toBe(3); // includes the limit's own key
  expect(await put('full/5', 'x')).toContain('limit keys=2');
});

test('a prefix at its key limit accepts updates but no new keys', async () => {
  await limit('prefix/few/', { keys: 1 });
  expect(await put('few/1')).toBe('OK');
  expect(await put('few/1', 'changed')).toBe('OK');
  expect(await put('few/2')).toContain('limit keys=1 of prefix "few/" is reached');
  expect(await remove('few/1')).toBe('OK');
  expect(await put('few/2')).toBe('OK');
});

test('only the watcher that exceeds the limit is rejected', async () => {
  await limit('prefix/w/', { watchers: 1 });
  const create = (key: string): WatchRequest => ({
    createRequest: WatchCreateRequest.create({ key: utf8FromText(key) }),
    cancelRequest: undefined,
    progressRequest: undefined,
  });
  const first = callBidi<WatchRequest, WatchResponse>(watch, 'Watch');
  first.requests.send(create('w/1'));
  first.requests.send(create('w/2'));
  first.requests.send(create('other'));
  await settle();
  const told = first.responses.received.map(({ canceled, cancelReason }) => [
    canceled,
    cancelReason,
  ]);
  expect(told).toEqual([
    [false, ''],
    [true, expect.stringContaining('limit watchers=1 of prefix "w/" is reached')],
    [false, ''],
  ]);
  first.call.cancel();
  first.requests.cancel();
  await first.ended;
  const second = callBidi<WatchRequest, WatchResponse>(watch, 'Watch');
  second.requests.send(create('w/2'));
  await settle();
  expect(second.responses.received[0]?.canceled).toBe(false);
  second.call.cancel();
  second.requests.cancel();
  await second.ended;
});

test('a changed limit keeps the current usage, and a removed one has no effect', async () => {
  await limit('prefix/a', { requestsPerSecond: 1 });
  expect((await tally(3, () => get('a'))).get('OK')).toBe(1);
  await limit('prefix/a', { requestsPerSecond: 1, keys: 5 });
  expect(await get('a')).toContain('is reached');
  await member.delete('_binnacle/limits/prefix/a');
  expect((await tally(5, () => get('a'))).get('OK')).toBe(5);
});

test('a limit on all keys does not block changing that limit', async () => {
  await limit('prefix/', { requestsPerSecond: 1, keys: 1 });
  expect((await tally(3, () => get('a'))).get('OK')).toBe(1);
  expect(await put('_binnacle/limits/prefix/', '{"requestsPerSecond":100}')).toBe('OK');
  member.clock.advance(10);
  expect(await get('a')).toBe('OK');
});

test('an invalid limit has no effect', async () => {
  await member.put('_binnacle/limits/prefix/a', 'junk');
  await member.put('_binnacle/limits/elsewhere', '{}');
  await limit('prefix/b', { requestsPerSecond: -1 });
  expect((await tally(5, () => get('a'))).get('OK')).toBe(5);
  expect((await tally(5, () => get('b'))).get('OK')).toBe(5);
});

test('with authentication enabled, only root changes limits, and user limits apply', async () => {
  const login = { password: '', hashedPassword: '', options: { noPassword: true } };
  const { auth } = member;
  auth.apply({ authUserAdd: { name: 'root', ...login } });
  auth.apply({ authRoleAdd: { name: 'root' } });
  auth.apply({ authUserGrantRole: { user: 'root', role: 'root' } });
  auth.apply({ authUserAdd: { name: 'zoe', ...login } });
  auth.apply({ authRoleAdd: { name: 'all' } });
  auth.apply({
    authRoleGrantPermission: {
      name: 'all',
      perm: { permType: PermissionType.READWRITE, key: ALL, rangeEnd: ALL },
    },
  });
  auth.apply({ authUserGrantRole: { user: 'zoe', role: 'all' } });
  auth.enable();
  const zoe = new FakeCall({}, 'zoe');
  const root = new FakeCall({}, 'root');
  const denied = 'PermissionDenied: etcdserver: permission denied';
  expect(await remove('\0', ALL, zoe)).toBe('OK');
  expect(await put('_binnacle/limits/user/zoe', '{}', zoe)).toBe(denied);
  expect(await put('_binnacle/limits/user/zoe', '{"requestsPerSecond":3}', root)).toBe('OK');
  expect(await remove('\0', ALL, zoe)).toBe(denied);
  expect(await remove('_binnacle/limits/user/zoe', undefined, zoe)).toBe(denied);
  expect((await tally(5, () => put('a', '', zoe))).get('OK')).toBe(3);
  expect((await tally(5, () => put('a', '', root))).get('OK')).toBe(5);
});
