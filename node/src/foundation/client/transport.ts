// Sends calls to the cluster: selects the endpoint, attaches the token and retries.
import {
  Metadata,
  type CallOptions as GrpcCallOptions,
  type ClientDuplexStream,
  type ClientReadableStream,
} from '@grpc/grpc-js';
import { GrpcStatus } from '../base/errors.ts';
import { isNotConnected } from '../base/resend.ts';
import { decode, encode, type Codec, type Method } from '../wire/codec.ts';
import { MaintenanceService } from '../wire/gen/rpc.ts';
import { check, checkOptions } from './arguments.ts';
import { EndpointPool, type Endpoint } from './endpoints.ts';
import { statusOf, toClientError } from './errors.ts';
import { DEFAULT_TIMEOUT_MS, type CallOptions, type ClientOptions } from './options.ts';
import {
  backoffMs,
  isTokenError,
  mayRetry,
  pause,
  unlessAborted,
  type RetryPolicy,
} from './retry.ts';
import { TokenSource } from './token.ts';
import { MAX_TIMER_MS, onAbort } from './abort.ts';

/** If a call's token is rejected this many times, another refresh will not help. */
const MAX_TOKEN_REFRESHES = 3;

export interface UnaryOptions extends CallOptions {
  readonly retry: RetryPolicy;
  readonly attempts?: Attempts;
  /** Gets the first attempt, if it is ready. */
  readonly preferred?: Endpoint | undefined;
}

/** Updated while the call is in progress. */
export interface Attempts {
  /** Number of attempts, including the last. */
  count: number;
  /** When the last attempt was sent, on the performance.now() clock. */
  sentMs: number;
  /** Set if an earlier attempt may have been executed. */
  mayHaveRun?: boolean;
}

export interface OpenStream<Req, Res> {
  readonly call: ClientDuplexStream<Req, Res>;
  readonly endpoint: Endpoint;
}

/** Makes unary calls. */
export interface Caller {
  /** @throws EtcdError or StatusError, or the signal's reason if it is aborted */
  unary<Req, Res>(method: Method<Req, Res>, request: Req, options: UnaryOptions): Promise<Res>;
}

export class Transport implements Caller {
  readonly pool: EndpointPool;
  /** Sent with every call. */
  readonly headers = new Map<string, string>();
  readonly #tokens: TokenSource;
  readonly #closing = new AbortController();
  readonly closed: AbortSignal = this.#closing.signal;
  /** The default call timeout. */
  readonly timeoutMs: number;

  constructor(options: ClientOptions) {
    this.pool = new EndpointPool(options);
    this.timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    this.#tokens = new TokenSource(options, (method, request, deadlineMs, preferred) =>
      this.#attempts(method, request, deadlineMs, { retry: 'repeatable', preferred }, false),
    );
  }

  async unary<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    options: UnaryOptions,
  ): Promise<Res> {
    checkOptions(options);
    // A message's fields are named like the arguments, but a downgrade's `version` is not a key's.
    if (!Object.is(method, MaintenanceService.downgrade)) check(request as object);
    return this.#attempts(method, request, this.#deadline(options), options, true);
  }

  /** Opens a server stream. It is not retried once open, and has no deadline unless one is set. */
  async serverStream<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    options: CallOptions,
  ): Promise<ClientReadableStream<Res>> {
    checkOptions(options);
    const deadlineMs = this.#deadline(options);
    const endpoint = await this.pool.ready(deadlineMs, options.signal, options.endpoint);
    const token = await unlessAborted(this.#tokens.current(deadlineMs), options.signal);
    return endpoint.channel.start((grpc) =>
      grpc.makeServerStreamRequest(
        method.path,
        serializer(method.request),
        deserializer(method.response),
        request,
        metadataWith(token, this.headers),
        options.timeoutMs === undefined ? {} : grpcOptions(deadlineMs),
      ),
    );
  }

  /**
   * Opens a bidirectional stream on the next ready endpoint, waiting indefinitely for one. The
   * `hasleader` metadata makes the server end the stream when it has no leader (etcd:
   * WithRequireLeader).
   */
  async openStream<Req, Res>(
    method: Method<Req, Res>,
    signal: AbortSignal,
  ): Promise<OpenStream<Req, Res>> {
    const endpoint = await this.pool.ready(Infinity, signal);
    const token = await unlessAborted(this.#tokens.current(Date.now() + this.timeoutMs), signal);
    const metadata = metadataWith(token, this.headers);
    metadata.set('hasleader', 'true');
    const call = endpoint.channel.start((grpc) =>
      grpc.makeBidiStreamRequest(
        method.path,
        serializer(method.request),
        deserializer(method.response),
        metadata,
      ),
    );
    return { call, endpoint };
  }

  /** Discards a token that the server rejected. Returns false if fetching another cannot help. */
  refreshToken(rejectedBy: Endpoint | undefined): boolean {
    return this.#tokens.invalidate(rejectedBy);
  }

  close(): void {
    this.#closing.abort();
    this.pool.close();
  }

  #deadline(options: CallOptions): number {
    return Date.now() + (options.timeoutMs ?? this.timeoutMs);
  }

  async #attempts<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    deadlineMs: number,
    options: UnaryOptions,
    authorized: boolean,
  ): Promise<Res> {
    const { signal, attempts, preferred } = options;
    const endpoints = options.endpoint === undefined ? this.pool.size : 1;
    let refreshes = 0;
    /** The error of an attempt that may have been executed. */
    let uncertain: unknown;
    for (let attempt = 1; ; attempt++) {
      const endpoint =
        (attempt === 1 && this.pool.ifReady(preferred)) ||
        (options.endpoint === undefined && !signal?.aborted && this.pool.readyNow()) ||
        (await this.pool.ready(deadlineMs, signal, options.endpoint));
      let token: string | undefined;
      if (authorized && this.#tokens.isUsed)
        token = await unlessAborted(this.#tokens.current(deadlineMs), signal);
      if (attempts) {
        attempts.count = attempt;
        attempts.sentMs = performance.now();
      }
      try {
        const metadata = metadataWith(token, this.headers);
        return await callOnce(endpoint, method, request, { metadata, deadlineMs, signal });
      } catch (error) {
        if (signal?.aborted) throw signal.reason;
        this.#blame(endpoint, error);
        if (authorized && isTokenError(error) && refreshes++ < MAX_TOKEN_REFRESHES) {
          if (this.#tokens.invalidate(endpoint)) continue;
        }
        if (!mayRetry(error, options.retry, endpoints) || Date.now() >= deadlineMs)
          throw isNotConnected(error) ? (uncertain ?? error) : error;
        if (!mayRetry(error, 'once', endpoints)) uncertain = error;
        if (attempts && uncertain !== undefined) attempts.mayHaveRun = true;
        // Try every endpoint before backing off.
        if (attempt % endpoints === 0) await pause(backoffMs(attempt / endpoints), signal);
      }
    }
  }

  /** Avoids a member that is down, partitioned or stuck on the next call. */
  #blame(endpoint: Endpoint, error: unknown): void {
    const status = statusOf(error);
    if (status === GrpcStatus.Unavailable || status === GrpcStatus.DeadlineExceeded) {
      this.pool.avoid(endpoint);
    }
  }
}

interface OnceOptions {
  readonly metadata: Metadata;
  /** On the Date.now() clock. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
}

function callOnce<Req, Res>(
  endpoint: Endpoint,
  method: Method<Req, Res>,
  request: Req,
  { metadata, deadlineMs, signal }: OnceOptions,
): Promise<Res> {
  return new Promise((resolve, reject) => {
    const call = endpoint.channel.start((grpc) =>
      grpc.makeUnaryRequest(
        method.path,
        serializer(method.request),
        deserializer(method.response),
        request,
        metadata,
        grpcOptions(deadlineMs),
        (error, response) => {
          unsubscribe();
          if (error) reject(toClientError(error) as Error);
          else resolve(response as Res); // without an error there is a response
        },
      ),
    );
    const unsubscribe = onAbort(signal, () => call.cancel());
  });
}

function grpcOptions(deadlineMs: number): GrpcCallOptions {
  // grpc-js cannot encode a distant deadline, and throws where nothing can catch it.
  return Number.isFinite(deadlineMs) && deadlineMs - Date.now() <= MAX_TIMER_MS
    ? { deadline: deadlineMs }
    : {};
}

function metadataWith(token: string | undefined, headers: ReadonlyMap<string, string>): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of headers) metadata.set(name, value);
  // Lets a member that cannot serve reject a call or end a stream, which then moves to another one.
  metadata.set('binnacle-reopens', 'true');
  if (token !== undefined) metadata.set('token', token);
  return metadata;
}

function serializer<T>(codec: Codec<T>): (message: T) => Buffer {
  return (message) => {
    const bytes = encode(codec, message);
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  };
}

function deserializer<T>(codec: Codec<T>): (bytes: Buffer) => T {
  return (bytes) => decode(codec, bytes);
}
