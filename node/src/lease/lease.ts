// A member's in-memory state for one lease.
import type { LeaseId } from '../base/ids.ts';
import { LargeSet } from '../base/large-collections.ts';

const NO_KEYS: readonly string[] = [];

/** The expiry of every lease on a member that is not the leader. */
export const FOREVER = Infinity;

/** Times are monotonic milliseconds. */
export class Lease {
  readonly id: LeaseId;
  readonly ttlSeconds: number;
  /** The remaining TTL from the last checkpoint. 0 means no checkpoint, so the full TTL applies. */
  remainingTtlSeconds: number;
  /** A retired lease predates a restore. It cannot be renewed, and expires after one more TTL. */
  isRetired = false;
  expiryMs = FOREVER;

  /**
   * When the leader next checks the lease: at its expiry, or when a revocation should be retried.
   */
  wakeMs = FOREVER;
  /** Position in the wake heap, or −1 if it is not in the heap. */
  heapIndex = -1;
  /** Attached keys as latin1. Allocated when the first key is attached. */
  private keySet: LargeSet<string> | undefined = undefined;

  constructor(id: LeaseId, ttlSeconds: number, remainingTtlSeconds: number) {
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.remainingTtlSeconds = remainingTtlSeconds;
  }

  /** The TTL that a new leader starts from. */
  get inheritedMs(): number {
    return 1000 * (this.remainingTtlSeconds > 0 ? this.remainingTtlSeconds : this.ttlSeconds);
  }

  attach(key: string): void {
    this.keySet ??= new LargeSet();
    this.keySet.add(key);
  }

  detach(key: string): void {
    this.keySet?.delete(key);
  }

  get keyCount(): number {
    return this.keySet?.size ?? 0;
  }

  /** Unordered. */
  get keys(): Iterable<string> {
    return this.keySet ?? NO_KEYS;
  }

  /** In byte order, so that every member deletes them in the same order. */
  sortedKeys(): string[] {
    // Latin1 strings sort by UTF-16 code unit, which equals the byte value.
    return this.keySet === undefined ? [] : [...this.keySet].sort();
  }
}
