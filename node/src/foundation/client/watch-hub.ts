// Multiplexes all of a client's watches on one stream. If it breaks, each watch is recreated on a
// new stream, starting after the last revision that it received.
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { GrpcStatus, StatusError } from '../base/errors.ts';
import {
  WatchCancelRequest,
  WatchProgressRequest,
  WatchRequest,
  WatchService,
  type WatchResponse as WireResponse,
} from '../wire/gen/rpc.ts';
import { checkOptions } from './arguments.ts';
import { abandonStream } from './channel.ts';
import type { Endpoint } from './endpoints.ts';
import { errorFromCancelReason, toClientError, WatchCompactedError } from './errors.ts';
import { SELECTORS, type Bytes } from './keys.ts';
import type { Namespace } from './namespace.ts';
import { backoffMs, isOutOfStreamIds, isTokenError, mayReopen, pause } from './retry.ts';
import type { Transport } from './transport.ts';
import { Watch, type WatchListener, type WatchOptions } from './watch.ts';
import { Watcher } from './watcher.ts';
import { deadlineExceeded, MAX_TIMER_MS, onAbort } from './abort.ts';
import { isTlsReason } from './connect-reason.ts';

const NO_WATCH = -1n;
const MAX_TOKEN_REFRESHES = 3;
const OPTIONS = [
  ...SELECTORS,
  'startRevision',
  'prevKv',
  'noPut',
  'noDelete',
  'progressNotify',
  'fragment',
  'maxBufferedEvents',
];

type Call = ClientDuplexStream<WatchRequest, WireResponse>;

export class WatchHub {
  readonly #transport: Transport;
  readonly #stop = new AbortController();
  /** All live watchers, including parked ones. */
  readonly #watchers = new Set<Watcher>();
  /** Watchers that the server has confirmed on this stream. */
  readonly #byId = new Map<bigint, Watcher>();
  /** Watchers awaiting confirmation on this stream. The server responds in this order. */
  readonly #creating = new Set<Watcher>();
  /**
   * An iterator that follows `#creating` as it changes. It is never advanced past the end, which
   * would finish it.
   */
  readonly #nextCreated = this.#creating.values();
  #call: Call | undefined;
  #endpoint: Endpoint | undefined;
  #connecting = false;
  #failures = 0;
  #tokenRefreshes = 0;
  #progressWanted = false;
  #hasConnected = false;
  readonly #resumes: boolean;

  constructor(transport: Transport, { resumes = true } = {}) {
    this.#resumes = resumes;
    this.#transport = transport;
  }

  watch(key: Bytes, options: WatchOptions, listener?: WatchListener, namespace?: Namespace): Watch {
    checkOptions(options, OPTIONS);
    checkOptions({ listener }, ['listener']);
    options.signal?.throwIfAborted();
    const watcher = new Watcher(key, options, namespace);
    const control = {
      cancel: () => this.#remove(watcher, undefined),
      park: () => this.#park(watcher),
      unpark: () => this.#unpark(watcher),
    };
    const watch = new Watch(key, watcher.created, control, options, listener);
    watcher.sink = watch;
    watcher.onEnd = onAbort(options.signal, control.cancel);
    if (this.#stop.signal.aborted) {
      watcher.end(new StatusError(GrpcStatus.Canceled, 'the client is closed'));
      return watch;
    }
    this.#watchers.add(watcher);
    this.#start(watcher);
    // A timeout of 0 means that the watch has none.
    const timeoutMs = Number(options.timeoutMs) > 0 ? Number(options.timeoutMs) : undefined;
    if (timeoutMs !== undefined || !this.#hasConnected) this.#limit(watcher, timeoutMs);
    return watch;
  }

  /** Programs may start a watch before the members are up, so by default it waits for them. */
  #limit(watcher: Watcher, timeoutMs: number | undefined): void {
    const delayMs = timeoutMs ?? this.#transport.timeoutMs;
    if (!(delayMs <= MAX_TIMER_MS)) return;
    let isCreated = false;
    const expire = async (): Promise<void> => {
      const { pool } = this.#transport;
      const error =
        timeoutMs === undefined
          ? await pool.problem(isTlsReason)
          : ((await pool.problem()) ?? deadlineExceeded());
      if (error !== undefined && !isCreated) this.#remove(watcher, error);
    };
    const timer = setInterval(() => void expire(), delayMs);
    const stop = () => ((isCreated = true), clearInterval(timer));
    watcher.created.then(stop, stop);
  }

  /**
   * Requests a progress notification for each watch, which is sent once all watches have caught up.
   */
  requestProgress(): void {
    if (this.#call === undefined || this.#creating.size > 0) this.#progressWanted = true;
    else this.#sendProgress(this.#call);
  }

  /** Ends all watches without an error. */
  close(): void {
    this.#stop.abort(new StatusError(GrpcStatus.Canceled, 'the client is closed'));
    for (const watcher of [...this.#watchers]) this.#remove(watcher, undefined);
    this.#dropCall();
  }

  #start(watcher: Watcher): void {
    if (this.#call !== undefined) this.#create(this.#call, watcher);
    else void this.#connect();
  }

  #create(call: Call, watcher: Watcher): void {
    this.#creating.add(watcher);
    call.write(WatchRequest.create({ createRequest: watcher.createRequest() }));
  }

  async #connect(): Promise<void> {
    if (this.#connecting) return;
    this.#connecting = true;
    const { signal } = this.#stop;
    try {
      if (this.#failures > 1) await pause(backoffMs(this.#failures - 1), signal);
      const { call, endpoint } = await this.#transport.openStream(WatchService.watch, signal);
      this.#call = call;
      this.#endpoint = endpoint;
      this.#hasConnected = true;
      call.on('data', (response: WireResponse) => {
        if (this.#call === call) this.#receive(call, response);
      });
      call.on('error', (error) => {
        if (this.#call === call) this.#transport.pool.avoid(endpoint);
        this.#lost(call, toClientError(error));
      });
      call.on('end', () => {
        this.#lost(call, new StatusError(GrpcStatus.Unavailable, 'the server ended the stream'));
      });
      for (const watcher of this.#watchers) if (!watcher.isParked) this.#create(call, watcher);
      if (this.#creating.size === 0) this.#dropCall();
    } catch (error) {
      this.#failed(error);
    } finally {
      this.#connecting = false;
      if (this.#call === undefined && this.#hasWork()) void this.#connect();
    }
  }

  #hasWork(): boolean {
    if (this.#stop.signal.aborted) return false;
    for (const watcher of this.#watchers) if (!watcher.isParked) return true;
    return false;
  }

  #lost(call: Call, error: unknown): void {
    if (this.#call !== call) return;
    this.#dropCall();
    this.#failed(error);
    if (this.#hasWork()) void this.#connect();
  }

  /** Ends the watches if a new stream would fail in the same way. */
  #failed(error: unknown): void {
    if (this.#stop.signal.aborted) return;
    this.#failures++;
    if (isTokenError(error) && this.#mayRefreshToken()) return;
    if (isOutOfStreamIds(error)) return; // the stream never opened
    if (this.#resumes && mayReopen(error, this.#transport.pool.size)) return;
    for (const watcher of [...this.#watchers]) this.#remove(watcher, error);
  }

  #mayRefreshToken(): boolean {
    return (
      this.#tokenRefreshes++ < MAX_TOKEN_REFRESHES && this.#transport.refreshToken(this.#endpoint)
    );
  }

  #dropCall(): void {
    const call = this.#call;
    this.#call = undefined;
    this.#byId.clear();
    this.#creating.clear();
    for (const watcher of this.#watchers) watcher.disconnected();
    if (call !== undefined) abandonStream(call);
  }

  #receive(call: Call, response: WireResponse): void {
    if (response.created) return this.#confirmed(call, response);
    if (response.watchId === NO_WATCH) {
      for (const watcher of this.#byId.values()) watcher.progressed(response);
      return;
    }
    const watcher = this.#byId.get(response.watchId);
    if (watcher === undefined) return; // already canceled; this response was in flight
    if (response.canceled) {
      this.#byId.delete(response.watchId);
      this.#canceled(call, watcher, response);
    } else {
      watcher.received(response);
    }
  }

  #confirmed(call: Call, response: WireResponse): void {
    if (this.#creating.size === 0) return;
    const watcher = this.#nextCreated.next().value!;
    this.#creating.delete(watcher);
    if (response.canceled) return this.#canceled(call, watcher, response);
    this.#failures = 0;
    if (watcher.hasEnded || watcher.isParked) {
      this.#sendCancel(call, response.watchId);
    } else {
      this.#tokenRefreshes = 0;
      this.#byId.set(response.watchId, watcher);
      watcher.confirmed(response);
    }
    if (this.#progressWanted && this.#creating.size === 0) this.#sendProgress(call);
  }

  /** Handles a cancellation by the server. */
  #canceled(call: Call, watcher: Watcher, response: WireResponse): void {
    if (response.compactRevision > 0) {
      return this.#remove(watcher, new WatchCompactedError(response.compactRevision));
    }
    const reason = response.cancelReason || 'etcdserver: watch canceled';
    const error = errorFromCancelReason(reason);
    // The token is sent when the stream opens, so a new token needs a new stream.
    if (isTokenError(error) && this.#mayRefreshToken()) {
      this.#dropCall();
      void this.#connect();
      return;
    }
    if (this.#call === call) this.#remove(watcher, error);
  }

  #remove(watcher: Watcher, error: unknown): void {
    if (!this.#watchers.delete(watcher)) return;
    this.#leave(watcher);
    watcher.end(error);
    if (this.#watchers.size === 0) this.#dropCall();
  }

  #park(watcher: Watcher): void {
    watcher.isParked = true;
    this.#leave(watcher);
  }

  #unpark(watcher: Watcher): void {
    if (!this.#watchers.has(watcher)) return;
    watcher.isParked = false;
    // A pending create request is reused.
    if (!this.#creating.has(watcher)) this.#start(watcher);
  }

  /** Cancels the watch on the stream. If its creation is pending, it is canceled once confirmed. */
  #leave(watcher: Watcher): void {
    const { watchId } = watcher;
    if (watchId === undefined || !this.#byId.delete(watchId)) return;
    watcher.disconnected();
    if (this.#call !== undefined) this.#sendCancel(this.#call, watchId);
  }

  #sendCancel(call: Call, watchId: bigint): void {
    const cancelRequest = WatchCancelRequest.create({ watchId });
    call.write(WatchRequest.create({ cancelRequest }));
  }

  #sendProgress(call: Call): void {
    this.#progressWanted = false;
    call.write(WatchRequest.create({ progressRequest: WatchProgressRequest.create() }));
  }
}
