// Decides which calls get memory, and in what order. See docs/design/requests.md#backpressure.
//
//   ledger.ts       the totals, and what is free
//   account.ts      what one connection holds, and the limits on it
//   reservation.ts  what one call holds
//   wait-queue.ts   the order of the waiting calls
//   overtaking.ts   how much later calls may use of what is kept for an earlier one
//   stalls.ts       which connections are closed because they hold memory without progress
import type { Logger } from '../../../foundation/base/logger.ts';
import type { AccountBudget, EvictionReason, MemoryAccount } from './account.ts';
import { Ledger, type LedgerOptions } from './ledger.ts';
import { Overtaking } from './overtaking.ts';
import type { ReadSendQueues } from './send-queues.ts';
import { writeBytesFor } from './short-writes.ts';
import { Stalls } from './stalls.ts';
import { WaitQueue, type Waiter } from './wait-queue.ts';

/** A long queue is examined less often, so that examining it takes at most a tenth of the CPU. */
const WAITERS_PER_MS = 500;

export interface BudgetOptions extends LedgerOptions {
  readonly logger?: Logger;
  /** Default: progress is seen only when the kernel accepts more data. */
  readonly readSendQueues?: ReadSendQueues;
}

export class ProcessBudget implements AccountBudget {
  private readonly options: BudgetOptions;
  private readonly open = new Set<MemoryAccount>();
  private readonly evicted = { not_reading: 0, not_sending: 0, overflow: 0 };
  private readonly overtaking = new Overtaking();
  private readonly stalls: Stalls;
  /** The first call in the queue that the common memory is too small for. It is kept for that. */
  private blocker: Waiter | undefined = undefined;
  private isServeDue = false;

  readonly ledger: Ledger;
  readonly queue = new WaitQueue();
  readonly accounts: ReadonlySet<MemoryAccount> = this.open;
  readonly evictions: Readonly<Record<EvictionReason, number>> = this.evicted;

  constructor(options: BudgetOptions) {
    this.options = options;
    this.ledger = new Ledger(options);
    this.stalls = new Stalls(this, options.clock, options.readSendQueues);
  }

  get heldBytes(): number {
    return this.ledger.heldBytes;
  }

  get writeBytes(): number {
    return writeBytesFor(this.options.minBytes, this.open.size);
  }

  /** Whether the common memory is kept for a call in the queue. */
  get isBlocked(): boolean {
    return this.blocker !== undefined;
  }

  onOpened(account: MemoryAccount): void {
    this.open.add(account);
  }

  onClosed(account: MemoryAccount): void {
    this.open.delete(account);
  }

  onRejected(): void {
    this.stalls.onRejected();
  }

  onEvicted(account: MemoryAccount, reason: EvictionReason): void {
    this.evicted[reason]++;
    this.options.logger?.warn('closed a client connection that held too much memory', {
      'remote-addr': account.remoteAddress,
      'held-bytes': account.heldBytes,
      reason,
    });
  }

  onSent(call: Waiter): void {
    this.overtaking.delete(call);
  }

  tryGrant(call: Waiter): boolean {
    // A call that already holds more than it lacks may pass the queue. Making it wait would tie up
    // more memory than letting it finish.
    const isNearlyDone = call.missingBytes <= call.bytes;
    if ((isNearlyDone || !this.isBlocked) && this.fitsInCommon(call)) this.grantCommon(call);
    else if (call.account.tryBorrow(call.missingBytes)) call.grant();
    else return false;
    return true;
  }

  enqueue(call: Waiter): void {
    this.queue.add(call);
    this.serveSoon();
  }

  dequeue(call: Waiter): void {
    this.serveSoon();
    this.queue.delete(call);
  }

  serveSoon(): void {
    if (this.queue.size === 0 || this.isServeDue) return;
    this.isServeDue = true;
    this.options.clock.after(Math.floor(this.queue.size / WAITERS_PER_MS), () => this.serve());
    this.stalls.start();
  }

  private serve(): void {
    const rest = this.serveInTurn();
    if (this.blocker === undefined) this.overtaking.restart();
    else this.serveOvertakers(this.blocker, rest);
    this.isServeDue = false;
    this.breakDeadlock();
  }

  /**
   * Serves calls in order, up to the first that the common memory is too small for, and returns the
   * calls after it. A call that only exceeds its connection's share holds up nobody.
   */
  private serveInTurn(): Waiter[] {
    this.blocker = undefined;
    const waiting = this.queue.inOrder();
    for (const [at, [call, position]] of waiting.entries()) {
      if (this.tryGrant(call)) this.queue.advanceTo(position);
      else if (call.missingBytes > this.ledger.freeCommonBytes) {
        this.blocker = call;
        return waiting.slice(at + 1).map(([later]) => later);
      }
    }
    return [];
  }

  /** Serves later calls, as far as they do not delay `blocker`. */
  private serveOvertakers(blocker: Waiter, calls: readonly Waiter[]): void {
    const { ledger, busyBytes } = this;
    const unneededBytes = ledger.freeCommonBytes + busyBytes - blocker.missingBytes;
    const spareBytes = Math.max(unneededBytes, ledger.partBytes / 2);
    let allowanceBytes = this.overtaking.allowanceBytes(blocker, busyBytes, spareBytes);
    for (const call of calls) {
      if (this.tryGrant(call)) continue;
      if (call.missingBytes > allowanceBytes || !this.fitsInCommon(call)) continue;
      allowanceBytes -= call.missingBytes;
      this.grantCommon(call);
    }
  }

  /**
   * If waiting would free little, one call may exceed the common memory. That is the first call,
   * unless the waiting calls hold much themselves: then the one that will return the most.
   */
  private breakDeadlock(): void {
    const { partBytes } = this.ledger;
    if (this.queue.size === 0 || this.busyBytes > partBytes / 2) return;
    const calls = this.queue.inOrder().map(([call]) => call);
    if (this.queue.stuckBytes > partBytes) calls.sort((a, b) => b.bytes - a.bytes);
    calls[0]?.grant();
  }

  /** The common memory that running calls will return. */
  private get busyBytes(): number {
    return this.ledger.grantedCommonBytes - this.queue.stuckBytes;
  }

  private fitsInCommon({ account, missingBytes }: Waiter): boolean {
    return account.fitsIn(this.ledger.freeCommonBytes, missingBytes);
  }

  private grantCommon(call: Waiter): void {
    call.grant();
    if (this.isBlocked) this.overtaking.add(call);
  }
}
