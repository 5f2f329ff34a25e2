// Replacing this member's state with the leader's.
import { expect, test } from 'vitest';
import {
  SILENT_LOGGER,
  compareBytes,
  utf8FromText as bytesOf,
  type World,
} from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import {
  Membership,
  type Applied,
  ConsistentIndex,
  positionIn,
  readStorageVersion,
} from '../../apply/index.ts';
import { Backend } from '../../storage/index.ts';
import { ConfState, Entry } from '../../../foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import {
  DeleteRangeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from '../../../foundation/wire/gen/rpc.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { IGNORED_EVENTS } from '../testing/ignored-events.ts';
import { StateMachine } from './state-machine.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const logger = SILENT_LOGGER;

function setUp(disk: MemoryDisk, clock = new FakeClock()) {
  const world: World = {
    clock,
    disk,
    random: { uint32: () => 4, bytes: (length) => new Uint8Array(length) },
  };
  const open = async (path: string, voters: readonly bigint[], learners: readonly bigint[]) => {
    const consistentIndex = new ConsistentIndex();
    const beforeCommit = (): void => consistentIndex.write(backend.bucket('meta'));
    const backend: Backend = await Backend.open(world, path, { logger, beforeCommit });
    const membership = new Membership({ clusterId: 1n, localId: 1n, maxLearners: 1, logger });
    const config = buildConfig(new Map([['data-dir', '/data']]));
    const state = await StateMachine.open(backend, {
      config,
      world,
      logger,
      membership,
      consistentIndex,
    });
    membership.recover(backend);
    for (const id of [...voters, ...learners]) {
      const isLearner = learners.includes(id);
      membership.add({ id, name: '', peerUrls: [`http://m${id}`], clientUrls: [], isLearner });
    }
    consistentIndex.confState = ConfState.create({ voters: [...voters], learners: [...learners] });
    return { state, backend, consistentIndex };
  };
  return { world, open };
}

test('after a snapshot from the leader, the next commit stores its configuration, and readers are notified', async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/data');
  const { open } = setUp(disk);
  const mine = await open('/data/mine', [1n, 2n, 3n], []);
  const theirs = await open('/data/theirs', [1n, 4n], [5n]);
  theirs.consistentIndex.set(40, 3);
  theirs.consistentIndex.write(theirs.backend.bucket('meta'));

  let progressedTo = 0;
  mine.state.bind({
    ...IGNORED_EVENTS,
    progressed: () => (progressedTo = mine.state.appliedIndex),
  });
  await mine.state.restore(theirs.backend, 40, 3);
  expect(progressedTo).toBe(40);

  const meta = theirs.backend.bucket('meta');
  mine.consistentIndex.write(meta);
  expect(positionIn((key) => meta.get(key))).toEqual({
    index: 40,
    term: 3,
    confState: ConfState.create({ voters: [1n, 4n], learners: [5n] }),
  });
  for (const { backend } of [mine, theirs]) await backend.close();
});

test('after a downgrade, the storage version is lowered once a snapshot leaves nothing newer to replay', async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/data');
  const { open } = setUp(disk);
  const { state, backend } = await open('/data/db', [1n], []);
  state.bind(IGNORED_EVENTS);
  const agree = (index: number, ver: string) => {
    const request = InternalRaftRequest.create({ clusterVersionSet: { ver } });
    const data = encode(InternalRaftRequest, request);
    return state.applyEntries([Entry.create({ index, term: 1, data })]);
  };
  const version = (): string => readStorageVersion(backend.bucket('meta'));
  await agree(1, '3.7.0');
  expect([version(), state.storageVersion.wantsSnapshot]).toEqual(['3.7.0', false]);
  await agree(2, '3.6.0');
  expect([version(), state.storageVersion.wantsSnapshot]).toEqual(['3.7.0', true]);
  state.storageVersion.snapshotSaved();
  expect([version(), state.storageVersion.wantsSnapshot]).toEqual(['3.6.0', false]);
  await agree(3, '3.7.0');
  expect([version(), state.storageVersion.wantsSnapshot]).toEqual(['3.7.0', false]);
  await backend.close();
});

test('authentication stays enabled across a restart, and follows the leader’s snapshot', async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/data');
  const { open } = setUp(disk);
  const mine = await open('/data/mine', [1n], []);
  const theirs = await open('/data/theirs', [1n], []);
  mine.state.bind(IGNORED_EVENTS);
  const user = { name: 'root', password: '', hashedPassword: '', options: { noPassword: true } };
  const requests: Partial<InternalRaftRequest>[] = [
    { authUserAdd: user },
    { authUserGrantRole: { user: 'root', role: 'root' } },
    { authEnable: {} },
  ];
  await mine.state.applyEntries(
    requests.map((request, i) => {
      const data = encode(InternalRaftRequest, InternalRaftRequest.create(request));
      return Entry.create({ index: i + 1, term: 1, data });
    }),
  );
  expect(mine.state.auth).toMatchObject({ isEnabled: true, revision: 3 });
  await mine.backend.close();
  const again = await open('/data/mine', [], []);
  expect(again.state.auth).toMatchObject({ isEnabled: true, revision: 3 });
  again.state.bind(IGNORED_EVENTS);
  await again.state.restore(theirs.backend, 40, 3);
  expect(again.state.auth).toMatchObject({ isEnabled: false, revision: 1 });
  for (const { backend } of [again, theirs]) await backend.close();
});

test('large writes and deletes run in slices; readers in between, and a restart after a crash, see the previous state', async () => {
  const KEYS = 3000;
  const whole = { key: bytesOf('k'), rangeEnd: bytesOf('l') };
  const disk = new MemoryDisk();
  await disk.makeDirectory('/data');
  const clock = new FakeClock();
  const { open } = setUp(disk, clock);
  const { state, backend } = await open('/data/db', [1n], []);
  const responses: unknown[] = [];
  state.bind({
    ...IGNORED_EVENTS,
    applied: (_: bigint, { response }: Applied) => responses.push(response),
    isAwaited: () => true,
  });
  const entry = (index: number, request: Partial<InternalRaftRequest>) => {
    const data = encode(InternalRaftRequest, InternalRaftRequest.create(request));
    return Entry.create({ index, term: 1, data });
  };
  const put = (key: string) =>
    RequestOp.create({ requestPut: PutRequest.create({ key: bytesOf(key), value: bytesOf('v') }) });
  const success = Array.from({ length: KEYS }, (_, i) => put(`k${String(i).padStart(5, '0')}`));
  state.pace = { largeKeys: 1000, sliceMs: 0 };
  let pauses = 0;
  clock.yieldNow = async () => {
    pauses++;
    expect([state.store.revision, state.store.count(whole.key, whole.rangeEnd)]).toEqual([1, 0]);
  };
  await state.applyEntries([entry(1, { txn: TxnRequest.create({ success }) })]);
  expect(pauses).toBeGreaterThan(10);
  await backend.commitNow();

  let deleted = 0;
  let most = 0;
  const durable = disk.contentOf('/data/db');
  clock.yieldNow = async () => {
    most = Math.max(most, state.store.totals.deletes - deleted);
    deleted = state.store.totals.deletes;
    expect(state.store.count(whole.key, whole.rangeEnd)).toBe(KEYS);
    expect([state.store.revision, state.appliedIndex]).toEqual([2, 1]);
    void backend.commitNow();
    await new Promise(setImmediate);
    expect(compareBytes(disk.contentOf('/data/db'), durable)).toBe(0);
  };
  const deletion = { deleteRange: DeleteRangeRequest.create(whole) };
  await state.applyEntries([entry(2, deletion), entry(3, { txn: TxnRequest.create() })]);
  expect(most).toBeGreaterThan(0);
  expect(most).toBeLessThan(KEYS / 10);
  expect(responses).toMatchObject([{}, { deleted: KEYS }, {}]);
  expect([state.store.revision, state.appliedIndex]).toEqual([3, 3]);
  expect(state.store.count(whole.key, whole.rangeEnd)).toBe(0);
  await backend.close();

  clock.yieldNow = async () => {};
  const again = await open('/data/db', [], []);
  expect(positionIn((key) => again.backend.bucket('meta').get(key)).index).toBe(3);
  expect(again.state.store.count(whole.key, whole.rangeEnd)).toBe(0);
  await again.backend.close();
});

test.for([
  ['the only member', [], 2, true],
  ['a member with a learner', [2n], 2, false],
  ['a member that replays an earlier term', [], 3, false],
] as const)('reads need not wait for a large entry: %s', async ([, learners, term, expected]) => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/data');
  const clock = new FakeClock();
  const { state, backend } = await setUp(disk, clock).open('/data/db', [1n], learners);
  state.bind(IGNORED_EVENTS);
  state.pace = { largeKeys: 1, sliceMs: 0 };
  const put = PutRequest.create({ key: bytesOf('k') });
  const txn = TxnRequest.create({ success: [RequestOp.create({ requestPut: put })] });
  const entries = [{ put }, { txn }].map((request, at) => {
    const data = encode(InternalRaftRequest, InternalRaftRequest.create(request));
    return Entry.create({ index: at + 1, term: 2, data });
  });
  const seen = new Set<boolean>();
  clock.yieldNow = async () => void seen.add(state.isApplyingUnseen(term));
  await state.applyEntries(entries);
  expect([...seen]).toEqual([expected]);
  expect(state.isApplyingUnseen(term)).toBe(false);
  clock.yieldNow = async () => {};
  await backend.close();
});
