// Finds the leases that committed entries revoke while this member has an apply backlog. Another
// member may already have acknowledged such a revocation, so the lease must not be renewed.
import { entryRequest } from '../../apply/index.ts';
import type { LeaseId } from '../../base/index.ts';
import type { Log } from '../../raft/index.ts';
import { EntryType } from '../../wire/gen/raft.ts';

export class UnappliedRevocations {
  private readonly log: Log;
  /** The index of each lease's last revocation. */
  private readonly indexes = new Map<LeaseId, number>();
  private scannedIndex = 0;

  constructor(log: Log) {
    this.log = log;
  }

  has(id: LeaseId): boolean {
    const { log, indexes } = this;
    if (log.applied === log.committed) return false;
    for (const [lease, index] of indexes) {
      if (index > log.applied) break;
      indexes.delete(lease);
    }
    const after = Math.max(this.scannedIndex, log.applied, log.base.index);
    for (const { type, index, data } of log.slice(after, log.committed)) {
      if (type !== EntryType.EntryNormal || data.length === 0) continue;
      const revoked = entryRequest(data).leaseRevoke?.id;
      if (revoked === undefined) continue;
      // Keeps the map in the order of the log.
      indexes.delete(revoked);
      indexes.set(revoked, index);
    }
    this.scannedIndex = log.committed;
    return indexes.has(id);
  }
}
