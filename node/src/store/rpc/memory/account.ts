// What one connection holds of the budget.
import type { Socket } from 'node:net';
import { holderOf, type Holder } from '../../../foundation/base/shared-budget.ts';
import { Charge } from './charge.ts';
import { Balance, PARTS, type Ledger } from './ledger.ts';
import { Progress } from './progress.ts';
import type { Waiter, WaitQueue } from './wait-queue.ts';

/** Every connection may have this much in requests, so that a flood cannot lock it out. */
export const FEW_CALLS_BYTES = 16 * 1024;
/** Charged for each call. It includes a message of this size, which therefore never waits. */
export const CALL_BYTES = 2048;
/** The cost of an idle connection with a watch. */
const CONNECTION_BYTES = { tls: 100_000, plain: 40_000 };
/** Enough for a stream whose headers include a signed token. */
const MAX_STREAM_BYTES = 8 * 1024;

/** `overflow` is for a protocol that cannot reject one request. */
export type EvictionReason = 'not_reading' | 'not_sending' | 'overflow';

/** What accounts and their reservations need from the budget. */
export interface AccountBudget {
  readonly ledger: Ledger;
  readonly queue: Pick<WaitQueue, 'countOf'>;
  readonly accounts: ReadonlySet<MemoryAccount>;
  onOpened(account: MemoryAccount): void;
  onClosed(account: MemoryAccount): void;
  /** A request or response was rejected for lack of memory. */
  onRejected(): void;
  onEvicted(account: MemoryAccount, reason: EvictionReason): void;
  /** The call's response has been sent or discarded. */
  onSent(call: Waiter): void;
  /** Grants the call what it wants, if that is possible now. */
  tryGrant(call: Waiter): boolean;
  enqueue(call: Waiter): void;
  dequeue(call: Waiter): void;
  /** Call when a waiting call may be able to continue. */
  serveSoon(): void;
}

export class MemoryAccount {
  readonly budget: AccountBudget;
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
  readonly balance: Readonly<Balance> = new Balance();
  private readonly ledger: Ledger;
  private readonly peer: Parameters<typeof holderOf>[0];
  private holder: Holder | undefined = undefined;
  private borrowedBytes = 0;
  private isClosed = false;

  constructor(budget: AccountBudget, socket: Socket, peer?: MemoryAccount['peer']) {
    this.budget = budget;
    this.ledger = budget.ledger;
    this.socket = socket;
    this.peer = peer;
    this.ledger.addConnection(
      this.balance,
      CONNECTION_BYTES['encrypted' in socket ? 'tls' : 'plain'],
    );
    budget.onOpened(this);
  }

  get remoteAddress(): string | undefined {
    return this.peer?.remoteAddress;
  }

  /** The number of this connection's calls in the queue. */
  get waiters(): number {
    return this.budget.queue.countOf(this);
  }

  /** A call can identify another user, but the budget's tallies need a stable key. */
  get client(): unknown {
    if (this.waiters === 0 && this.borrowedBytes === 0) this.holder = holderOf(this.peer);
    return this.holder?.client;
  }

  get heldBytes(): number {
    return this.balance.requestBytes + this.balance.streamBytes + this.ownBytes;
  }

  /** Whether streams should queue as little as possible. */
  get isUnderPressure(): boolean {
    const { ledger } = this;
    return !ledger.isIdle && ledger.freeCommonBytes < ledger.partBytes;
  }

  get ownBytes(): number {
    return this.balance.responseBytes + this.balance.reservedBytes;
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
    const { loans, partBytes } = this.ledger;
    const { client } = this;
    if (PARTS * (this.ownBytes + bytes) > partBytes - loans.total - loans.of(client)) return false;
    this.ledger.addLoan(client, bytes);
    this.borrowedBytes += bytes;
    return true;
  }

  /** Charges part of a request that cannot wait. Undefined if there is no memory for it. */
  tryCharge(bytes: number): Charge | undefined {
    const charge = new Charge(this);
    return charge.tryResize(bytes) ? charge : undefined;
  }

  // The next four are for Charge, which pairs them.

  /** Fails if the connection would hold more than is left. */
  tryAddRequest(bytes: number): boolean {
    const { ledger } = this;
    if (this.isClosed) return false;
    const wantedBytes = this.balance.requestBytes + bytes;
    if (!ledger.isIdle && wantedBytes > Math.max(FEW_CALLS_BYTES, ledger.freeRequestBytes)) {
      this.budget.onRejected();
      return false;
    }
    ledger.addRequest(this.balance, bytes);
    return true;
  }

  releaseRequest(bytes: number): void {
    if (this.isClosed || bytes === 0) return;
    this.ledger.addRequest(this.balance, -bytes);
    this.onReleased();
  }

  /**
   * Recharges the headers of a call that may stay open indefinitely, so that it neither displaces
   * requests nor passes for an unfinished one. Only a flood fails this, and remains a request.
   */
  tryKeepStream(bytes: number): boolean {
    const { totals, partBytes } = this.ledger;
    if (bytes > MAX_STREAM_BYTES || totals.streamBytes + bytes > 2 * PARTS * partBytes)
      return false;
    this.moveToStreams(bytes);
    return true;
  }

  /** Reverts `tryKeepStream`. */
  endStream(bytes: number): void {
    this.moveToStreams(-bytes);
  }

  /** Charges a response. Only one that exceeds its call's reservation can fail. */
  tryAddResponse(bytes: number, reservedBytes = 0): boolean {
    const { ledger } = this;
    const missingBytes = bytes - reservedBytes;
    if (this.isClosed) return false;
    const fits =
      missingBytes <= CALL_BYTES ||
      ledger.isIdle ||
      this.fitsIn(ledger.freeCommonBytes + ledger.partBytes / 2, missingBytes) ||
      this.tryBorrow(missingBytes);
    if (fits) this.addResponse(bytes);
    else this.budget.onRejected();
    return fits;
  }

  /** A negative value releases memory, here and in `addReserved`. */
  addResponse(bytes: number): void {
    if (this.isClosed) return;
    this.ledger.addResponse(this.balance, bytes);
    if (this.balance.responseBytes === 0) this.reading.onFinished();
    if (bytes < 0) this.onReleased();
  }

  /** A reservation can outlive its connection, as a proposal does. */
  addReserved(bytes: number): void {
    this.ledger.addReserved(this.balance, bytes);
    if (bytes < 0) this.onReleased();
  }

  /** Closes the connection. */
  evict(reason: EvictionReason = 'overflow'): void {
    if (this.isClosed) return;
    this.budget.onEvicted(this, reason);
    this.socket.destroy();
    this.onEvicted();
    this.close();
  }

  close(): void {
    const { balance } = this;
    this.endStream(balance.streamBytes);
    this.releaseRequest(balance.requestBytes);
    this.addResponse(-balance.responseBytes);
    this.ledger.addConnection(balance, -balance.connectionBytes);
    this.isClosed = true;
    this.budget.onClosed(this);
  }

  private moveToStreams(bytes: number): void {
    if (this.isClosed) return;
    this.ledger.addStream(this.balance, bytes);
    this.ledger.addRequest(this.balance, -bytes);
  }

  private onReleased(): void {
    this.budget.serveSoon();
    const repaidBytes = this.borrowedBytes - this.ownBytes;
    if (repaidBytes <= 0) return;
    this.ledger.addLoan(this.client, -repaidBytes);
    this.borrowedBytes -= repaidBytes;
  }
}

function ignore(): void {}
