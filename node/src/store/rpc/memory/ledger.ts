// The totals of all connections, and how much of the budget they leave. Only this class changes
// them, and it decides nothing.
import type { Clock } from '../../../foundation/base/world.ts';
import { Tally, type ReadonlyTally } from './tally.ts';

/** The budget is counted in eighths. */
export const PARTS = 8;
/**
 * All connections share six of the budget's eight parts. The seventh is lent to connections that
 * hold little, and the eighth is for requests that arrive without a reservation.
 */
const COMMON_PARTS = 6;
const SAMPLE_MS = 20;

export interface LedgerOptions {
  readonly clock: Clock;
  readonly minBytes: number;
  readonly headroomBytes?: (() => number) | undefined;
  /** What the process can really still allocate. Default: no limit. */
  readonly measureFreeBytes?: () => number;
}

/** What an account holds, and in the ledger the sum of all accounts. */
export class Balance {
  /** The fixed cost of open connections. */
  connectionBytes = 0;
  /** Headers and bodies that arrived without a reservation. */
  requestBytes = 0;
  /** What open streams keep, including the calls that wait for a lock. */
  streamBytes = 0;
  /** Responses that are built, but that the kernel has not accepted yet. */
  responseBytes = 0;
  /** May not have been allocated yet. */
  reservedBytes = 0;
}

export class Ledger {
  private readonly options: LedgerOptions;
  private readonly sums = new Balance();
  private readonly loansByClient = new Tally();
  private readonly uploadsByAccount = new Tally();
  private readonly referencesByBuffer = new Tally<Uint8Array>();
  /** The part of the responses that is the same buffer as another response. */
  private duplicateBytes = 0;
  private sample = { freeBytes: Infinity, untilMs: 0 };

  readonly totals: Readonly<Balance> = this.sums;
  /** By client: what its connections have borrowed. */
  readonly loans: ReadonlyTally = this.loansByClient;
  /** By account: the memory reserved for requests that have not arrived yet. */
  readonly uploads: ReadonlyTally = this.uploadsByAccount;
  /** How many queued responses contain each large buffer, which is charged once. */
  readonly references: ReadonlyTally<Uint8Array> = this.referencesByBuffer;

  constructor(options: LedgerOptions) {
    this.options = options;
  }

  get heldBytes(): number {
    return this.usedBytes + this.sums.streamBytes;
  }

  /** Connections and streams reduce the headroom, instead of using the budget. */
  get partBytes(): number {
    const { minBytes, headroomBytes } = this.options;
    const { connectionBytes, streamBytes } = this.sums;
    return Math.max(minBytes, (headroomBytes?.() ?? 0) - connectionBytes - streamBytes) / PARTS;
  }

  /** While the budget is idle, requests skip its arithmetic. */
  get isIdle(): boolean {
    return this.usedBytes < this.options.minBytes / PARTS;
  }

  get freeCommonBytes(): number {
    const freeBytes = COMMON_PARTS * this.partBytes - (this.usedBytes - this.loans.total);
    return this.isIdle ? freeBytes : Math.min(freeBytes, this.measuredFreeBytes);
  }

  /** The common memory in reservations and responses. */
  get grantedCommonBytes(): number {
    return this.usedBytes - this.loans.total - this.sums.requestBytes;
  }

  /** Unreserved requests get what is free, but at least an eighth and at most half. */
  get freeRequestBytes(): number {
    const { partBytes, usedBytes } = this;
    const { requestBytes } = this.sums;
    const freeBytes = Math.max(PARTS * partBytes - usedBytes, partBytes - requestBytes);
    return Math.min(freeBytes, (PARTS / 2) * partBytes - requestBytes);
  }

  // These change an account's balance and the total together. A negative value releases memory.

  addConnection(balance: Balance, bytes: number): void {
    balance.connectionBytes += bytes;
    this.sums.connectionBytes += bytes;
  }

  addRequest(balance: Balance, bytes: number): void {
    balance.requestBytes += bytes;
    this.sums.requestBytes += bytes;
  }

  addStream(balance: Balance, bytes: number): void {
    balance.streamBytes += bytes;
    this.sums.streamBytes += bytes;
  }

  addResponse(balance: Balance, bytes: number): void {
    balance.responseBytes += bytes;
    this.sums.responseBytes += bytes;
  }

  addReserved(balance: Balance, bytes: number): void {
    balance.reservedBytes += bytes;
    this.sums.reservedBytes += bytes;
  }

  addLoan(client: unknown, bytes: number): void {
    this.loansByClient.add(client, bytes);
  }

  addUpload(account: unknown, bytes: number): void {
    this.uploadsByAccount.add(account, bytes);
  }

  /** Marks a charged buffer as one that other responses may contain. See SharedParts. */
  addReference(buffer: Uint8Array): void {
    if (this.references.of(buffer) > 0) this.duplicateBytes += buffer.length;
    this.referencesByBuffer.add(buffer, 1);
  }

  removeReference(buffer: Uint8Array): void {
    this.referencesByBuffer.add(buffer, -1);
    if (this.references.of(buffer) > 0) this.duplicateBytes -= buffer.length;
  }

  private get usedBytes(): number {
    const { requestBytes, responseBytes, reservedBytes } = this.sums;
    return requestBytes + responseBytes + reservedBytes - this.duplicateBytes;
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
    return Math.max(0, this.sample.freeBytes - this.sums.reservedBytes);
  }
}
