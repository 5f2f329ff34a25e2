// The memory that one call may use: first for its request, and then for its response.
import type { Backpressure } from '../../../foundation/base/call.ts';
import { CALL_BYTES, type MemoryAccount } from './account.ts';
import type { Waiter } from './wait-queue.ts';

/** A lock can wait indefinitely, so it must not hold what the queue expects to get back. */
export const reservesRequest = ({ kind, path }: { kind: string; path: string }): boolean =>
  kind === 'unary' && !path.endsWith('/Lock') && !path.endsWith('/Campaign');

export class Reservation implements Backpressure, Waiter {
  readonly account: MemoryAccount;
  bytes = 0;
  missingBytes = 0;
  private waiter: PromiseWithResolvers<void> | undefined = undefined;
  private isReceiving = false;
  private isCanceled = false;

  constructor(account: MemoryAccount) {
    this.account = account;
  }

  get isWaiting(): boolean {
    return this.waiter !== undefined;
  }

  reserve(bytes: number): Promise<void> | undefined {
    if (bytes <= CALL_BYTES || bytes <= this.bytes || this.isCanceled) return undefined;
    const { budget } = this.account;
    this.missingBytes = Math.ceil(bytes) - this.bytes;
    if (this.waiter === undefined && !budget.tryGrant(this)) {
      this.countUpload(-1);
      this.waiter = Promise.withResolvers<void>();
      budget.enqueue(this);
    }
    return this.waiter?.promise;
  }

  tryReserve(bytes: number): boolean {
    if (bytes <= CALL_BYTES || bytes <= this.bytes) return true;
    if (this.isWaiting || this.isCanceled) return false;
    this.missingBytes = Math.ceil(bytes) - this.bytes;
    return this.account.budget.tryGrant(this);
  }

  /** While a request is being received, only its client can put the reserved memory to use. */
  setReceiving(isReceiving: boolean): void {
    this.stopWaiting();
    this.countUpload(-1);
    this.isReceiving = isReceiving;
    this.countUpload(1);
  }

  grant(): void {
    this.add(this.missingBytes);
  }

  release(): void {
    if (this.bytes > 0 || this.isWaiting) this.add(-this.bytes);
  }

  /** Ends the wait, but keeps the memory for a handler that is still running. */
  cancel(): void {
    this.isCanceled = true;
    this.setReceiving(false);
  }

  close(): void {
    this.cancel();
    this.release();
  }

  /** Call when the response has been sent or discarded. */
  onSent(): void {
    this.account.budget.onSent(this);
  }

  private add(bytes: number): void {
    this.stopWaiting();
    this.countUpload(-1);
    this.bytes += bytes;
    this.countUpload(1);
    this.account.addReserved(bytes);
  }

  private stopWaiting(): void {
    if (this.waiter === undefined) return;
    this.account.budget.dequeue(this);
    this.waiter.resolve();
    this.waiter = undefined;
    this.countUpload(1);
  }

  private countUpload(sign: 1 | -1): void {
    if (this.isReceiving) this.account.budget.ledger.addUpload(this.account, sign * this.bytes);
  }
}
