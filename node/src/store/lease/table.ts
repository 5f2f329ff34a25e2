// The replicated part of leases: which exist, and which keys they hold. Only log entries change it,
// and it has no notion of time, so it is the same on every member and in a replay.
import { assert } from '../../foundation/base/assert.ts';
import { EtcdError } from '../../foundation/base/errors.ts';
import { NO_LEASE, type LeaseId } from '../../foundation/base/ids.ts';
import { LargeMap } from '../../foundation/base/large-collections.ts';
import { Lease } from './lease.ts';
import { loadLeases, removeLease, storeLease, type LeaseBackend } from './lease-bucket.ts';

export const MAX_LEASE_TTL_SECONDS = 9_000_000_000;

export interface LeaseTableOptions {
  /** Shorter TTLs are raised to this. */
  readonly minTtlSeconds: number;
  /** Whether checkpoints are written to the backend, which they are from cluster version 3.6. */
  readonly persistCheckpoints?: () => boolean;
}

export interface LeaseObserver {
  added(lease: Lease): void;
  /** @param keys the keys that were deleted with it, in byte order */
  removed(lease: Lease, keys: readonly string[]): void;
}

export class LeaseTable {
  observer: LeaseObserver | undefined = undefined;
  private backend: LeaseBackend;
  private readonly options: LeaseTableOptions;
  private readonly byId = new LargeMap<LeaseId, Lease>();
  private readonly byKey = new LargeMap<string, Lease>();

  constructor(backend: LeaseBackend, options: LeaseTableOptions) {
    this.backend = backend;
    this.options = options;
    this.load(backend);
  }

  get leaseCount(): number {
    return this.byId.size;
  }

  get attachedKeyCount(): number {
    return this.byKey.size;
  }

  values(): Iterable<Lease> {
    return this.byId.values();
  }

  lookup(id: LeaseId): Lease | undefined {
    return this.byId.get(id);
  }

  /** @throws EtcdError LeaseNotFound */
  mustFind(id: LeaseId): Lease {
    const lease = this.byId.get(id);
    if (lease === undefined) throw new EtcdError('LeaseNotFound');
    return lease;
  }

  /** Returns the key's lease, or NO_LEASE. */
  leaseOf(key: string): LeaseId {
    return this.holderOf(key)?.id ?? NO_LEASE;
  }

  /** Replaces all leases with those in `backend`. mvcc attaches their keys when it opens. */
  load(backend: LeaseBackend): void {
    this.backend = backend;
    this.byId.clear();
    this.byKey.clear();
    loadLeases(backend, ({ id, ttl, remainingTtl, retired }) => {
      this.insert(id, ttl, remainingTtl).isRetired = retired;
    });
  }

  /** @throws EtcdError LeaseTTLTooLarge, LeaseExist, or LeaseNotFound for ID 0 */
  grant(id: LeaseId, ttlSeconds: number): Lease {
    if (id === NO_LEASE) throw new EtcdError('LeaseNotFound');
    if (ttlSeconds > MAX_LEASE_TTL_SECONDS) throw new EtcdError('LeaseTTLTooLarge');
    if (this.byId.has(id)) throw new EtcdError('LeaseExist');
    const lease = this.insert(id, ttlSeconds, 0);
    storeLease(this.backend, lease);
    this.observer?.added(lease);
    return lease;
  }

  /** The last step of a revocation, after the lease's keys have been deleted. */
  remove(lease: Lease, deletedKeys: readonly string[]): void {
    assert(lease.keyCount === 0, 'a revocation deletes all keys of its lease');
    this.byId.delete(lease.id);
    removeLease(this.backend, lease.id);
    this.observer?.removed(lease, deletedKeys);
  }

  /**
   * Moves a key to a lease, or to NO_LEASE.
   * @throws EtcdError LeaseNotFound
   */
  attach(id: LeaseId, key: string): void {
    const to = id === NO_LEASE ? undefined : this.mustFind(id);
    const from = this.holderOf(key);
    if (from === to) return;
    from?.detach(key);
    to?.attach(key);
    if (to === undefined) this.byKey.delete(key);
    else this.byKey.set(key, to);
  }

  /** Sets the TTL that the next leader starts from. A revocation may have come first. */
  checkpoint(id: LeaseId, remainingTtlSeconds: number): void {
    const lease = this.byId.get(id);
    if (lease === undefined) return;
    lease.remainingTtlSeconds = remainingTtlSeconds;
    if (this.options.persistCheckpoints?.() !== false) storeLease(this.backend, lease);
  }

  private insert(id: LeaseId, ttlSeconds: number, remainingTtlSeconds: number): Lease {
    const { minTtlSeconds } = this.options;
    const lease = new Lease(id, Math.max(ttlSeconds, minTtlSeconds), remainingTtlSeconds);
    this.byId.set(id, lease);
    return lease;
  }

  private holderOf(key: string): Lease | undefined {
    // Looking up a string in a Map makes V8 intern it.
    return this.byKey.size === 0 ? undefined : this.byKey.get(key);
  }
}
