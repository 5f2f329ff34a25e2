// Limits the memory that clients can tie up: unread request bodies, queued responses, header blocks
// and open streams. Each byte is charged to its connection and to the process. When the process is
// at its limit, a connection that holds little gets memory by evicting those that hold the most and
// have been stalled longest, while one that already holds a lot is rejected. Well-behaved clients
// are therefore served no matter how many others stop reading. A client that holds more than half of
// the budget is evicted first, however it has spread that over connections.
import { assert } from '../base/assert.ts';
import { withoutPort, type CallContext } from '../base/call.ts';
import type { Clock } from '../base/world.ts';

/**
 * A connection that turned over all its memory within this time is busy, not stalled. Also caps the
 * stall time used for ranking.
 */
const BUSY_MS = 2000;
/** A connection that holds less than this fraction of the largest one is never evicted. */
const SPARED_PART = 1 / 8;
/** How far unavoidable allocations may exceed the process limit before connections are evicted. */
const SLACK_PART = 1 / 8;
/**
 * Below this fraction of its limit, a connection may queue a response of any size, so that large
 * lists can follow each other.
 */
const LITTLE_PART = 3 / 4;
/**
 * A connection that holds less than this gets its response even when the process is at its limit.
 */
const LITTLE_BYTES = 1024 * 1024;
/** How long one oversized response is exempt from the process limit. */
const OVERSIZED_MS = 30_000;

type Peer = Pick<CallContext, 'client' | 'remoteAddress'>;

export class ProcessBudget {
  readonly limitBytes: number;
  readonly hardLimitBytes: number;
  heldBytes = 0;
  private readonly clock: Clock;
  private readonly holds = new Set<MemoryAccount>();

  constructor(limitBytes: number, clock: Clock) {
    this.limitBytes = limitBytes;
    this.hardLimitBytes = limitBytes * (1 + SLACK_PART);
    this.clock = clock;
  }

  /** Starts accounting for a connection. `evict` must close it. */
  open(connectionLimitBytes: number, evict: () => void, peer?: Peer): MemoryAccount {
    const limitBytes = Math.min(connectionLimitBytes, this.limitBytes);
    const hold = new MemoryAccount(this, limitBytes, evict, peer);
    this.holds.add(hold);
    return hold;
  }

  forget(hold: MemoryAccount): void {
    this.holds.delete(hold);
  }

  nowMs(): number {
    return this.clock.monotonicMs();
  }

  /** Tries to free `bytes` by evicting other connections. */
  reclaim(bytes: number, requester: MemoryAccount): boolean {
    return this.evictUntil(this.limitBytes - bytes, requester, 2 * (requester.heldBytes + bytes));
  }

  /**
   * Evicts other connections until usage is under the hard limit, after an allocation that could
   * not be rejected.
   */
  shed(requester: MemoryAccount): void {
    this.evictUntil(this.hardLimitBytes, requester, 0);
  }

  /**
   * Evicts until usage is at most `target`. Candidates are stalled connections, and busy ones that
   * hold at least `bigBytes`.
   */
  private evictUntil(target: number, requester: MemoryAccount, bigBytes: number): boolean {
    while (this.heldBytes > target) {
      const biggest = biggestOf(this.holds);
      if (this.heldBytes - biggest.heldBytes <= target && this.isOversized(biggest)) return true;
      const victim = this.victimFor(requester, bigBytes);
      if (victim === undefined) return false;
      victim.evict();
      victim.close();
    }
    return true;
  }

  private victimFor(requester: MemoryAccount, bigBytes: number): MemoryAccount | undefined {
    const dominant = this.ofDominantClient();
    if (dominant === undefined) return this.worst(this.holds, requester, bigBytes);
    // For another client, even its small and busy connections are evicted.
    return this.worst(dominant, requester, dominant.includes(requester) ? bigBytes : 0);
  }

  /** The connections of the client that holds more than half of the limit, if there is one. */
  private ofDominantClient(): MemoryAccount[] | undefined {
    const sums = new Map<unknown, number>();
    for (const { client, heldBytes, limitBytes } of this.holds) {
      const sum = (sums.get(client) ?? 0) + Math.min(heldBytes, limitBytes);
      if (sum > this.limitBytes / 2) return [...this.holds].filter((one) => one.client === client);
      sums.set(client, sum);
    }
    return undefined;
  }

  /**
   * A single response may exceed the connection and process limits without blocking other clients.
   */
  private isOversized(hold: MemoryAccount): boolean {
    return hold.heldBytes > hold.limitBytes && this.nowMs() - hold.turnedOverMs < OVERSIZED_MS;
  }

  private worst(
    holds: Iterable<MemoryAccount>,
    requester: MemoryAccount,
    bigBytes: number,
  ): MemoryAccount | undefined {
    const leastBytes = biggestOf(holds).heldBytes * SPARED_PART;
    const now = this.nowMs();
    let worst: MemoryAccount | undefined;
    let worstScore = 0;
    for (const hold of holds) {
      const stuckMs = Math.min(now - hold.turnedOverMs, BUSY_MS);
      if (hold.heldBytes < leastBytes || (hold === requester && bigBytes === 0)) continue;
      if (stuckMs < BUSY_MS && (hold === requester || hold.heldBytes < bigBytes)) continue;
      const score = hold.heldBytes * (stuckMs + 1);
      if (score <= worstScore) continue;
      worst = hold;
      worstScore = score;
    }
    return worst === requester ? undefined : worst;
  }
}

function biggestOf(holds: Iterable<MemoryAccount>): MemoryAccount {
  let biggest: MemoryAccount | undefined;
  for (const hold of holds) {
    if (biggest === undefined || hold.heldBytes > biggest.heldBytes) biggest = hold;
  }
  assert(biggest !== undefined, 'at least one connection is open');
  return biggest;
}

/** The memory charged to one connection. */
export class MemoryAccount {
  heldBytes = 0;
  /** When the connection had last released at least as much as it still held. */
  turnedOverMs: number;
  readonly evict: () => void;
  readonly limitBytes: number;
  private readonly budget: ProcessBudget;
  private readonly peer: Peer | undefined;
  private host: string | undefined = undefined;
  private releasedBytes = 0;
  /** The part of `heldBytes` that belongs to oversized responses. */
  private longBytes = 0;
  private closed = false;

  constructor(budget: ProcessBudget, limitBytes: number, evict: () => void, peer?: Peer) {
    this.budget = budget;
    this.peer = peer;
    this.limitBytes = limitBytes;
    this.evict = evict;
    this.turnedOverMs = budget.nowMs();
  }

  /** Compared by identity. It changes when a call identifies the user. */
  get client(): unknown {
    const { peer } = this;
    if (peer === undefined) return this;
    return peer.client ?? (this.host ??= withoutPort(peer.remoteAddress));
  }

  /** Charges `bytes`, or returns false if the connection or the process is at its limit. */
  tryAdd(bytes: number): boolean {
    if (this.closed || this.otherBytes + bytes > this.limitBytes) return false;
    const budget = this.budget;
    if (budget.heldBytes + bytes > budget.limitBytes && !budget.reclaim(bytes, this)) return false;
    this.count(bytes);
    return true;
  }

  /**
   * Charges a response. An oversized one is accepted too, unless the connection already holds a
   * lot.
   */
  tryAddResponse(bytes: number): boolean {
    const isLong = this.isLong(bytes);
    if (!isLong && this.tryAdd(bytes)) return true;
    const mayHoldBytes = isLong ? this.limitBytes * LITTLE_PART : LITTLE_BYTES;
    if (this.closed || this.heldBytes > mayHoldBytes) return false;
    if (isLong) this.longBytes += bytes;
    this.add(bytes);
    return true;
  }

  /**
   * Whether a response would exceed the connection's limit. Its bytes then do not count against
   * other allocations.
   */
  isLong(bytes: number): boolean {
    return this.otherBytes + bytes > this.limitBytes;
  }

  private get otherBytes(): number {
    return this.heldBytes - this.longBytes;
  }

  /** Charges bytes that are already allocated, evicting other connections if necessary. */
  add(bytes: number): void {
    if (this.closed) return;
    this.count(bytes);
    if (this.budget.heldBytes > this.budget.hardLimitBytes) this.budget.shed(this);
  }

  private count(bytes: number): void {
    if (this.heldBytes === 0) this.turnedOverMs = this.budget.nowMs();
    this.heldBytes += bytes;
    this.budget.heldBytes += bytes;
  }

  /** @param ofLong the bytes belong to an oversized response */
  release(bytes: number, ofLong = false): void {
    if (this.closed) return;
    this.heldBytes -= bytes;
    if (ofLong) this.longBytes = Math.max(0, this.longBytes - bytes);
    this.budget.heldBytes -= bytes;
    this.releasedBytes += bytes;
    if (this.releasedBytes < this.heldBytes) return;
    this.releasedBytes = 0;
    this.turnedOverMs = this.budget.nowMs();
  }

  /** Whether producers should pause for this connection. */
  get isUnderPressure(): boolean {
    return (
      this.otherBytes > this.limitBytes / 2 || this.budget.heldBytes > this.budget.limitBytes * 0.75
    );
  }

  /** Releases everything the connection held. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.budget.heldBytes -= this.heldBytes;
    this.heldBytes = 0;
    this.budget.forget(this);
  }
}
