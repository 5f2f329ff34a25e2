// What the check queries, records and logs in each state of the replica, which is scripted here.
import { describe, expect, test, vi } from 'vitest';
import type { ClusterMember } from '../../apply/index.ts';
import { NO_MEMBER, SILENT_LOGGER, type MemberId } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { FIRST_ELECTED_TERM, type PeerReport } from '../../raft/index.ts';
import { StaleDiskCheck, type CheckState, type Reply } from './stale-disk-check.ts';

const OVER = { phase: 'done', isCollecting: false, isSettled: true } as const;
const CATCHING_UP = { phase: 'catching-up', isCollecting: false } as const;
const LOSS = { loss: 'entry 9 is missing' };
const ETCD = { inability: 'unsupported', reason: 'it runs etcd' } as const;

const memberOf = (id: MemberId, clientUrls: string[] = []): ClusterMember => ({
  id,
  peerUrls: [`http://m${id}`],
  isLearner: false,
  name: `m${id}`,
  clientUrls,
});

const LAST = { term: 2, index: 5 };
const REPORT: PeerReport = {
  from: 2n,
  term: 2,
  last: LAST,
  mayBeCommitted: LAST,
  commitIndex: 5,
  isElectable: true,
  voters: [1n, 2n, 3n],
  appliedIndex: 5,
  acknowledged: undefined,
};

/** Member 1 of three. A peer without a reply is unreachable. */
function setUp(initial: Partial<CheckState> = {}) {
  const clock = new FakeClock();
  const state: CheckState = {
    phase: 'collecting',
    isCollecting: true,
    isSettled: false,
    isIndefinite: false,
    loss: undefined,
    isLossRecorded: false,
    awaitedIndex: undefined,
    missingPeers: [2n, 3n],
    ...initial,
  };
  const set = (change: Partial<CheckState>) => void Object.assign(state, change);
  const replica = {
    diskCheck: state,
    status: { id: 1n },
    log: { lastIndex: 5 },
    leader: NO_MEMBER,
    calledBy: vi.fn(),
    peerCannotReport: vi.fn(),
    receiveReport: vi.fn<(report: PeerReport) => void>(),
    lossRecorded: vi.fn(() => set({ isLossRecorded: true })),
  };
  const replies = new Map<MemberId, Reply | Promise<Reply>>();
  const asked: MemberId[] = [];
  const warn = vi.fn();
  const record = vi.fn(async (_lost: unknown) => {});
  const check = new StaleDiskCheck({
    replica,
    clock,
    logger: { ...SILENT_LOGGER, warn },
    electionTimeoutMs: 1_000,
    members: () => [1n, 2n, 3n].map((id) => memberOf(id)),
    async fetchReport({ id }) {
      asked.push(id);
      return replies.get(id) ?? Promise.reject(new Error('connection refused'));
    },
    record,
    wake() {},
  });
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 10; i++) await Promise.resolve();
  };
  /** Returns the peers that were queried since the last call. */
  const pass = async (ms = 0): Promise<MemberId[]> => {
    await settle();
    for (let passed = 0; passed < ms; passed += 100) {
      clock.advance(100);
      check.tick();
      await settle();
    }
    return asked.splice(0);
  };
  const start = (): Promise<MemberId[]> => {
    check.start();
    return pass();
  };
  return { check, replica, set, replies, warn, record, pass, start };
}

describe('rounds', () => {
  test('repeat quickly for unreachable peers, and later slowly for all', async () => {
    const { replies, pass, start } = setUp();
    replies.set(2n, { report: REPORT, members: [] });
    expect(await start()).toEqual([2n, 3n]);
    expect(await pass(200)).toEqual([3n, 3n]);
    await pass(2_800);
    expect(await pass(1_000)).toEqual([2n, 3n]);
  });

  test.each([
    [CATCHING_UP, [2n, 3n, 2n, 3n]],
    [{ ...OVER, isSettled: false }, [3n, 3n]],
    [OVER, []],
  ])('in the state %o query %o in an election timeout', async (state, peers) => {
    const { replies, set, pass, start } = setUp();
    replies.set(2n, { report: REPORT, members: [] });
    await start();
    set(state);
    await pass(4_000);
    expect(await pass(1_000)).toEqual(peers);
  });

  test('do not begin with a tick before the start', async () => {
    expect(await setUp().pass(100)).toEqual([]);
  });

  test('resume when the check reopens', async () => {
    const { set, pass, start } = setUp(OVER);
    expect(await start()).toEqual([]);
    set({ isSettled: false });
    expect(await pass(100)).toEqual([]);
    set(CATCHING_UP);
    expect(await pass(100)).toEqual([2n, 3n]);
  });

  test('wait for an open query, and ignore its reply after a stop', async () => {
    const { check, replica, replies, pass, start } = setUp();
    const { promise, resolve } = Promise.withResolvers<Reply>();
    replies.set(2n, promise);
    await start();
    expect(await pass(100)).toEqual([3n]);
    await check.stop();
    resolve(ETCD);
    await pass();
    expect(replica.peerCannotReport).not.toHaveBeenCalled();
  });
});

describe('a peer that calls or starts', () => {
  test('is queried at once, unless it has reported', async () => {
    const { check, replies, pass, start } = setUp();
    replies.set(2n, { report: REPORT, members: [] });
    await start();
    for (const id of [2n, 3n]) check.onPeerStarted(id);
    check.onCaller(4n, ['http://m4']);
    expect(await pass()).toEqual([3n, 4n]);
  });

  test.each(['before the start', 'after the check'])('is not queried %s', async (when) => {
    const { check, pass, start } = setUp(when === 'after the check' ? OVER : {});
    if (when === 'after the check') await start();
    check.onPeerStarted(3n);
    check.onCaller(4n, ['http://m4']);
    expect(await pass()).toEqual([]);
  });

  test('is passed to the replica once, up to 64 of them', () => {
    const { check, replica } = setUp();
    for (const id of [1n, 4n, 4n]) check.onCaller(id, []);
    expect(replica.calledBy.mock.calls).toEqual([[4n]]);
    for (let id = 5n; id < 100n; id++) check.onCaller(id, []);
    expect(replica.calledBy).toHaveBeenCalledTimes(64);
  });

  test('is named by a list that has its name, or else by its ID', () => {
    const { check } = setUp();
    for (const id of [3n, 10n]) check.onCaller(id, []);
    expect([check.nameOf(3n), check.nameOf(10n)]).toEqual(['m3', 'a']);
  });
});

test.each([
  [
    'lists its client URLs',
    [memberOf(1n, ['http://c'])],
    {},
    { term: FIRST_ELECTED_TERM, index: 0 },
  ],
  ['remembers its position', [memberOf(1n, ['http://c'])], { seen: LAST }, LAST],
  ['lists only those of another', [memberOf(1n), memberOf(3n, ['http://c'])], {}, undefined],
])('what a peer has seen of this member, if it %s', async (_, members, part, seen) => {
  const { replica, replies, start } = setUp();
  replies.set(2n, { report: { ...REPORT, ...part }, members });
  await start();
  expect(replica.receiveReport.mock.calls.map(([report]) => report.seen)).toEqual([seen]);
});

describe('the evidence of a loss', () => {
  test('is recorded once before the replica relies on it, and deleted once', async () => {
    const { replica, set, record, pass, start } = setUp();
    await start();
    await pass(200);
    expect(record).not.toHaveBeenCalled();
    set(LOSS);
    await pass(200);
    set({ loss: undefined });
    await pass(200);
    expect(record.mock.calls).toMatchObject([[{ evidence: LOSS.loss }], [undefined]]);
    expect(replica.lossRecorded).toHaveBeenCalledOnce();
  });

  test('has one write at a time, which is not confirmed after a stop', async () => {
    const { check, replica, record, pass, start } = setUp(LOSS);
    const { promise, resolve } = Promise.withResolvers<void>();
    record.mockReturnValue(promise);
    await start();
    await pass(300);
    const stopped = check.stop();
    resolve();
    await stopped;
    await pass(300);
    expect(record).toHaveBeenCalledOnce();
    expect(replica.lossRecorded).not.toHaveBeenCalled();
  });

  test('is written again after a failure, with a warning every five seconds', async () => {
    const { replica, record, warn, pass, start } = setUp(LOSS);
    record.mockRejectedValue(new Error('the disk is full'));
    await start();
    await pass(6_000);
    expect(warn).toHaveBeenCalledTimes(2);
    expect(replica.lossRecorded).not.toHaveBeenCalled();
    record.mockResolvedValue();
    await pass(100);
    expect(replica.lossRecorded).toHaveBeenCalledOnce();
  });
});

describe('the wait', () => {
  const INDEFINITE = { isIndefinite: true };

  test.each([
    [{}, /^stale-disk check; .* a response from every peer/],
    [{ ...LOSS, ...CATCHING_UP }, /^stale disk detected: entry 9 .* entries that its log lacks/],
  ])('in the state %o is logged after three seconds', async (state, text) => {
    const { replies, warn, pass, start } = setUp({ ...INDEFINITE, ...state });
    replies.set(2n, ETCD);
    await start();
    await pass(2_900);
    expect(warn).not.toHaveBeenCalled();
    await pass(4_000);
    expect(warn.mock.calls).toMatchObject([
      [expect.stringMatching(text), { silent: ['3'], 'cannot-tell': ['2: it runs etcd'] }],
    ]);
  });

  test.each([
    ['that times out', {}, NO_MEMBER],
    ['for a leader', INDEFINITE, 2n],
    ['of a member that participates', { ...INDEFINITE, ...OVER, isSettled: false }, NO_MEMBER],
  ])('%s is not logged', async (_, state, leader) => {
    const { replica, warn, pass, start } = setUp(state);
    replica.leader = leader;
    await start();
    await pass(10_000);
    expect(warn).not.toHaveBeenCalled();
  });

  test('names the missing peers only while reports are collected', () => {
    expect(setUp(LOSS).check.waiting).toEqual({ ...LOSS, peers: [2n, 3n] });
    expect(setUp(CATCHING_UP).check.waiting).toBeUndefined();
  });

  test.each([
    [LOSS, undefined],
    [{ ...LOSS, awaitedIndex: 5 }, LOSS.loss],
    [{ ...LOSS, awaitedIndex: 9 }, 'a peer has entries up to 9, but the log ends at 5'],
    [{ awaitedIndex: 5 }, 'a peer has entries up to 5, but the log ends at 5'],
  ])('in the state %o has the gap %s', (state, gap) => {
    expect(setUp(state).check.gap).toBe(gap);
  });
});
