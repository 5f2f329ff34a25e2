// The whole rule for which members may campaign, and for which logs a member may vote.
//
// Safety: a leader has every committed entry. Such an entry was acknowledged by a quorum, so one of
// the candidate's voters acknowledged it. That voter demands a log that contains it: from its own
// log, from its database if the log has lost its end, or from its peers' reports if the disk is stale.
//
// Liveness: take a connected quorum with working disks that has lost nothing, and the member W with
// its most up-to-date log. Then W has every committed entry, so its log meets what the logs, the
// databases and the reported commit indexes demand. It can fall short only of uncommitted entries
// that a peer has reported. If that peer can be elected, it meets that demand itself. If not, the
// disk check gives up on its entries. Every other condition below ends without help from a peer.
import { isBefore, mayContain, type EntryId } from './entry-id.ts';
import type { DiskCheck } from './disk-check.ts';
import type { State } from './state.ts';

export function mayCampaign(state: State, diskCheck: DiskCheck): boolean {
  const { log, gate } = state;
  // A member with a stalled disk could not store its own vote.
  if (!state.isVoter || state.isDiskStalled) return false;
  // The voters may not be what this member believes.
  if (state.snapshot !== undefined || log.unappliedChanges(log.committed).length > 0) return false;
  return !gate.isBehindDatabase && diskCheck.covers(log.last);
}

/** @param last the candidate's last entry */
export function mayVoteFor(last: EntryId, state: State, diskCheck: DiskCheck): boolean {
  const { log, gate, options } = state;
  if (isBefore(last, log.last) || !diskCheck.covers(last)) return false;
  return mayContain(last, options.stored) && mayContain(last, gate.committedId);
}
