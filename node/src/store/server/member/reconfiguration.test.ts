import { describe, expect, test } from 'vitest';
import { EtcdError, SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { Membership, memberChangeFromBytes, type ClusterMember } from '../../apply/index.ts';
import { MemoryBackend } from '../../storage/mvcc/testing/memory-backend.ts';
import { ConfChangeType, type ConfChange } from '../../../foundation/wire/gen/raft.ts';
import { Reconfiguration } from './reconfiguration.ts';

interface Situation {
  /** Voter names by ID, starting at 1, which is this member. An empty name means not started. */
  readonly voters: readonly string[];
  readonly learner?: bigint;
  /** Members that have been connected for a long time. */
  readonly connected: readonly bigint[];
  /** Members that have been connected for one second. */
  readonly reconnected?: readonly bigint[];
  readonly stalled?: readonly bigint[];
  readonly strict?: boolean;
  readonly isLeader?: boolean;
  readonly matches?: ReadonlyMap<bigint, number>;
  /** Errors returned by forwarded requests before one succeeds. */
  readonly failures?: readonly Error[];
}

function setUp(situation: Situation) {
  const clock = new FakeClock();
  // The clock was set back.
  clock.wallMs = () => 1;
  const membership = new Membership({
    clusterId: 9n,
    localId: 1n,
    maxLearners: 1,
    logger: SILENT_LOGGER,
  });
  membership.recover(new MemoryBackend());
  const add = (id: bigint, fields: Partial<ClusterMember>) =>
    membership.add({
      id,
      peerUrls: [`http://m${id}:1`],
      isLearner: false,
      name: '',
      clientUrls: [],
      ...fields,
    });
  situation.voters.forEach((name, i) => add(BigInt(i + 1), { name }));
  if (situation.learner !== undefined) add(situation.learner, { isLearner: true, name: 'l' });
  const changes: ConfChange[] = [];
  const forwarded: bigint[] = [];
  const failures = [...(situation.failures ?? [])];
  const reconfiguration = new Reconfiguration({
    membership,
    clock,
    logger: SILENT_LOGGER,
    healthIntervalMs: 5_000,
    strict: situation.strict ?? true,
    clusterToken: 'token',
    activeSinceMs: (id) => {
      if (situation.connected.includes(id)) return clock.monotonicMs() - 5_000;
      return situation.reconnected?.includes(id) === true ? clock.monotonicMs() - 1_000 : 0;
    },
    isLeader: () => situation.isLeader ?? true,
    progressOf: (id) => {
      if (situation.stalled?.includes(id)) return 'stalled';
      const reachable = [1n, ...situation.connected, ...(situation.reconnected ?? [])];
      return reachable.includes(id) ? 'advancing' : 'unreachable';
    },
    electionTimeoutMs: 0,
    logShareOf: (id) => (situation.matches?.get(id) ?? 0) / (situation.matches?.get(1n) ?? 1),
    configure: async (change) => void changes.push(change),
    requestTimeoutMs: 7_000,
    promoteOnLeader: async (id) => {
      const failure = failures.shift();
      if (failure !== undefined) throw failure;
      forwarded.push(id);
    },
  });
  return { reconfiguration, changes, forwarded, clock };
}

async function codeOf(work: Promise<unknown>): Promise<string> {
  try {
    await work;
    return 'ok';
  } catch (error) {
    if (error instanceof EtcdError) return error.code;
    throw error;
  }
}

const URLS = ['http://new:1'];
const THREE = ['a', 'b', 'c'];

describe('adding a voter', () => {
  test.each<[string, Situation, string]>([
    ['to one member', { voters: ['a'], connected: [] }, 'ok'],
    ['to three that are connected', { voters: THREE, connected: [2n, 3n] }, 'ok'],
    [
      'with one of three stalled',
      { voters: THREE, connected: [2n, 3n], stalled: [3n] },
      'Unhealthy',
    ],
    ['with one of three down', { voters: THREE, connected: [2n] }, 'Unhealthy'],
    [
      'with one of three just reconnected',
      { voters: THREE, connected: [2n], reconnected: [3n] },
      'Unhealthy',
    ],
    [
      'while another has not started',
      { voters: ['a', ''], connected: [2n] },
      'MemberNotEnoughStarted',
    ],
    [
      'with one down and the check disabled',
      { voters: THREE, connected: [2n], strict: false },
      'ok',
    ],
  ])('%s', async (_, situation, expected) => {
    const { reconfiguration, changes } = setUp(situation);
    expect(await codeOf(reconfiguration.add(URLS, false))).toBe(expected);
    expect(changes.map((change) => change.type)).toEqual(
      expected === 'ok' ? [ConfChangeType.ConfChangeAddNode] : [],
    );
  });
});

test('adding a learner requires a connected quorum, but not that all voters have started', async () => {
  const { reconfiguration, changes } = setUp({ voters: ['a', ''], connected: [2n] });
  const added = await codeOf(reconfiguration.add(URLS, true));
  expect(added).toBe('ok');
  expect(changes[0]?.type).toBe(ConfChangeType.ConfChangeAddLearnerNode);
  const { member } = memberChangeFromBytes(changes[0]?.context ?? new Uint8Array(0));
  expect(member).toMatchObject({ peerUrls: URLS, isLearner: true, id: changes[0]?.nodeId });
  const lonely = setUp({ voters: THREE, connected: [] });
  expect(await codeOf(lonely.reconfiguration.add(URLS, true))).toBe('Unhealthy');
});

describe('removing', () => {
  test.each<[string, Situation, bigint, string]>([
    ['one of three', { voters: THREE, connected: [2n, 3n] }, 3n, 'ok'],
    ['itself', { voters: THREE, connected: [2n, 3n] }, 1n, 'ok'],
    ['one that is down', { voters: THREE, connected: [2n] }, 3n, 'ok'],
    ['one that is needed', { voters: THREE, connected: [2n] }, 2n, 'Unhealthy'],
    ['one that is stalled', { voters: THREE, connected: [2n, 3n], stalled: [3n] }, 3n, 'ok'],
    [
      'one while another is stalled',
      { voters: THREE, connected: [2n, 3n], stalled: [3n] },
      2n,
      'Unhealthy',
    ],
    [
      'one while this member is stalled',
      { voters: THREE, connected: [2n, 3n], stalled: [1n] },
      2n,
      'Unhealthy',
    ],
    ['one of two', { voters: ['a', 'b'], connected: [2n] }, 2n, 'ok'],
    [
      'a started one while another has not started',
      { voters: ['a', 'b', ''], connected: [2n] },
      2n,
      'MemberNotEnoughStarted',
    ],
    ['the last', { voters: ['a'], connected: [] }, 1n, 'MemberNotEnoughStarted'],
    [
      'a learner, regardless of which members are down',
      { voters: THREE, learner: 9n, connected: [] },
      9n,
      'ok',
    ],
    [
      'one that is needed, with the check disabled',
      { voters: THREE, connected: [2n], strict: false },
      2n,
      'ok',
    ],
  ])('%s', async (_, situation, id, expected) => {
    const { reconfiguration, changes } = setUp(situation);
    expect(await codeOf(reconfiguration.remove(id))).toBe(expected);
    expect(changes.map((change) => change.nodeId)).toEqual(expected === 'ok' ? [id] : []);
  });
});

describe('promoting', () => {
  const promotion = (matches: [bigint, number][], more: Partial<Situation> = {}) =>
    setUp({
      voters: THREE,
      learner: 9n,
      connected: [2n, 3n, 9n],
      matches: new Map(matches),
      ...more,
    });

  test('requires the learner to have 90% of the log', async () => {
    expect(
      await codeOf(
        promotion([
          [1n, 100],
          [9n, 89],
        ]).reconfiguration.promote(9n),
      ),
    ).toBe('LearnerNotReady');
    const { reconfiguration, changes } = promotion([
      [1n, 100],
      [9n, 90],
    ]);
    expect(await codeOf(reconfiguration.promote(9n))).toBe('ok');
    expect(changes[0]).toMatchObject({ type: ConfChangeType.ConfChangeAddNode, nodeId: 9n });
    const { isPromote } = memberChangeFromBytes(changes[0]?.context ?? new Uint8Array(0));
    expect(isPromote).toBe(true);
  });

  test('runs on the leader, and followers forward it', async () => {
    const { reconfiguration, changes, forwarded } = promotion([], { isLeader: false });
    await reconfiguration.promote(9n);
    expect(forwarded).toEqual([9n]);
    expect(await codeOf(reconfiguration.promoteHere(9n))).toBe('NotLeader');
    expect(changes).toEqual([]);
  });

  test('is retried only while there is no reachable leader', async () => {
    const failures = [
      new EtcdError('NoLeader'),
      new Error('connect ECONNREFUSED'),
      new EtcdError('NotLeader'),
    ];
    const { reconfiguration, forwarded, clock } = promotion([], { isLeader: false, failures });
    const promoted = reconfiguration.promote(9n);
    await clock.run(1_000, 50);
    await promoted;
    expect(forwarded).toEqual([9n]);

    const refused = promotion([], {
      isLeader: false,
      failures: [new EtcdError('LearnerNotReady')],
    });
    expect(await codeOf(refused.reconfiguration.promote(9n))).toBe('LearnerNotReady');

    const without = Array.from({ length: 1_000 }, () => new EtcdError('NoLeader'));
    const lost = promotion([], { isLeader: false, failures: without });
    const code = codeOf(lost.reconfiguration.promote(9n));
    await lost.clock.run(8_000, 50);
    expect(await code).toBe('NoLeader');
  });

  test.each([{ stalled: [9n] }, { connected: [2n, 3n] }])(
    'requires the learner to advance, which it does not with %o',
    async (more) => {
      const { reconfiguration } = promotion([[9n, 1]], more);
      expect(await codeOf(reconfiguration.promote(9n))).toBe('LearnerNotReady');
    },
  );

  test('of an unknown member fails', async () => {
    const { reconfiguration } = promotion([[1n, 100]]);
    expect(await codeOf(reconfiguration.promote(77n))).toBe('MemberNotFound');
  });

  test('requires a started quorum', async () => {
    const { reconfiguration } = promotion(
      [
        [1n, 100],
        [9n, 100],
      ],
      { voters: ['a', '', ''] },
    );
    expect(await codeOf(reconfiguration.promote(9n))).toBe('MemberNotEnoughStarted');
  });
});
