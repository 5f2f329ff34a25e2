// Binnacle's additions to etcd's Raft messages. Each reuses fields that etcd leaves empty and
// ignores in that type of message, and only this file knows which. An empty field means etcd's
// behavior.
import type { Message } from '../../foundation/wire/gen/raft.ts';

/** In an acknowledgement: the follower has no watchers, so it can learn of commits late. */
export const NoWatchers = {
  isSetIn: ({ commit }: Message): boolean => commit === 1,
  set(acknowledgement: Message): void {
    acknowledgement.commit = 1;
  },
};

/**
 * In an append or a heartbeat: the leader accepts fenced proposals, receipts and probe requests.
 */
export const ExtendedLeader = {
  isSetIn: ({ rejectHint }: Message): boolean => rejectHint === 1,
  set(message: Message): void {
    message.rejectHint = 1;
  },
};

/** In an append: the checksum of the entry that precedes its entries. */
export const PreviousChecksum = {
  of: ({ context }: Message): Uint8Array | undefined => (context.length > 0 ? context : undefined),
  set(append: Message, checksum: Uint8Array | undefined): void {
    if (checksum !== undefined) append.context = checksum;
  },
};

/** In a read request: the term of the member that made it. */
export const ReaderTerm = {
  of: ({ logTerm }: Message): number | undefined => (logTerm > 0 ? logTerm : undefined),
  set(request: Message, term: number | undefined): void {
    if (term !== undefined) request.logTerm = term;
  },
};

/**
 * In a heartbeat response: the follower has received the log up to this index, but has not synced
 * it.
 */
export const Receipt = {
  of: ({ index }: Message): number | undefined => (index > 0 ? index : undefined),
  set(response: Message, index: number): void {
    response.index = index;
  },
};

/** In a heartbeat response: the follower needs an append before it can adopt the commit index. */
export const ProbeRequest = {
  isSetIn: ({ reject }: Message): boolean => reject,
  set(response: Message): void {
    response.reject = true;
  },
};

/**
 * In a heartbeat response: an append is arriving, so the follower advances although it is quiet.
 */
export const AppendArriving = {
  isSetIn: ({ rejectHint }: Message): boolean => rejectHint === 1,
  set(response: Message): void {
    response.rejectHint = 1;
  },
};

/** Identifies a batch of forwarded proposals. A follower starts a new session in each term. */
export interface BatchId {
  readonly session: bigint;
  readonly number: number;
}

/** In a proposal: its batch, and the oldest batch of the session that may still arrive. */
export const ProposedBatch = {
  of: ({ vote, index, commit }: Message): BatchId & { readonly oldest: number } => ({
    session: vote,
    number: index,
    oldest: commit,
  }),
  set(proposal: Message, { session, number }: BatchId, oldest: number): void {
    proposal.vote = session;
    proposal.index = number;
    proposal.commit = oldest;
  },
};

/** In a heartbeat: the last batch that the leader has accepted from this follower. */
export const AcceptedBatch = {
  of: ({ vote, index }: Message): BatchId | undefined =>
    vote === 0n ? undefined : { session: vote, number: index },
  set(heartbeat: Message, { session, number }: BatchId): void {
    heartbeat.vote = session;
    heartbeat.index = number;
  },
};

/**
 * How often a session has transmitted a batch. In a proposal or a heartbeat response, it is the
 * follower's count. In a heartbeat, it is the last count that has reached the leader. etcd
 * sends none.
 */
export const Transmissions = {
  of: ({ vote, logTerm }: Message): { session: bigint; count: number } | undefined =>
    logTerm > 0 ? { session: vote, count: logTerm - 1 } : undefined,
  set(message: Message, session: bigint, count: number): void {
    message.vote = session;
    message.logTerm = count + 1;
  },
};
