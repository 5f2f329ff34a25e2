// Disconnects clients that have stopped reading or sending, if others need the memory that they
// hold. Time is counted in checks, so a pause of this process is not blamed on clients.
import type { Clock } from '../../../foundation/base/world.ts';
import { flushedBytesOf } from '../../../foundation/platform/connections/write-progress.ts';
import { FEW_CALLS_BYTES, type AccountBudget, type MemoryAccount } from './account.ts';
import type { ReadSendQueues } from './send-queues.ts';
import type { WaitQueue } from './wait-queue.ts';

const CHECK_MS = 1000;
/** The client's kernel acknowledges reads in large steps, so a full socket gets more time. */
const STALL_CHECKS = { usual: 10, fullSocket: 30, most: 60 };
/** The kernel's table lists every socket, so it is not read for each check. */
const SEND_QUEUE_CHECKS = 5;

/** On a full link, a connection can be starved for longer the more others it competes with. */
const stallChecks = (aloneChecks: number, competitors: number): number =>
  Math.min(aloneChecks + 2 * competitors, STALL_CHECKS.most);

/** The part of the budget that the checks need. */
interface StalledBudget extends Pick<AccountBudget, 'ledger' | 'serveSoon'> {
  readonly accounts: ReadonlySet<MemoryAccount>;
  readonly queue: Pick<WaitQueue, 'preferNewest'>;
  readonly isBlocked: boolean;
}

export class Stalls {
  private readonly budget: StalledBudget;
  private readonly clock: Clock;
  private readonly readSendQueues: ReadSendQueues | undefined;
  private hasRejected = false;
  private isRunning = false;
  private checks = 0;

  constructor(budget: StalledBudget, clock: Clock, readSendQueues?: ReadSendQueues) {
    this.clock = clock;
    this.readSendQueues = readSendQueues;
    this.budget = budget;
  }

  onRejected(): void {
    this.hasRejected = true;
    this.start();
  }

  /** Checks begin when memory runs out, and continue until little of it is in use. */
  start(): void {
    if (this.isRunning) return;
    this.isRunning = true;
    this.clock.after(CHECK_MS, () => this.check());
  }

  private check(): void {
    const { budget } = this;
    const competitors = [...budget.accounts].filter((one) => this.observe(one)).length;
    if (this.hasRejected || budget.isBlocked) this.evictStalled(competitors);
    if (this.checks++ % SEND_QUEUE_CHECKS === 0) void this.observeSendQueues();
    this.hasRejected = this.isRunning = false;
    // The headroom may have grown.
    budget.serveSoon();
    if (!budget.ledger.isIdle) this.start();
  }

  private observe(account: MemoryAccount): boolean {
    account.recount();
    const { socket, reading, sending, balance } = account;
    // While the socket has space, what it sends may belong to other streams than the stalled ones.
    const isReading = reading.observe(
      balance.responseBytes,
      flushedBytesOf(socket),
      socket.writableLength > 0,
    );
    const isSending = sending.observe(this.owedBytes(account, true), socket.bytesRead, true);
    return isReading || (isSending && this.budget.ledger.uploads.has(account));
  }

  private async observeSendQueues(): Promise<void> {
    const { accounts } = this.budget;
    const full = [...accounts].filter(
      ({ socket, reading }) => socket.writableLength > 0 && reading.stillChecks > 0,
    );
    if (full.length === 0) return;
    const queues = await this.readSendQueues?.(full.map(({ socket }) => socket));
    for (const { socket, reading } of full) {
      const bytes = queues?.get(socket);
      if (bytes !== undefined) reading.observeSendQueue(bytes);
    }
  }

  /** A client that waits for the member, or is reading a response, has no reason to send more. */
  private owedBytes(account: MemoryAccount, withRequests: boolean): number {
    const { waiters, ownBytes } = account;
    const { requestBytes } = account.balance;
    const isIdle = withRequests && waiters === 0 && ownBytes === 0;
    return isIdle && requestBytes > FEW_CALLS_BYTES
      ? requestBytes
      : this.budget.ledger.uploads.of(account);
  }

  private evictStalled(competitors: number): void {
    const { budget } = this;
    const { partBytes, uploads, totals } = budget.ledger;
    const checks = stallChecks(STALL_CHECKS.usual, competitors);
    const fullSocketChecks = stallChecks(STALL_CHECKS.fullSocket, competitors);
    const stalled = [...budget.accounts].map((account) => {
      const { socket, reading, sending, heldBytes } = account;
      const { streamBytes } = account.balance;
      const readChecks = socket.writableLength > 0 ? fullSocketChecks : checks;
      const unread = reading.stillChecks >= readChecks ? heldBytes - streamBytes : 0;
      const unsent = sending.stillChecks >= checks ? this.owedBytes(account, this.hasRejected) : 0;
      return { account, unread, bytes: unread || unsent };
    });
    // Stalled connections may keep half a part, which is too little to hold up the queue.
    let excessBytes = stalled.reduce((sum, { bytes }) => sum + bytes, -partBytes / 2);
    if (excessBytes > 0) budget.queue.preferNewest();
    for (const { account, unread, bytes } of stalled.sort((a, b) => b.bytes - a.bytes)) {
      if (excessBytes <= 0) return;
      excessBytes -= bytes;
      // Unfinished requests are harmless, unless they take much of the budget.
      if (unread > 0 || uploads.has(account) || totals.requestBytes > 2 * partBytes)
        account.evict(unread > 0 ? 'not_reading' : 'not_sending');
    }
  }
}
