// One connection per endpoint, with round-robin selection.
import { Client as GrpcClient, connectivityState, credentials } from '@grpc/grpc-js';
import { GrpcStatus, StatusError } from '../base/errors.ts';
import { NameResolver } from '../platform/dns/resolver.ts';
import { check } from './arguments.ts';
import { Channel } from './channel.ts';
import { connectReason, type isTlsReason } from './connect-reason.ts';
import { parseEndpoint } from './endpoint-url.ts';
import { isServiceError } from './errors.ts';
import { resolvedBy } from './name-resolution.ts';
import { channelOptions, type ClientOptions } from './options.ts';
import { TlsContext } from './tls-credentials.ts';
import { unlessAborted } from './retry.ts';

/** After a failed call, an endpoint is skipped for this long if others are available. */
const AVOID_MS = 2_000;
/** Upper bound for one wait on a channel's state, so that an abandoned wait is released quickly. */
const WATCH_STATE_MS = 500;
const DEFAULT_CONNECT_TIMEOUT_MS = 3_000;

/** The connection to one member. */
export class Endpoint {
  readonly url: string;
  avoidUntilMs = 0;
  readonly #connectTimeoutMs: number;
  readonly #createClient: () => GrpcClient;
  /** Outlives the channels, so that the result of a slow lookup is available to the next one. */
  readonly #names = new NameResolver();
  /** The current channel, and exhausted ones that still have calls. */
  readonly #channels = new Set<Channel>();
  #channel: Channel;
  /** Shared by all waiting calls, because grpc-js searches a list to remove a watcher. */
  #watch: { readonly untilMs: number; readonly changed: Promise<void> } | undefined;
  /** When the connection was last ready, or when the current attempt started. */
  #triedSinceMs = Date.now();

  constructor(url: string, options: ClientOptions, tls: () => TlsContext) {
    const { target, host, isSecure, isSocket } = parseEndpoint(url, options.tls !== undefined);
    this.url = url;
    const security = isSecure ? tls().credentialsFor(host) : credentials.createInsecure();
    this.#connectTimeoutMs = options.connectTimeoutMs ?? DEFAULT_CONNECT_TIMEOUT_MS;
    const channel = isSocket
      ? { target: `unix:${target}`, options: {} }
      : resolvedBy(this.#names, target, options.proxyFor?.(target));
    this.#createClient = () =>
      new GrpcClient(channel.target, security, { ...channel.options, ...channelOptions(options) });
    this.#channel = this.#openChannel();
  }

  /** Replaced whenever a connection attempt times out, or the connection has no stream IDs left. */
  get channel(): Channel {
    return this.#channel;
  }

  /** Reading this also starts a connection attempt. */
  get isReady(): boolean {
    const nowMs = Date.now();
    if (this.#channel.grpc.getChannel().getConnectivityState(true) === connectivityState.READY) {
      this.#triedSinceMs = nowMs;
      return true;
    }
    if (nowMs - this.#triedSinceMs > this.#connectTimeoutMs) this.#restartAttempt();
    return false;
  }

  close(): void {
    for (const channel of this.#channels) channel.close();
    this.#names.close();
  }

  /**
   * grpc-js leaves TCP and TLS timeouts to the OS, which takes minutes if a firewall has dropped
   * the connection's state.
   */
  #restartAttempt(): void {
    this.#channel.close();
    this.#replaceChannel();
  }

  #replaceChannel(): void {
    this.#triedSinceMs = Date.now();
    this.#channel = this.#openChannel();
    this.#channel.grpc.getChannel().getConnectivityState(true);
  }

  #openChannel(): Channel {
    const channel: Channel = new Channel(this.#createClient(), {
      onExhausted: () => {
        // A channel that was closed has a successor already, or needs none.
        if (this.#channels.has(channel)) this.#replaceChannel();
      },
      onClosed: () => this.#channels.delete(channel),
    });
    this.#channels.add(channel);
    return channel;
  }

  /** Resolves when the connection state changes, or after a short timeout. */
  change(deadlineMs: number): Promise<void> {
    const nowMs = Date.now();
    const untilMs = Math.min(nowMs + Math.min(WATCH_STATE_MS, this.#connectTimeoutMs), deadlineMs);
    if (this.#watch !== undefined && this.#watch.untilMs <= untilMs) return this.#watch.changed;
    const channel = this.#channel.grpc.getChannel();
    const changed = new Promise<void>((resolve) => {
      channel.watchConnectivityState(channel.getConnectivityState(true), untilMs, () => resolve());
    }).finally(() => (this.#watch = undefined));
    this.#watch = { untilMs, changed };
    return changed;
  }

  /** Returns grpc-js's explanation of why there is no connection. */
  reason(): Promise<string> {
    const empty = Buffer.alloc(0);
    const same = (bytes: Buffer): Buffer => bytes;
    return new Promise((resolve) => {
      this.#channel.start((grpc) =>
        grpc.makeUnaryRequest(
          '/etcdserverpb.Maintenance/Status',
          ...([same, same, empty, { deadline: Date.now() + 100 }] as const),
          (error) => resolve(isServiceError(error) ? connectReason(error.details) : 'unknown'),
        ),
      );
    });
  }
}

/** A client's endpoints. Ready ones are used round-robin. */
export class EndpointPool {
  readonly #options: ClientOptions;
  readonly #others = new Map<string, Endpoint>();
  #endpoints: Endpoint[];
  #tls: TlsContext | undefined;
  #next: number;
  #closed = false;

  constructor(options: ClientOptions) {
    this.#options = options;
    if (options.endpoints.length === 0) throw new TypeError('a client needs an endpoint');
    this.#endpoints = options.endpoints.map(String).map((url) => this.#open(url));
    this.#next = Math.floor(Math.random() * this.#endpoints.length);
  }

  get size(): number {
    return this.#endpoints.length;
  }

  get urls(): string[] {
    return this.#endpoints.map((endpoint) => endpoint.url);
  }

  /**
   * Replaces the endpoints. Calls in flight on removed endpoints continue, and streams switch when
   * they end.
   */
  update(urls: readonly string[]): void {
    if (urls.length === 0) throw new TypeError('a client needs an endpoint');
    if (this.#closed) return;
    const before = new Map(this.#endpoints.map((endpoint) => [endpoint.url, endpoint]));
    this.#endpoints = urls.map(String).map((url) => before.get(url) ?? this.#open(url));
    for (const endpoint of before.values()) {
      if (!this.#endpoints.includes(endpoint)) endpoint.close();
    }
    this.#next = 0;
  }

  /** Returns the next ready endpoint, if any, and starts connecting the others. */
  readyNow(): Endpoint | undefined {
    const nowMs = Date.now();
    let fallback: Endpoint | undefined;
    for (let i = 0; i < this.#endpoints.length; i++) {
      const endpoint = this.#endpoints[(this.#next + i) % this.#endpoints.length];
      if (endpoint === undefined || !endpoint.isReady) continue;
      if (endpoint.avoidUntilMs > nowMs) {
        fallback ??= endpoint;
        continue;
      }
      this.#next = (this.#next + i + 1) % this.#endpoints.length;
      return endpoint;
    }
    return fallback;
  }

  /** Returns the endpoint if it is still one of the client's, and ready. */
  ifReady(endpoint: Endpoint | undefined): Endpoint | undefined {
    return this.#endpoints.find((one) => one === endpoint && !this.#closed && one.isReady);
  }

  /** Deprioritizes an endpoint after a failure that may be specific to its member. */
  avoid(endpoint: Endpoint): void {
    endpoint.avoidUntilMs = Date.now() + AVOID_MS;
  }

  /**
   * Waits for the next ready endpoint, or for the one at `url`.
   * @param deadlineMs on the Date.now() clock
   * @throws StatusError Unavailable at the deadline, or the signal's reason if it is aborted
   */
  async ready(deadlineMs: number, signal?: AbortSignal, url?: string): Promise<Endpoint> {
    const wanted = url === undefined ? undefined : this.#at(url);
    for (;;) {
      signal?.throwIfAborted();
      if (this.#closed) throw new StatusError(GrpcStatus.Canceled, 'the client is closed');
      const endpoint = wanted === undefined ? this.readyNow() : wanted.isReady && wanted;
      if (endpoint) return endpoint;
      const waited = wanted === undefined ? this.#endpoints : [wanted];
      if (Date.now() >= deadlineMs)
        throw unreachable(waited, await Promise.all(waited.map((one) => one.reason())));
      await unlessAborted(Promise.race(waited.map((one) => one.change(deadlineMs))), signal);
    }
  }

  /** Why no endpoint is ready, if that is so. */
  async problem(accepts?: typeof isTlsReason): Promise<StatusError | undefined> {
    const endpoints = this.#endpoints;
    if (this.#closed || endpoints.some(({ isReady }) => isReady)) return undefined;
    const reasons = await Promise.all(endpoints.map((endpoint) => endpoint.reason()));
    const accepted = endpoints.map(
      async ({ url }, index) => accepts?.(reasons[index]!, url) ?? true,
    );
    return (await Promise.all(accepted)).includes(true)
      ? unreachable(endpoints, reasons)
      : undefined;
  }

  close(): void {
    this.#closed = true;
    for (const endpoint of [...this.#endpoints, ...this.#others.values()]) endpoint.close();
  }

  #at(given: string | URL): Endpoint {
    check({ endpoint: given });
    const url = String(given);
    const known = this.#endpoints.find((endpoint) => endpoint.url === url) ?? this.#others.get(url);
    if (known !== undefined) return known;
    const endpoint = this.#open(url);
    this.#others.set(url, endpoint);
    return endpoint;
  }

  #open(url: string): Endpoint {
    return new Endpoint(
      url,
      this.#options,
      () => (this.#tls ??= new TlsContext(this.#options.tls ?? {})),
    );
  }
}

function unreachable(endpoints: readonly Endpoint[], found: readonly string[]): StatusError {
  const reasons = endpoints.map(({ url }, index) => `${url}: ${found[index]}`);
  const text = `No connection established to any endpoint in time (${reasons.join('; ')}): context deadline exceeded`;
  return new StatusError(GrpcStatus.Unavailable, text);
}
