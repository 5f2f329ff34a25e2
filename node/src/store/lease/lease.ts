// A member's in-memory state for one lease.
import type { LeaseId } from '../../foundation/base/ids.ts';
import { LargeSet } from '../../foundation/base/large-collections.ts';
import { CheckedKeys, MANY_KEYS } from './checked-keys.ts';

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
  private checked: CheckedKeys | undefined = undefined;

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
    this.checked?.attach(key);
    this.boundChecked();
  }

  detach(key: string): void {
    this.keySet?.delete(key);
    this.boundChecked();
  }

  /**
   * Calls `check` with the keys that `user` has not passed it with yet.
   * @param check throws, and depends only on the user and `authRevision`
   */
  checkNewKeys(user: string, authRevision: number, check: (keys: Iterable<string>) => void): void {
    const { keySet } = this;
    if (keySet === undefined || keySet.size < MANY_KEYS) return check(this.keys);
    if (this.checked?.authRevision !== authRevision) this.checked = new CheckedKeys(authRevision);
    check(this.checked.attachedSince(user)?.filter((key) => keySet.has(key)) ?? keySet);
    this.checked.pass(user);
    this.boundChecked();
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

  /** Starting over checks all keys, which the changes since the last start have paid for. */
  private boundChecked(): void {
    if (this.checked !== undefined && this.checked.size > this.keyCount / 4)
      this.checked = undefined;
  }
}
