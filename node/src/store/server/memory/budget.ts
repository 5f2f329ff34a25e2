// Estimates the memory that stored data uses and may use. The figures are computed from counts
// rather than measured, so they are the same on every member, exclude garbage, and drop as soon as
// a compaction removes keys.
import type { MemoryLimits } from '../../../foundation/base/index.ts';
import type { LeaseTable } from '../../lease/index.ts';
import type { MvccStore } from '../../storage/index.ts';

const MIB = 1024 ** 2;
/**
 * The heap used by an idle member, and the total overhead of a busy one: Node, the page cache and
 * the raft log.
 */
const BASE_HEAP_BYTES = 48 * MIB;
const BASE_TOTAL_BYTES = 256 * MIB;
/**
 * The share of the remaining memory available for data. Requests, watchers and garbage need the
 * rest.
 */
const DATA_SHARE = 0.75;
/** The share available for the data plus one large response. */
const PEAK_SHARE = 0.9;
/**
 * New keys are rejected at this fraction of the write limit, so that existing keys can still be
 * updated.
 */
const NEW_KEY_SHARE = 0.9;

/**
 * Heap cost of a key (string header and index slot), of its lease table entries, and of a lease.
 */
export const KEY_BYTES = 40;
const LEASED_KEY_BYTES = 80;
export const LEASE_BYTES = 450;
/** Outside the heap. */
const REVISION_BYTES = 46;
/**
 * Temporary cost per deleted key until the commit: its tombstone in the index and in a page, and
 * its slot in a revoked lease's sorted key list.
 */
const DELETION_BYTES = 90;
const REVOCATION_BYTES = 32;
/**
 * Leases, and the keys of a lease, are listed in arrays, which V8 cannot grow beyond about 112
 * million elements.
 */
const MAX_LISTED = 100_000_000;

/** Read on each use: a snapshot from the leader replaces the index. */
export interface StoredData {
  readonly store: Pick<MvccStore, 'indexCounts'>;
  readonly leaseTable: Pick<LeaseTable, 'leaseCount' | 'attachedKeyCount'>;
}

export class MemoryBudget {
  readonly limits: MemoryLimits;
  /** What the rate limits and quotas take, in addition to their keys. */
  limitTableBytes = 0;
  private readonly data: StoredData;
  private readonly availableHeapBytes: number;
  private readonly availableTotalBytes: number;

  constructor(limits: MemoryLimits, data: StoredData) {
    this.limits = limits;
    this.data = data;
    this.availableHeapBytes = Math.max(limits.heapBytes / 8, limits.heapBytes - BASE_HEAP_BYTES);
    this.availableTotalBytes = Math.max(
      limits.totalBytes / 2,
      limits.totalBytes - BASE_TOTAL_BYTES,
    );
  }

  /**
   * At 1 or above, no key or lease may be added. Includes the memory needed to delete all keys at
   * once. Deleted keys count only against the general write limit, because a compaction keeps the
   * deletions at its own revision, so removing them requires another write.
   */
  newKeyUsage(addedBytes: number): number {
    const { liveKeys, size, keyBytes } = this.data.store.indexCounts;
    const { leaseCount, attachedKeyCount } = this.data.leaseTable;
    const averageBytes = keyBytes / Math.max(size, 1);
    const heapBytes = this.heapBytes + addedBytes;
    const deletedBytes = (size - liveKeys) * (KEY_BYTES + averageBytes);
    const liveShare = this.shareOf(
      heapBytes - deletedBytes + attachedKeyCount * REVOCATION_BYTES,
      this.revisionBytes + liveKeys * (DELETION_BYTES + averageBytes),
    );
    const share = Math.max(liveShare / NEW_KEY_SHARE, this.shareOf(heapBytes, this.revisionBytes));
    return Math.max(share / DATA_SHARE, Math.max(leaseCount, attachedKeyCount) / MAX_LISTED);
  }

  /** At 1 or above, existing keys may not be updated either. */
  get writeUsage(): number {
    return this.shareOf(this.heapBytes, this.revisionBytes) / DATA_SHARE;
  }

  /** Whether this much can be allocated temporarily in addition to the data. */
  fits(heapBytes: number, bufferBytes: number): boolean {
    const revocationBytes = this.data.leaseTable.attachedKeyCount * REVOCATION_BYTES;
    const allHeapBytes = this.heapBytes + revocationBytes + heapBytes;
    return this.shareOf(allHeapBytes, this.revisionBytes + bufferBytes) < PEAK_SHARE;
  }

  /** What the data leaves for clients. A small heap is taken to mean that memory is scarce. */
  get headroomBytes(): number {
    const { heapBytes, totalBytes } = this.limits;
    const availableBytes = Math.min(heapBytes, totalBytes - BASE_TOTAL_BYTES);
    return PEAK_SHARE * availableBytes - this.heapBytes - this.revisionBytes;
  }

  private get heapBytes(): number {
    const { size, keyBytes } = this.data.store.indexCounts;
    const { leaseCount, attachedKeyCount } = this.data.leaseTable;
    const leaseBytes = leaseCount * LEASE_BYTES + attachedKeyCount * LEASED_KEY_BYTES;
    return size * KEY_BYTES + keyBytes + leaseBytes + this.limitTableBytes;
  }

  private get revisionBytes(): number {
    return this.data.store.indexCounts.revisions * REVISION_BYTES;
  }

  private shareOf(heapBytes: number, otherBytes: number): number {
    return Math.max(
      heapBytes / this.availableHeapBytes,
      (heapBytes + otherBytes) / this.availableTotalBytes,
    );
  }
}
