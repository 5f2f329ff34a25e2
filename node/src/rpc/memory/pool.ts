// Memory that connections share for one purpose. Work that does not fit waits, and connections take
// turns. stalls.ts finds those that hold the pool without using it.
import type { Clock } from '../../base/world.ts';
import type { Claim } from './claim.ts';
import { Stalls } from './stalls.ts';

/** The rest is kept for other clients than the one that holds most of the pool. */
const COMMON_PART = 3 / 4;
const MARGIN_PART = 1 / 8;
/** Calls that resume in one event-loop iteration. Each may take a millisecond. */
const WAKE_COUNT = 16;
/** Building more in one iteration would delay heartbeats. */
const BURST_BYTES = 8 * 1024 * 1024;

/**
 * - responses: built, but not accepted by the kernel yet.
 * - uploads: the announced size of the large requests that clients have been allowed to send.
 * - requests: received bodies, headers and open streams.
 */
export type PoolKind = 'responses' | 'uploads' | 'requests';

export class Pool {
  readonly kind: PoolKind;
  readonly limitBytes: number;
  readonly clock: Clock;
  readonly claims = new Set<Claim>();
  /** The claims with waiting calls, in the order of their turns. */
  readonly waiting = new Set<Claim>();
  readonly stalls: Stalls;
  /** The sum of all claims. */
  claimedBytes = 0;
  /** The part of that in responses that exceed a connection's share, and their number. */
  oversizedBytes = 0;
  oversizedCount = 0;
  /** The part of that in buffers that several responses can share, and the buffers' real size. */
  sharedBytes = 0;
  distinctBytes = 0;
  /** The part of that for responses that are not ready to be sent. */
  preparedBytes = 0;
  /** What has been built in this event-loop iteration. */
  burstBytes = 0;
  /** Calls are waiting for the pool, and not just for their own connection. */
  isContended = false;
  private readonly references = new Map<Uint8Array, number>();
  private isWakeDue = false;

  constructor(kind: PoolKind, limitBytes: number, clock: Clock) {
    this.kind = kind;
    this.limitBytes = limitBytes;
    this.clock = clock;
    this.stalls = new Stalls(this);
  }

  get heldBytes(): number {
    return this.claimedBytes - this.sharedBytes + this.distinctBytes;
  }

  /** One response of any size can be sent without making others wait. */
  get usedBytes(): number {
    return this.heldBytes - (this.oversizedCount === 1 ? this.oversizedBytes : 0);
  }

  get isFull(): boolean {
    return this.usedBytes >= this.limitBytes * COMMON_PART;
  }

  /** Calls resume in groups, so those that have waited get a margin. Otherwise few would fit. */
  hasSpaceFor(claim: Claim, hasWaited = false): boolean {
    if (this.burstBytes >= BURST_BYTES) return false;
    if (!this.isFull) return true;
    const part = this.stalls.isMinor(claim) ? 1 : COMMON_PART;
    return this.usedBytes < this.limitBytes * (part + (hasWaited ? MARGIN_PART : 0));
  }

  /** Counts a reference to a buffer, or with -1 its end. Returns false if there was none to end. */
  refer(buffer: Uint8Array, change: 1 | -1): boolean {
    const before = this.references.get(buffer) ?? 0;
    const count = before + change;
    if (count < 0) return false;
    if (count === 0) this.references.delete(buffer);
    else this.references.set(buffer, count);
    this.sharedBytes += change * buffer.length;
    if (before === 0 || count === 0) this.distinctBytes += change * buffer.length;
    return true;
  }

  /** Call when a waiting call may be able to continue. */
  wakeSoon(): void {
    if (this.waiting.size === 0) this.isContended = false;
    if (this.isWakeDue || this.waiting.size === 0) return;
    this.isWakeDue = true;
    this.clock.soon(() => this.wake());
  }

  /**
   * Call after an eviction. The calls that arrived along with the evicted ones are likely to stall
   * too, so a later client should not have to wait for each of them to be found out.
   */
  preferNewest(): void {
    const claims = [...this.waiting].sort((a, b) => b.waitingSinceMs - a.waitingSinceMs);
    this.waiting.clear();
    for (const claim of claims) this.waiting.add(claim);
  }

  private wake(): void {
    this.isWakeDue = this.isContended = false;
    let left = WAKE_COUNT;
    // A claim with more calls moves to the end of the set, where this loop meets it again.
    for (const claim of this.waiting) {
      if (claim.isFull) continue;
      if (left > 0 && this.hasSpaceFor(claim)) {
        left--;
        claim.wakeNext();
        continue;
      }
      this.isContended = true;
      if (left === 0) return this.wakeSoon();
    }
  }
}
