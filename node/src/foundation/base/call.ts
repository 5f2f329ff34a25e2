// A transport-independent view of a gRPC call. rpc/ implements it, api/ consumes it and tests fake
// it. A unary handler returns its response; a streaming handler calls `send`.
import type { ClientCosts } from './client-costs.ts';
import type { GrpcStatus } from './errors.ts';

/** The keys that one raft entry put or deleted. */
export interface KeyChanges {
  readonly count: number;
  /** The first few changes, in order. Keys are latin1. */
  readonly first: readonly { readonly key: string; readonly isDelete: boolean }[];
}

export interface AppliedProposal {
  readonly response?: unknown;
  /** Set only when audit logging is enabled. */
  readonly changes?: KeyChanges;
}

/** The memory that one call has reserved. It is released when the call ends. */
export interface Backpressure {
  /**
   * Raises the reservation to `bytes`, before a response of that size is built.
   * @param keyValues how many the response has, which matters for its size in JSON
   * @returns a promise if the call must wait. It also resolves when the call is canceled
   */
  reserve(bytes: number, keyValues?: number): Promise<void> | undefined;
  /** The memory that a response of `bytes` takes, if the transport holds a second copy. */
  costOf?(bytes: number): number;
  /** Like `reserve`, but returns false instead of waiting. */
  tryReserve(bytes: number, keyValues?: number): boolean;
  /** For a stream that has sent, or no longer needs, what it reserved. It also ends a wait. */
  release(): void;
}

/** State shared by unary and streaming calls. */
export interface CallContext {
  /** `/etcdserverpb.KV/Put` */
  readonly path: string;
  /** `host:port` of the peer. */
  readonly remoteAddress: string;
  /** The local `host:port` that the peer connected to, if known. */
  readonly localAddress?: string | undefined;
  /**
   * The first value of a request header. `name` is lower case. Binary (`-bin`) values are not
   * decoded.
   */
  header(name: string): string | undefined;
  /**
   * Calls on one connection with identical headers usually share this object, so it can serve as a
   * cache key.
   */
  readonly headers?: object;
  /** Common name of the verified client certificate; empty if the certificate has none. */
  readonly certificateCommonName: string | undefined;
  /**
   * The call came through the JSON gateway. As in etcd, its certificate then identifies the client
   * but does not authenticate a user.
   */
  readonly isJson?: boolean;
  /** The client that this call's costs are attributed to, if usage is tracked. */
  readonly client?: ClientCosts | undefined;
  /** Undefined for a call without a connection. */
  readonly backpressure?: Backpressure | undefined;
  /** The size of a unary call's encoded request, if known. */
  readonly requestBytes?: number;
  /** The request, or its encoded proposal, while the call is in progress. Used for logging. */
  pendingRequest?: unknown;
  /** Called when a proposal made by this call has been applied, whether or not it succeeded. */
  onApplied?: ((applied: AppliedProposal) => void) | undefined;
  /** Frees the request's memory before the response is sent. The handler must not read it again. */
  freeRequest?(): void;
  /** Arrival time on the monotonic clock, if known. */
  readonly startedMs?: number;
  /** Time until the deadline, measured on arrival; undefined if there is no deadline. */
  readonly timeoutMs: number | undefined;
  /** True once the client has canceled, the deadline has expired or the connection has closed. */
  readonly canceled: boolean;
  /**
   * Runs `callback` once on cancellation, or immediately if already canceled. Returns a function
   * that unregisters it.
   */
  onCancel(callback: () => void): () => void;
}

/**
 * `10.0.0.1:4711` becomes `10.0.0.1`, and `[::1]:4711` becomes `::1`. A client uses a different
 * port for each connection.
 */
export const withoutPort = (address: string): string =>
  address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');

/** The gRPC message prefix: one flag byte and a four-byte length. */
export const MESSAGE_PREFIX_BYTES = 5;

/** Writes the prefix of an uncompressed message and returns the offset of its body. */
export function writeMessagePrefix(target: Uint8Array, at: number, length: number): number {
  target[at] = 0;
  target[at + 1] = length >>> 24;
  target[at + 2] = length >>> 16;
  target[at + 3] = length >>> 8;
  target[at + 4] = length;
  return at + MESSAGE_PREFIX_BYTES;
}

/**
 * A batch of messages for one client, encoded directly into the output buffer. An event that
 * matches a thousand watchers on one stream is then counted, framed and queued once.
 */
export abstract class MessageBlock {
  abstract readonly count: number;
  /** Total size in bytes, including prefixes. */
  abstract readonly size: number;
  /** Writes each message with its prefix. Called at most once, before `send` returns. */
  abstract write(target: Uint8Array, at: number): void;
}

/** The sending side of a streaming call. */
export interface ResponseStream<Res> {
  /**
   * Queues a message. Returns false when the flow-control window and the send buffer are full; wait
   * for `drained`.
   */
  send(message: Res | MessageBlock): boolean;
  /** Resolves when the stream can accept more messages or the call has ended. */
  drained(): Promise<void>;
  /** Ends the call; nothing can be sent afterwards. The default status is OK. */
  end(status?: GrpcStatus, message?: string): void;
}

/** The receiving side of a streaming call. Flow control follows the pace of the reader. */
export type RequestStream<Req> = AsyncIterable<Req>;

/** Receives the outcome of a unary call. Exactly one method is called, once. */
export interface ResponseSink {
  respond(response: unknown): void;
  failed(error: unknown): void;
}

export type HandlerResult<Res> = Promise<Res> | Res;

/** Passes a handler's result to `sink`, synchronously unless it is a promise. */
export function deliverResult(reply: unknown, sink: ResponseSink): void {
  if (reply instanceof Promise) {
    reply.then(
      (response) => sink.respond(response),
      (error: unknown) => sink.failed(error),
    );
  } else sink.respond(reply);
}

/** The request's bytes are valid only until the call succeeds. Copy them to keep them longer. */
export type UnaryHandler<Req, Res> = (request: Req, call: CallContext) => HandlerResult<Res>;
/**
 * The call ends when the handler calls `end`, returns (status OK) or throws (the error's status).
 */
export type ServerStreamHandler<Req, Res> = (
  request: Req,
  call: CallContext,
  responses: ResponseStream<Res>,
) => Promise<void>;
export type BidiStreamHandler<Req, Res> = (
  requests: RequestStream<Req>,
  call: CallContext,
  responses: ResponseStream<Res>,
) => Promise<void>;
