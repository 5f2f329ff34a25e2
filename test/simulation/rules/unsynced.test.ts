// Rules for what may happen before the disk has caught up, and for messages that arrive late.
import { describe, expect, test } from 'vitest';
import { ConfState, Entry, Snapshot } from '../../../node/src/foundation/wire/gen/raft.ts';
import { lead, replicaWith, sync, tell, tick, votesFor } from './replica.ts';
import { A, add, append, B, C, campaignsIn, D, EMPTY, only, readRequest, SELF } from './script.ts';

const FIVE = { members: { voters: [SELF, A, B, C, D], learners: [] } };

describe('a follower', () => {
  test('does not take a sync of overwritten entries for one of their replacements', () => {
    const replica = replicaWith({ hardState: { term: 3, vote: 0n } });
    tell(replica, A, 'MsgApp', { ...append(2, [4, 2], [EMPTY, EMPTY]), term: 3 });
    replica.startWrite();
    tell(replica, B, 'MsgApp', append(4, [4, 2], [EMPTY]));
    replica.finishWrite();
    expect(replica.flush(true)).toEqual([]);
    expect(replica.log.durable).toBe(4);
    expect(replica.startWrite()?.entries).toMatchObject([{ index: 5, term: 4 }]);
  });

  test('acknowledges nothing in a term that is not durable', () => {
    const replica = replicaWith();
    expect(tell(replica, A, 'MsgApp', append(3, [4, 2], []))).toEqual([]);
    expect(tell(replica, B, 'MsgHeartbeat', { term: 2 })).toMatchObject([{ reject: true }]);
    expect(only(sync(replica), 'MsgAppResp', A)).toMatchObject([{ index: 4, reject: false }]);
  });

  test("neither acknowledges nor commits what only an earlier leader's append showed", () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [EMPTY, EMPTY]));
    sync(replica);
    tell(replica, B, 'MsgApp', append(3, [4, 2], [], 6));
    expect(only(sync(replica), 'MsgAppResp')).toMatchObject([{ index: 4 }]);
    expect(only(tell(replica, B, 'MsgHeartbeat', { term: 3, commit: 6 }), 'MsgAppResp')).toEqual(
      [],
    );
    expect(replica.log.committed).toBe(4);
  });

  test('with a slow disk sends receipts, but only to a leader that knows them', () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [EMPTY]));
    replica.startWrite();
    tick(replica, 2);
    expect(tell(replica, A, 'MsgHeartbeat', { term: 2 })).toMatchObject([{ index: 0 }]);
    const sent = tell(replica, A, 'MsgHeartbeat', { term: 2, rejectHint: 1 });
    expect(only(sent, 'MsgHeartbeatResp')).toMatchObject([{ index: 5 }]);
    expect(only(sent, 'MsgAppResp')).toEqual([]);
  });

  test('with a stalled disk neither campaigns nor grants pre-votes', () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [EMPTY]));
    replica.startWrite();
    expect(campaignsIn(tick(replica, 50))).toEqual([]);
    expect(tell(replica, B, 'MsgPreVote', { term: 3, index: 5, logTerm: 2 })).toEqual([]);
    expect(replica.reportOn(B).isElectable).toBe(false);
  });

  test('votes by its whole log, including what is not durable', () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [EMPTY]));
    expect(votesFor(replica, 4, 2)).toBe(false);
    expect(votesFor(replica, 5, 2)).toBe(true);
  });

  test('votes for no log that cannot contain its committed entries', () => {
    const replica = replicaWith();
    expect(votesFor(replica, 3, 3)).toBe(false);
    expect(votesFor(replica, 4, 3)).toBe(false);
    expect(votesFor(replica, 5, 3)).toBe(true);
  });

  test('keeps entries in memory until they are durable and applied', () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [EMPTY, EMPTY], 6));
    replica.appliedTo(5);
    replica.startWrite();
    replica.log.release(6);
    expect(replica.log.firstIndex).toBe(5);
    replica.finishWrite();
    replica.log.release(6);
    expect(replica.log.firstIndex).toBe(6);
  });

  test('acknowledges and applies a snapshot only once it is durable, and before later entries', () => {
    const replica = replicaWith();
    const confState = ConfState.create({ voters: [SELF, A, B] });
    const snapshot = Snapshot.create({ metadata: { index: 9, term: 2, confState } });
    expect(
      tell(replica, A, 'MsgSnap', { term: 2, snapshot }).filter(({ index }) => index > 4),
    ).toEqual([]);
    tell(replica, A, 'MsgApp', append(2, [9, 2], [EMPTY], 10));
    expect(replica.nextToApply()).toBeUndefined();
    sync(replica);
    expect(replica.nextToApply()).toBe(snapshot);
  });

  test.each([
    ['from an earlier term', 1, EMPTY],
    ['while a committed membership change is unapplied', 2, add('c')],
  ])('ignores a request to take over %s', (_, term, content) => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [content], 5));
    tell(replica, A, 'MsgTimeoutNow', { term });
    expect(campaignsIn(sync(replica))).toEqual([]);
    expect(replica.status.term).toBe(2);
  });
});

describe('a candidate', () => {
  test('counts each voter once, and no rejection or vote of an earlier election', () => {
    const replica = replicaWith(FIVE);
    for (const term of [2, 3]) {
      tell(replica, A, 'MsgTimeoutNow', { term });
      sync(replica);
      if (term === 2) tell(replica, B, 'MsgVoteResp', { term: 3 });
    }
    tell(replica, C, 'MsgVoteResp', { term: 3 });
    tell(replica, D, 'MsgVoteResp', { term: 4, reject: true });
    for (const id of [A, A]) tell(replica, id, 'MsgVoteResp', { term: 4 });
    expect(replica.isLeader).toBe(false);
    tell(replica, B, 'MsgVoteResp', { term: 4 });
    expect(replica.isLeader).toBe(true);
  });

  test('needs three of four voters', () => {
    const replica = replicaWith({ members: { voters: [SELF, A, B, C], learners: [] } });
    tell(replica, A, 'MsgTimeoutNow', { term: 2 });
    sync(replica);
    tell(replica, A, 'MsgVoteResp', { term: 3 });
    expect(replica.isLeader).toBe(false);
  });
});

describe('a leader', () => {
  test.each([
    ['a receipt', 'MsgHeartbeatResp', { term: 3, index: 5 }],
    ['a rejection', 'MsgAppResp', { term: 3, index: 5, reject: true }],
    ['an acknowledgement of an earlier term', 'MsgAppResp', { term: 2, index: 5 }],
    ['an acknowledgement beyond its log', 'MsgAppResp', { term: 3, index: 6 }],
  ] as const)('commits nothing on %s', (_, kind, fields) => {
    const replica = lead(replicaWith());
    for (const id of [A, B]) tell(replica, id, kind, fields);
    expect(replica.log.committed).toBe(4);
    expect(replica.matchOf(A)).toBe(0);
    tell(replica, A, 'MsgAppResp', { term: 3, index: 5 });
    expect(replica.log.committed).toBe(5);
  });

  test('commits without its own disk only if the followers are a quorum', () => {
    const replica = lead(replicaWith());
    replica.propose([Entry.create()]);
    replica.startWrite();
    tell(replica, A, 'MsgAppResp', { term: 3, index: 6 });
    expect(replica.log.committed).toBe(5);
    tell(replica, B, 'MsgAppResp', { term: 3, index: 6 });
    expect(replica.log.committed).toBe(6);
    expect(replica.status.hardState.commit).toBe(6);
  });

  test('takes only the response to a later heartbeat of this term as a confirmation', () => {
    const replica = lead(replicaWith());
    tell(replica, A, 'MsgAppResp', { term: 3, index: 5 });
    tell(replica, A, 'MsgHeartbeatResp', {
      term: 3,
      context: Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 9),
    });
    const { context } = only(
      tell(replica, B, 'MsgReadIndex', readRequest('x')),
      'MsgHeartbeat',
    )[0]!;
    const sent = [
      ...tell(replica, A, 'MsgHeartbeatResp', { term: 2, context }),
      ...tell(replica, A, 'MsgAppResp', { term: 3, index: 5 }),
      ...tell(replica, A, 'MsgProp', { term: 3, index: 1, entries: [Entry.create()] }),
    ];
    expect(only(sent, 'MsgReadIndexResp')).toEqual([]);
    const confirmed = tell(replica, A, 'MsgHeartbeatResp', { term: 3, context });
    expect(only(confirmed, 'MsgReadIndexResp')).toHaveLength(1);
  });

  test('that is the only voter reads alone only once it has committed in its term', () => {
    const replica = replicaWith({ members: { voters: [SELF], learners: [A] } });
    tick(replica, 1);
    replica.startWrite();
    replica.finishWrite();
    expect(replica.isLeader).toBe(true);
    expect(replica.isSoleLeader).toBe(false);
    sync(replica);
    expect(replica.isSoleLeader).toBe(true);
    replica.setMembers({ voters: [SELF, A], learners: [] });
    expect(replica.isSoleLeader).toBe(false);
  });
});
