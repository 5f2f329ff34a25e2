// What a member reports to a starting peer, which may have lost votes or acknowledged entries.
import type { MemberId } from '../../foundation/base/index.ts';
import { decode } from '../../foundation/wire/index.ts';
import { ConfChange, ConfChangeType } from '../../foundation/wire/gen/raft.ts';
import type { DiskPosition, EntryId } from './entry-id.ts';
import type { Leader } from './leader.ts';
import type { State } from './state.ts';

export interface PeerReport {
  readonly from: MemberId;
  /** This and `last` may not be durable yet. */
  readonly term: number;
  readonly last: EntryId;
  /**
   * The last entry that is committed, or that could be committed by an acknowledgement that the
   * starting peer sent before it stopped.
   */
  readonly mayBeCommitted: EntryId;
  readonly commitIndex: number;
  /**
   * Whether the peer is a voter with a working disk, and so can be elected and replicate its
   * entries.
   */
  readonly isElectable: boolean;
  /**
   * The voters as of `appliedIndex`, plus those added by unapplied changes. With a single voter its
   * learners are included too, because only they know what it has committed.
   */
  readonly voters: readonly MemberId[];
  readonly appliedIndex: number;
  /**
   * Set only by the leader of `term`: the last entry that the peer has acknowledged to it, if any.
   * The entry's term is unknown once it has left memory.
   */
  readonly acknowledged: { readonly index: number; readonly term: number | undefined } | undefined;
  /** The last position that the starting peer has announced, if the reporter remembers one. */
  readonly seen?: DiskPosition | undefined;
}

/** @param leader this member's role, if it leads */
export function reportOn(peer: MemberId, state: State, leader: Leader | undefined): PeerReport {
  const { id, log, term } = state;
  const match = leader?.feedTo(peer)?.match;
  const isVoter = [...membersOf(state).voters, ...addedVoters(state, log.committed)].includes(id);
  // Only the durable entries of voters count toward a commit. A leader reports its whole log,
  // because an acknowledgement that the peer sent before it stopped may still arrive.
  const counted = leader ? log.lastIndex : Math.max(log.committed, isVoter ? log.durable : 0);
  return {
    from: id,
    term,
    last: log.last,
    mayBeCommitted: log.idAt(counted),
    commitIndex: log.committed,
    isElectable: isVoter && !state.isDiskStalled,
    ...reportedVoters(state),
    acknowledged: match ? { index: match, term: log.term(match) } : undefined,
  };
}

export function reportedVoters(state: State): Pick<PeerReport, 'voters' | 'appliedIndex'> {
  const { log } = state;
  const { voters, learners } = membersOf(state);
  return {
    voters: [
      ...voters,
      ...(voters.length === 1 ? learners : []),
      ...addedVoters(state, log.lastIndex),
    ],
    appliedIndex: Math.max(log.applied, log.base.index),
  };
}

function membersOf({ snapshot, voters, learners }: State) {
  return snapshot?.metadata?.confState ?? { voters: [...voters], learners: [...learners] };
}

/** The members that unapplied entries up to `upTo` add as voters or promote. */
export function addedVoters(state: State, upTo: number): MemberId[] {
  return pendingChanges(state, upTo)
    .filter(({ type }) => type === ConfChangeType.ConfChangeAddNode)
    .map(({ nodeId }) => nodeId);
}

/** The membership changes in the unapplied entries up to `upTo`. */
export function pendingChanges({ log }: State, upTo: number): ConfChange[] {
  return log.unappliedChanges(upTo).map(({ data }) => decode(ConfChange, data));
}
