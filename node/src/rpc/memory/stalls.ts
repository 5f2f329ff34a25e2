// Disconnects clients that have stopped reading or sending, if others need the memory that they
// hold. Time is counted in checks, so a pause of this process is not blamed on clients.
import { flushedBytesOf } from '../../platform/connections/write-progress.ts';
import type { MemoryAccount } from './account.ts';
import type { ProcessBudget } from './budget.ts';

const CHECK_MS = 1000;
/**
 * Fewer bytes than this do not count as progress. Otherwise a client that transfers a byte now and
 * then could hold its memory forever.
 */
const PROGRESS_BYTES = 4 * 1024;
/** Every connection may have this much in requests, so that a flood cannot lock it out. */
export const FEW_CALLS_BYTES = 16 * 1024;
/** The client's kernel acknowledges reads in large steps, so a full socket gets more time. */
const STALL_CHECKS = { usual: 10, fullSocket: 30, most: 60 };
/** The kernel's table lists every socket, so it is not read for each check. */
const SEND_QUEUE_CHECKS = 5;

/** On a full link, a connection can be starved for longer the more others it competes with. */
const stallChecks = (aloneChecks: number, competitors: number): number =>
  Math.min(aloneChecks + 2 * competitors, STALL_CHECKS.most);

/** One direction of a connection. */
export class Progress {
  stillChecks = 0;
  movedBytes = 0;
  private socketBytes = 0;
  private sendQueueBytes = 0;

  observeSendQueue(bytes: number): void {
    this.movedBytes += Math.max(0, this.sendQueueBytes - bytes);
    this.sendQueueBytes = bytes;
  }

  /** @returns whether a transfer has advanced */
  observe(heldBytes: number, socketBytes: number, countsSocket: boolean): boolean {
    if (countsSocket) this.movedBytes += Math.max(0, socketBytes - this.socketBytes);
    this.socketBytes = socketBytes;
    if (heldBytes === 0 || this.movedBytes >= PROGRESS_BYTES)
      this.movedBytes = this.stillChecks = 0;
    else this.stillChecks++;
    return heldBytes > 0 && this.stillChecks <= 1;
  }
}

export class Stalls {
  private readonly budget: ProcessBudget;
  private hasRejected = false;
  private isRunning = false;
  private checks = 0;

  constructor(budget: ProcessBudget) {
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
    this.budget.options.clock.after(CHECK_MS, () => this.check());
  }

  private check(): void {
    const { budget } = this;
    const competitors = [...budget.accounts].filter((one) => this.observe(one)).length;
    if (this.hasRejected || budget.isBlocked) this.evictStalled(competitors);
    if (this.checks++ % SEND_QUEUE_CHECKS === 0) void this.observeSendQueues();
    this.hasRejected = this.isRunning = false;
    // The headroom may have grown.
    budget.serveSoon();
    if (!budget.isIdle) this.start();
  }

  private observe(account: MemoryAccount): boolean {
    account.recount();
    const { socket, reading, sending, responseBytes } = account;
    // While the socket has space, what it sends may belong to other streams than the stalled ones.
    const isReading = reading.observe(
      responseBytes,
      flushedBytesOf(socket),
      socket.writableLength > 0,
    );
    const isSending = sending.observe(this.owedBytes(account, true), socket.bytesRead, true);
    return isReading || (isSending && this.budget.uploads.has(account));
  }

  private async observeSendQueues(): Promise<void> {
    const { accounts, options } = this.budget;
    const full = [...accounts].filter(
      ({ socket, reading }) => socket.writableLength > 0 && reading.stillChecks > 0,
    );
    if (full.length === 0) return;
    const queues = await options.readSendQueues?.(full.map(({ socket }) => socket));
    for (const { socket, reading } of full) {
      const bytes = queues?.get(socket);
      if (bytes !== undefined) reading.observeSendQueue(bytes);
    }
  }

  /** A client that waits for the member, or is reading a response, has no reason to send more. */
  private owedBytes(account: MemoryAccount, withRequests: boolean): number {
    const { waiters, requestBytes, ownBytes } = account;
    const isIdle = withRequests && waiters === 0 && ownBytes === 0;
    return isIdle && requestBytes > FEW_CALLS_BYTES
      ? requestBytes
      : this.budget.uploads.of(account);
  }

  private evictStalled(competitors: number): void {
    const { budget } = this;
    const checks = stallChecks(STALL_CHECKS.usual, competitors);
    const fullSocketChecks = stallChecks(STALL_CHECKS.fullSocket, competitors);
    const stalled = [...budget.accounts].map((account) => {
      const { socket, reading, sending, heldBytes, streamBytes } = account;
      const readChecks = socket.writableLength > 0 ? fullSocketChecks : checks;
      const unread = reading.stillChecks >= readChecks ? heldBytes - streamBytes : 0;
      const unsent = sending.stillChecks >= checks ? this.owedBytes(account, this.hasRejected) : 0;
      return { account, unread, bytes: unread || unsent };
    });
    // Stalled connections may keep half a part, which is too little to hold up the queue.
    let excessBytes = stalled.reduce((sum, { bytes }) => sum + bytes, -budget.partBytes / 2);
    if (excessBytes > 0) budget.preferNewest();
    for (const { account, unread, bytes } of stalled.sort((a, b) => b.bytes - a.bytes)) {
      if (excessBytes <= 0) return;
      excessBytes -= bytes;
      // Unfinished requests are harmless, unless they take much of the budget.
      if (unread > 0 || budget.uploads.has(account) || budget.requestBytes > 2 * budget.partBytes)
        account.evict(unread > 0 ? 'not_reading' : 'not_sending');
    }
  }
}
