// The replicated table of leases and their keys. It has no notion of time: deadlines belong to a
// Countdown, which only the leader (the primary) has. A second primary during an election is
// harmless, because its proposals cannot commit.
import { assert } from '../base/assert.ts';
import { Distribution, exponentialBounds } from '../base/distribution.ts';
import { EtcdError, GrpcStatus, StatusError } from '../base/errors.ts';
import { NO_LEASE, formatId, type LeaseId } from '../base/ids.ts';
import { LargeMap } from '../base/large-collections.ts';
import type { Logger } from '../base/logger.ts';
import type { Clock } from '../base/world.ts';
import type { LeaseCheckpoint } from '../wire/gen/rpc.ts';
import { Countdown } from './countdown.ts';
import { FOREVER, Lease, NO_KEYS } from './lease.ts';
import { loadLeases, removeLease, storeLease, type LeaseBackend } from './lease-bucket.ts';

export const MAX_LEASE_TTL_SECONDS = 9_000_000_000;
const CHECKPOINT_INTERVAL_MS = 5 * 60_000;

export interface LessorOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
  /** Shorter TTLs are raised to this. */
  readonly minTtlSeconds: number;
  readonly checkpointIntervalMs?: number;
  /** Whether checkpoints are written to the backend, which they are from cluster version 3.6. */
  readonly persistCheckpoints?: () => boolean;
}

/** Proposes checkpoints through raft and resolves once they are applied. */
export type Checkpointer = (checkpoints: LeaseCheckpoint[]) => Promise<void>;

/** This member's lessor is not the primary, so the request must go to the leader. */
export class NotPrimaryError extends StatusError {
  constructor() {
    super(GrpcStatus.Unknown, 'not a primary lessor');
    this.name = 'NotPrimaryError';
  }
}

/** Audits the keys deleted with a lease, which appear in no request. */
export interface LeaseJournal {
  /**
   * Called before the leader revokes expired leases. If a promise is returned, the revocations wait
   * for it.
   */
  expire(leases: readonly Lease[]): Promise<void> | undefined;
  /** @param keys the deleted keys, in byte order */
  ended(lease: Lease, keys: readonly string[]): void;
}

export interface LeaseTimeLeft {
  /** Whole seconds until expiry. */
  readonly ttl: number;
  readonly grantedTtl: number;
  /** Attached keys as latin1, in byte order. Empty unless requested. */
  readonly keys: string[];
}

export class Lessor {
  // Counters for metrics.
  grantedLeases = 0;
  revokedLeases = 0;
  renewals = 0;
  /** Leases revoked because they expired. Only the leader counts them. */
  expiredLeases = 0;
  /** In seconds, with buckets up to three months. */
  readonly grantedTtls = new Distribution(exponentialBounds(1, 24));
  /** Set if audit logging is enabled. */
  journal: LeaseJournal | undefined = undefined;
  private backend: LeaseBackend;
  private readonly options: LessorOptions;
  private readonly byId = new LargeMap<LeaseId, Lease>();
  private readonly byKey = new LargeMap<string, Lease>();
  private checkpointer: Checkpointer | undefined = undefined;
  private countdown: Countdown | undefined = undefined;

  /** Loads the leases from `backend`. mvcc attaches their keys when it opens. */
  constructor(backend: LeaseBackend, options: LessorOptions) {
    this.backend = backend;
    this.options = options;
    this.recover(backend);
  }

  get isPrimary(): boolean {
    return this.countdown !== undefined;
  }

  /** Enables checkpoints (etcd's LeaseCheckpoint feature gate). */
  setCheckpointer(checkpointer: Checkpointer): void {
    this.checkpointer = checkpointer;
  }

  /**
   * Replaces all leases with those in `backend`, after a snapshot from the leader. mvcc attaches
   * their keys afterwards.
   */
  recover(backend: LeaseBackend): void {
    this.backend = backend;
    this.demote();
    this.byId.clear();
    this.byKey.clear();
    loadLeases(backend, (stored) => {
      const ttl = Math.max(stored.ttl, this.options.minTtlSeconds);
      this.byId.set(stored.id, new Lease(stored.id, ttl, stored.remainingTtl));
    });
  }

  /**
   * Applies a grant.
   * @throws EtcdError LeaseTTLTooLarge, LeaseExist, or LeaseNotFound for id 0
   */
  grant(id: LeaseId, ttlSeconds: number): Lease {
    if (id === NO_LEASE) throw new EtcdError('LeaseNotFound');
    if (ttlSeconds > MAX_LEASE_TTL_SECONDS) throw new EtcdError('LeaseTTLTooLarge');
    if (this.byId.has(id)) throw new EtcdError('LeaseExist');
    const lease = new Lease(id, Math.max(ttlSeconds, this.options.minTtlSeconds), 0);
    this.grantedLeases++;
    this.grantedTtls.observe(lease.ttlSeconds);
    this.byId.set(id, lease);
    storeLease(this.backend, lease);
    this.countdown?.start(lease, this.nowMs);
    return lease;
  }

  /**
   * Applies a revocation. `deleteKeys` receives the attached keys in byte order and must delete
   * them in that order in one write transaction, which detaches them. The lease is removed in the
   * same backend transaction.
   * @param deleted the lease's keys that the caller has already deleted
   * @throws EtcdError LeaseNotFound
   */
  revoke(id: LeaseId, deleteKeys: (keys: string[]) => void, deleted = NO_KEYS): void {
    const lease = this.mustFind(id);
    const keys = lease.sortedKeys();
    this.revokedLeases++;
    if (keys.length > 0) deleteKeys(keys);
    // Make sure that no key still points to this lease, even if its deletion did not detach it.
    for (const key of lease.keys) this.byKey.delete(key);
    this.byId.delete(id);
    this.countdown?.drop(lease);
    removeLease(this.backend, id);
    this.journal?.ended(lease, keys.length > 0 ? keys : deleted);
  }

  /**
   * Renews a lease on the primary and returns the TTL in seconds. An expired lease is not renewed:
   * the call waits for its pending revocation.
   * @throws NotPrimaryError, EtcdError LeaseNotFound
   */
  renew(id: LeaseId): number | Promise<number> {
    if (this.countdown === undefined) throw new NotPrimaryError();
    return this.renewNow(id) ?? this.renewLater(this.mustFind(id), this.countdown);
  }

  /**
   * The synchronous path of `renew`. Returns undefined, without side effects, if the renewal would
   * fail or block.
   */
  renewNow(id: LeaseId): number | undefined {
    const lease = this.byId.get(id);
    if (lease === undefined || (this.checkpointer && lease.remainingTtlSeconds > 0))
      return undefined;
    if (!this.restart(lease)) return undefined;
    this.renewals++;
    return lease.ttlSeconds;
  }

  /**
   * Restarts the TTL for a renewal whose response must wait, so that the wait does not count
   * against the lease. It promises nothing to the client, so a deposed leader may call it too.
   */
  noteRenewal(id: LeaseId): void {
    const lease = this.byId.get(id);
    if (lease !== undefined) this.restart(lease);
  }

  hasExpired(lease: Lease): boolean {
    return lease.expiryMs <= this.nowMs;
  }

  lookup(id: LeaseId): Lease | undefined {
    return this.byId.get(id);
  }

  /** Lists all leases. On the primary, they are sorted by expiry. */
  leases(): Lease[] {
    const all = [...this.byId.values()];
    return this.isPrimary ? all.sort((a, b) => a.expiryMs - b.expiryMs) : all;
  }

  get leaseCount(): number {
    return this.byId.size;
  }

  get attachedKeyCount(): number {
    return this.byKey.size;
  }

  /**
   * Returns a lease's remaining TTL. Works only on the primary.
   * @throws EtcdError LeaseNotFound; LeaderChanged if this member is no longer the primary
   */
  timeToLive(id: LeaseId, withKeys: boolean): LeaseTimeLeft {
    const lease = this.mustFind(id);
    if (lease.expiryMs === FOREVER) throw new EtcdError('LeaderChanged');
    const ttl = Math.trunc((lease.expiryMs - this.nowMs) / 1000) + 0;
    return { ttl, grantedTtl: lease.ttlSeconds, keys: withKeys ? lease.sortedKeys() : [] };
  }

  /** Moves a key to a lease, or to NO_LEASE. @throws EtcdError LeaseNotFound */
  attach(id: LeaseId, key: string): void {
    const to = id === NO_LEASE ? undefined : this.mustFind(id);
    // Looking up a string in a Map makes V8 intern it.
    const from = this.byKey.size === 0 ? undefined : this.byKey.get(key);
    if (from === to) return;
    from?.detach(key);
    to?.attach(key);
    if (to === undefined) this.byKey.delete(key);
    else this.byKey.set(key, to);
  }

  /** Returns the key's lease, or NO_LEASE. */
  leaseOf(key: string): LeaseId {
    if (this.byKey.size === 0) return NO_LEASE;
    return this.byKey.get(key)?.id ?? NO_LEASE;
  }

  /**
   * Call on becoming the leader. Restarts every lease's TTL, extended by `extendMs` (an election
   * timeout).
   */
  promote(extendMs: number): void {
    this.demote();
    this.countdown = new Countdown(this.byId, this.nowMs + extendMs);
  }

  /** Call on losing leadership. Leases no longer expire on this member. */
  demote(): void {
    this.countdown?.end();
    this.countdown = undefined;
  }

  /** The next leases for the leader to revoke. */
  expired(): LeaseId[] {
    return this.countdown?.expired(this.nowMs) ?? [];
  }

  /**
   * Applies a checkpoint. The remaining TTL takes effect at the next promotion. Unknown leases are
   * ignored.
   */
  checkpoint(id: LeaseId, remainingTtlSeconds: number): void {
    const lease = this.byId.get(id);
    if (lease === undefined) return;
    lease.remainingTtlSeconds = remainingTtlSeconds;
    if (this.options.persistCheckpoints?.() !== false) storeLease(this.backend, lease);
  }

  /** The next checkpoints for the leader to propose, if they are enabled. */
  dueCheckpoints(): LeaseCheckpoint[] {
    const { checkpointIntervalMs = CHECKPOINT_INTERVAL_MS } = this.options;
    if (this.checkpointer === undefined) return [];
    return this.countdown?.dueCheckpoints(this.nowMs, checkpointIntervalMs) ?? [];
  }

  /** @throws EtcdError LeaseNotFound */
  mustFind(id: LeaseId): Lease {
    const lease = this.byId.get(id);
    if (lease === undefined) throw new EtcdError('LeaseNotFound');
    return lease;
  }

  private get nowMs(): number {
    return this.options.clock.monotonicMs();
  }

  /** An expired lease is never restarted, because its revocation may already be in the log. */
  private restart(lease: Lease): boolean {
    const { countdown, nowMs } = this;
    if (countdown === undefined || lease.expiryMs <= nowMs) return false;
    countdown.start(lease, nowMs);
    assert(lease.expiryMs >= nowMs + lease.durationMs, 'a renewed lease has its whole TTL left');
    return true;
  }

  /** Waits for the entry that decides the renewal: a cleared checkpoint, or the revocation. */
  private async renewLater(lease: Lease, countdown: Countdown): Promise<number> {
    const { id } = lease;
    if (this.restart(lease)) await this.checkpointer?.([{ id, remainingTtl: 0 }]);
    else {
      this.options.logger.debug('renewal of an expired lease is waiting for its revocation', {
        leaseId: formatId(id),
      });
      await countdown.untilDropped(lease);
    }
    if (this.countdown !== countdown) throw new NotPrimaryError();
    if (this.byId.get(id) !== lease) throw new EtcdError('LeaseNotFound');
    return this.renew(id);
  }
}
