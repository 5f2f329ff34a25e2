// Renews all leases over one stream, which is reopened on any available member.
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { asError } from '../base/index.ts';
import { GrpcStatus, StatusError } from '../base/errors.ts';
import {
  LeaseKeepAliveRequest,
  LeaseService,
  type LeaseKeepAliveResponse,
} from '../wire/gen/rpc.ts';
import { abandonStream } from './channel.ts';
import { toClientError } from './errors.ts';
import type { Endpoint } from './endpoints.ts';
import type { Responder } from './planned-move.ts';
import { backoffMs, isTokenError, mayReopen, pause } from './retry.ts';
import type { Transport } from './transport.ts';

/** A lease that is being renewed. Times are on the performance.now() clock. */
export interface KeptLease {
  readonly id: bigint;
  /** In seconds, from the latest response. */
  ttl: number;
  nextSendMs: number;
  /**
   * The earliest time at which the lease can expire: one TTL after the last confirmed renewal was
   * sent.
   */
  deadlineMs: number;
  /** When the pending request was sent. */
  askedMs: number | undefined;
  onRenewed(by: Responder): void;
  /**
   * `gone`: the lease does not exist. `late`: no response arrived before the deadline. Otherwise,
   * the stream's error.
   */
  onLost(reason: 'gone' | 'late' | Error): void;
}

type Call = ClientDuplexStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>;

const MAX_RESPONSE_MS = 5_000;
const MIN_RESPONSE_MS = 500;
/** A TTL can exceed the maximum timer delay. */
const MAX_SLEEP_MS = 3_600_000;

export class KeepAliver {
  readonly #transport: Transport;
  readonly #stop = new AbortController();
  readonly #leases = new Map<bigint, KeptLease>();
  /** One timer per lease, so that no event has to visit the others. */
  readonly #timers = new Map<bigint, NodeJS.Timeout>();
  #call: Call | undefined;
  #endpoint: Endpoint | undefined;
  #connecting = false;
  #failures = 0;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  add(lease: KeptLease): void {
    const { signal } = this.#stop;
    if (signal.aborted) return lease.onLost(signal.reason as Error); // set by `close`
    this.#leases.set(lease.id, lease);
    this.#advance(lease);
  }

  has(id: bigint): boolean {
    return this.#leases.has(id);
  }

  remove(id: bigint): void {
    clearTimeout(this.#timers.get(id));
    this.#timers.delete(id);
    if (this.#leases.delete(id) && this.#leases.size === 0) this.#dropCall();
  }

  /** Stops renewing and reports every lease as lost. */
  close(): void {
    const reason = new StatusError(GrpcStatus.Canceled, 'the client is closed');
    const leases = [...this.#leases.values()];
    this.#stop.abort(reason);
    for (const { id } of leases) this.remove(id);
    for (const lease of leases) lease.onLost(reason);
  }

  /** Renews the lease if that is due, or drops it if it is overdue, and schedules the next look. */
  #advance(lease: KeptLease): void {
    if (this.#leases.get(lease.id) !== lease) return; // a listener has removed it
    const nowMs = performance.now();
    if (lease.deadlineMs <= nowMs) return this.#lose(lease, 'late');
    if (dueMs(lease) <= nowMs) {
      if (lease.askedMs === undefined) this.#send(lease, nowMs);
      else this.#stuck();
    }
    if (this.#call === undefined) void this.#connect();
    // Without a stream nothing can be sent, and opening one advances every lease.
    const wakeMs = Math.min(lease.deadlineMs, this.#call ? dueMs(lease) : Infinity);
    const sleepMs = Math.min(Math.max(Math.ceil(wakeMs - nowMs), 1), MAX_SLEEP_MS);
    clearTimeout(this.#timers.get(lease.id));
    this.#timers.set(
      lease.id,
      setTimeout(() => this.#advance(lease), sleepMs),
    );
  }

  #send(lease: KeptLease, nowMs: number): void {
    if (this.#call === undefined) return;
    lease.askedMs = nowMs;
    this.#call.write(LeaseKeepAliveRequest.create({ id: lease.id }));
  }

  async #connect(): Promise<void> {
    if (this.#connecting) return;
    this.#connecting = true;
    const { signal } = this.#stop;
    try {
      if (this.#failures > 0) await pause(backoffMs(this.#failures), signal);
      const { call, endpoint } = await this.#transport.openStream(
        LeaseService.leaseKeepAlive,
        signal,
      );
      this.#call = call;
      this.#endpoint = endpoint;
      call.on('data', (response: LeaseKeepAliveResponse) => {
        if (this.#call === call) this.#receive(response);
      });
      call.on('error', (error) => this.#lost(call, toClientError(error)));
      call.on('end', () => {
        this.#lost(call, new StatusError(GrpcStatus.Unavailable, 'the server ended the stream'));
      });
    } catch (error) {
      this.#failed(error);
    } finally {
      this.#connecting = false;
    }
    if (this.#leases.size === 0) this.#dropCall();
    for (const lease of [...this.#leases.values()]) this.#advance(lease);
  }

  #receive(response: LeaseKeepAliveResponse): void {
    this.#failures = 0;
    const lease = this.#leases.get(response.id);
    if (lease?.askedMs === undefined) return;
    if (response.ttl <= 0) {
      return this.#lose(lease, 'gone');
    }
    lease.ttl = response.ttl;
    lease.deadlineMs = lease.askedMs + response.ttl * 1000;
    lease.nextSendMs = lease.askedMs + (response.ttl * 1000) / 3;
    lease.askedMs = undefined;
    lease.onRenewed({ clusterId: response.header?.clusterId ?? 0n, endpoint: this.#endpoint?.url });
    this.#advance(lease);
  }

  #lose(lease: KeptLease, reason: 'gone' | 'late' | Error): void {
    this.remove(lease.id);
    lease.onLost(reason);
  }

  /** The member is not responding, so try another. */
  #stuck(): void {
    const call = this.#call;
    const error = new StatusError(GrpcStatus.Unavailable, 'a lease was not renewed in time');
    if (call !== undefined) this.#lost(call, error);
  }

  #lost(call: Call, error: unknown): void {
    if (this.#call !== call) return;
    if (this.#endpoint) this.#transport.pool.avoid(this.#endpoint);
    this.#dropCall();
    this.#failed(error);
    if (this.#leases.size > 0) void this.#connect();
  }

  #failed(error: unknown): void {
    if (this.#stop.signal.aborted) return;
    this.#failures++;
    if (isTokenError(error) && this.#transport.refreshToken(this.#endpoint)) return;
    if (mayReopen(error, this.#transport.pool.size)) return;
    const reason = asError(error);
    for (const lease of [...this.#leases.values()]) this.#lose(lease, reason);
  }

  #dropCall(): void {
    const call = this.#call;
    this.#call = undefined;
    for (const lease of this.#leases.values()) lease.askedMs = undefined;
    if (call !== undefined) abandonStream(call);
  }
}

/** When to send the next renewal, or to stop waiting for the pending one. */
const dueMs = (lease: KeptLease): number =>
  lease.askedMs === undefined ? lease.nextSendMs : lease.askedMs + responseMs(lease);

/** The renewal timeout, which leaves enough time to try another member. */
function responseMs(lease: KeptLease): number {
  return Math.min(Math.max((lease.ttl * 1000) / 4, MIN_RESPONSE_MS), MAX_RESPONSE_MS);
}
