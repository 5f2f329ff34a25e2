// What one connection holds of the budget.
import type { Socket } from 'node:net';
import { holderOf, type Holder } from '../../base/shared-budget.ts';
import type { ProcessBudget } from './budget.ts';
import { FEW_CALLS_BYTES, Progress } from './stalls.ts';

/** The budget is counted in eighths. */
export const PARTS = 8;
/** Charged for each call. It includes a message of this size, which therefore never waits. */
export const CALL_BYTES = 2048;
/** The cost of an idle connection with a watch. */
const CONNECTION_BYTES = { tls: 100_000, plain: 40_000 };
/** Enough for a stream whose headers include a signed token. */
const MAX_STREAM_BYTES = 8 * 1024;
/** Looking up smaller buffers would cost more than sharing them saves. */
const SHARED_BYTES = 16 * 1024;

export class MemoryAccount {
  readonly budget: ProcessBudget;
  readonly socket: Socket;
  readonly reading = new Progress();
  readonly sending = new Progress();
  /**
   * Updates the account's byte counts. A transport sets it if it is not notified of every write
   * that completes.
   */
  recount = ignore;
  /** Set by a transport that must end its calls before the account closes. */
  onEvicted = ignore;
  /** Headers and bodies that arrived without a reservation. */
  requestBytes = 0;
  /** What the connection's open streams keep, including the calls that wait for a lock. */
  streamBytes = 0;
  /** Responses that are built, but that the kernel has not accepted yet. */
  responseBytes = 0;
  reservedBytes = 0;
  /** The number of this connection's calls in the queue, and the position of the last one. */
  waiters = 0;
  position = 0;
  private readonly peer: Parameters<typeof holderOf>[0];
  private readonly connectionBytes: number;
  private holder: Holder | undefined = undefined;
  private borrowedBytes = 0;
  private isClosed = false;

  constructor(budget: ProcessBudget, socket: Socket, peer?: MemoryAccount['peer']) {
    this.budget = budget;
    this.socket = socket;
    this.peer = peer;
    this.connectionBytes = CONNECTION_BYTES['encrypted' in socket ? 'tls' : 'plain'];
    budget.connectionBytes += this.connectionBytes;
    budget.accounts.add(this);
  }

  /** A call can identify another user, but the budget's tallies need a stable key. */
  get client(): unknown {
    if (this.waiters === 0 && this.borrowedBytes === 0) this.holder = holderOf(this.peer);
    return this.holder?.client;
  }

  get heldBytes(): number {
    return this.requestBytes + this.streamBytes + this.ownBytes;
  }

  /** Whether streams should queue as little as possible. */
  get isUnderPressure(): boolean {
    const { budget } = this;
    return !budget.isIdle && budget.freeCommonBytes < budget.partBytes;
  }

  get ownBytes(): number {
    return this.responseBytes + this.reservedBytes;
  }

  /**
   * A connection that already holds memory must leave some of `freeBytes` for other connections.
   */
  fitsIn(freeBytes: number, bytes: number): boolean {
    return bytes + Math.min(this.ownBytes, PARTS * bytes) <= freeBytes;
  }

  /**
   * Lends from the part that is reserved for small requests. A connection may hold an eighth of
   * what is left there, so large requests never exhaust it. The loans of the connection's client
   * count twice, so one client never exhausts it for others.
   */
  tryBorrow(bytes: number): boolean {
    const { loans, partBytes } = this.budget;
    const { client } = this;
    if (PARTS * (this.ownBytes + bytes) > partBytes - loans.total - loans.of(client)) return false;
    loans.add(client, bytes);
    this.borrowedBytes += bytes;
    return true;
  }

  /**
   * Charges part of a request that cannot wait, unless the connection would hold more than is left.
   */
  tryAdd(bytes: number): boolean {
    const { budget } = this;
    if (this.isClosed) return false;
    const wantedBytes = this.requestBytes + bytes;
    if (!budget.isIdle && wantedBytes > Math.max(FEW_CALLS_BYTES, budget.freeRequestBytes)) {
      budget.stalls.onRejected();
      return false;
    }
    this.release(-bytes);
    return true;
  }

  release(bytes: number): void {
    if (this.isClosed) return;
    this.requestBytes -= bytes;
    this.budget.requestBytes -= bytes;
    this.changed(-bytes);
  }

  /**
   * Recharges the headers of a call that may stay open indefinitely, so that it neither displaces
   * requests nor passes for an unfinished one. Only a flood fails this, and remains a request.
   */
  tryKeepStream(bytes: number): boolean {
    const { streamBytes, partBytes } = this.budget;
    if (bytes > MAX_STREAM_BYTES || streamBytes + bytes > 2 * PARTS * partBytes) return false;
    this.moveToStreams(bytes);
    return true;
  }

  /** Reverts `tryKeepStream`. */
  endStream(bytes: number): void {
    this.moveToStreams(-bytes);
  }

  /** Charges a response. Only one that exceeds its call's reservation can fail. */
  tryAddResponse(bytes: number, reservedBytes = 0): boolean {
    const { budget } = this;
    const missingBytes = bytes - reservedBytes;
    if (this.isClosed) return false;
    const fits =
      missingBytes <= CALL_BYTES ||
      budget.isIdle ||
      this.fitsIn(budget.freeCommonBytes + budget.partBytes / 2, missingBytes) ||
      this.tryBorrow(missingBytes);
    if (fits) this.addResponse(bytes);
    else budget.stalls.onRejected();
    return fits;
  }

  /** A negative value releases memory, here and in `addReserved`. */
  addResponse(bytes: number): void {
    if (this.isClosed) return;
    this.responseBytes += bytes;
    if (this.responseBytes === 0) this.reading.stillChecks = 0;
    this.changed(bytes);
  }

  /** A reservation can outlive its connection, as a proposal does. */
  addReserved(bytes: number): void {
    this.reservedBytes += bytes;
    this.budget.reservedBytes += bytes;
    this.changed(bytes);
  }

  /** Marks a charged buffer as one that other responses may contain, or with -1 as sent. */
  refer(buffer: Uint8Array, change: 1 | -1): void {
    if (buffer.length < SHARED_BYTES) return;
    const { budget } = this;
    const others = budget.references.of(buffer) + Math.min(change, 0);
    if (others >= 0) budget.references.add(buffer, change);
    if (others > 0) budget.heldBytes -= change * buffer.length;
  }

  /**
   * Closes the connection. The reason `overflow` is for a protocol that cannot reject one request.
   */
  evict(reason: keyof ProcessBudget['evictions'] = 'overflow'): void {
    if (this.isClosed) return;
    this.budget.evictions[reason]++;
    this.budget.options.logger?.warn('closed a client connection that held too much memory', {
      'remote-addr': this.peer?.remoteAddress,
      'held-bytes': this.heldBytes,
      reason,
    });
    this.socket.destroy();
    this.onEvicted();
    this.close();
  }

  close(): void {
    this.endStream(this.streamBytes);
    this.release(this.requestBytes);
    this.addResponse(-this.responseBytes);
    this.isClosed = true;
    if (this.budget.accounts.delete(this)) this.budget.connectionBytes -= this.connectionBytes;
  }

  private moveToStreams(bytes: number): void {
    if (this.isClosed) return;
    this.streamBytes += bytes;
    this.budget.streamBytes += bytes;
    this.requestBytes -= bytes;
    this.budget.requestBytes -= bytes;
  }

  private changed(bytes: number): void {
    const { budget } = this;
    budget.heldBytes += bytes;
    if (bytes >= 0) return;
    budget.serveSoon();
    const repaidBytes = this.borrowedBytes - this.ownBytes;
    if (repaidBytes <= 0) return;
    budget.loans.add(this.client, -repaidBytes);
    this.borrowedBytes -= repaidBytes;
  }
}

function ignore(): void {}
