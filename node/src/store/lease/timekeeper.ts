// Makes every decision about a lease that depends on time, for this member's clients and for
// requests from peers. A renewal is a promise that binds the next leader too, so it is given only
// by a confirmed leader, and only if nothing in the log or on its way there can cut it short.
import { assert } from '../../foundation/base/assert.ts';
import { Distribution, exponentialBounds } from '../../foundation/base/distribution.ts';
import { EtcdError, GrpcStatus, StatusError } from '../../foundation/base/errors.ts';
import { formatId, type LeaseId } from '../../foundation/base/ids.ts';
import type { Logger } from '../../foundation/base/logger.ts';
import type { Clock } from '../../foundation/base/world.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import type { LeaseCheckpoint } from '../../foundation/wire/gen/rpc.ts';
import { Countdown } from './countdown.ts';
import type { Lease } from './lease.ts';
import type { LeaseObserver, LeaseTable } from './table.ts';

/** A lease gets a checkpoint when a new leader would prolong it by this much. */
const CHECKPOINT_GAIN_MS = 5 * 60_000;

export interface TimekeeperDeps {
  readonly table: LeaseTable;
  /** The revocations in the log that the table does not reflect yet. */
  readonly unappliedRevocations: {
    isCommitted(id: LeaseId): boolean;
    all(): ReadonlySet<LeaseId>;
  };
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
  /** The LeaseCheckpoint feature gate. */
  readonly takesCheckpoints: boolean;
  /** Set if audit logging is enabled. */
  readonly journal?: LeaseJournal | undefined;
  readonly member: {
    readonly isConfirmedLeader: boolean;
    confirmLeadership(): Promise<boolean>;
    /** Resolves once everything committed so far is applied. */
    caughtUp(): Promise<void>;
    proposeAsLeader(request: Partial<InternalRaftRequest>): Promise<{ readonly error?: unknown }>;
  };
}

/** The request must go to the leader. The text is the one that etcd sends to its peers. */
export class NotPrimaryError extends StatusError {
  constructor() {
    super(GrpcStatus.Unknown, 'not a primary lessor');
    this.name = 'NotPrimaryError';
  }
}

/** Undefined if another leader made the decision. */
export type LeaseEnd = 'expired' | 'revoked' | undefined;

/** Audits the keys deleted with a lease, which appear in no request. */
export interface LeaseJournal {
  /** The revocation of expired leases waits for the result. */
  expire(leases: readonly Lease[]): Promise<void> | undefined;
  /** @param keys the deleted keys, in byte order */
  ended(lease: Lease, keys: readonly string[], reason: LeaseEnd): void;
}

export interface LeaseTimes {
  /** Whole seconds until expiry. */
  readonly ttl: number;
  readonly grantedTtl: number;
  /** Attached keys as latin1, in byte order. Empty unless requested. */
  readonly keys: readonly string[];
}

/** The new TTL in seconds. A log entry decides a `pending` renewal, and `renew` waits for it. */
export type Renewal = number | 'missing' | 'pending';

export class Timekeeper implements LeaseObserver {
  /** For metrics. Only the leader counts renewals and expiries. */
  readonly totals = { granted: 0, revoked: 0, renewed: 0, expired: 0 };
  /** In seconds, with buckets up to three months. */
  readonly grantedTtls = new Distribution(exponentialBounds(1, 24));
  private readonly deps: TimekeeperDeps;
  /** Exists while this member leads. */
  private countdown: Countdown | undefined = undefined;
  /** For each renewal that waits for a quorum to confirm the leader, its unexpired leases. */
  private readonly unconfirmed = new Set<readonly Lease[]>();

  constructor(deps: TimekeeperDeps) {
    this.deps = deps;
    deps.table.observer = this;
  }

  /** @param graceMs how long the previous leader may still be renewing leases */
  startTerm(graceMs: number): void {
    this.endTerm();
    this.countdown = new Countdown(this.deps.table, this.nowMs + graceMs);
  }

  endTerm(): void {
    this.countdown?.end();
    this.countdown = undefined;
    this.unconfirmed.clear();
  }

  added(lease: Lease): void {
    this.totals.granted++;
    this.grantedTtls.observe(lease.ttlSeconds);
    this.countdown?.start(lease, this.nowMs);
  }

  removed(lease: Lease, keys: readonly string[]): void {
    const { countdown } = this;
    this.totals.revoked++;
    countdown?.drop(lease);
    this.deps.journal?.ended(
      lease,
      keys,
      countdown && (this.hasExpired(lease) ? 'expired' : 'revoked'),
    );
  }

  /** Returns the TTL in seconds, or undefined if the caller must use `renew`. */
  renewNow(id: LeaseId): number | undefined {
    if (this.countdown === undefined || !this.deps.member.isConfirmedLeader) return undefined;
    const renewal = this.decide(id, this.countdown);
    return typeof renewal === 'number' ? renewal : undefined;
  }

  /**
   * Returns the TTL in seconds.
   * @throws NotPrimaryError, EtcdError LeaseNotFound
   */
  async renew(id: LeaseId): Promise<number> {
    const { table, member, unappliedRevocations } = this.deps;
    this.noteArrival(id);
    if (table.lookup(id) === undefined) await member.caughtUp();
    for (;;) {
      const countdown = this.countdownIf(await this.confirmFor([id]));
      const renewal = this.decide(id, countdown);
      if (typeof renewal === 'number') return renewal;
      const lease = this.renewable(id);
      if (lease === undefined) throw new EtcdError('LeaseNotFound');
      if (this.hasExpired(lease)) await countdown.untilDropped(lease);
      else if (unappliedRevocations.isCommitted(id)) await member.caughtUp();
      else await this.clearCheckpoint(lease, countdown);
      this.countdownIf(this.countdown === countdown);
      // The ID may have been granted again.
      if (table.lookup(id) !== lease) throw new EtcdError('LeaseNotFound');
    }
  }

  /**
   * A peer may have applied a revocation that this member has not.
   * @throws NotPrimaryError
   */
  async renewForPeer(ids: readonly LeaseId[]): Promise<Renewal[]> {
    const { member } = this.deps;
    for (const id of ids) this.noteArrival(id);
    await member.caughtUp();
    const countdown = this.countdownIf(await this.confirmFor(ids));
    return ids.map((id) => this.decide(id, countdown));
  }

  /** @throws EtcdError LeaseNotFound; LeaderChanged if this member does not lead */
  async timeLeft(id: LeaseId, withKeys: boolean): Promise<LeaseTimes> {
    await this.deps.member.caughtUp();
    if (this.countdown === undefined) throw new EtcdError('LeaderChanged');
    const lease = this.deps.table.mustFind(id);
    const ttl = Math.trunc((lease.expiryMs - this.nowMs) / 1000) + 0;
    return { ttl, grantedTtl: lease.ttlSeconds, keys: withKeys ? lease.sortedKeys() : [] };
  }

  get leaseCount(): number {
    return this.deps.table.leaseCount;
  }

  /** All leases. The leader sorts them by expiry. */
  list(): Lease[] {
    const all = [...this.deps.table.values()];
    return this.countdown === undefined ? all : all.sort((a, b) => a.expiryMs - b.expiryMs);
  }

  /** Whether a lease with a TTL in this range has not been renewed since this member's election. */
  hasUnrenewedLease(minTtlMs: number, maxTtlMs: number): boolean {
    for (const lease of this.deps.table.values()) {
      const ttlMs = 1000 * lease.ttlSeconds;
      if (ttlMs >= minTtlMs && ttlMs <= maxTtlMs && this.countdown?.isInherited(lease)) return true;
    }
    return false;
  }

  /** Proposes the revocations and checkpoints that are due. */
  async poll(): Promise<void> {
    const { countdown } = this;
    const { member, table, takesCheckpoints } = this.deps;
    if (countdown === undefined) return;
    for (const leases of this.unconfirmed) this.restart(leases);
    const expired = countdown.expired(this.nowMs);
    if (expired.length > 0) {
      const exists = (lease: Lease): boolean => table.lookup(lease.id) === lease;
      if (!(await member.confirmLeadership())) return;
      await this.deps.journal?.expire(expired.filter(exists));
      // In a later term, these leases have new deadlines, and may have been renewed.
      if (this.countdown !== countdown) return;
      // A second revocation could end a lease that was granted with the same ID after the first.
      const revoked = this.deps.unappliedRevocations.all();
      for (const { id } of expired.filter(exists)) if (!revoked.has(id)) void this.revoke(id);
    }
    if (!takesCheckpoints) return;
    const due = countdown.dueCheckpoints(this.nowMs, CHECKPOINT_GAIN_MS);
    if (due.length > 0) await this.proposeCheckpoints(due);
  }

  private get nowMs(): number {
    return this.deps.clock.monotonicMs();
  }

  private hasExpired(lease: Lease): boolean {
    return lease.expiryMs <= this.nowMs;
  }

  /** Until a new leader has applied the previous terms, it may not know every lease. */
  private countdownIf(isLeader: boolean): Countdown {
    if (!isLeader || this.countdown === undefined) throw new NotPrimaryError();
    return this.countdown;
  }

  private renewable(id: LeaseId): Lease | undefined {
    const lease = this.deps.table.lookup(id);
    return lease?.isRetired === true ? undefined : lease;
  }

  /** The wait for a decision must not count against the lease. This promises nothing. */
  private noteArrival(id: LeaseId): void {
    const lease = this.renewable(id);
    if (lease !== undefined && !this.hasExpired(lease)) this.countdown?.start(lease, this.nowMs);
  }

  /** Confirms leadership. However late the responses are, the leases do not expire meanwhile. */
  private async confirmFor(ids: readonly LeaseId[]): Promise<boolean> {
    const { member } = this.deps;
    const waiting = member.isConfirmedLeader ? [] : ids;
    const leases = waiting
      .flatMap((id) => this.renewable(id) ?? [])
      .filter((one) => !this.hasExpired(one));
    this.unconfirmed.add(leases);
    try {
      return await member.confirmLeadership();
    } finally {
      if (this.unconfirmed.delete(leases)) this.restart(leases);
    }
  }

  private restart(leases: readonly Lease[]): void {
    for (const lease of leases)
      if (this.deps.table.lookup(lease.id) === lease) this.countdown?.start(lease, this.nowMs);
  }

  private decide(id: LeaseId, countdown: Countdown): Renewal {
    const lease = this.renewable(id);
    if (lease === undefined) return 'missing';
    const { nowMs } = this;
    // The revocation of an expired lease may already be in the log.
    if (lease.expiryMs <= nowMs) return 'pending';
    // Another member may already have acknowledged the revocation.
    if (this.deps.unappliedRevocations.isCommitted(id)) return 'pending';
    countdown.start(lease, nowMs);
    assert(lease.expiryMs >= nowMs + 1000 * lease.ttlSeconds, 'a renewal gives the whole TTL');
    if (countdown.mayHaveCheckpoint(lease)) return 'pending';
    this.totals.renewed++;
    return lease.ttlSeconds;
  }

  private async clearCheckpoint(lease: Lease, countdown: Countdown): Promise<void> {
    await this.proposeCheckpoints([{ id: lease.id, remainingTtl: 0 }]);
    countdown.checkpointCleared(lease);
  }

  private async proposeCheckpoints(checkpoints: LeaseCheckpoint[]): Promise<void> {
    const { error } = await this.deps.member.proposeAsLeader({ leaseCheckpoint: { checkpoints } });
    if (error instanceof Error) throw error;
  }

  private async revoke(id: LeaseId): Promise<void> {
    const { member, logger } = this.deps;
    try {
      const { error } = await member.proposeAsLeader({ leaseRevoke: { id } });
      if (error === undefined) this.totals.expired++;
    } catch (error) {
      logger.warn('could not revoke an expired lease', {
        'lease-id': formatId(id),
        error: String(error),
      });
    }
  }
}
