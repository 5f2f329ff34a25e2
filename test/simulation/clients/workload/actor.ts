// State common to all generated clients: a network address, a random stream, a current member and
// their observations. Clients share only the SharedView.
import { GrpcStatus, type LeaseId } from '../../../../node/src/foundation/base/index.ts';
import type { Method } from '../../../../node/src/foundation/wire/index.ts';
import type { ResponseHeader } from '../../../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../../world/random.ts';
import { CallError } from '../call-error.ts';
import type { CallOptions, SimClient } from '../client.ts';
import type { ClientScheduler, ServingCluster } from '../ports.ts';
import type { Recorder } from '../recorder.ts';
import { KeySpace, Values } from './key-space.ts';

/** Most requests use the server's timeout, but some have short deadlines. */
const TIMEOUTS_MS = [500, 1_500, 4_000, 8_000, 8_000, 8_000] as const;

/** One call in this many is aborted by closing the connection shortly after it starts. */
const HANG_UP_ONE_IN = 150;
const HANG_UP_WITHIN_MS = 40;

/** What the clients of a run share. */
export interface SharedView {
  /** The highest revision that any client has seen. */
  revision: number;
  /** The oldest readable revision. */
  compactRevision: number;
  /** Active leases, newest last. Other clients may attach keys to them. */
  readonly leases: LeaseId[];
  isStopped: boolean;
  /** Counts disaster recoveries, which may undo earlier grants. */
  era: number;
  /** Watchers that had not caught up long after the clients stopped. */
  readonly stragglers: string[];
}

export interface ActorParts {
  readonly client: SimClient;
  readonly cluster: ServingCluster;
  readonly scheduler: ClientScheduler;
  readonly recorder: Recorder;
  readonly random: SimRandom;
  readonly keys: KeySpace;
  readonly shared: SharedView;
  /** Average time between operations. */
  readonly pauseMs: number;
  /** Reports a violation that the client detected. */
  readonly report: (check: string, text: string) => void;
}

export class Actor {
  readonly name: string;
  readonly random: SimRandom;
  readonly keys: KeySpace;
  readonly values: Values;
  readonly shared: SharedView;
  readonly client: SimClient;
  readonly recorder: Recorder;
  readonly scheduler: ClientScheduler;
  readonly report: (check: string, text: string) => void;
  /** The member that the client currently uses. */
  host: string;
  private readonly cluster: ServingCluster;
  /** The average time between operations. */
  pauseMs: number;

  constructor(parts: ActorParts) {
    const { client, random, keys, shared, recorder, scheduler, cluster, pauseMs } = parts;
    this.name = client.name;
    this.client = client;
    this.random = random;
    this.keys = keys;
    this.shared = shared;
    this.recorder = recorder;
    this.scheduler = scheduler;
    this.cluster = cluster;
    this.pauseMs = pauseMs;
    this.report = parts.report;
    this.values = new Values(client.name);
    this.host = this.anyHost();
  }

  get isStopped(): boolean {
    return this.shared.isStopped;
  }

  /** Makes and records one call. Switches to another member after a member-specific error. */
  async ask<Req, Res>(
    method: Method<Req, Res>,
    request: Partial<Req>,
    options: CallOptions = {},
  ): Promise<Res | CallError> {
    this.mayHangUp();
    const call = this.recorder.call(this.client, this.host, method, request, this.options(options));
    return this.settled(call);
  }

  /** Like `ask`, for a server-streaming call. */
  async askStream<Req, Res>(
    method: Method<Req, Res>,
    request: Partial<Req>,
    options: CallOptions = {},
  ): Promise<Res[] | CallError> {
    const { recorder, client, host } = this;
    this.mayHangUp();
    return this.settled(recorder.collect(client, host, method, request, this.options(options)));
  }

  /** Repeats an action, with pauses, until the clients are stopped. */
  async repeat(act: () => Promise<unknown>, pauseMs?: number): Promise<void> {
    while (!this.isStopped) {
      await act();
      await this.pause(pauseMs);
    }
  }

  /** On average `averageMs`. */
  pause(averageMs = this.pauseMs): Promise<void> {
    const delayMs = this.random.fraction() * 2 * averageMs;
    return new Promise((resolve) => void this.scheduler.after(delayMs, resolve));
  }

  /** Backoff before retrying on another member. */
  pauseAfterError(): Promise<void> {
    return this.pause(Math.max(200, this.pauseMs));
  }

  switchHost(): void {
    this.host = this.anyHost();
  }

  sawRevision(revision: number): void {
    if (revision > this.shared.revision) this.shared.revision = revision;
  }

  /** A past revision that is usually still readable, and sometimes the oldest readable one. */
  oldRevision(): number {
    if (this.random.chance(0.1)) return Math.max(1, this.shared.compactRevision);
    return Math.max(
      1,
      this.shared.revision - this.random.below(this.random.chance(0.9) ? 30 : 400),
    );
  }

  /** Usually a running member, but sometimes one that is down. */
  private anyHost(): string {
    const { hosts } = this.cluster;
    const running = hosts.filter(({ process }) => process !== undefined);
    const choice = running.length > 0 && this.random.chance(0.9) ? running : hosts;
    return this.random.pick(choice).name;
  }

  private options({ timeoutMs, headers }: CallOptions): CallOptions {
    const withLeader = this.random.chance(0.1) ? { hasleader: 'true' } : undefined;
    const chosen = headers ?? withLeader;
    return {
      timeoutMs: timeoutMs ?? this.random.pick(TIMEOUTS_MS),
      ...(chosen === undefined ? {} : { headers: chosen }),
    };
  }

  /** Simulates a client crash, which leaves its request's outcome unknown. */
  private mayHangUp(): void {
    if (this.isStopped || !this.random.onceIn(HANG_UP_ONE_IN)) return;
    const delayMs = this.random.fraction() * HANG_UP_WITHIN_MS;
    this.scheduler.after(delayMs, () => this.client.close());
  }

  private async settled<Res>(call: Promise<Res>): Promise<Res | CallError> {
    try {
      const response = await call;
      this.sawRevision(revisionOf(response));
      if (this.random.chance(0.02)) this.switchHost();
      return response;
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (isOfMember(error)) {
        this.switchHost();
        await this.pauseAfterError();
      }
      return error;
    }
  }
}

/** 0 when the response has none. */
function revisionOf(response: unknown): number {
  if (typeof response !== 'object' || response === null || !('header' in response)) return 0;
  // Every response's header is of this type.
  const header = response.header as ResponseHeader | undefined;
  return header?.revision ?? 0;
}

/** Whether the error is specific to this member, so that another may succeed. */
function isOfMember(error: CallError): boolean {
  return error.outcome !== 'answered' || error.code === GrpcStatus.Unavailable;
}
