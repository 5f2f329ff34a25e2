// The memory that clients may tie up, and the one queue of the calls that wait for it. See
// docs/design/requests.md#backpressure.
import type { Logger } from '../../base/logger.ts';
import type { Clock } from '../../base/world.ts';
import { PARTS, type MemoryAccount } from './account.ts';
import { Overtaking } from './overtaking.ts';
import type { Reservation } from './reservation.ts';
import type { ReadSendQueues } from './send-queues.ts';
import { writeBytesFor } from './short-writes.ts';
import { Stalls } from './stalls.ts';
import { Tally } from './tally.ts';

/**
 * All connections share six of the budget's eight parts. The seventh is lent to connections that
 * hold little, and the eighth is for requests that arrive without a reservation.
 */
const COMMON_PARTS = 6;
/** A long queue is examined less often, so that examining it takes at most a tenth of the CPU. */
const WAITERS_PER_MS = 500;
const SAMPLE_MS = 20;

export interface BudgetOptions {
  readonly clock: Clock;
  readonly logger?: Logger;
  readonly minBytes: number;
  readonly headroomBytes?: (() => number) | undefined;
  /** What the process can really still allocate. Default: no limit. */
  readonly measureFreeBytes?: () => number;
  /** Default: progress is seen only when the kernel accepts more data. */
  readonly readSendQueues?: ReadSendQueues;
}

export class ProcessBudget {
  readonly options: BudgetOptions;
  readonly accounts = new Set<MemoryAccount>();
  readonly stalls = new Stalls(this);
  readonly overtaking = new Overtaking();
  readonly evictions = { not_reading: 0, not_sending: 0, overflow: 0 };
  /** How many queued responses contain each large buffer, which is charged once. */
  readonly references = new Tally();
  /** By client: what its connections have borrowed, and how many of them are waiting. */
  readonly loans = new Tally();
  readonly waiting = new Tally();
  /** By account: the memory reserved for requests that have not arrived yet. */
  readonly uploads = new Tally();
  heldBytes = 0;
  /** The part of `heldBytes` that clients sent without a reservation. */
  requestBytes = 0;
  /** The part of `heldBytes` that is reserved, and may not have been allocated yet. */
  reservedBytes = 0;
  /** The bytes that open streams hold. They reduce the headroom, as connections do. */
  streamBytes = 0;
  connectionBytes = 0;
  /** Whether the common memory is kept for a call in the queue. */
  isBlocked = false;
  private readonly queue = new Set<Reservation>();
  /** The virtual time of weighted fair queuing, in bytes. */
  private position = 0;
  private sample = { freeBytes: Infinity, untilMs: 0 };
  private isServeDue = false;

  constructor(options: BudgetOptions) {
    this.options = options;
  }

  get partBytes(): number {
    const { minBytes, headroomBytes } = this.options;
    const leftBytes = (headroomBytes?.() ?? 0) - this.connectionBytes - this.streamBytes;
    return Math.max(minBytes, leftBytes) / PARTS;
  }

  private get usedBytes(): number {
    return this.heldBytes - this.streamBytes;
  }

  get writeBytes(): number {
    return writeBytesFor(this.options.minBytes, this.accounts.size);
  }

  /** While the budget is idle, requests skip its arithmetic. */
  get isIdle(): boolean {
    return this.usedBytes < this.options.minBytes / PARTS;
  }

  get freeCommonBytes(): number {
    const freeBytes = COMMON_PARTS * this.partBytes - (this.usedBytes - this.loans.total);
    return this.isIdle ? freeBytes : Math.min(freeBytes, this.measuredFreeBytes);
  }

  /**
   * What the process can still allocate. The headroom is only an estimate, which ignores garbage
   * and fragmentation.
   */
  private get measuredFreeBytes(): number {
    const { clock, measureFreeBytes } = this.options;
    if (measureFreeBytes && clock.monotonicMs() >= this.sample.untilMs) {
      this.sample = { freeBytes: measureFreeBytes(), untilMs: clock.monotonicMs() + SAMPLE_MS };
    }
    return Math.max(0, this.sample.freeBytes - this.reservedBytes);
  }

  /** Unreserved requests get what is free, but at least an eighth and at most half. */
  get freeRequestBytes(): number {
    const { partBytes, usedBytes, requestBytes } = this;
    const freeBytes = Math.max(PARTS * partBytes - usedBytes, partBytes - requestBytes);
    return Math.min(freeBytes, (PARTS / 2) * partBytes - requestBytes);
  }

  /** Grants the reservation what it wants, if that is possible now. */
  tryGrant(reservation: Reservation): boolean {
    const { account, missingBytes } = reservation;
    // A call that already holds more than it lacks may pass the queue. Making it wait would tie up
    // more memory than letting it finish.
    const isNearlyDone = missingBytes <= reservation.bytes;
    const isCommon =
      (isNearlyDone || !this.isBlocked) && account.fitsIn(this.freeCommonBytes, missingBytes);
    if (!isCommon && !account.tryBorrow(missingBytes)) return false;
    reservation.grant();
    if (isCommon && this.isBlocked) this.overtaking.add(reservation);
    return true;
  }

  /**
   * Clients advance through the queue at the same rate in bytes, whatever their connection count.
   */
  enqueue(reservation: Reservation): void {
    const { account, missingBytes } = reservation;
    const { client } = account;
    if (account.waiters++ === 0) {
      this.waiting.add(client, 1);
      account.position = 0;
    }
    const cost = missingBytes * this.waiting.of(client);
    reservation.position = account.position = Math.max(this.position, account.position) + cost;
    this.queue.add(reservation);
    this.serveSoon();
  }

  dequeue(reservation: Reservation): void {
    const { account } = reservation;
    if (account.waiters === 1) this.waiting.add(account.client, -1);
    account.waiters--;
    this.serveSoon();
    this.queue.delete(reservation);
  }

  /**
   * Moves the newest calls to the front of the queue. Calls that arrived together with evicted ones
   * are likely to stall too, and a later client should not wait until each of them has timed out.
   */
  preferNewest(): void {
    let { position } = this;
    for (const reservation of this.queue) reservation.position = position--;
  }

  /** Call when a waiting call may be able to continue. */
  serveSoon(): void {
    if (this.queue.size === 0 || this.isServeDue) return;
    this.isServeDue = true;
    this.options.clock.after(Math.floor(this.queue.size / WAITERS_PER_MS), () => this.serve());
    this.stalls.start();
  }

  private serve(): void {
    this.isBlocked = false;
    const left: Reservation[] = [];
    let allowanceBytes = 0;
    for (const one of [...this.queue].sort((a, b) => a.position - b.position)) {
      const { account, missingBytes } = one;
      if (this.tryGrant(one)) {
        if (!this.isBlocked) this.position = Math.max(this.position, one.position);
      } else if (
        missingBytes <= allowanceBytes &&
        account.fitsIn(this.freeCommonBytes, missingBytes)
      ) {
        allowanceBytes -= missingBytes;
        one.grant();
        this.overtaking.add(one);
      } else {
        left.push(one);
        if (!this.isBlocked && missingBytes > this.freeCommonBytes)
          allowanceBytes = this.blockFor(one);
      }
    }
    this.isServeDue = false;
    if (!this.isBlocked) this.overtaking.restart();
    if (left.length > 0) this.breakDeadlock(left);
  }

  /** Keeps the common memory for `waiter`, and returns how much of it later calls may use. */
  private blockFor(waiter: Reservation): number {
    this.isBlocked = true;
    const busyBytes = this.busyBytes(reservedBy([...this.queue]));
    const unneededBytes = this.freeCommonBytes + busyBytes - waiter.missingBytes;
    const spareBytes = Math.max(unneededBytes, this.partBytes / 2);
    return this.overtaking.allowanceBytes(waiter, busyBytes, spareBytes);
  }

  /** The common memory that running calls will return. Waiting calls hold `stuckBytes`. */
  private busyBytes(stuckBytes: number): number {
    return this.usedBytes - this.loans.total - this.requestBytes - stuckBytes;
  }

  /** If little would be freed by waiting, one call may exceed the common memory. */
  private breakDeadlock(left: readonly Reservation[]): void {
    const { partBytes } = this;
    const stuckBytes = reservedBy(left);
    if (this.busyBytes(stuckBytes) > partBytes / 2) return;
    const isLarger = (a: Reservation, b: Reservation) =>
      stuckBytes > partBytes && b.bytes > a.bytes;
    left.reduce((a, b) => (isLarger(a, b) ? b : a)).grant();
  }
}

const reservedBy = (calls: readonly Reservation[]): number =>
  calls.reduce((sum, { bytes }) => sum + bytes, 0);
