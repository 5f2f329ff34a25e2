// Limits the memory that clients can tie up. Large responses and requests wait for their turn in a
// pool (memory/pool.ts). Only what cannot wait is rejected, at higher limits. See
// docs/design/requests.md#backpressure.
import type { Socket } from 'node:net';
import { withoutPort, type CallContext } from '../base/call.ts';
import type { Logger } from '../base/logger.ts';
import type { Clock } from '../base/world.ts';
import { Claim, type Claimant } from './memory/claim.ts';
import { Pool } from './memory/pool.ts';

/** The sizes of the pools, as parts of the budget. */
const RESPONSES_PART = 0.4;
const UPLOADS_PART = 1 / 6;
/** How far connections that hold little, and minor clients, may exceed the budget. */
const SLACK_PART = 1 / 8;
const MIN_WRITE_BYTES = 8 * 1024;
const MAX_WRITE_BYTES = 320 * 1024;
const LITTLE_BYTES = 16 * 1024;
/** Calls wait once two oversized responses are unsent, and a few more may be built by then. */
const MAX_OVERSIZED = 4;

type Peer = Pick<CallContext, 'client' | 'remoteAddress'>;

/** `overflow` is for a client that exceeds a limit on a protocol that cannot reject one request. */
export type EvictionReason = 'not_reading' | 'not_sending' | 'overflow';

export class ProcessBudget {
  readonly limitBytes: number;
  readonly responses: Pool;
  readonly uploads: Pool;
  readonly requests: Pool;
  readonly logger: Logger | undefined;
  readonly evictions: Record<EvictionReason, number> = {
    not_reading: 0,
    not_sending: 0,
    overflow: 0,
  };

  constructor(limitBytes: number, clock: Clock, logger?: Logger) {
    this.limitBytes = limitBytes;
    this.logger = logger;
    this.responses = new Pool('responses', limitBytes * RESPONSES_PART, clock);
    this.uploads = new Pool('uploads', limitBytes * UPLOADS_PART, clock);
    this.requests = new Pool('requests', limitBytes, clock);
  }

  get heldBytes(): number {
    return this.requests.heldBytes + this.responses.heldBytes;
  }

  /** The longest write to a TLS socket, so that their buffers together fit in a quarter of the budget. */
  get writeBytes(): number {
    const shareBytes = Math.floor(this.limitBytes / 4 / this.responses.claims.size);
    return Math.max(MIN_WRITE_BYTES, Math.min(MAX_WRITE_BYTES, shareBytes));
  }

  /** Starts accounting for a connection. */
  open(connectionLimitBytes: number, socket: Socket, peer?: Peer): MemoryAccount {
    return new MemoryAccount(this, Math.min(connectionLimitBytes, this.limitBytes), socket, peer);
  }
}

/** The memory charged to one connection. */
export class MemoryAccount implements Claimant {
  readonly socket: Socket;
  readonly responses: Claim;
  /** Set by a transport that is not notified of every write that completes. */
  recount = ignore;
  /** Set by a transport that must end its calls before the account closes. */
  onEvicted = ignore;
  private readonly requests: Claim;
  private readonly limitBytes: number;
  private readonly budget: ProcessBudget;
  private readonly peer: Peer | undefined;
  private uploadClaim: Claim | undefined = undefined;
  private host: string | undefined = undefined;
  private closed = false;

  constructor(budget: ProcessBudget, limitBytes: number, socket: Socket, peer?: Peer) {
    this.budget = budget;
    this.peer = peer;
    this.limitBytes = limitBytes;
    this.socket = socket;
    this.responses = new Claim(budget.responses, limitBytes / 2, this);
    this.requests = new Claim(budget.requests, limitBytes, this);
  }

  /** It changes when a call identifies the user. */
  get client(): unknown {
    const { peer } = this;
    if (peer === undefined) return this;
    return peer.client ?? (this.host ??= withoutPort(peer.remoteAddress));
  }

  get heldBytes(): number {
    return this.requests.bytes + this.responses.bytes;
  }

  get uploads(): Claim {
    const { uploads } = this.budget;
    this.uploadClaim ??= new Claim(uploads, uploads.limitBytes / 2, this);
    if (this.closed) this.uploadClaim.close();
    return this.uploadClaim;
  }

  get isHeldBack(): boolean {
    return this.responses.isWaiting || this.uploadClaim?.isWaiting === true;
  }

  /** Whether streams should queue as little as possible. */
  get isUnderPressure(): boolean {
    return this.responses.isFull || this.budget.responses.isFull;
  }

  /** Charges part of a request, or returns false if the connection or the process is at its limit. */
  tryAdd(bytes: number): boolean {
    const ownBytes = this.requests.bytes + bytes;
    if (this.closed || ownBytes > this.limitBytes) return false;
    const { requests, responses, limitBytes } = this.budget;
    const allBytes =
      requests.heldBytes + Math.min(responses.usedBytes, responses.limitBytes) + bytes;
    if (allBytes > limitBytes) {
      requests.stalls.hasRejected = true;
      const isSpared = ownBytes <= LITTLE_BYTES || requests.stalls.isMinor(this.requests);
      if (!isSpared || allBytes > limitBytes * (1 + SLACK_PART)) return false;
    }
    this.requests.add(bytes);
    return true;
  }

  release(bytes: number): void {
    this.requests.release(bytes);
  }

  /**
   * Charges a response to `responses`. Only one that could not wait for its turn, such as the result
   * of a write, can find the connection or the process at its limit.
   */
  tryAddResponse(bytes: number): boolean {
    const { responses, limitBytes, budget } = this;
    // A response that was just built is briefly counted twice.
    const ownBytes = responses.ordinaryBytes - responses.preparedBytes;
    if (this.closed || ownBytes >= limitBytes * (1 + SLACK_PART)) return false;
    const { heldBytes, preparedBytes, oversizedBytes, oversizedCount } = budget.responses;
    const allBytes = heldBytes - preparedBytes - oversizedBytes;
    if (bytes > LITTLE_BYTES && allBytes >= budget.limitBytes) return false;
    if (bytes > limitBytes / 2 && oversizedCount >= MAX_OVERSIZED) return false;
    responses.add(bytes);
    return true;
  }

  /** Closes the connection because of a stalled claim or, without one, because it is over a limit. */
  evict(claim?: Claim): void {
    if (this.closed) return;
    const stall = claim === this.responses ? 'not_reading' : 'not_sending';
    const reason = claim === undefined ? 'overflow' : stall;
    this.budget.evictions[reason]++;
    this.budget.logger?.warn('closed a client connection that held too much memory', {
      'remote-addr': this.peer?.remoteAddress,
      'held-bytes': this.heldBytes,
      reason,
    });
    this.socket.destroy();
    this.onEvicted();
    this.close();
  }

  /** Releases everything the connection held. */
  close(): void {
    this.closed = true;
    this.requests.close();
    this.responses.close();
    this.uploadClaim?.close();
  }
}

function ignore(): void {}
