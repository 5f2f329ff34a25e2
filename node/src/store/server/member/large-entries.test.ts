// A short entry can write as much as the store holds. Applying it must not keep that in memory.
import { expect, test } from 'vitest';
import {
  SILENT_LOGGER as logger,
  utf8FromText as bytesOf,
} from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { ConsistentIndex, Membership } from '../../apply/index.ts';
import { buildConfig } from '../../server-flags/build-config.ts';
import { Backend } from '../../storage/index.ts';
import { Entry } from '../../../foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import {
  DeleteRangeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '../../../foundation/wire/gen/rpc.ts';
import { encode } from '../../../foundation/wire/index.ts';
import type { StateEvents } from './state-events.ts';
import { StateMachine } from './state-machine.ts';

const COUNT = 40;
const LONG_BYTES = 500_000;
const LEASE = 7n;
const WHOLE = { key: bytesOf('k'), rangeEnd: bytesOf('l') };
const deletion = DeleteRangeRequest.create(WHOLE);

async function open(disk: MemoryDisk) {
  const clock = new FakeClock();
  clock.yieldNow = async () => {};
  const random = { uint32: () => 4, bytes: (length: number) => new Uint8Array(length) };
  const world = { clock, disk, random };
  const consistentIndex = new ConsistentIndex();
  const totals = { loaded: 0, written: 0, discarded: 0 };
  const backend: Backend = await Backend.open(world, '/data/db', {
    logger,
    beforeCommit: () => consistentIndex.write(backend.bucket('meta')),
    checkpoint: { path: '/data/checkpoint', minDatabaseBytes: 1024 ** 2, totals },
  });
  const membership = new Membership({ clusterId: 1n, localId: 1n, maxLearners: 1, logger });
  const config = buildConfig(new Map([['data-dir', '/data']]));
  const options = { config, world, logger, membership, consistentIndex };
  const state = await StateMachine.open(backend, options);
  const events: Partial<StateEvents> = { progressed() {}, applied() {}, isAwaited: () => false };
  state.bind(events as StateEvents); // no other events occur
  state.pace.sliceMs = 0;
  const apply = (request: Partial<InternalRaftRequest>) => {
    const data = encode(InternalRaftRequest, InternalRaftRequest.create(request));
    return state.applyEntries([Entry.create({ index: state.appliedIndex + 1, term: 1, data })]);
  };
  return { state, backend, clock, totals, apply };
}

const keyAt = (i: number, length = 0) => bytesOf(`k${i}/`.padEnd(length));
const rewrites = Array.from({ length: COUNT }, (_, i) =>
  RequestOp.create({ requestPut: PutRequest.create({ key: keyAt(i), ignoreValue: true }) }),
);
const txnOf = (success: RequestOp[]) => ({ txn: TxnRequest.create({ success }) });

test.for<[string, Partial<InternalRaftRequest>, number]>([
  ['a deletion of long keys', { deleteRange: deletion }, 0],
  ['one in a transaction', txnOf([RequestOp.create({ requestDeleteRange: deletion })]), 0],
  ['a revocation', { leaseRevoke: { id: LEASE } }, 0],
  ['a transaction that keeps large values', txnOf(rewrites), COUNT],
])('%s is written before its commit, and a crash undoes it', async ([, request, left]) => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/data');
  const { state, backend, clock, apply } = await open(disk);
  await apply({ leaseGrant: { id: LEASE, ttl: 60 } });
  for (let i = 0; i < COUNT; i++) {
    const key = keyAt(i, left === 0 ? LONG_BYTES : 0);
    const value = new Uint8Array(left === 0 ? 0 : LONG_BYTES);
    await apply({ put: PutRequest.create({ key, value, lease: LEASE }) });
    await backend.commitNow();
  }
  const { revision } = state.store;

  let crashed: MemoryDisk | undefined;
  let steps = 0;
  clock.yieldNow = async () => {
    if (++steps === COUNT / 4) crashed = await copyOf(disk);
  };
  const sizeBefore = backend.sizeBytes;
  await apply(request);
  const written = disk.contentOf('/data/db').subarray(sizeBefore);
  const writtenBytes = written.findLastIndex((byte) => byte !== 0);
  expect(writtenBytes).toBeGreaterThan(COUNT * LONG_BYTES - 8 * 1024 ** 2);
  expect(state.store.range(WHOLE.key, WHOLE.rangeEnd).kvs).toHaveLength(left);
  await backend.close();

  for (const [from, expected] of [
    [crashed!, [revision, COUNT]],
    [disk, [revision + 1, left]],
  ] as const) {
    const { state: again, totals } = await open(from);
    const { kvs } = again.store.range(WHOLE.key, WHOLE.rangeEnd);
    expect([again.store.revision, kvs.length]).toEqual(expected);
    expect(totals).toMatchObject({ loaded: 1, discarded: 0 });
  }
});

/** What a killed process leaves. */
async function copyOf(disk: MemoryDisk) {
  const files = ['/data/db', '/data/checkpoint'].map(
    (path) => [path, disk.contentOf(path).slice()] as const,
  );
  const copy = new MemoryDisk();
  await copy.makeDirectory('/data');
  for (const [path, content] of files) await (await copy.open(path, 'create')).writeAt(content, 0);
  return copy;
}
