// What one connection holds of a pool, and its calls that wait for more.
import type { Socket } from 'node:net';
import type { Backpressure, CallContext } from '../../base/call.ts';
import type { Pool } from './pool.ts';

/** A response of this size costs less than its call, so it never waits. */
const TINY_BYTES = 1024;
/** Events and single keys up to this size overtake lists, and may overfill a pool by half. */
const SMALL_BYTES = 64 * 1024;
const SMALL_FACTOR = 1.5;
/** Looking up smaller buffers would cost more than sharing them saves. */
const SHARED_BYTES = 16 * 1024;

/** The connection that a claim belongs to. */
export interface Claimant {
  readonly socket: Socket;
  /** Compared by identity. */
  readonly client: unknown;
  /** Whether it is the server that keeps the client waiting. */
  readonly isHeldBack: boolean;
  /** Brings the claims up to date. */
  recount(): void;
  /** Must close the connection and its claims. */
  evict(claim: Claim): void;
}

export class Claim implements Backpressure {
  readonly pool: Pool;
  readonly owner: Claimant;
  bytes = 0;
  /** The part of `bytes` in buffers that other claims may count too. */
  sharedBytes = 0;
  /** The part of `bytes` for responses that are not ready to be sent. */
  preparedBytes = 0;
  waitingSinceMs = 0;
  /** For stalls.ts: the checks without progress, the progress since, and the socket's last count. */
  stillChecks = 0;
  movedBytes = 0;
  socketBytes = 0;
  private readonly shareBytes: number;
  private oversizedBytes = 0;
  private oversizedCount = 0;
  private waiters: Set<() => void> | undefined = undefined;
  private isClosed = false;

  /** @param shareBytes the connection's calls wait while it holds this much */
  constructor(pool: Pool, shareBytes: number, owner: Claimant) {
    this.pool = pool;
    this.shareBytes = shareBytes;
    this.owner = owner;
    pool.claims.add(this);
  }

  /** Without oversized responses, so that a long list does not hold up its connection's watches. */
  get ordinaryBytes(): number {
    return this.bytes - this.oversizedBytes;
  }

  get isFull(): boolean {
    return this.ordinaryBytes >= this.shareBytes || this.oversizedCount > 1;
  }

  get isWaiting(): boolean {
    return this.waiters !== undefined;
  }

  add(bytes: number): void {
    if (this.isClosed) return;
    const { pool } = this;
    this.bytes += bytes;
    pool.claimedBytes += bytes;
    if (bytes > this.shareBytes)
      this.setOversized(this.oversizedBytes + bytes, this.oversizedCount + 1);
    if (pool.claimedBytes > pool.limitBytes / 2) pool.stalls.start();
  }

  release(bytes: number): void {
    if (this.isClosed) return;
    this.bytes -= bytes;
    this.pool.claimedBytes -= bytes;
    if (this.bytes === 0) this.stillChecks = 0;
    if (this.oversizedBytes > this.bytes) {
      const count = Math.min(this.oversizedCount, Math.floor(this.bytes / this.shareBytes));
      this.setOversized(count === 0 ? 0 : this.bytes, count);
    }
    this.pool.wakeSoon();
  }

  /** Marks a claimed buffer as one that other responses may contain, or with -1 as sent. */
  refer(buffer: Uint8Array, change: 1 | -1): void {
    if (buffer.length >= SHARED_BYTES && this.pool.refer(buffer, change))
      this.sharedBytes += change * buffer.length;
  }

  admits(bytes: number, hasWaited: boolean): boolean {
    const { pool } = this;
    if (bytes <= TINY_BYTES) return true;
    if (bytes <= SMALL_BYTES)
      return (
        this.ordinaryBytes < SMALL_FACTOR * this.shareBytes &&
        pool.heldBytes - pool.oversizedBytes < SMALL_FACTOR * pool.limitBytes
      );
    if (!hasWaited && (pool.isContended || this.isWaiting)) return false;
    return !this.isFull && pool.hasSpaceFor(this, hasWaited);
  }

  wait(call: Pick<CallContext, 'onCancel'>): Promise<void> {
    const { pool } = this;
    return new Promise((resolve) => {
      let unsubscribe: (() => void) | undefined = undefined;
      const resume = (): void => {
        if (this.waiters?.delete(resume) === true && this.waiters.size === 0) {
          this.waiters = undefined;
          pool.waiting.delete(this);
        }
        unsubscribe?.();
        resolve();
      };
      (this.waiters ??= new Set()).add(resume);
      this.waitingSinceMs = pool.clock.monotonicMs();
      pool.waiting.add(this);
      pool.wakeSoon();
      unsubscribe = call.onCancel(resume);
    });
  }

  /** Hundreds of calls that share a read index build their responses before any is sent. */
  built(bytes: number): void {
    const { pool } = this;
    const release = this.prepare(Math.min(bytes, this.shareBytes));
    pool.burstBytes += bytes;
    pool.clock.soon(() => {
      pool.burstBytes -= bytes;
      release();
      pool.wakeSoon();
    });
  }

  /** Claims `bytes` for a response that the client cannot read yet, until the result is called. */
  prepare(bytes: number): () => void {
    this.add(bytes);
    this.preparedBytes += bytes;
    this.pool.preparedBytes += bytes;
    return () => {
      this.preparedBytes -= bytes;
      this.pool.preparedBytes -= bytes;
      this.release(bytes);
    };
  }

  wakeNext(): void {
    const [resume] = this.waiters ?? [];
    resume?.();
    if (this.pool.waiting.delete(this)) this.pool.waiting.add(this);
  }

  close(): void {
    this.release(this.bytes);
    this.isClosed = true;
    this.pool.claims.delete(this);
  }

  private setOversized(bytes: number, count: number): void {
    this.pool.oversizedBytes += bytes - this.oversizedBytes;
    this.pool.oversizedCount += count - this.oversizedCount;
    this.oversizedBytes = bytes;
    this.oversizedCount = count;
  }
}
