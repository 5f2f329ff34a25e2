// Decides which members may campaign, and which candidates a member may vote for.
//
// Safety: a leader must have every committed entry. A quorum acknowledged each such entry, so at
// least one of the candidate's voters did. That voter rejects a candidate that lacks the entry. It
// knows of the entry from its log, from its database if the log has lost its end, or from its
// peers' reports if its disk is stale.
//
// Liveness: take a connected quorum with working disks and no lost state, and its member with the
// most up-to-date log. That member has every committed entry, so no voter's log, database or
// reported commit index rules it out. It can only lack uncommitted entries that a peer has
// reported. Either that peer can be elected itself, or the stale-disk check stops waiting for those
// entries. A member that has just joined may need a leader to catch up first (join.ts). Every other
// condition below clears without help from a peer.
import { isBefore, mayContain, type EntryId } from './entry-id.ts';
import type { DiskCheck } from './disk-check.ts';
import type { State } from './state.ts';

export function mayCampaign(state: State, diskCheck: DiskCheck): boolean {
  const { log, gate } = state;
  // A member with a stalled disk could not store its own vote.
  if (!state.isVoter || state.isDiskStalled) return false;
  // The list of voters may be outdated until the snapshot or the membership changes are applied.
  if (state.snapshot !== undefined || log.unappliedChanges(log.committed).length > 0) return false;
  if (state.join.mayBeOutdated) return false;
  return !gate.isBehindDatabase && diskCheck.phase === 'done';
}

/** @param last the candidate's last entry */
export function mayVoteFor(last: EntryId, state: State, diskCheck: DiskCheck): boolean {
  const { log, gate, options } = state;
  if (isBefore(last, log.last) || !diskCheck.covers(last)) return false;
  return mayContain(last, options.stored) && mayContain(last, gate.committedId);
}
