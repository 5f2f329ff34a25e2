// Relates the last entry in the database to the log. After a power failure the log can lack that
// entry, because entries committed by other members are applied while they are still being written.
import type { Membership } from '../../apply/index.ts';
import { FIRST_ELECTED_TERM, excludeEachOther, type EntryId } from '../../raft/index.ts';
import type { WalState } from '../../storage/index.ts';

/** The log after its newest snapshot, which is at `start`. */
export interface StoredLog extends Pick<WalState, 'hardState' | 'entries'> {
  readonly start: EntryId;
}

/** The log's entry at `index`, or its last one if it ends before. */
export function entryUpTo({ start, entries }: StoredLog, index: number): EntryId {
  const found = entries[Math.min(index - start.index, entries.length) - 1] ?? start;
  return { index: found.index, term: found.term };
}

/**
 * Returns the database's position with a reliable term. etcd 3.4 and its etcdctl update the index
 * in the database, but not the term, which is then missing or outdated. If one of them may have
 * written the database, the term is taken from the log.
 */
export function withTerm(log: StoredLog, stored: EntryId, membership: Membership): EntryId {
  const { index, term } = stored;
  const logged = entryUpTo(log, index).term;
  const isJustRestored = index === log.start.index && logged < FIRST_ELECTED_TERM;
  // The log's term is unreliable for an uncommitted entry of an earlier term: a write that was lost
  // in a power failure may have replaced that entry.
  const isSettled =
    index <= log.hardState.commit || term < logged || membership.voters().length === 1;
  const mayBeStale = isJustRestored || (membership.clusterVersion === '3.4.0' && isSettled);
  return { index, term: term === 0 || mayBeStale ? logged : term };
}

/**
 * The commit index on disk can be lower than the database's index, because it is saved only with
 * other writes. Later entries are treated as committed only if their term matches the database's.
 * Otherwise they may be entries that a lost write had replaced.
 */
export function commitIndexOf(log: StoredLog, stored: EntryId): number {
  const { index, term } = entryUpTo(log, stored.index);
  return Math.max(log.hardState.commit, term === stored.term ? index : 0);
}

/**
 * Returns a committed entry of the log that contradicts the database's position, if there is one.
 */
export function contradictionIn(
  log: StoredLog,
  stored: EntryId,
  isSoleVoter: boolean,
): EntryId | undefined {
  // A sole voter commits nothing before its own log has it.
  const proven = isSoleVoter ? stored.index : Math.min(stored.index, log.hardState.commit);
  const entry = entryUpTo(log, proven);
  return excludeEachOther(entry, stored) ? entry : undefined;
}
