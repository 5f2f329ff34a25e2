// The order of the calls that wait for memory, by weighted fair queuing: clients advance at the same
// rate in bytes, whatever their connection count.
import { Tally } from './tally.ts';

/** What the queue and the budget's policy need from a call's connection. */
interface WaiterAccount {
  readonly client: unknown;
  readonly ownBytes: number;
  fitsIn(freeBytes: number, bytes: number): boolean;
  tryBorrow(bytes: number): boolean;
}

/** A call that holds `bytes`, and wants `missingBytes` more. */
export interface Waiter {
  readonly account: WaiterAccount;
  readonly bytes: number;
  readonly missingBytes: number;
  /** Gives it the missing bytes, which also removes it from the queue. */
  grant(): void;
}

/** The waiting calls of one connection. */
interface Line {
  readonly client: unknown;
  count: number;
  lastPosition: number;
}

export class WaitQueue {
  /** In the order of arrival. */
  private readonly positions = new Map<Waiter, number>();
  private readonly lines = new Map<WaiterAccount, Line>();
  private readonly linesByClient = new Tally();
  /** The virtual time, in bytes. */
  private position = 0;

  get size(): number {
    return this.positions.size;
  }

  /** What the waiting calls hold already, and will not return until they are served. */
  get stuckBytes(): number {
    let bytes = 0;
    for (const waiter of this.positions.keys()) bytes += waiter.bytes;
    return bytes;
  }

  countOf(account: WaiterAccount): number {
    return this.lines.get(account)?.count ?? 0;
  }

  inOrder(): [waiter: Waiter, position: number][] {
    return [...this.positions].sort(([, a], [, b]) => a - b);
  }

  add(waiter: Waiter): void {
    const { account, missingBytes } = waiter;
    const line = this.lines.get(account) ?? { client: account.client, count: 0, lastPosition: 0 };
    this.lines.set(account, line);
    if (line.count++ === 0) this.linesByClient.add(line.client, 1);
    const cost = missingBytes * this.linesByClient.of(line.client);
    line.lastPosition = Math.max(this.position, line.lastPosition) + cost;
    this.positions.set(waiter, line.lastPosition);
  }

  delete(waiter: Waiter): void {
    const line = this.lines.get(waiter.account);
    if (!this.positions.delete(waiter) || line === undefined || --line.count > 0) return;
    this.lines.delete(waiter.account);
    this.linesByClient.add(line.client, -1);
  }

  /** Call when the waiter at `position` was served in its turn. */
  advanceTo(position: number): void {
    this.position = Math.max(this.position, position);
  }

  /**
   * Moves the newest calls to the front. Calls that arrived together with evicted ones are likely
   * to stall too, and a later client should not wait until each of them has timed out.
   */
  preferNewest(): void {
    let { position } = this;
    for (const waiter of this.positions.keys()) this.positions.set(waiter, position--);
  }
}
