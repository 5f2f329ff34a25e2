// Finds the leases whose revocation is in the log, but has not been applied yet.
import { entryRequest } from '../../apply/index.ts';
import type { LeaseId } from '../../../foundation/base/index.ts';
import type { Log } from '../../raft/index.ts';
import { EntryType, type Entry } from '../../../foundation/wire/gen/raft.ts';

export class UnappliedRevocations {
  private readonly log: Log;
  /** The index of each lease's last committed revocation, in the order of the log. */
  private readonly indexes = new Map<LeaseId, number>();
  private scannedIndex = 0;

  constructor(log: Log) {
    this.log = log;
  }

  /** Called for every renewal, so each entry is decoded at most once. */
  isCommitted(id: LeaseId): boolean {
    const { log, indexes } = this;
    if (log.applied === log.committed) return false;
    for (const [lease, index] of indexes) {
      if (index > log.applied) break;
      indexes.delete(lease);
    }
    const after = Math.max(this.scannedIndex, log.applied, log.base.index);
    for (const entry of log.slice(after, log.committed)) {
      const revoked = leaseRevokedBy(entry);
      if (revoked === undefined) continue;
      indexes.delete(revoked);
      indexes.set(revoked, entry.index);
    }
    this.scannedIndex = log.committed;
    return indexes.has(id);
  }

  /** Includes those that are not committed yet. */
  all(): Set<LeaseId> {
    const { log } = this;
    const entries = log.slice(Math.max(log.applied, log.base.index), log.lastIndex);
    return new Set(entries.flatMap((entry) => leaseRevokedBy(entry) ?? []));
  }
}

function leaseRevokedBy({ type, data }: Entry): LeaseId | undefined {
  if (type !== EntryType.EntryNormal || data.length === 0) return undefined;
  return entryRequest(data).leaseRevoke?.id;
}
