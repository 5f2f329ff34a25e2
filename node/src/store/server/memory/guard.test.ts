// A real member on an in-memory disk, with a heap limit that a few thousand keys reach.
import { afterEach, expect, test } from 'vitest';
import { sizeOfRange, sizeOfWrite, type Applied } from '../../apply/index.ts';
import type { Identity } from '../../auth/index.ts';
import { SILENT_LOGGER, utf8FromText, type Logger } from '../../../foundation/base/index.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { realWorld } from '../../../foundation/platform/index.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import {
  AlarmType,
  AuthUserAddRequest,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  TxnRequest,
} from '../../../foundation/wire/gen/rpc.ts';
import type { Member } from '../member/member.ts';
import { PeerCalls } from '../peer-api/peer-calls.ts';
import { openMember } from '../open-member.ts';
import { MemoryMonitor } from './monitor.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const MIB = 1024 ** 2;
const ALL = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
const LOW = /low on memory; delete keys and compact/;
const TOO_LARGE = /need about .* of memory/;

let member: Member;
let logged: string[];
afterEach(() => member.stop(false));

async function start(heapBytes: number, totalBytes: number, hasRoom = () => true) {
  logged = [];
  const note = (message: string): void => void logged.push(message);
  const logger: Logger = { ...SILENT_LOGGER, info: note, warn: note, error: note };
  const unused = (): Promise<never> => Promise.reject(new Error('there are no peers'));
  const nothing = (): void => {};
  ({ member } = await openMember({
    config: buildConfig(new Map([['data-dir', '/data']])),
    world: {
      ...realWorld(),
      disk: new MemoryDisk(),
      memory: { heapBytes, totalBytes },
      resident: { hasRoom },
    },
    logger,
    end: { onFatal: (error) => expect.unreachable(String(error)), onRemoved: nothing },
    calls: new PeerCalls({ request: unused, dialUrls: (urls) => urls, close: nothing }, 5_000),
    onWalSync: nothing,
    walSegmentBytes: MIB,
  }));
  member.start({
    send: nothing,
    sendSnapshot: unused,
    addRemote: nothing,
    addPeer: nothing,
    updatePeer: nothing,
    removePeer: nothing,
    activeSince: () => 0,
    canSend: () => false,
    isPreferred: () => false,
  });
  await new Promise<void>((resolve) => member.onFirstCommit(resolve));
}

/** Submits a request the way the services do. */
const submit = (request: Partial<InternalRaftRequest>, caller?: Identity): Promise<Applied> =>
  new Promise((applied, failed) => member.submit(request, { applied, failed }, caller));

const put = (key: string, valueBytes = 0): PutRequest =>
  PutRequest.create({ key: utf8FromText(key), value: new Uint8Array(valueBytes) });
const txnOf = (operations: Partial<RequestOp>[]): TxnRequest =>
  TxnRequest.create({ success: operations.map((op) => RequestOp.create(op)) });
const puts = (prefix: string, count: number, valueBytes = 0): { txn: TxnRequest } => ({
  txn: txnOf(
    Array.from({ length: count }, (_, i) => ({ requestPut: put(`${prefix}/${i}`, valueBytes) })),
  ),
});

async function fill(): Promise<void> {
  const write = async (): Promise<void> => {
    for (let i = 0; i < 1000; i++) await submit(puts(String(i), 20));
  };
  await expect(write()).rejects.toThrow(LOW);
  const writeSingly = async (): Promise<void> => {
    for (let i = 0; i < 100; i++) await submit({ put: put(`${i}`) });
  };
  await expect(writeSingly()).rejects.toThrow(LOW);
}

async function compact(): Promise<void> {
  const applied = await submit({ compaction: { revision: member.store.revision, physical: true } });
  await applied.physicalCompaction;
}

function monitorOnce(monitor: MemoryMonitor): void {
  monitor.start();
  monitor.stop();
}

test.each([
  ['heap', MIB, Infinity],
  ['container', Infinity, MIB],
])(
  'when the %s is full, new keys are rejected until keys are deleted and compacted',
  async (_, heap, total) => {
    await start(heap, total);
    const monitor = new MemoryMonitor(member);
    await fill();
    const { revision } = member.store;
    const nested = txnOf([
      { requestTxn: TxnRequest.create({ failure: puts('new', 1).txn.success }) },
    ]);
    await expect(submit({ txn: nested })).rejects.toThrow(LOW);
    await expect(submit({ leaseGrant: { id: 1n, ttl: 60 } })).rejects.toThrow(LOW);
    expect([member.store.revision, member.memory.rejectedRequests]).toEqual([revision, 4]);
    monitorOnce(monitor);
    expect(logged.at(-1)).toMatch(/^memory is low/);

    await submit(puts('0', 2));
    await submit({ deleteRange: DeleteRangeRequest.create(ALL) });
    await compact();
    expect((await submit(puts('new', 20))).error).toBeUndefined();
    monitorOnce(monitor);
    expect(logged.at(-1)).toMatch(/^memory is no longer low/);
  },
);

test('updates are rejected once their history fills the memory', async () => {
  await start(Infinity, MIB / 4);
  const update = async (): Promise<void> => {
    for (let i = 0; i < 100; i++) await submit(puts('same', 100));
  };
  await expect(update()).rejects.toThrow(LOW);
  await compact();
  expect((await submit(puts('same', 100))).error).toBeUndefined();
});

test('a member that is far beyond its limit recovers after a deletion and two compactions', async () => {
  await start(MIB, Infinity);
  await member.propose(puts('k', 4000));
  await submit({ deleteRange: DeleteRangeRequest.create(ALL) });
  await compact();
  await submit({ put: put('first') });
  await expect(submit({ put: put('second') })).rejects.toThrow(LOW);
  await compact();
  expect(member.memory.budget.newKeyUsage(0)).toBeLessThan(0.01);
});

test('writes that arrive together cannot overshoot the limit', async () => {
  await start(MIB, Infinity);
  await Promise.allSettled(Array.from({ length: 200 }, (_, i) => submit(puts(String(i), 100))));
  expect(member.memory.budget.newKeyUsage(0)).toBeGreaterThan(0.9);
  expect(member.memory.budget.newKeyUsage(0)).toBeLessThan(1);
});

test('a user without permission does not learn from the rejection whether a key exists', async () => {
  await start(MIB, Infinity);
  await fill();
  for (const name of ['root', 'guest'])
    await submit({ authUserAdd: AuthUserAddRequest.create({ name }) });
  await submit({ authUserGrantRole: { user: 'root', role: 'root' } });
  await submit({ authEnable: {} });
  const guest = { username: 'guest', authRevision: member.state.auth.revision };
  await expect(submit({ put: put('absent') }, guest)).rejects.toThrow('permission denied');
  expect((await submit({ put: put('0/0') }, guest)).error?.message).toMatch('permission denied');
});

test('a request that would return more than fits in memory is rejected', async () => {
  await start(64 * MIB, 64 * MIB);
  await submit(puts('k', 100, 10_000));
  const write = async (request: Parameters<typeof submit>[0]) => {
    member.admitResult(sizeOfWrite(member.store, request));
    return submit(request);
  };
  const reading = (range: Partial<RangeRequest>, count: number): { txn: TxnRequest } => ({
    txn: txnOf(Array.from({ length: count }, () => ({ requestRange: RangeRequest.create(range) }))),
  });
  await expect(write(reading(ALL, 100))).rejects.toThrow(TOO_LARGE);
  await expect(write(reading({ key: utf8FromText('k/1') }, 5000))).rejects.toThrow(TOO_LARGE);
  for (const range of [{ limit: 1 }, { countOnly: true }, { keysOnly: true }])
    expect((await write(reading({ ...ALL, ...range }, 100))).error).toBeUndefined();

  for (let i = 0; i < 20; i++) await submit(puts(`more${i}`, 100, 10_000));
  const read = (range: Partial<RangeRequest>) => () =>
    member.admitResult(sizeOfRange(member.store, RangeRequest.create({ ...ALL, ...range }), false));
  expect(read({})).not.toThrow();
  expect(read({ sortOrder: SortOrder.DESCEND })).not.toThrow();
  expect(read({ minModRevision: 2 })).not.toThrow();
  expect(read({ sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD })).toThrow(TOO_LARGE);
  const descending = reading({ ...ALL, sortOrder: SortOrder.DESCEND }, 1);
  await expect(write(descending)).rejects.toThrow(TOO_LARGE);
  const deletion = DeleteRangeRequest.create(ALL);
  await expect(write({ deleteRange: { ...deletion, prevKv: true } })).rejects.toThrow(TOO_LARGE);
  expect((await write({ deleteRange: deletion })).response).toMatchObject({ deleted: 2100 });
});

test('a write whose result has outgrown the memory since its proposal is applied without it', async () => {
  await start(64 * MIB, 64 * MIB);
  const read = { requestRange: RangeRequest.create({ key: utf8FromText('grown') }) };
  const txn = txnOf([{ requestPut: put('applied') }, ...Array(100).fill(read)]);
  member.admitResult(sizeOfWrite(member.store, { txn }));
  const grown = submit({ put: put('grown', MIB) });
  await expect(submit({ txn })).rejects.toThrow('request timed out');
  await grown;
  expect(member.store.count(utf8FromText('applied'), undefined)).toBe(1);
});

test('a member that fills up with writes from other members raises NOSPACE', async () => {
  await start(MIB, Infinity);
  const monitor = new MemoryMonitor(member);
  member.membership.add({
    id: 9n,
    name: '',
    peerUrls: ['http://b'],
    clientUrls: [],
    isLearner: false,
  });
  // `propose` skips the check, as an entry from another member does.
  const isRaised = async (): Promise<boolean> => {
    monitorOnce(monitor);
    await member.propose({ authStatus: {} });
    return member.state.alarms.has(AlarmType.NOSPACE);
  };
  await member.propose(puts('a', 2000));
  expect(await isRaised()).toBe(false);
  await member.propose(puts('b', 500));
  expect(await isRaised()).toBe(true);
});

test('a large result is rejected if the process has no room for it, whatever the data needs', async () => {
  await start(Infinity, Infinity, () => false);
  expect(() => member.admitResult({ heapBytes: 0, bufferBytes: 9 * MIB })).toThrow(TOO_LARGE);
  expect(() => member.admitResult({ heapBytes: 0, bufferBytes: 8 * MIB })).not.toThrow();
});
