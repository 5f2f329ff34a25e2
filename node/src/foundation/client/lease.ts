// Leases, which delete their keys when they expire.
import { EventEmitter } from 'node:events';
import { randomBytes } from 'node:crypto';
import { isEtcdError } from '../base/errors.ts';
import { LeaseService } from '../wire/gen/rpc.ts';
import { check, checkOptions } from './arguments.ts';
import { LeaseLostError } from './errors.ts';
import { KeepAliver, type KeptLease } from './keep-alive.ts';
import type { CallOptions } from './options.ts';
import { hasMovedTo, type Responder } from './planned-move.ts';
import { newAttempts } from './refusals.ts';
import { leaseIdOf, type LeaseRef } from './requests.ts';
import { headerOf, type Header } from './results.ts';
import { renewOnce, renewSeparately, type Confirmed } from './single-renewal.ts';
import type { Caller, Transport } from './transport.ts';

export interface GrantResult {
  readonly id: bigint;
  /** In seconds. The server may grant more than was requested. */
  readonly ttl: number;
}

export interface TimeToLiveResult {
  readonly header: Header;
  /** Remaining seconds, or −1 if the lease does not exist. */
  readonly ttl: number;
  /** The granted TTL in seconds. */
  readonly grantedTtl: number;
  /** The attached keys, if requested. */
  readonly keys: Uint8Array[];
}

const LOST = {
  gone: 'it has expired or was revoked, or the cluster was restored',
  late: 'no renewal was confirmed for its whole TTL',
  denied: 'permission denied: for its whole TTL, the user could not write one of its keys',
  restored: 'the cluster was restored from a backup',
} as const;

interface LeaseEvents {
  /** The server confirmed a renewal. The argument is the TTL in seconds. */
  renewed: [ttl: number];
  /** The lease has expired, or may have, and is no longer renewed. */
  lost: [error: LeaseLostError];
}

/**
 * A lease that the client keeps alive until `revoke`, `release` or the `lost` event.
 * @example await using lease = await client.leases.hold(10); // revoked at the end of the block
 */
export class Lease extends EventEmitter<LeaseEvents> implements AsyncDisposable {
  readonly id: bigint;
  /** Aborted when the lease is lost or released, with the error as the reason. */
  readonly signal: AbortSignal;
  readonly #client: LeaseClient;
  readonly #abort = new AbortController();
  readonly #kept: KeptLease;
  readonly #transport: Transport;
  #clusterId: bigint;
  #endsAtRestore = false;
  /** Whether a renewal was denied since the last one that succeeded. */
  #isDenied = false;

  /** @internal */
  constructor(client: LeaseClient, keeper: KeepAliver, confirmed: Confirmed, transport: Transport) {
    super();
    const { id, ttl, endsMs } = confirmed;
    this.#clusterId = confirmed.clusterId;
    this.id = id;
    this.signal = this.#abort.signal;
    this.#client = client;
    this.#transport = transport;
    this.#kept = {
      id,
      ttl,
      nextSendMs: endsMs - (ttl * 1000 * 2) / 3,
      deadlineMs: endsMs,
      askedMs: undefined,
      onRenewed: (by) => this.#renewed(by),
      onLost: (reason) => {
        // After a restore, the keys of a lease that cannot be renewed would block others for a TTL.
        if (reason === 'gone' && this.#endsAtRestore) client.revoke(id).catch(() => undefined);
        if (typeof reason === 'string')
          return this.#lose(LOST[reason === 'late' && this.#isDenied ? 'denied' : reason]);
        if (!isEtcdError(reason, 'PermissionDenied')) return this.#lose(reason.message);
        this.#isDenied = true;
        void renewSeparately(transport, keeper, this.#kept, this.signal);
      },
    };
    keeper.add(this.#kept);
  }

  /**
   * @internal Makes the lease end when it is renewed by a cluster other than the one that granted
   * it, unless that is its successor in a planned move.
   */
  endAtRestore(): void {
    this.#endsAtRestore = true;
  }

  #renewed(by: Responder): void {
    this.#isDenied = false;
    const isOther =
      by.clusterId !== this.#clusterId && by.clusterId !== 0n && this.#clusterId !== 0n;
    if (isOther && this.#endsAtRestore) void this.#changeCluster(by);
    else this.emit('renewed', this.#kept.ttl);
  }

  async #changeCluster(by: Responder): Promise<void> {
    const { signal } = this;
    // The holder learns of a restore within its TTL.
    const options = { signal, timeoutMs: (this.#kept.ttl * 1000) / 3 };
    const hasMoved = await hasMovedTo(by, this.#clusterId, this.#transport, options);
    if (signal.aborted) return;
    if (hasMoved) {
      this.#clusterId = by.clusterId;
      return void this.emit('renewed', this.#kept.ttl);
    }
    this.#client.release(this.id);
    // This renewal has restarted the TTL, for which the restored keys would block other sessions.
    this.#client.revoke(this.id).catch(() => undefined);
    this.#lose(LOST.restored);
  }

  #lose(reason: string): void {
    const error = new LeaseLostError(this.id, reason);
    this.#abort.abort(error);
    this.emit('lost', error);
  }

  /** The TTL in seconds from the latest grant or renewal. */
  get ttl(): number {
    return this.#kept.ttl;
  }

  /** Revokes the lease and deletes its keys immediately. */
  async revoke(options: CallOptions = {}): Promise<void> {
    this.release();
    await this.#client.revoke(this.id, options);
  }

  /** Stops renewing the lease. It expires unless another client renews it. */
  release(): void {
    this.#client.release(this.id);
    this.#abort.abort(new LeaseLostError(this.id, 'it was released'));
  }

  /** Revokes the lease, unless it was already lost or released. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.signal.aborted) return;
    await this.revoke().catch(unlessExpired);
  }
}

/** For a revocation whose lease may have expired before the client noticed. */
export function unlessExpired(error: unknown): void {
  if (!isEtcdError(error, 'LeaseNotFound')) throw error;
}

/** The Lease service. */
export class LeaseClient {
  readonly #transport: Transport;
  readonly #keeper: KeepAliver;
  readonly #calls: Caller;

  /** @internal */
  constructor(transport: Transport, keeper = new KeepAliver(transport), calls: Caller = transport) {
    this.#transport = transport;
    this.#keeper = keeper;
    this.#calls = calls;
  }

  /**
   * Grants a lease of `ttlSeconds` without keeping it alive. If `id` is omitted, the client picks a
   * random one, which makes it safe to retry after a lost response.
   * @throws EtcdError LeaseExist, LeaseTTLTooLarge, NoSpace
   */
  async grant(
    ttlSeconds: number,
    options: CallOptions & { readonly id?: bigint } = {},
  ): Promise<GrantResult> {
    const { id, ttl } = await this.#grant(ttlSeconds, options);
    return { id, ttl };
  }

  async #grant(
    ttlSeconds: number,
    options: CallOptions & { readonly id?: bigint },
  ): Promise<Confirmed> {
    checkOptions(options);
    check({ ttlSeconds, id: options.id ?? 0n });
    const chosen = (options.id ?? 0n) !== 0n;
    const id = chosen ? options.id! : randomId();
    const request = { ttl: ttlSeconds, id };
    const attempts = newAttempts();
    const retry = chosen ? 'once' : 'repeatable';
    try {
      const call = { ...options, retry, attempts } as const;
      const { id, ttl, header } = await this.#transport.unary(
        LeaseService.leaseGrant,
        request,
        call,
      );
      const { clusterId } = headerOf(header);
      return { id, ttl, endsMs: attempts.sentMs + ttl * 1000, clusterId };
    } catch (error) {
      // An earlier attempt succeeded, but its response was lost.
      if (chosen || !attempts.mayHaveRun || !isEtcdError(error, 'LeaseExist')) throw error;
      const askedMs = performance.now();
      const { ttl, grantedTtl, header } = await this.timeToLive(id, options);
      return { id, ttl: grantedTtl, endsMs: askedMs + ttl * 1000, clusterId: header.clusterId };
    }
  }

  /** Grants a lease and keeps it alive across reconnects and leader changes. */
  async hold(
    ttlSeconds: number,
    options: CallOptions & { readonly id?: bigint } = {},
  ): Promise<Lease> {
    return new Lease(this, this.#keeper, await this.#grant(ttlSeconds, options), this.#transport);
  }

  /**
   * Keeps an existing lease alive.
   * @throws EtcdError LeaseNotFound, or Error if this client is already keeping it alive
   */
  async adopt(lease: LeaseRef, options: CallOptions = {}): Promise<Lease> {
    const id = leaseIdOf(lease);
    if (this.#keeper.has(id))
      throw new Error(`lease ${id.toString(16)} is already being kept alive`);
    const confirmed = await renewOnce(this.#transport, id, options);
    return new Lease(this, this.#keeper, confirmed, this.#transport);
  }

  /**
   * Renews a lease once.
   * @returns the new TTL in seconds
   * @throws EtcdError LeaseNotFound
   */
  async keepAliveOnce(lease: LeaseRef, options: CallOptions = {}): Promise<number> {
    return (await renewOnce(this.#transport, leaseIdOf(lease), options)).ttl;
  }

  /**
   * Revokes a lease and deletes its keys.
   * @throws EtcdError LeaseNotFound
   */
  async revoke(lease: LeaseRef, options: CallOptions = {}): Promise<void> {
    const attempts = newAttempts();
    const call = { ...options, retry: 'repeatable', attempts } as const;
    try {
      await this.#transport.unary(LeaseService.leaseRevoke, { id: leaseIdOf(lease) }, call);
    } catch (error) {
      // An earlier attempt succeeded, but its response was lost.
      if (!attempts.mayHaveRun || !isEtcdError(error, 'LeaseNotFound')) throw error;
    }
  }

  /** Returns a lease's remaining TTL and, with `keys`, its attached keys. */
  async timeToLive(
    lease: LeaseRef,
    options: CallOptions & { readonly keys?: boolean } = {},
  ): Promise<TimeToLiveResult> {
    checkOptions(options);
    const keys = options.keys ?? false;
    const request = { id: leaseIdOf(lease), keys };
    const call = { ...options, retry: 'repeatable' } as const;
    const response = await this.#calls.unary(LeaseService.leaseTimeToLive, request, call);
    const { ttl, grantedTtl } = response;
    return { header: headerOf(response.header), ttl, grantedTtl, keys: response.keys };
  }

  /** Returns the IDs of all leases. */
  async list(options: CallOptions = {}): Promise<bigint[]> {
    const call = { ...options, retry: 'repeatable' } as const;
    const response = await this.#transport.unary(LeaseService.leaseLeases, {}, call);
    return response.leases.map((lease) => lease.id);
  }

  /** Stops renewing a lease from `hold` or `adopt`; see Lease.release. */
  release(lease: LeaseRef): void {
    // Clean-up code passes a lease that it may never have acquired.
    if (lease) this.#keeper.remove(leaseIdOf(lease));
  }

  /** @internal Called by the client's `close`. */
  close(): void {
    this.#keeper.close();
  }
}

/** Positive because etcd's IDs are int64, and nonzero because 0 lets the server choose. */
function randomId(): bigint {
  return (randomBytes(8).readBigUInt64BE() >> 1n) | 1n;
}
