// Tracks the clients that are waiting for proposals. Each request carries an ID, which the member
// uses to find the waiting client after applying it.
import {
  EtcdError,
  GrpcStatus,
  IdMap,
  StatusError,
  type CallContext,
  type Clock,
  type MemberId,
  type RequestId,
  type Timer,
  pause,
} from '../../../foundation/base/index.ts';
import { NOT_CONNECTED } from '../../../foundation/base/resend.ts';
import type { Applied, Outcome } from '../../apply/index.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';

export const UNPROPOSED = Infinity;

/** An entry in the proposer's queue. */
export interface Proposal {
  readonly entry: Entry;
  /** The member whose client waits for it. */
  readonly origin: MemberId;
  /** If nonzero, the entry may be appended only while this member is the leader of that term. */
  readonly leaderTerm: number;
  readonly deadlineMs: number;
  /** Decoded when it is first needed. */
  isLogin?: boolean | undefined;
}

/** A proposal of a local client, which waits for it to be applied. */
export class Waiter implements Proposal {
  readonly id: RequestId;
  readonly entry: Entry;
  readonly origin: MemberId;
  readonly leaderTerm: number;
  deadlineMs = Infinity;
  /**
   * The raft term in which the request was proposed, or UNPROPOSED while it is known not to be in
   * any log.
   */
  term = UNPROPOSED;
  /** Whether the request is certainly lost if a later term is applied before it. */
  isFenced = false;
  /** True until the request succeeds or fails. */
  isOpen = true;
  private readonly outcome: Outcome;

  constructor(id: RequestId, entry: Entry, origin: MemberId, outcome: Outcome, leaderTerm = 0) {
    this.id = id;
    this.entry = entry;
    this.origin = origin;
    this.leaderTerm = leaderTerm;
    this.outcome = outcome;
  }

  /** Whether the client is still waiting. */
  get isWanted(): boolean {
    return this.isOpen && this.outcome.isWanted !== false;
  }

  get call(): CallContext | undefined {
    return this.outcome.call;
  }

  succeed(applied: Applied): void {
    this.isOpen = false;
    this.outcome.applied(applied);
  }

  fail(error: Error): void {
    this.isOpen = false;
    this.outcome.failed(error);
  }
}

/**
 * Generates cluster-wide unique request IDs in etcd's format (pkg/idutil): the low 16 bits of the
 * member ID, the start time, then a counter. A restarted member therefore never reuses an ID that
 * is still in the log.
 */
export class RequestIds {
  private readonly prefix: bigint;
  private suffix: number;

  constructor(memberId: bigint, wallMs: number) {
    this.prefix = (memberId & 0xffffn) << 48n;
    this.suffix = (wallMs % 2 ** 40) * 256;
  }

  next(): RequestId {
    this.suffix = (this.suffix + 1) % 2 ** 48;
    return this.prefix | BigInt(this.suffix);
  }
}

/** Waiters by request ID. All have the same timeout, so insertion order is deadline order. */
export class Waiters {
  private readonly waiters = new IdMap<RequestId, Waiter>();
  private readonly clock: Clock;
  private readonly timeoutMs: number;
  private readonly timeoutError: () => Error;
  private timer: Timer | undefined;
  /**
   * While a restore has suspended writes (Proposer.suspend), unproposed requests do not time out.
   */
  isSuspended = false;
  /** Number of abandoned requests: their outcome is unknown, or they never reached a log. */
  failed = 0;

  constructor(clock: Clock, timeoutMs: number, timeoutError: () => Error) {
    this.clock = clock;
    this.timeoutMs = timeoutMs;
    this.timeoutError = timeoutError;
  }

  get size(): number {
    return this.waiters.size;
  }

  /** How long the oldest request has waited, or 0. */
  get oldestAgeMs(): number {
    const oldest = this.size === 0 ? undefined : this.waiters.values().next().value;
    return oldest ? this.clock.monotonicMs() + this.timeoutMs - oldest.deadlineMs : 0;
  }

  open(waiter: Waiter): void {
    waiter.deadlineMs = this.clock.monotonicMs() + this.timeoutMs;
    this.waiters.set(waiter.id, waiter);
    this.timer ??= this.clock.after(this.timeoutMs, () => this.expire());
  }

  get(id: RequestId): Waiter | undefined {
    return this.waiters.get(id);
  }

  resolve(id: RequestId, applied: Applied): void {
    this.waiters.take(id)?.succeed(applied);
  }

  /** Abandons the request. */
  reject(id: RequestId, error: Error): void {
    const waiter = this.waiters.take(id);
    if (waiter === undefined) return;
    this.failed++;
    waiter.fail(error);
  }

  /**
   * Marks a request, or all requests, as not safe to propose again, because it may have been
   * applied without notifying its waiter.
   */
  unfence(id?: RequestId): void {
    for (const waiter of id === undefined ? this.waiters.values() : [this.get(id)])
      if (waiter !== undefined) waiter.isFenced = false;
  }

  /**
   * Returns the requests that can never be applied, given that an entry of `term` has been applied.
   */
  lostBefore(term: number): Waiter[] {
    return [...this.waiters.values()].filter((waiter) => waiter.isFenced && waiter.term < term);
  }

  /** Fails the requests of earlier terms. They are probably lost, but their outcome is unknown. */
  failBeforeTerm(term: number): void {
    for (const waiter of this.waiters.values()) {
      if (waiter.term >= term) continue;
      this.reject(waiter.id, new EtcdError('TimeoutDueToLeaderFail'));
    }
  }

  rejectUnproposed(
    error: Error,
    isChosen: (call: CallContext | undefined) => boolean = () => true,
  ): void {
    for (const { id, term, call } of this.waiters.values())
      if (term === UNPROPOSED && isChosen(call)) this.reject(id, error);
  }

  /** Restarts the timeout of every suspended request. */
  resume(): void {
    this.isSuspended = false;
    const deadlineMs = this.clock.monotonicMs() + this.timeoutMs;
    for (const waiter of this.waiters.values())
      if (waiter.term === UNPROPOSED) waiter.deadlineMs = deadlineMs;
    if (this.size > 0) this.timer ??= this.clock.after(this.timeoutMs, () => this.expire());
  }

  /** Resolves once all requests already in raft have completed, or after `limitMs`. */
  async inFlightSettled(limitMs: number): Promise<void> {
    const proposed = [...this.waiters.values()].filter(({ term }) => term !== UNPROPOSED);
    const deadlineMs = this.clock.monotonicMs() + limitMs;
    while (proposed.some(({ isOpen }) => isOpen) && this.clock.monotonicMs() < deadlineMs)
      await pause(this.clock, 10);
  }

  /** Resolves once no client is waiting, or after `limitMs`. */
  async settled(limitMs: number): Promise<void> {
    const deadlineMs = this.clock.monotonicMs() + limitMs;
    while (this.size > 0 && this.clock.monotonicMs() < deadlineMs) await pause(this.clock, 10);
  }

  stop(): void {
    this.timer?.cancel();
    for (const waiter of this.waiters.values()) waiter.fail(new EtcdError('Stopped'));
    this.waiters.clear();
  }

  private expire(): void {
    this.timer = undefined;
    const nowMs = this.clock.monotonicMs();
    for (const waiter of this.waiters.values()) {
      if (this.isSuspended && waiter.term === UNPROPOSED) continue;
      if (waiter.deadlineMs > nowMs) {
        this.timer = this.clock.after(waiter.deadlineMs - nowMs, () => this.expire());
        return;
      }
      const wasAccepted = waiter.term !== UNPROPOSED;
      this.reject(waiter.id, wasAccepted ? this.timeoutError() : neverAccepted());
    }
  }
}

// Clients resend a write after either of these errors (base/resend.ts). Use them only for a request
// that is in no log and can no longer reach one.

/** The error of a member that cannot serve the request. It makes the client resend the write. */
export function neverSent(): StatusError {
  return new StatusError(GrpcStatus.Unavailable, NOT_CONNECTED);
}

/** etcd's error for a request that raft never accepted, for example because there was no leader. */
function neverAccepted(): StatusError {
  return new StatusError(GrpcStatus.DeadlineExceeded, 'context deadline exceeded');
}
