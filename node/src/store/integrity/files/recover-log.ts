// A power failure can keep the entries of a write, but not the commit index that follows them. This
// recovers what the membership changes among those entries show.
import type { EntryId } from '../../raft/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { ConfChange, EntryType, type Entry } from '../../../foundation/wire/gen/raft.ts';
import { commitIndexOf, type StoredLog } from './database-position.ts';

/** Returns the log to start from, with the highest commit index that the disk proves. */
export function recoverLog(log: StoredLog, stored: EntryId): StoredLog {
  const recorded = commitIndexOf(log, stored);
  const changes = log.entries.filter(
    ({ type, index }) => type === EntryType.EntryConfChange && index > recorded,
  );
  // A leader appends a change only after it has applied the one before. A member that ignored this
  // could campaign on a list that is two changes old, whose quorums need not overlap today's.
  const lastProposed = changes.findLastIndex(isProposed);
  const commit = changes[lastProposed - 1]?.index ?? recorded;
  // Changes that no leader proposed are always written with a commit index that covers them. Without
  // it, the write never finished and was never acknowledged. It is discarded, because a part of an
  // interrupted --force-new-cluster would remove some members without the cluster's consent.
  const unfinished = changes[lastProposed + 1]?.index ?? Infinity;
  return {
    start: log.start,
    entries: log.entries.filter(({ index }) => index < unfinished),
    hardState: { ...log.hardState, commit },
  };
}

/**
 * A proposed change has a request ID. The bootstrap and --force-new-cluster, which append several
 * changes at once, set none, in etcd as in Binnacle.
 */
const isProposed = ({ data }: Entry): boolean => decode(ConfChange, data).id !== 0n;
