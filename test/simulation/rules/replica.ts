// A replica without a server, for rules that depend on the exact order of writes and messages.
import type { MemberId } from '../../../node/src/foundation/base/index.ts';
import { Log, type Replica } from '../../../node/src/store/raft/index.ts';
import { testReplica } from '../../../node/src/store/raft/testing.ts';
import { Message, MessageType } from '../../../node/src/foundation/wire/gen/raft.ts';
import { A, B, only, SELF, TRANSFER, type Kind } from './script.ts';

export type Options = Parameters<typeof testReplica>[2];

/** One of three voters in term 2. Its log ends at entry 4 of that term, which is applied. */
export const replicaWith = (options: Options = {}): Replica =>
  testReplica(SELF, [SELF, A, B], {
    log: new Log({ index: 4, term: 2 }),
    hardState: { term: 2, vote: 0n },
    ...options,
  });

/** Delivers a message, and returns what the replica sends before it writes anything. */
export function tell(replica: Replica, from: MemberId, kind: Kind, fields: Partial<Message>) {
  replica.receive(Message.create({ ...fields, type: MessageType[kind], from, to: SELF }));
  return replica.flush(true);
}

/** Completes all writes, and returns what the replica sends then. */
export function sync(replica: Replica): readonly Message[] {
  while (replica.startWrite() !== undefined) replica.finishWrite();
  return replica.flush(true);
}

/** Returns what the replica sends meanwhile. Its disk completes nothing. */
export const tick = (replica: Replica, count: number): Message[] =>
  Array.from({ length: count }).flatMap(() => {
    replica.tick();
    return replica.flush(true);
  });

/** Makes it the leader of the next term. Its first entry is durable, but unacknowledged. */
export function lead(replica: Replica): Replica {
  tell(replica, A, 'MsgTimeoutNow', { term: replica.status.term });
  sync(replica);
  for (const id of replica.status.voters)
    tell(replica, id, 'MsgVoteResp', { term: replica.status.term });
  sync(replica);
  return replica;
}

/** Whether it votes for B in the next term, if B's log ends at this entry. */
export function votesFor(replica: Replica, index: number, logTerm: number): boolean {
  const term = Math.max(replica.status.term, logTerm) + 1;
  tell(replica, B, 'MsgVote', { term, index, logTerm, context: TRANSFER });
  return only(sync(replica), 'MsgVoteResp').some(({ reject }) => !reject);
}
