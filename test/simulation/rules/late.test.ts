// Rules for a member whose vote, snapshot or apply loop lags behind its messages.
import { describe, expect, test } from 'vitest';
import {
  Entry,
  EntryType,
  ConfState,
  Snapshot,
} from '../../../node/src/foundation/wire/gen/raft.ts';
import { lead, replicaWith, sync, tell, tick } from './replica.ts';
import { A, add, append, B, C, campaignsIn, EMPTY, only, readRequest, SELF } from './script.ts';

const voteRequest = (term: number) => ({ term, index: 4, logTerm: 2 });

function snapshotAt(index: number, term: number, voters = [SELF, A, B]) {
  const metadata = { index, term, confState: ConfState.create({ voters }) };
  return Snapshot.create({ metadata });
}

describe('a vote', () => {
  test('waits for its own sync, although its term is durable', () => {
    const replica = replicaWith();
    expect(tell(replica, A, 'MsgVote', voteRequest(2))).toEqual([]);
    expect(sync(replica)).toMatchObject([{ to: A, reject: false }]);
  });

  test('is not covered by a sync that began before it', () => {
    const replica = replicaWith();
    tell(replica, B, 'MsgVote', { term: 3, index: 1, logTerm: 1 });
    replica.startWrite();
    tell(replica, A, 'MsgVote', voteRequest(3));
    replica.finishWrite();
    expect(replica.flush(true)).toEqual([]);
    expect(replica.startWrite()?.hardState).toMatchObject({ term: 3, vote: A });
  });

  test('is not cast for an earlier term, or in a term that has a leader', () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgVote', voteRequest(1));
    expect(replica.status.hardState.vote).toBe(0n);
    tell(replica, B, 'MsgHeartbeat', { term: 2 });
    tell(replica, A, 'MsgVote', voteRequest(2));
    expect(replica.status.hardState.vote).toBe(0n);
  });

  test('is not requested because of a pre-vote that was granted for an earlier term', () => {
    const replica = replicaWith();
    tick(replica, 10);
    tell(replica, A, 'MsgPreVoteResp', { term: 2 });
    expect(replica.status.term).toBe(2);
    tell(replica, A, 'MsgPreVoteResp', { term: 3 });
    expect(replica.status.term).toBe(3);
  });

  test('is not requested by a sole voter on the list of a stale disk', () => {
    const members = { voters: [SELF], learners: [] };
    const replica = replicaWith({ members, diskCheck: { peers: [A], timeoutTicks: undefined } });
    expect(campaignsIn(tick(replica, 50))).toEqual([]);
    expect(replica.status.term).toBe(2);
  });
});

describe('a snapshot', () => {
  test('within the log proves nothing about the entries after it', () => {
    const replica = replicaWith();
    tell(replica, A, 'MsgApp', append(2, [4, 2], [EMPTY, EMPTY]));
    tell(replica, B, 'MsgSnap', { term: 3, snapshot: snapshotAt(5, 2) });
    expect(only(sync(replica), 'MsgAppResp')).toMatchObject([{ index: 5 }]);
    tell(replica, B, 'MsgHeartbeat', { term: 3, commit: 6 });
    expect(replica.log.committed).toBe(5);
  });

  test('that is not installed yet decides which voters are reported', () => {
    const replica = replicaWith();
    const voters = [SELF, A, C];
    tell(replica, A, 'MsgSnap', { term: 2, snapshot: snapshotAt(9, 2, voters) });
    expect(replica.reportOn(A)).toMatchObject({ voters, appliedIndex: 9 });
  });
});

describe('a leader that has committed more than it has applied', () => {
  function leading(onReadIndex = (_context: Uint8Array, _index: number) => {}) {
    const host = {
      onReadIndex,
      onProposal() {},
      readLogFiles: () => undefined,
      hasWatchers: () => false,
    };
    const replica = lead(replicaWith({ host }));
    tell(replica, A, 'MsgAppResp', { term: 3, index: 5 });
    return replica;
  }

  test('gives its own reads the commit index', () => {
    const indexes: number[] = [];
    const replica = leading((_, index) => indexes.push(index));
    replica.read(Uint8Array.of(1));
    const { context } = only(replica.flush(true), 'MsgHeartbeat', A)[0]!;
    tell(replica, A, 'MsgHeartbeatResp', { term: 3, context });
    expect(indexes).toEqual([5]);
  });

  test('confirms no read with a heartbeat that an earlier read caused', () => {
    const replica = leading();
    const [heartbeat] = only(tell(replica, B, 'MsgReadIndex', readRequest('1')), 'MsgHeartbeat');
    tell(replica, B, 'MsgReadIndex', readRequest('2'));
    const sent = tell(replica, A, 'MsgHeartbeatResp', { term: 3, context: heartbeat!.context });
    expect(only(sent, 'MsgReadIndexResp')).toMatchObject([readRequest('1')]);
  });

  test('appends no membership change until it has applied the last one', () => {
    const replica = leading();
    const change = (name: string) => {
      replica.propose([Entry.create(add(name))]);
      sync(replica);
      tell(replica, A, 'MsgAppResp', { term: 3, index: replica.log.lastIndex });
      return replica.log.at(replica.log.committed)!.type === EntryType.EntryConfChange;
    };
    expect(change('c')).toBe(true);
    expect(change('d')).toBe(false);
    replica.appliedTo(6);
    expect(change('d')).toBe(true);
  });

  test("keeps a heartbeat's commit index at what is acknowledged, whatever was received", () => {
    const replica = leading();
    tell(replica, B, 'MsgHeartbeatResp', { term: 3, index: 5 });
    expect(only(tick(replica, 1), 'MsgHeartbeat', B)).toMatchObject([{ commit: 0 }]);
  });

  test('takes nothing from another leader of its term', () => {
    const replica = leading();
    tell(replica, B, 'MsgApp', append(3, [5, 3], [EMPTY], 6));
    expect(replica.isLeader).toBe(true);
    expect(replica.log.lastIndex).toBe(5);
  });
});
