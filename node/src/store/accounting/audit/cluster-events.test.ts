// Changes that no request describes: membership changes, and the keys deleted with a lease.
import { beforeEach, expect, test } from 'vitest';
import {
  EMPTY_BYTES,
  EtcdError,
  SILENT_LOGGER,
  type Logger,
} from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { bytesFromMemberChange, Membership, type ClusterMember } from '../../apply/index.ts';
import { Lease } from '../../lease/index.ts';
import type { AuditRule } from '../../server-flags/audit-policy.ts';
import type { MvccStore } from '../../storage/index.ts';
import { MemoryBackend } from '../../storage/mvcc/testing/memory-backend.ts';
import { ConfChange, ConfChangeType } from '../../../foundation/wire/gen/raft.ts';
import { ClusterEvents } from './cluster-events.ts';
import { Policy } from './policy.ts';
import { Records } from './records.ts';

const clock = new FakeClock();
const logger: Logger = SILENT_LOGGER;
let lines: Record<string, unknown>[];
/** Makes log writes fail. */
let isFull: boolean;
beforeEach(() => {
  lines = [];
  isFull = false;
});

const member = (id: bigint, name: string): ClusterMember => ({
  id,
  name,
  isLearner: false,
  peerUrls: [`http://${name}:2380`],
  clientUrls: [],
});

function setUp({ rules = [{ level: 'metadata' }] as AuditRule[], isBlocking = false } = {}) {
  const records = new Records({ clock, member: 'm1', start: 'x', isBlocking });
  records.writeTo({
    add(text: string) {
      const { time: _, member: by, ...rest } = JSON.parse(`{${text}}`) as Record<string, unknown>;
      expect(by).toBe('m1');
      return lines.push(rest) > 0;
    },
    settled: async () => {
      if (isFull) throw new Error('ENOSPC');
    },
    lastSeq: 7,
  });
  const membership = new Membership({ clusterId: 9n, localId: 1n, maxLearners: 1, logger });
  membership.recover(new MemoryBackend());
  for (const one of [member(1n, 'm1'), member(0xabn, 'm2')]) membership.add(one);
  const policy = new Policy({ rules });
  const store = { revision: 42 } as MvccStore; // only these fields are used
  const local = { membership, store, isLeader: true };
  return new ClusterEvents({ records, policy: () => policy, member: local });
}

const removal = ConfChange.create({
  type: ConfChangeType.ConfChangeRemoveNode,
  nodeId: 0xabn,
  context: EMPTY_BYTES,
});

test('an automatic removal records the member and the reason', async () => {
  await setUp().reconfigured(removal, 'it is not wanted any more', async () => {});
  expect(lines).toEqual([
    {
      event: 'member-remove',
      id: 'ab',
      name: 'm2',
      reason: 'it is not wanted any more',
      code: 'OK',
    },
  ]);
});

test('additions and promotions are recorded', async () => {
  const events = setUp();
  const add = async (change: ClusterMember, isPromote: boolean): Promise<void> => {
    const { ConfChangeAddNode, ConfChangeAddLearnerNode } = ConfChangeType;
    const type = change.isLearner ? ConfChangeAddLearnerNode : ConfChangeAddNode;
    const context = bytesFromMemberChange({ member: change, isPromote });
    const configured = ConfChange.create({ type, nodeId: change.id, context });
    await events.reconfigured(configured, undefined, async () => {});
  };
  await add({ ...member(3n, ''), peerUrls: ['http://m3:2380'], isLearner: true }, false);
  await add({ ...member(0xabn, ''), peerUrls: [] }, true);
  expect(lines).toMatchObject([
    { event: 'member-add', peerUrls: ['http://m3:2380'], isLearner: true, code: 'OK' },
    { event: 'member-promote', name: 'm2', code: 'OK' },
  ]);
});

test('a rejected change is recorded with its error', async () => {
  const refused = setUp().reconfigured(removal, undefined, async () => {
    throw new EtcdError('MemberNotFound');
  });
  await expect(refused).rejects.toThrow('member not found');
  expect(lines).toMatchObject([{ code: 'NotFound', error: expect.stringContaining('not found') }]);
});

test('in blocking mode, a membership change that cannot be recorded is not made', async () => {
  const events = setUp({ isBlocking: true });
  const done: string[] = [];
  const change = () => events.reconfigured(removal, '', async () => void done.push('removed'));
  isFull = true;
  await expect(change()).rejects.toThrow('the request was not executed');
  expect(done).toEqual([]);
  isFull = false;
  await change();
  expect(done).toEqual(['removed']);
  expect(lines.slice(1)).toMatchObject([{ stage: 'asked' }, { of: 7, code: 'OK' }]);
});

function lease(keys: readonly string[] = []): Lease {
  const granted = new Lease(0x77n, 60, 0);
  for (const key of keys) granted.attach(key);
  return granted;
}

test('the keys deleted with a lease are recorded, up to a limit', () => {
  const events = setUp();
  const keys = Array.from({ length: 250 }, (_, i) => `/locks/${1000 + i}`);
  events.ended(lease(), keys, 'expired');
  events.ended(lease(), ['/a', '\xff'], 'revoked');
  const first = keys.slice(0, 100).map((key) => ({ key }));
  expect(lines).toEqual([
    {
      event: 'lease-end',
      lease: '77',
      reason: 'expired',
      keyCount: 250,
      keys: first,
      revision: 42,
    },
    expect.objectContaining({
      reason: 'revoked',
      keyCount: 2,
      keys: [{ key: '/a' }, { key: { base64: '/w==' } }],
    }),
  ]);
});

test('a revocation decided by the previous leader has no reason', () => {
  setUp().ended(lease(), ['/a'], undefined);
  expect(lines).toEqual([expect.not.objectContaining({ reason: expect.anything() })]);
});

test('a lease without keys is not recorded', () => {
  const events = setUp();
  events.ended(lease(), [], 'revoked');
  events.ended(lease(), [], 'expired');
  expect(lines).toEqual([]);
});

test('the policy is matched against the keys', () => {
  const rules: AuditRule[] = [
    { level: 'none', prefixes: ['/registry/events/'] },
    { level: 'metadata', verbs: ['delete'] },
  ];
  const events = setUp({ rules });
  events.ended(lease(), ['/registry/events/a', '/registry/events/b'], 'expired');
  expect(lines).toEqual([]);
  events.ended(lease(), ['/locks/a', '/registry/events/b'], 'expired');
  expect(lines).toMatchObject([{ keyCount: 2, keys: [{ key: '/locks/a' }] }]);
});

test('in blocking mode, an expiry is recorded first, and proceeds even if that fails', async () => {
  expect(setUp().expire([lease(['/a'])])).toBeUndefined();
  const events = setUp({ isBlocking: true });
  isFull = true;
  await events.expire([lease(['/b', '/a'])]);
  expect(lines).toMatchObject([{ stage: 'asked', keys: [{ key: '/a' }, { key: '/b' }] }]);
});

test('the end of a lease lists only as many long keys as make up 2 MiB', () => {
  const keys = ['a', 'b', 'c', 'd'].map((name) => name.repeat(1024 * 1024));
  setUp().ended(new Lease(1n, 10, 0), keys, 'expired');
  expect(lines.map(({ keyCount, keys }) => [keyCount, (keys as unknown[]).length])).toEqual([
    [4, 2],
  ]);
});
