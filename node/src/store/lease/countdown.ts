// The lease deadlines of one leader. They are not replicated, and end with its leadership.
import { assert } from '../../foundation/base/assert.ts';
import type { LeaseId } from '../../foundation/base/ids.ts';
import { LargeSet } from '../../foundation/base/large-collections.ts';
import type { LeaseCheckpoint } from '../../foundation/wire/gen/rpc.ts';
import { FOREVER, type Lease } from './lease.ts';
import { WakeHeap } from './wake-heap.ts';

/** How often the server calls `Timekeeper.poll`. */
export const LEASE_POLL_INTERVAL_MS = 500;
const REVOKES_PER_POLL = 500;
const REVOKE_RETRY_MS = 3000;
/** Below the revocation rate, so that inherited leases do not delay the expiry of new ones. */
const INHERITED_EXPIRIES_PER_SECOND = 750;
const CHECKPOINTS_PER_POLL = 1000;
const SWEPT_PER_POLL = 20_000;

export class Countdown {
  private readonly table: { values(): Iterable<Lease> };
  private readonly wakes = new WakeHeap();
  private readonly waits = new Map<Lease, PromiseWithResolvers<void>>();
  /** A proposed checkpoint can be applied at any time, even after its proposal has timed out. */
  private readonly checkpointed = new LargeSet<LeaseId>();
  /** The TTL of every inherited lease has started by this time. */
  private readonly lastInheritedStartMs: number;
  private sweep: Iterator<Lease> | undefined = undefined;

  /** Starts the TTL of every lease at `startMs`, or later if too many would expire together. */
  constructor(table: { values(): Iterable<Lease> }, startMs: number) {
    this.table = table;
    const inherited = [...table.values()].sort((a, b) => a.inheritedMs - b.inheritedMs);
    for (const [at, lease] of inherited.entries()) {
      const slotMs = (inherited[at - INHERITED_EXPIRIES_PER_SECOND]?.expiryMs ?? -Infinity) + 1000;
      this.expireAt(lease, Math.max(startMs + lease.inheritedMs, slotMs));
    }
    this.lastInheritedStartMs = startMs + (1000 * inherited.length) / INHERITED_EXPIRIES_PER_SECOND;
    assert(this.wakes.size === inherited.length, 'the leader tracks the expiry of every lease');
  }

  start(lease: Lease, startMs: number): void {
    this.expireAt(lease, startMs + 1000 * lease.ttlSeconds);
  }

  /** Whether the lease was last granted or renewed before this term, or at its very start. */
  isInherited(lease: Lease): boolean {
    return lease.expiryMs - 1000 * lease.ttlSeconds <= this.lastInheritedStartMs;
  }

  drop(lease: Lease): void {
    this.wakes.remove(lease);
    this.checkpointed.delete(lease.id);
    this.waits.get(lease)?.resolve();
    this.waits.delete(lease);
  }

  /** Resolves when the lease is dropped or the countdown ends. */
  untilDropped(lease: Lease): Promise<void> {
    const wait = this.waits.get(lease) ?? Promise.withResolvers<void>();
    this.waits.set(lease, wait);
    return wait.promise;
  }

  end(): void {
    this.wakes.clear();
    for (const lease of this.table.values()) lease.expiryMs = FOREVER;
    for (const wait of this.waits.values()) wait.resolve();
  }

  /** The proposal to revoke a lease can be lost, so it is returned again until it is dropped. */
  expired(nowMs: number): Lease[] {
    const leases: Lease[] = [];
    for (let lease = this.wakes.peek(); lease && lease.wakeMs <= nowMs; lease = this.wakes.peek()) {
      assert(lease.expiryMs <= nowMs, 'a lease is not revoked before its deadline');
      this.wakes.schedule(lease, nowMs + REVOKE_RETRY_MS);
      if (leases.push(lease) === REVOKES_PER_POLL) break;
    }
    return leases;
  }

  /**
   * Continues a sweep over all leases, for those that a new leader would prolong by `maxGainMs` or
   * more. A lease that is renewed more often needs no checkpoint, and a lost one is due again.
   */
  dueCheckpoints(nowMs: number, maxGainMs: number): LeaseCheckpoint[] {
    const due: LeaseCheckpoint[] = [];
    this.sweep ??= this.table.values()[Symbol.iterator]();
    for (let swept = 0; swept < SWEPT_PER_POLL && due.length < CHECKPOINTS_PER_POLL; swept++) {
      const next = this.sweep.next();
      if (next.done === true) {
        this.sweep = undefined;
        break;
      }
      const { id, expiryMs, inheritedMs, heapIndex } = next.value;
      const leftMs = expiryMs - nowMs;
      // An iterator over a table that has grown since can still yield a dropped lease.
      if (heapIndex < 0 || leftMs <= 0 || inheritedMs - leftMs < maxGainMs) continue;
      this.checkpointed.add(id);
      due.push({ id, remainingTtl: Math.ceil(leftMs / 1000) });
    }
    return due;
  }

  /** Whether the next leader might give the lease less than its whole TTL. */
  mayHaveCheckpoint(lease: Lease): boolean {
    return (
      lease.remainingTtlSeconds > 0 ||
      (this.checkpointed.size > 0 && this.checkpointed.has(lease.id))
    );
  }

  checkpointCleared(lease: Lease): void {
    this.checkpointed.delete(lease.id);
  }

  private expireAt(lease: Lease, expiryMs: number): void {
    lease.expiryMs = expiryMs;
    this.wakes.schedule(lease, expiryMs);
  }
}
