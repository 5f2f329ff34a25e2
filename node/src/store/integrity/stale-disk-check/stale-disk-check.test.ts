import { describe, expect, test } from 'vitest';
import { SILENT_LOGGER, type Logger, type MemberId } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import type { ClusterMember } from '../../apply/index.ts';
import { Log, type PeerReport } from '../../raft/index.ts';
import { testReplica } from '../../raft/testing.ts';
import { Entry, Message, MessageType } from '../../../foundation/wire/gen/raft.ts';
import { StaleDiskCheck, type Reply } from './stale-disk-check.ts';

const LAST = { term: 2, index: 5 };
const ETCD = { inability: 'unsupported', reason: 'it runs etcd' } as const;

const memberOf = (id: MemberId): ClusterMember => ({
  id,
  peerUrls: [`http://m${id}`],
  isLearner: false,
  name: `m${id}`,
  clientUrls: [],
});

function reportOf(from: MemberId, part: Partial<PeerReport> = {}): Reply {
  return {
    report: {
      from,
      term: 2,
      last: LAST,
      mayBeCommitted: part.last ?? LAST,
      commitIndex: 5,
      isElectable: true,
      voters: [1n, 2n, 3n],
      appliedIndex: 5,
      acknowledged: undefined,
      ...part,
    },
    members: [],
  };
}

/**
 * Member 1 of three, with a log that ends at LAST. Peers respond as set in `replies`, or are
 * unreachable.
 */
function setUp(timeoutMs: number, voters: MemberId[] = [1n, 2n, 3n], known = voters) {
  const clock = new FakeClock();
  const replies = new Map<MemberId, Reply>();
  const asked: MemberId[] = [];
  const warnings: string[] = [];
  const records: (string | undefined)[] = [];
  const logger: Logger = { ...SILENT_LOGGER, warn: (text) => void warnings.push(text) };
  const replica = testReplica(1n, voters, {
    log: new Log(LAST),
    hardState: { term: 2, vote: 0n },
    logger,
    diskCheck: { peers: known.slice(1), timeoutTicks: timeoutMs / 100 || undefined },
  });
  const check = new StaleDiskCheck({
    replica,
    clock,
    logger,
    electionTimeoutMs: 1_000,
    members: () => known.map(memberOf),
    async fetchReport({ id }) {
      asked.push(id);
      const reply = replies.get(id);
      if (reply === undefined) throw new Error('connection refused');
      return reply;
    },
    record: async (lost) => void records.push(lost?.evidence),
    wake() {},
  });
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      clock.advance(100);
      replica.tick();
      check.tick();
      for (let i = 0; i < 10; i++) await Promise.resolve();
    }
  };
  return { replica, check, replies, asked, warnings, records, pass };
}

describe('a starting member', () => {
  test('participates as soon as all peers have responded, and stops querying', async () => {
    const { replica, check, replies, asked, pass } = setUp(2_000);
    replies.set(2n, reportOf(2n));
    check.start();
    await pass(100);
    expect(replica.diskCheck.phase).toBe('collecting');
    replies.set(3n, reportOf(3n));
    await pass(200);
    expect(replica.diskCheck.phase).toBe('done');
    expect(asked.filter((id) => id === 2n)).toHaveLength(1);
    const count = asked.length;
    await pass(3_000);
    expect(asked).toHaveLength(count);
  });

  test.each([0, 1])('reaches a peer if only address %i of two is current', async (current) => {
    const replica = testReplica(1n, [1n, 2n], {
      diskCheck: { peers: [2n], timeoutTicks: undefined },
    });
    const known = ['http://a', 'http://b'].map((url) => ({ ...memberOf(2n), peerUrls: [url] }));
    new StaleDiskCheck({
      replica,
      clock: new FakeClock(),
      logger: SILENT_LOGGER,
      electionTimeoutMs: 1_000,
      members: () => known,
      fetchReport: (member) =>
        member === known[current]
          ? Promise.resolve(reportOf(2n, { voters: [1n, 2n] }))
          : Promise.reject(new Error('connection refused')),
      async record() {},
      wake() {},
    }).start();
    await Promise.resolve();
    expect(replica.diskCheck.isCollecting).toBe(false);
  });

  test('without peers participates immediately', () => {
    const { replica, check, asked } = setUp(0, [1n]);
    check.start();
    expect([replica.diskCheck.phase, asked]).toEqual(['done', []]);
  });

  test('waits for unreachable peers until the timeout, then uses the reports that it has', async () => {
    const { replica, check, replies, warnings, pass } = setUp(2_000);
    replies.set(2n, reportOf(2n, { term: 7, last: { term: 7, index: 9 } }));
    check.start();
    await pass(1_900);
    expect(replica.diskCheck.isCollecting).toBe(true);
    await pass(200);
    expect(replica.diskCheck.isCollecting).toBe(false);
    expect(warnings).toEqual([expect.stringContaining('timed out')]);
    expect(replica.status).toMatchObject({ term: 7, vote: 1n });
    expect(replica.diskCheck.phase).toBe('catching-up');
  });

  test('waits indefinitely with a timeout of 0, and logs which peers are missing', async () => {
    const { replica, check, replies, warnings, pass } = setUp(0);
    replies.set(2n, reportOf(2n));
    replies.set(3n, ETCD);
    check.start();
    await pass(60_000);
    expect(replica.diskCheck.isCollecting).toBe(true);
    expect(warnings[0]).toContain('waiting for a response from every peer');
    replies.set(3n, reportOf(3n));
    await pass(1_100);
    expect(replica.diskCheck.isCollecting).toBe(false);
  });

  test('does not wait for peers without support, such as etcd', async () => {
    const { replica, check, replies, pass } = setUp(2_000);
    for (const id of [2n, 3n]) replies.set(id, ETCD);
    check.start();
    await pass(100);
    expect(replica.diskCheck.isCollecting).toBe(false);
    expect(replica.status.term).toBe(2);
  });

  test('whose disk lists no peers waits for the other known members', async () => {
    const { replica, check, replies, pass } = setUp(2_000, [1n], [1n, 2n]);
    check.start();
    await pass(500);
    expect(replica.diskCheck.isCollecting).toBe(true);
    replies.set(
      2n,
      reportOf(2n, { term: 6, last: { term: 6, index: 9 }, voters: [1n, 2n], appliedIndex: 9 }),
    );
    await pass(200);
    expect(replica.diskCheck.isCollecting).toBe(false);
    expect(replica.status.term).toBe(6);
  });

  test('queries members that it learns about from peers', async () => {
    const { replica, check, replies, asked, pass } = setUp(2_000);
    const reply = reportOf(2n, { voters: [1n, 2n, 4n], appliedIndex: 8 });
    replies.set(2n, { ...reply, members: [memberOf(4n)] } as Reply); // a report
    replies.set(4n, reportOf(4n));
    check.start();
    await pass(200);
    expect(asked).toContain(4n);
    expect(replica.diskCheck.isCollecting).toBe(false);
  });

  test('whose disk lacks acknowledged entries waits for all peers, and logs the remedy', async () => {
    const { replica, check, replies, warnings, pass } = setUp(2_000);
    replies.set(2n, reportOf(2n, { acknowledged: { term: 2, index: 9 } }));
    check.start();
    await pass(200);
    // A leader that steps down loses its record of acknowledgements.
    await pass(30_000);
    expect(replica.diskCheck.isCollecting).toBe(true);
    expect(warnings[0]).toContain('Without a quorum, run `binnacle recover`');
    replies.set(3n, reportOf(3n));
    await pass(1_100);
    expect(replica.diskCheck.isCollecting).toBe(false);
    expect(replica.status.term).toBe(3);
  });

  test('that has lost state notices when the missing peer is removed', async () => {
    const { replica, check, replies, records, pass } = setUp(2_000);
    replies.set(2n, reportOf(2n, { seen: { term: 2, index: 6 } }));
    check.start();
    await pass(30_000);
    expect(replica.diskCheck.isCollecting).toBe(true);
    expect(records).toEqual([expect.stringContaining('at term 2 and index 6')]);
    replies.set(2n, reportOf(2n, { voters: [1n, 2n], appliedIndex: 9 }));
    await pass(1_100);
    expect(replica.diskCheck.isCollecting).toBe(false);
  });

  test('that has lost state among etcd peers waits for a leader to show what it lacks', async () => {
    const { replica, check, replies, pass } = setUp(2_000);
    replies.set(2n, reportOf(2n, { seen: { term: 2, index: 6 } }));
    replies.set(3n, ETCD);
    check.start();
    await pass(30_000);
    expect(replica.diskCheck.phase).toBe('catching-up');
    const append = { type: MessageType.MsgApp, from: 3n, to: 1n, term: 2, logTerm: 2, index: 5 };
    replica.receive(Message.create({ ...append, commit: 6 }));
    expect(replica.diskCheck.phase).toBe('catching-up');
    const entries = [Entry.create({ term: 2, index: 6 })];
    replica.receive(Message.create({ ...append, commit: 6, entries }));
    expect(replica.diskCheck.phase).toBe('done');
  });

  test.each([
    ['a member of its cluster', reportOf(2n, { voters: [1n, 2n] }), false],
    ['etcd', ETCD, false],
    ['unreachable', undefined, false],
    ['not restored with it', { inability: 'foreign', reason: '' } as const, true],
  ])('that is alone stops leading for an unknown caller that is %s', async (_, reply, resumes) => {
    const { replica, check, replies, pass } = setUp(2_000, [1n], [1n]);
    check.start();
    await pass(100);
    replica.startWrite();
    replica.finishWrite();
    expect(replica.isLeader).toBe(true);
    if (reply !== undefined) replies.set(2n, reply);
    check.onCaller(2n, ['http://m2']);
    expect(replica.isLeader).toBe(false);
    await pass(30_000);
    expect(replica.diskCheck.phase === 'done').toBe(resumes);
  });

  test('stops querying when it is stopped', async () => {
    const { check, asked, pass } = setUp(2_000);
    check.start();
    await check.stop();
    const count = asked.length;
    await pass(5_000);
    expect(asked).toHaveLength(count);
  });
});

describe('a member whose log may lack acknowledged entries', () => {
  const ahead = { last: { term: 2, index: 9 } };

  test('learns when no peer has those entries any more', async () => {
    const { replica, check, replies, pass } = setUp(2_000);
    replies.set(2n, reportOf(2n, ahead));
    replies.set(3n, reportOf(3n));
    check.start();
    await pass(100);
    expect(replica.diskCheck.phase).toBe('catching-up');
    await pass(20_000);
    expect(replica.diskCheck.phase).toBe('catching-up');
    replies.set(2n, reportOf(2n));
    await pass(2_100);
    expect(replica.diskCheck.phase).toBe('done');
  });

  test.each([
    { timeoutMs: 2_000, outcome: 'done' },
    { timeoutMs: 0, outcome: 'catching-up' },
  ])(
    'waits for an unreachable peer that has them: $outcome with timeout $timeoutMs',
    async ({ timeoutMs, outcome }) => {
      const { replica, check, replies, pass } = setUp(timeoutMs);
      replies.set(2n, reportOf(2n, ahead));
      replies.set(3n, reportOf(3n));
      check.start();
      await pass(100);
      replies.delete(2n);
      await pass(2_500);
      expect(replica.diskCheck.phase).toBe('catching-up');
      await pass(1_000);
      expect(replica.diskCheck.phase).toBe(outcome);
    },
  );

  test('keeps waiting while there is a leader, which may send them', async () => {
    const { replica, check, replies, pass } = setUp(2_000);
    replies.set(2n, reportOf(2n, ahead));
    replies.set(3n, reportOf(3n));
    check.start();
    await pass(100);
    const heartbeat = { type: MessageType.MsgHeartbeat, from: 3n, to: 1n, term: 2 };
    replies.clear();
    for (let count = 0; count < 100; count++) {
      replica.receive(Message.create(heartbeat));
      await pass(500);
    }
    expect(replica.diskCheck.phase).toBe('catching-up');
  });

  test.each([
    { commitIndex: 5, outcome: 'done' },
    { commitIndex: 6, outcome: 'catching-up' },
  ])(
    'is $outcome if their holder cannot be elected, and has committed up to $commitIndex',
    async ({ commitIndex, outcome }) => {
      const { replica, check, replies, pass } = setUp(2_000);
      replies.set(2n, reportOf(2n, { ...ahead, commitIndex, isElectable: false }));
      replies.set(3n, reportOf(3n));
      check.start();
      await pass(3_500);
      expect(replica.diskCheck.phase).toBe(outcome);
    },
  );
});
