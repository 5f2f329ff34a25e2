// A lease table that only tracks each key's lease.
import { NO_LEASE } from '../../../../foundation/base/index.ts';
import type { LeaseAttacher } from '../key-value-backend.ts';

export class MemoryLeaseTable implements LeaseAttacher {
  readonly leases = new Map<string, bigint>();

  attach(leaseId: bigint, key: string): void {
    if (leaseId === NO_LEASE) this.leases.delete(key);
    else this.leases.set(key, leaseId);
  }

  leaseOf(key: string): bigint {
    return this.leases.get(key) ?? NO_LEASE;
  }
}
