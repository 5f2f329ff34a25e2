// Evidence that a member's disk is older than what the member has told its peers.
import { formatId, type MemberId } from '../../foundation/base/index.ts';
import { addedVoters, pendingChanges, type PeerReport } from './peer-report.ts';
import type { State } from './state.ts';

/** Why the disk must be older than a position that the peer remembers, if it must. */
export function positionLoss({ from, seen }: PeerReport, { term, log }: State): string | undefined {
  if (seen === undefined || (seen.term <= term && seen.index <= log.lastIndex)) return undefined;
  return `${formatId(from)} has seen this member at term ${seen.term} and index ${seen.index}, but the disk is at term ${term} and index ${log.lastIndex}`;
}

/** Why the log must lack an entry that the reporting leader counts as stored here, if it must. */
export function acknowledgementLoss(report: PeerReport, state: State): string | undefined {
  const { from, term, acknowledged } = report;
  const { log } = state;
  // The leader of a later term may have overwritten the entry.
  if (acknowledged === undefined || state.term > term) return undefined;
  const { index, term: theirs } = acknowledged;
  const ours = log.term(index);
  const isOther = theirs !== undefined && ours !== undefined && ours !== theirs;
  if (index <= log.lastIndex && !isOther) return undefined;
  return `${formatId(from)}, the leader of term ${term}, received an acknowledgement for [logterm: ${theirs ?? 'unknown'}, index: ${index}], but the log ends at [logterm: ${log.last.term}, index: ${log.lastIndex}]`;
}

/** Whether the disk, with its unapplied changes, lists no voter but this member. */
export function isOnlyVoter(state: State): boolean {
  const voters = new Set([...state.voters, ...addedVoters(state, state.log.lastIndex)]);
  return state.options.joined === undefined && voters.size === 1 && voters.has(state.id);
}

/**
 * Whether this member is the only voter, and has never heard of `peer`. The only voter stores every
 * change before it is committed, so an intact disk knows every member of its cluster.
 */
export function isStranger(peer: MemberId, state: State): boolean {
  if (!isOnlyVoter(state) || state.learners.has(peer)) return false;
  return !pendingChanges(state, state.log.lastIndex).some(({ nodeId }) => nodeId === peer);
}
