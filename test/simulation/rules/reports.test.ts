// Rules for the stale-disk check: what a member reports, and what it concludes from reports.
import { describe, expect, test } from 'vitest';
import type { MemberId } from '../../../node/src/foundation/base/index.ts';
import type { PeerReport, Replica } from '../../../node/src/store/raft/index.ts';
import { Entry } from '../../../node/src/foundation/wire/gen/raft.ts';
import { lead, replicaWith, sync, tell, tick, votesFor } from './replica.ts';
import { A, add, append, B, C, campaignsIn, D, EMPTY, only, SELF } from './script.ts';

const LAST = { index: 4, term: 2 };
const AS_LEARNER = { members: { voters: [A, B], learners: [SELF] } };

describe('the reported entry', () => {
  test('of a leader is its last, even if that is not durable', () => {
    const replica = lead(replicaWith());
    tell(replica, A, 'MsgAppResp', { term: 3, index: 5 });
    replica.propose([Entry.create()]);
    expect(replica.reportOn(A)).toMatchObject({
      term: 3,
      commitIndex: 5,
      mayBeCommitted: { index: 6, term: 3 },
      acknowledged: { index: 5, term: 3 },
    });
    expect(replica.reportOn(B).acknowledged).toBeUndefined();
  });

  test('of a voter is the last that is durable or committed', () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [EMPTY, EMPTY], 5));
    expect(replica.reportOn(B).mayBeCommitted.index).toBe(5);
    sync(replica);
    expect(replica.reportOn(B)).toMatchObject({ mayBeCommitted: { index: 6 }, commitIndex: 5 });
  });

  test.each([
    [4, 4, false],
    [5, 6, true],
  ])('of a learner that has committed %i is %i', (commit, index, isElectable) => {
    const replica = replicaWith(AS_LEARNER);
    tell(replica, A, 'MsgApp', append(2, [4, 2], [add('self'), EMPTY], commit));
    sync(replica);
    expect(replica.reportOn(B)).toMatchObject({ mayBeCommitted: { index }, isElectable });
  });
});

describe('the reported voters include', () => {
  test('those that an uncommitted change adds', () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [add('c')], 4));
    expect(replica.reportOn(B).voters).toEqual([SELF, A, B, C]);
  });

  test('the learners of a single voter', () => {
    const replica = replicaWith({ members: { voters: [A], learners: [SELF] } });
    expect(replica.reportOn(A).voters).toEqual([A, SELF]);
  });
});

function starting(timeoutTicks?: number, voters = [SELF, A, B], vote = 0n): Replica {
  return replicaWith({
    members: { voters, learners: [] },
    hardState: { term: 2, vote },
    diskCheck: { peers: voters.slice(1), timeoutTicks },
  });
}

function report(replica: Replica, from: MemberId, fields: Partial<PeerReport> = {}): Replica {
  const whole = {
    from,
    term: 2,
    last: fields.mayBeCommitted ?? LAST,
    mayBeCommitted: LAST,
    commitIndex: 4,
    isElectable: true,
    voters: [...replica.status.voters],
    appliedIndex: 4,
    acknowledged: undefined,
    ...fields,
  };
  replica.receiveReport(whole, whole.voters);
  if (replica.diskCheck.loss !== undefined) replica.lossRecorded();
  return replica;
}

describe('a starting member waits for', () => {
  test('every voter, and not only a quorum', () => {
    const replica = starting(undefined, [SELF, A, B, C, D]);
    for (const id of [A, A, SELF, B, C]) report(replica, id);
    expect(campaignsIn(tick(replica, 100))).toEqual([]);
    expect(votesFor(replica, 9, 2)).toBe(false);
    expect(tell(replica, A, 'MsgHeartbeat', { term: 2 })).toEqual([]);
    expect(votesFor(report(replica, D), 9, 2)).toBe(true);
  });

  test.each([A, B])('a voter that only one peer knows of (%#)', (informed) => {
    const replica = starting();
    for (const id of [A, B])
      report(replica, id, id === informed ? { voters: [SELF, A, B, C], appliedIndex: 5 } : {});
    expect(replica.diskCheck.missingPeers).toEqual([C]);
    expect(replica.diskCheck.isCollecting).toBe(true);
  });

  test('an unreachable peer, although another runs etcd', () => {
    const replica = starting(20);
    replica.peerCannotReport(A, 'unsupported');
    tick(replica, 19);
    expect(replica.diskCheck.isCollecting).toBe(true);
  });

  test.each([
    ['is beyond its log', { index: 5, term: 2 }, true],
    ['has another term in its log', { index: 4, term: 3 }, true],
    ['is in its log', LAST, false],
  ])(
    'all peers after the timeout, if an entry that it acknowledged %s',
    (_, acknowledged, waits) => {
      const replica = report(starting(20), A, { term: 3, acknowledged });
      tick(replica, 100);
      expect(replica.diskCheck.isCollecting).toBe(waits);
      expect(report(replica, B).status.term).toBe(waits ? 4 : 3);
    },
  );
});

describe('after the check, a member', () => {
  test.each([
    [2, A],
    [5, A],
    [5, B],
  ])('casts no vote in the highest reported term, %i (%#)', (term, reporter) => {
    const replica = starting();
    for (const id of [A, B]) report(replica, id, id === reporter ? { term } : {});
    const sent = [...tell(replica, B, 'MsgVote', { term, index: 9, logTerm: 2 }), ...sync(replica)];
    expect(only(sent, 'MsgVoteResp')).toMatchObject([{ term, reject: true }]);
  });

  test('keeps a vote that its disk has', () => {
    const replica = report(report(starting(undefined, undefined, B), A), B);
    expect(replica.status.hardState).toMatchObject({ term: 2, vote: B });
  });

  test('rejects leaders of terms below the reported one', () => {
    const replica = report(report(starting(), A), B, { term: 3 });
    tell(replica, A, 'MsgApp', append(2, [4, 2], [EMPTY]));
    expect(replica.log.lastIndex).toBe(4);
  });

  test.each([A, B])('needs the most up-to-date entry that any peer reported (%#)', (reporter) => {
    const replica = starting();
    for (const id of [A, B]) {
      const mayBeCommitted = id === reporter ? { index: 6, term: 3 } : { index: 8, term: 2 };
      report(replica, id, { term: 3, mayBeCommitted });
    }
    expect(votesFor(replica, 9, 2)).toBe(false);
    expect(votesFor(replica, 5, 3)).toBe(false);
    expect(votesFor(replica, 6, 3)).toBe(true);
    expect(campaignsIn(tick(replica, 200))).toEqual([]);
    const { term } = replica.status;
    tell(replica, A, 'MsgTimeoutNow', { term });
    expect(campaignsIn(sync(replica))).toEqual([]);
    tell(replica, A, 'MsgApp', { ...append(3, [4, 2], [EMPTY]), term });
    expect(votesFor(replica, 5, 3)).toBe(false);
  });

  test('gives up on the entries of a failed peer, but never on committed ones', () => {
    const ahead = { mayBeCommitted: { index: 8, term: 2 }, commitIndex: 6 };
    const replica = report(report(starting(20), A, ahead), B);
    tick(replica, 29);
    expect(votesFor(replica, 7, 2)).toBe(false);
    expect(campaignsIn(tick(replica, 200))).toEqual([]);
    expect(votesFor(replica, 5, 2)).toBe(false);
    expect(votesFor(replica, 6, 2)).toBe(true);
  });

  test('gives up on nothing if its disk is proved to be stale', () => {
    const lost = { index: 8, term: 2 };
    const replica = report(
      report(starting(20), A, { mayBeCommitted: lost, acknowledged: lost }),
      B,
    );
    sync(replica);
    tick(replica, 200);
    expect(votesFor(replica, 7, 2)).toBe(false);
    expect(votesFor(replica, 8, 2)).toBe(true);
  });
});

test('a heartbeat that proves a loss limits votes and campaigns too', () => {
  const replica = replicaWith();
  tell(replica, A, 'MsgHeartbeat', { term: 2, commit: 6 });
  sync(replica);
  expect(campaignsIn(tick(replica, 100))).toEqual([]);
  expect(votesFor(replica, 5, 2)).toBe(false);
  expect(votesFor(replica, 6, 2)).toBe(true);
  const { term } = replica.status;
  tell(replica, A, 'MsgHeartbeat', { term, commit: 8 });
  expect(votesFor(replica, 7, term)).toBe(false);
  expect(votesFor(replica, 8, term)).toBe(true);
});

test("an acknowledgement to an earlier term's leader proves no loss", () => {
  const acknowledged = { index: 5, term: 1 };
  expect(report(starting(), A, { term: 1, acknowledged }).diskCheck.loss).toBeUndefined();
});
