// The KV, Cluster, Maintenance and Health services as clients see them, on a member without raft.
import { createHash } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';
import {
  EtcdError,
  SILENT_LOGGER,
  concatBytes,
  utf8FromText,
} from '../../foundation/base/index.ts';
import { Alarms, Quota } from '../apply/index.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import {
  CompactionRequest,
  MemberAddRequest,
  MemberListRequest,
  MoveLeaderRequest,
  PutRequest,
  RangeRequest,
  SortTarget,
  RequestOp,
  TxnRequest,
  type MemberAddResponse,
  type MemberListResponse,
  type PutResponse,
  type RangeResponse,
  type RangeStreamResponse,
  type SnapshotResponse,
  type StatusResponse,
  type TxnResponse,
} from '../../foundation/wire/gen/rpc.ts';
import {
  HealthCheckRequest,
  ServingStatus,
  type HealthCheckResponse,
} from '../../foundation/wire/gen/health.ts';
import { clusterService } from './cluster.ts';
import { HealthStatus, healthService } from './grpc-health.ts';
import { kvService } from './kv.ts';
import { PAGE_KEYS } from './range/stream.ts';
import { KeyValue } from '../../foundation/wire/gen/kv.ts';
import { leaseService } from './lease.ts';
import { maintenanceService } from './maintenance.ts';
import type { MemberApi } from './member-api.ts';
import { callServerStream, callUnary, settle, statusOf } from './testing/fake-call.ts';
import { FakeMember } from './testing/fake-member.ts';

const text = utf8FromText;
let fake: FakeMember;
let api: MemberApi;
let reads = 0;

beforeEach(async () => {
  fake = await FakeMember.start();
  reads = 0;
  api = { ...fake.api, linearizableRead: async () => void reads++ };
});

describe('KV', () => {
  const range = (fields: Partial<RangeRequest>) =>
    callUnary<RangeRequest, RangeResponse>(
      kvService(api),
      'Range',
      RangeRequest.create({ key: text('k'), ...fields }),
    );

  test('fills in headers, and reads linearizably by default', async () => {
    const request = PutRequest.create({ key: text('k'), value: text('v') });
    const put = await callUnary<PutRequest, PutResponse>(kvService(api), 'Put', request);
    expect(put.header).toEqual({ clusterId: 0xc1n, memberId: 0x1dn, revision: 2, raftTerm: 7 });
    const read = await range({});
    expect(read.header?.raftTerm).toBe(7);
    expect(read.kvs).toHaveLength(1);
    expect(reads).toBe(1);
    await range({ serializable: true });
    expect(reads).toBe(1);
  });

  test('a read-only transaction bypasses the log', async () => {
    let proposals = 0;
    const counting: MemberApi = {
      ...api,
      submit: (request, outcome) => {
        proposals++;
        api.submit(request, outcome);
      },
    };
    const txn = (ops: RequestOp[]) =>
      callUnary<TxnRequest, TxnResponse>(
        kvService(counting),
        'Txn',
        TxnRequest.create({ success: ops }),
      );
    const get = (serializable: boolean) =>
      RequestOp.create({ requestRange: RangeRequest.create({ key: text('k'), serializable }) });
    await txn([get(true)]);
    expect([proposals, reads]).toEqual([0, 0]);
    await txn([get(true), get(false)]);
    expect([proposals, reads]).toEqual([0, 1]);
    const put = RequestOp.create({ requestPut: PutRequest.create({ key: text('k') }) });
    expect((await txn([get(true), put])).header?.revision).toBe(2);
    expect(proposals).toBe(1);
  });

  test('a write over the quota is rejected without effect and raises the alarm', async () => {
    let alarms = 0;
    const quota = new Quota(1000, () => 500);
    api = { ...api, quota, raiseNoSpace: async () => void alarms++ };
    const put = PutRequest.create({ key: text('k'), value: text('v'.repeat(300)) });
    const success = [RequestOp.create({ requestPut: put })];
    const refused = [
      callUnary(kvService(api), 'Put', put),
      callUnary(kvService(api), 'Txn', TxnRequest.create({ success })),
      callUnary(kvService(api), 'Put', PutRequest.create({ key: text('small') })),
    ];
    expect(await Promise.all(refused.map((one) => one.catch(statusOf)))).toEqual([
      'ResourceExhausted: etcdserver: mvcc: database space exceeded',
      'ResourceExhausted: etcdserver: mvcc: database space exceeded',
      expect.objectContaining({ header: expect.anything() }),
    ]);
    api = { ...api, quota: new Quota(1000, () => 990) };
    const invalid = PutRequest.create();
    const invalidOperation = RequestOp.create({ requestPut: invalid });
    for (const one of [
      callUnary(kvService(api), 'Put', invalid),
      callUnary(kvService(api), 'Txn', TxnRequest.create({ success: [invalidOperation] })),
    ])
      expect(await one.catch(statusOf)).toContain('database space exceeded');
    const read = RequestOp.create({ requestRange: RangeRequest.create() });
    const reading = callUnary(kvService(api), 'Txn', TxnRequest.create({ success: [read] }));
    expect(await reading.catch(statusOf)).toContain('key is not provided');
    const grant = callUnary(leaseService(api, fake.streaming), 'LeaseGrant', { id: 7n, ttl: 60 });
    expect(await grant.catch(statusOf)).toContain('database space exceeded');
    expect(alarms).toBe(5);
    expect(fake.store.revision).toBe(2);
    expect((await range({})).count).toBe(0);
    expect([...fake.leaseTable.values()]).toEqual([]);
  });

  test('a learner serves only serializable reads', async () => {
    api = {
      ...api,
      membership: Object.create(api.membership, { isLocalLearner: { value: true } }),
    };
    await expect(range({}).catch(statusOf)).resolves.toBe(
      'FailedPrecondition: etcdserver: rpc not supported for learner',
    );
    expect((await range({ serializable: true })).count).toBe(0);
  });

  test('apply errors reach the client', async () => {
    const compaction = CompactionRequest.create({ revision: 9 });
    const response = callUnary(kvService(api), 'Compact', compaction).catch(statusOf);
    expect(await response).toBe(
      'OutOfRange: etcdserver: mvcc: required revision is a future revision',
    );
  });

  test('a repeated request for a running compaction also waits for it to finish', async () => {
    for (let i = 0; i < 1000; i++) await fake.put('k', '');
    const done: string[] = [];
    api = { ...api, commitBackend: async () => void done.push('committed') };
    const compact = (physical: boolean, revision = 1000) => {
      const request = CompactionRequest.create({ revision, physical });
      return callUnary(kvService(api), 'Compact', request).then(() => 'ok', statusOf);
    };
    const refusal = 'OutOfRange: etcdserver: mvcc: required revision has been compacted';
    const first = compact(true).then((response) => done.push(response));
    await settle();
    expect(await compact(false)).toBe(refusal);
    expect(await compact(true, 2000)).toMatch(/future/);
    const again = compact(true).then((response) => done.push(response));
    await settle();
    expect(done).toEqual([]);
    while (done.length < 4) await fake.clock.advance(10);
    await Promise.all([first, again]);
    expect(done.sort()).toEqual([refusal, 'committed', 'committed', 'ok']);
  });

  test('the chunks of a streamed range add up to the range', async () => {
    for (let i = 0; i < 100; i++) await fake.put(`k${String(i).padStart(3, '0')}`, 'v'.repeat(50));
    const small: MemberApi = { ...api, maxRequestBytes: 250 };
    const limits = [-1, 0, 1, 10, 33, 100, 200];
    for (const [limit, keysOnly] of limits.flatMap((one) => [
      [one, false] as const,
      [one, true] as const,
    ])) {
      const range = { key: text('k'), rangeEnd: text('l') };
      const request = RangeRequest.create({ ...range, limit, keysOnly });
      const whole = await callUnary<RangeRequest, RangeResponse>(kvService(api), 'Range', request);
      const stream = callServerStream<RangeRequest, RangeStreamResponse>(
        kvService(small),
        'RangeStream',
        request,
      );
      expect(await stream.ended).toBe('OK');
      const parts = stream.responses.received.map((one) => one.rangeResponse!);
      expect(parts.flatMap((one) => one.kvs)).toEqual(whole.kvs);
      expect(parts.at(-1)).toMatchObject({
        header: whole.header,
        count: whole.count,
        more: whole.more,
      });
      expect(parts.slice(0, -1).every((one) => one.header === undefined)).toBe(true);
      if (whole.kvs.length > 50) expect(parts.length).toBeGreaterThan(3);
    }
  });

  test('a streamed range spans pages, and no chunk exceeds the budget', async () => {
    const keys = Array.from({ length: PAGE_KEYS + 2 }, (_, i) => `k${String(i).padStart(5, '0')}`);
    for (const key of keys) await fake.put(key, 'v');
    const service = kvService({ ...api, maxRequestBytes: 10_000 });
    for (const limit of [0, PAGE_KEYS, PAGE_KEYS + 1]) {
      const request = RangeRequest.create({ key: text('k'), rangeEnd: text('l'), limit });
      const stream = callServerStream<RangeRequest, RangeStreamResponse>(
        service,
        'RangeStream',
        request,
      );
      expect(await stream.ended).toBe('OK');
      const parts = stream.responses.received.map((one) => one.rangeResponse!);
      const received = parts.flatMap(({ kvs }) => kvs.map((kv) => Buffer.from(kv.key).toString()));
      expect(received).toEqual(keys.slice(0, limit || undefined));
      expect(parts.at(-1)).toMatchObject({ count: keys.length, more: limit > 0 });
      const sizes = parts.map(({ kvs }) => kvs.reduce((sum, kv) => sum + KeyValue.sizeOf(kv), 0));
      expect(Math.max(...sizes)).toBeLessThanOrEqual(10_000);
    }
  });

  test('a streamed range sorted by value includes all keys', async () => {
    for (let i = 10; i < 40; i++) await fake.put(`k${i}`, `${100 - i}`);
    for (const limit of [0, 25]) {
      const range = { key: text('k'), rangeEnd: text('l'), sortTarget: SortTarget.VALUE, limit };
      const request = RangeRequest.create(range);
      const service = kvService(api);
      const whole = await callUnary<RangeRequest, RangeResponse>(service, 'Range', request);
      const stream = callServerStream<RangeRequest, RangeStreamResponse>(
        service,
        'RangeStream',
        request,
      );
      expect(await stream.ended).toBe('OK');
      expect(stream.responses.received).toEqual([{ rangeResponse: whole }]);
    }
  });
});

describe('Cluster', () => {
  const member = { id: 5n, peerUrls: ['http://x:1'], isLearner: true, name: '', clientUrls: [] };

  test('responds with all members and no revision', async () => {
    await fake.put('k', 'v');
    api = { ...api, addMember: async () => member };
    const added = await callUnary<MemberAddRequest, MemberAddResponse>(
      clusterService(api),
      'MemberAdd',
      MemberAddRequest.create({ peerUrls: ['http://x:1'], isLearner: true }),
    );
    expect(added.member).toEqual(member);
    expect(added.header).toMatchObject({ revision: 0, raftTerm: 7 });
    const list = (linearizable: boolean) =>
      callUnary<MemberListRequest, MemberListResponse>(
        clusterService(api),
        'MemberList',
        MemberListRequest.create({ linearizable }),
      );
    await list(false);
    expect(reads).toBe(0);
    await list(true);
    expect(reads).toBe(1);
  });

  test.each([
    [[]],
    [['x:1']],
    [['http://x']],
    [['ftp://x:1']],
    [['http://x:1', 'nonsense']],
    [['http://x:1/']],
    [['http://x:y:1']],
    [['http://x|y:1']],
    [['http://x%:1']],
    [['http://[1:2]:1']],
    [['http://[1::2::3]:1']],
    [['unix://x|y']],
  ])('rejects peer URLs %j', async (peerUrls) => {
    const request = MemberAddRequest.create({ peerUrls });
    const response = await callUnary(clusterService(api), 'MemberAdd', request).catch(statusOf);
    expect(response).toBe('InvalidArgument: etcdserver: given member URLs are invalid');
  });

  test('sorts and trims the peer URLs of a new member', async () => {
    let added: readonly string[] = [];
    const addMember: MemberApi['addMember'] = async (peerUrls) => {
      added = peerUrls;
      return member;
    };
    const request = MemberAddRequest.create({ peerUrls: [' http://y:1 ', 'http://[::1]:5'] });
    await callUnary(clusterService({ ...api, addMember }), 'MemberAdd', request);
    expect(added).toEqual(['http://[::1]:5', 'http://y:1']);
  });

  test.each([
    'https://m_1.db-2.svc:2380',
    'http://:2380',
    'http://[fe80::1%25eth0]:1',
    'http://[1:2:3:4:5:6:7:8]:1',
    'unix://localhost:2380',
  ])('accepts peer URL %s', async (url) => {
    const request = MemberAddRequest.create({ peerUrls: [url] });
    const addMember = () => Promise.resolve(member);
    await callUnary(clusterService({ ...api, addMember }), 'MemberAdd', request);
  });
});

describe('Maintenance', () => {
  const health = new HealthStatus(true);
  const service = () => maintenanceService(api, '3.7.3', SILENT_LOGGER, health);

  test('status reports sizes, raft indexes and errors', async () => {
    const alarms = new Alarms(new MemoryBackend());
    alarms.activate(0xffn, 1);
    const stored = {
      alarms,
      quota: new Quota(0, () => 0),
      sizeBytes: 4096,
      sizeInUseBytes: 1024,
      storageVersion: '3.7.0',
    };
    fake.leader = 0n;
    api = { ...api, stored: () => stored };
    expect(await callUnary<object, StatusResponse>(service(), 'Status', {})).toMatchObject({
      version: '3.7.3',
      storageVersion: '3.7.0',
      dbSize: 4096,
      dbSizeInUse: 1024,
      dbSizeQuota: 2 * 1024 ** 3,
      raftTerm: 7,
      leader: 0n,
      errors: ['etcdserver: no leader', 'memberID:255 alarm:NOSPACE'],
    });
  });

  test('a snapshot is the database followed by its SHA-256', async () => {
    const chunks = [new Uint8Array(40_000).fill(1), new Uint8Array(32_768).fill(2)];
    let closed = false;
    const sha256 = createHash('sha256');
    api = {
      ...api,
      // A snapshot uses only these methods.
      stored: () => ({ storageVersion: '3.7.0' }) as ReturnType<MemberApi['stored']>,
      newDigest: () => ({
        update: (bytes) => void sha256.update(bytes),
        digest: () => sha256.digest(),
      }),
      databaseCopy: async () => ({
        sizeBytes: 72_768,
        read: async function* () {
          yield* chunks.map((chunk) => chunk.slice());
        },
        close: () => void (closed = true),
      }),
    };
    const stream = callServerStream<object, SnapshotResponse>(service(), 'Snapshot', {});
    expect(await stream.ended).toBe('OK');
    const { received } = stream.responses;
    const whole = concatBytes(received.slice(0, -1).map((one) => one.blob));
    expect(Buffer.compare(whole, concatBytes(chunks))).toBe(0);
    const digest = createHash('sha256').update(whole).digest();
    expect(Buffer.compare(received.at(-1)!.blob, digest)).toBe(0);
    expect(received.map((one) => one.remainingBytes)).toEqual([40_000, 32_768, 0, 0]);
    expect(closed).toBe(true);
  });

  test('only the leader can transfer leadership', async () => {
    const request = MoveLeaderRequest.create({ targetId: 3n });
    const response = await callUnary(service(), 'MoveLeader', request).catch(statusOf);
    expect(response).toBe('FailedPrecondition: etcdserver: not leader');
  });

  test('health checks fail during defragmentation if the feature gate is enabled', async () => {
    let finish: (error?: Error) => void = () => {};
    api = {
      ...api,
      defragment: () =>
        new Promise((resolve, reject) => {
          finish = (error) => (error === undefined ? resolve() : reject(error));
        }),
    };
    const watching = callServerStream<HealthCheckRequest, HealthCheckResponse>(
      healthService(health),
      'Watch',
      HealthCheckRequest.create(),
    );
    for (const error of [undefined, new EtcdError('Corrupt')]) {
      const running = callUnary(service(), 'Defragment', {}).catch(() => undefined);
      await settle();
      expect(health.status).toBe(ServingStatus.NOT_SERVING);
      finish(error);
      await running;
      expect(health.status).toBe(ServingStatus.SERVING);
    }
    expect(watching.responses.received.map((one) => one.status)).toEqual([1, 2, 1, 2, 1]);
    watching.call.cancel();
    expect(await watching.ended).toBe('OK');
  });
});

test('defragmentation does not affect health if the feature gate is disabled', () => {
  const health = new HealthStatus(false);
  health.started();
  expect(health.status).toBe(ServingStatus.SERVING);
});

test('health covers the whole server and no individual service', async () => {
  const service = healthService(new HealthStatus(false));
  const check = (name: string) =>
    callUnary<HealthCheckRequest, HealthCheckResponse>(
      service,
      'Check',
      HealthCheckRequest.create({ service: name }),
    );
  expect((await check('')).status).toBe(ServingStatus.SERVING);
  expect(await check('etcdserverpb.KV').catch(statusOf)).toBe('NotFound: unknown service');
  expect(await callUnary(service, 'List', {})).toEqual({
    statuses: [{ key: '', value: { status: ServingStatus.SERVING } }],
  });
});
