// Disconnects clients that have stopped reading or sending, if others need the memory that they
// hold. Time is counted in checks, so a pause of this process is not blamed on clients.
import { flushedBytesOf } from '../../platform/connections/write-progress.ts';
import type { Claim } from './claim.ts';
import type { Pool } from './pool.ts';

const CHECK_MS = 250;
/** Less than this is no progress, or a byte now and then could hold the memory forever. */
const PROGRESS_BYTES = 4 * 1024;
const STALL_MS = 3_000;
/** A full socket shows progress only in large steps, and a request may be waiting for a quorum. */
const SLOW_STALL_MS = 10_000;
/** On a full link, a connection can be starved for longer the more others it competes with. */
const MS_PER_COMPETITOR = 2_000;
const MAX_STALL_MS = 60_000;
/** Stalled clients are left alone while together they hold less than this part of the pool. */
const TOLERATED_PART = 1 / 4;

export class Stalls {
  /** Set when something was rejected for lack of memory. */
  hasRejected = false;
  private readonly pool: Pool;
  /** The client that holds more than half of the pool, if any. */
  private dominant: unknown = undefined;
  private isRunning = false;

  constructor(pool: Pool) {
    this.pool = pool;
  }

  /** Whether another client holds most of the pool. */
  isMinor({ owner }: Claim): boolean {
    return this.dominant !== undefined && owner.client !== this.dominant;
  }

  /** Checks run only while the pool is more than half full. */
  start(): void {
    if (this.isRunning) return;
    this.isRunning = true;
    this.pool.clock.after(CHECK_MS, () => this.check());
  }

  private check(): void {
    const { pool } = this;
    for (const { owner, bytes } of pool.claims) if (bytes > 0) owner.recount();
    const holders = [...pool.claims].filter(({ bytes }) => bytes > 0);
    for (const claim of holders) this.observe(claim);
    this.dominant = this.dominantOf(holders);
    const isOverfull = pool.heldBytes - pool.oversizedBytes > pool.limitBytes;
    if (this.hasRejected || isOverfull || (pool.isContended && pool.isFull))
      this.evictStalled(holders);
    this.hasRejected = this.isRunning = false;
    pool.wakeSoon();
    if (pool.claimedBytes > pool.limitBytes / 2) this.start();
  }

  private observe(claim: Claim): void {
    const { socket, isHeldBack } = claim.owner;
    const isResponses = this.pool.kind === 'responses';
    const socketBytes = isResponses ? flushedBytesOf(socket) : socket.bytesRead;
    // While the socket has space, what it sends may belong to other streams than the stalled ones.
    if (!isResponses || socket.writableLength > 0)
      claim.movedBytes += Math.max(0, socketBytes - claim.socketBytes);
    claim.socketBytes = socketBytes;
    if (claim.movedBytes >= PROGRESS_BYTES || (this.pool.kind === 'requests' && isHeldBack))
      claim.movedBytes = claim.stillChecks = 0;
    // The client cannot read what is not ready, or send while the server does not read.
    else if (
      isResponses ? claim.preparedBytes === 0 : !socket.isPaused() || socket.writableLength > 0
    )
      claim.stillChecks++;
  }

  private dominantOf(holders: readonly Claim[]): unknown {
    const sums = new Map<unknown, number>();
    for (const claim of holders) {
      const { client } = claim.owner;
      const sum = (sums.get(client) ?? 0) + this.costOf(claim);
      if (sum > this.pool.limitBytes / 2) return client;
      sums.set(client, sum);
    }
    return undefined;
  }

  private evictStalled(holders: readonly Claim[]): void {
    const { pool } = this;
    const isRequests = pool.kind === 'requests';
    const moving = holders.filter(({ stillChecks }) => stillChecks * CHECK_MS < STALL_MS / 2);
    const extraMs = isRequests ? 0 : moving.length * MS_PER_COMPETITOR;
    const isStalled = ({ stillChecks, owner }: Claim): boolean => {
      const isWindowClosed = pool.kind === 'responses' && owner.socket.writableLength === 0;
      const limitMs = isWindowClosed ? STALL_MS : SLOW_STALL_MS;
      return stillChecks * CHECK_MS >= Math.min(limitMs + extraMs, MAX_STALL_MS);
    };
    const stalled = holders
      .filter(isStalled)
      .map((claim) => ({ claim, bytes: this.costOf(claim), rank: Number(this.isMinor(claim)) }))
      .sort((a, b) => a.rank - b.rank || b.bytes - a.bytes);
    let excessBytes = -pool.limitBytes * TOLERATED_PART;
    for (const { bytes } of stalled) excessBytes += bytes;
    if (excessBytes > 0) pool.preferNewest();
    for (const { claim, bytes } of stalled) {
      if (excessBytes <= 0) return;
      excessBytes -= bytes;
      claim.owner.evict(claim);
    }
  }

  /** Divides the cost of shared buffers among those that hold them. */
  private costOf({ bytes, sharedBytes }: Claim): number {
    if (sharedBytes === 0) return bytes;
    return bytes - sharedBytes * (1 - this.pool.distinctBytes / this.pool.sharedBytes);
  }
}
