// A gRPC call on an HTTP/2 stream: assembles requests, runs the handler, and sends the responses
// and status.
import { messageOf, type BidiStreamHandler } from '../../../foundation/base/index.ts';
import { freeBytes } from '../../../foundation/base/bytes.ts';
import type { ClientCosts } from '../../../foundation/base/client-costs.ts';
import {
  deliverResult,
  type ResponseSink,
  type CallContext,
} from '../../../foundation/base/call.ts';
import { ERRORS, GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';
import type { Timer } from '../../../foundation/base/world.ts';
import { releaseUnsent } from '../../../foundation/wire/encoded.ts';
import { localAddressOf } from '../addresses.ts';
import { MAX_FRAME_BYTES } from '../h2/protocol.ts';
import type { Stream, StreamSink } from '../h2/stream.ts';
import { CALL_BYTES } from '../memory/account.ts';
import { reservesRequest } from '../memory/reservation.ts';
import { CancelCallbacks } from './cancel-callbacks.ts';
import { WRITE_TIMEOUT_DELAY_MS, mayWrite } from './deadline.ts';
import { reportUnexpected, type CallEnvironment, type MethodEntry } from './environment.ts';
import { announcedSize, gunzipMessage, inflations } from './inflate.ts';
import { MessageReader, type MessageTarget, PREFIX_BYTES } from './message-reader.ts';
import { compressionProblem, decodeRequest } from './request-message.ts';
import { type QueuedMessage, RequestQueue, type RequestSource } from './request-queue.ts';
import { writeUnaryResponse } from './response-bytes.ts';
import { Responses } from './responses.ts';
import { asStatusError, responseBlock, trailersBlock, trailersOnlyBlock } from './status.ts';
import { MAX_TIMER_MS } from './timeout.ts';
import { Charge } from '../memory/charge.ts';

/**
 * A cancellation after this long is legitimate. An earlier one may be a rapid reset attack
 * (h2/abuse.ts).
 */
const EARLY_CANCEL_MS = 1000;
/** Memory overhead per queued request message, charged even for empty ones. */
const WAITING_MESSAGE_BYTES = 160;

/** A message that spans frames was copied into its own buffer. */
function hasOwnMemory({ bytes }: QueuedMessage): boolean {
  return bytes.length > MAX_FRAME_BYTES;
}

/**
 * A call finishes in two stages. It is `ended` when the handler, the deadline or the client has
 * determined its status. It is `settled` when the handler has also returned, which may be later.
 * Its memory is charged until then.
 */
export class GrpcCall
  extends Responses
  implements CallContext, ResponseSink, StreamSink, MessageTarget, RequestSource<unknown>
{
  readonly path: string;
  readonly timeoutMs: number | undefined;
  readonly client: ClientCosts | undefined;
  pendingRequest: unknown = undefined;
  requestBytes = 0;
  canceled = false;
  readonly startedMs: number;
  private readonly reader: MessageReader;
  /**
   * Retained until the handler starts or, for a large request, until its memory is freed after the
   * response.
   */
  private request: QueuedMessage | undefined = undefined;
  private requests: RequestQueue<unknown> | undefined = undefined;
  /** The memory of the body, and the part of it that no reservation covers. */
  private bodyBytes = 0;
  private bodyCharge: Charge | undefined = undefined;
  /** The handler has been called. */
  private started = false;
  private settled = false;
  private deadline: Timer | undefined = undefined;
  private readonly cancelCallbacks = new CancelCallbacks();

  constructor(
    environment: CallEnvironment,
    stream: Stream,
    entry: MethodEntry,
    subtype: string,
    timeoutMs: number | undefined,
  ) {
    super(environment, stream, entry, subtype);
    this.path = entry.path;
    this.timeoutMs = timeoutMs;
    this.startedMs = environment.clock.monotonicMs();
    this.reader = new MessageReader(this);
    this.client = environment.clientOf?.(this, stream.connection.peer);
    environment.observer?.started?.(entry.path, entry.kind, stream.head.clientVersion);
    if (entry.kind === 'bidiStream') this.startBidi(entry.handler);
  }

  // CallContext

  get remoteAddress(): string {
    return this.stream.connection.peer.remoteAddress;
  }

  get localAddress(): string | undefined {
    return localAddressOf(this.stream.connection.socket);
  }

  get certificateCommonName(): string | undefined {
    return this.stream.connection.peer.certificateCommonName;
  }

  get headers(): object {
    return this.stream.head;
  }

  header(name: string): string | undefined {
    for (const field of this.stream.head.fields) if (field.name === name) return field.value;
    return undefined;
  }

  onCancel(callback: () => void): () => void {
    if (!this.canceled) return this.cancelCallbacks.add(callback);
    callback();
    return () => {};
  }

  // StreamSink

  data(bytes: Uint8Array, start: number, end: number): boolean {
    return this.reader.push(bytes, start, end);
  }

  frameEnd(endStream: boolean): void {
    if (this.ended) return;
    if (!endStream) this.openForMessage();
    if (this.requests !== undefined) {
      if (endStream) this.requestsEnd(this.requests);
      return;
    }
    if (this.request !== undefined) {
      if (!this.started) this.startWithRequest(this.request);
    } else if (endStream && !this.started) {
      const message = this.reader.betweenMessages ? 'EOF' : 'unexpected EOF';
      this.finish(GrpcStatus.Unknown, message);
    }
  }

  /** Extends the window to fit an oversized message, but only if no other message is queued. */
  private openForMessage(): void {
    const missing = this.reader.missingBytes;
    if (missing === 0 || this.requests?.isEmpty === false) return;
    if (this.requests !== undefined || this.reservation?.isWaiting !== true)
      this.stream.connection.windows.expect(this.stream, missing);
  }

  reopen(): void {
    if (this.requests !== undefined) this.stream.connection.windows.consumed(this.stream, 0);
    this.openForMessage();
  }

  private requestsEnd(requests: RequestQueue<unknown>): void {
    if (this.reader.betweenMessages) requests.end();
    else requests.end(new StatusError(GrpcStatus.Internal, 'unexpected EOF'));
  }

  opened(): void {
    if (this.timeoutMs === undefined || this.timeoutMs > MAX_TIMER_MS || this.ended) return;
    const spentMs = this.environment.clock.monotonicMs() - this.startedMs;
    const leftMs = Math.max(0, this.timeoutMs - spentMs);
    this.deadline = this.environment.clock.after(leftMs, () => this.expired());
  }

  private expired(): void {
    if (this.ended) return;
    this.canceled = true;
    // The write may still be proposed, so the status must not trigger a client retry (see
    // deadline.ts).
    if (this.started && mayWrite(this.entry)) {
      this.environment.clock.after(WRITE_TIMEOUT_DELAY_MS, () => {
        if (!this.stream.localClosed) this.sendStatus(ERRORS.Timeout.status, ERRORS.Timeout.text);
      });
    } else {
      this.sendStatus(GrpcStatus.DeadlineExceeded, 'context deadline exceeded');
    }
    this.finished(GrpcStatus.DeadlineExceeded);
    this.cancelCallbacks.run(this);
  }

  aborted(): void {
    if (this.ended && this.settled) return;
    const wasEnded = this.ended;
    this.canceled = true;
    this.over();
    if (!wasEnded) {
      const waitedMs = this.environment.clock.monotonicMs() - this.startedMs;
      // Canceling a stream after its first response is normal: etcd's clients renew leases this
      // way.
      if (this.headersSent || waitedMs >= EARLY_CANCEL_MS) this.stream.connection.creditCall();
      this.observeFinish(GrpcStatus.Canceled);
    }
    this.cancelCallbacks.run(this);
  }

  // MessageTarget

  begin(length: number): boolean {
    if (this.ended) return false;
    const limit = this.environment.maxMessageBytes;
    if (length > limit) {
      this.reject(
        GrpcStatus.ResourceExhausted,
        `grpc: received message larger than max (${length} vs. ${limit})`,
      );
      return false;
    }
    if (length > CALL_BYTES && reservesRequest(this.entry)) this.reserveRequest(length);
    return true;
  }

  /** Until the memory is granted, flow control keeps the rest of the message with the client. */
  private reserveRequest(length: number): void {
    const reservation = this.backpressure;
    reservation?.setReceiving(true);
    void reservation?.reserve(length)?.then(() => this.grow(0) && this.openForMessage());
  }

  get isReserved(): boolean {
    return this.requests === undefined && (this.reservation?.bytes ?? 0) > 0;
  }

  grow(extra: number): boolean {
    if (this.ended) return false;
    const charge = (this.bodyCharge ??= new Charge(this.stream.connection.hold));
    const reservedBytes = this.isReserved ? (this.reservation?.bytes ?? 0) : 0;
    if (!charge.tryResize(Math.max(0, this.bodyBytes + extra - reservedBytes))) {
      this.reject(GrpcStatus.ResourceExhausted, 'etcdserver: too many requests');
      return false;
    }
    this.bodyBytes += extra;
    return true;
  }

  message(compressed: number, bytes: Uint8Array): void {
    const { observer } = this.environment;
    observer?.received?.(this.path, this.entry.kind, bytes.length);
    if (this.client !== undefined) this.client.receivedBytes += bytes.length;
    if (compressed !== 0) {
      const problem = compressionProblem(compressed, this.stream.head.grpcEncoding);
      if (problem !== undefined) {
        this.reject(problem.status, problem.message);
        return;
      }
    }
    const message: QueuedMessage = { compressed: compressed !== 0, bytes };
    if (this.requests !== undefined) {
      if (this.grow(WAITING_MESSAGE_BYTES)) this.requests.push(message);
      return;
    }
    this.request = message;
    this.reservation?.setReceiving(false);
    // For a non-streaming request, grpc-go reads one message and ignores the rest.
    this.reader.drop();
  }

  /**
   * Rejects a message. A streaming handler gets the error as from grpc-go's Recv; other handlers
   * never start.
   */
  private reject(status: GrpcStatus, message: string): void {
    this.reader.drop();
    if (this.requests === undefined) this.finish(status, message);
    else this.requests.end(new StatusError(status, message));
  }

  // RequestSource

  take(message: QueuedMessage): unknown {
    const { bytes } = message;
    if (!message.compressed) {
      this.taken(bytes.length, bytes.length);
      return decodeRequest(this.entry.method.request, bytes);
    }
    return this.inflate(bytes).then((inflated) => {
      this.taken(bytes.length, bytes.length + inflated.length);
      return decodeRequest(this.entry.method.request, inflated);
    });
  }

  /**
   * The handler consumed a message of `size` bytes: releases `heldBytes` and reopens the window.
   */
  private taken(size: number, heldBytes: number): void {
    if (this.settled) return;
    this.grow(-heldBytes - WAITING_MESSAGE_BYTES);
    this.stream.connection.windows.consumed(this.stream, size + PREFIX_BYTES);
    this.openForMessage();
  }

  /** The output is charged as it is produced. */
  private async inflate(compressed: Uint8Array): Promise<Uint8Array> {
    const { maxMessageBytes } = this.environment;
    const bytes = compressed.length + Math.min(announcedSize(compressed), maxMessageBytes);
    if (reservesRequest(this.entry)) await this.backpressure?.reserve(bytes);
    return inflations.run(this, () => gunzipMessage(compressed, maxMessageBytes, this));
  }

  stopped(): void {
    this.reader.drop();
  }

  // Running the handler

  private startWithRequest(request: QueuedMessage): void {
    this.started = true;
    if (!reservesRequest(this.entry)) this.stream.charge.keep();
    if (!hasOwnMemory(request)) this.request = undefined;
    if (request.compressed) {
      this.inflate(request.bytes).then(
        (bytes) => this.run(bytes),
        (error: unknown) => this.failed(error),
      );
      return;
    }
    this.run(request.bytes);
  }

  private run(bytes: Uint8Array): void {
    if (this.ended) {
      this.settle();
      return;
    }
    const { entry } = this;
    try {
      const request = decodeRequest(this.entry.method.request, bytes);
      if (entry.kind === 'unary') {
        this.pendingRequest = request;
        this.requestBytes = bytes.length;
        deliverResult(entry.handler(request, this), this);
      } else if (entry.kind === 'serverStream') {
        this.settleWith(entry.handler(request, this, this));
      }
    } catch (error) {
      this.failed(error);
    }
  }

  freeRequest(): void {
    const { request } = this;
    this.request = undefined;
    if (request !== undefined) freeBytes(request.bytes);
  }

  private startBidi(handler: BidiStreamHandler<unknown, unknown>): void {
    this.requests = new RequestQueue(this);
    this.started = true;
    this.stream.charge.keep();
    try {
      this.settleWith(handler(this.requests, this, this));
    } catch (error) {
      this.failed(error);
    }
  }

  private settleWith(stream: Promise<void>): void {
    stream.then(
      () => {
        this.finish(GrpcStatus.OK, '');
        this.settle();
      },
      (error: unknown) => this.failed(error),
    );
  }

  // ResponseSink

  respond(response: unknown): void {
    const work = this.client?.work;
    const beganMs = work?.begin(this.client) ?? 0;
    try {
      const { request } = this;
      this.sendOnly(response);
      if (request !== undefined) freeBytes(request.bytes);
    } catch (error) {
      this.failed(error);
    }
    this.settle();
    work?.end(beganMs);
  }

  failed(error: unknown): void {
    const known = asStatusError(error);
    if (known !== undefined) {
      this.finish(known.status, known.message);
    } else {
      this.unexpected(error);
      this.finish(GrpcStatus.Unknown, messageOf(error));
    }
    this.settle();
  }

  unexpected(error: unknown): void {
    reportUnexpected(this.environment, this.path, error);
  }

  private settle(): void {
    if (this.settled) return;
    this.settled = true;
    this.reservation?.close();
    this.stream.connection.callSettled(this.stream);
    this.bodyCharge?.release();
  }

  // Responses

  protected failOverBudget(): void {
    // A write has been applied by now, so it gets the status that means an unknown outcome.
    if (mayWrite(this.entry)) this.finish(ERRORS.Timeout.status, ERRORS.Timeout.text, true);
    else this.finish(GrpcStatus.ResourceExhausted, 'etcdserver: too many requests', true);
    this.cancelCallbacks.run(this);
  }

  /**
   * Fast path for a unary response: writes headers, message and trailers contiguously if the
   * windows allow.
   */
  private sendOnly(response: unknown): void {
    if (this.ended) return releaseUnsent(response);
    const { stream } = this;
    const { sender } = stream.connection;
    const codec = this.entry.method.response;
    const size = codec.sizeOf(response);
    const body = PREFIX_BYTES + size;
    if (!sender.canSendNow(stream, body)) {
      this.send(response);
      this.finish(GrpcStatus.OK, '');
      return;
    }
    writeUnaryResponse(stream, responseBlock(this.subtype), codec, response, size);
    this.observeSent(body, 1);
    sender.spend(stream, body);
    sender.finish(stream);
    this.finished(GrpcStatus.OK);
  }

  protected finish(status: GrpcStatus, message: string, canceled = false): void {
    if (this.ended) return;
    this.canceled = canceled;
    this.sendStatus(status, message);
    this.finished(status);
  }

  private sendStatus(status: GrpcStatus, message: string): void {
    const { stream } = this;
    const { sender } = stream.connection;
    if (stream.queuedBytes > 0) {
      stream.ending = trailersBlock(status, message);
      sender.list(stream);
    } else {
      const block = this.headersSent
        ? trailersBlock(status, message)
        : trailersOnlyBlock(this.subtype, status, message);
      sender.pushHeaders(stream.id, block, true);
      sender.finish(stream);
    }
  }

  private finished(status: GrpcStatus): void {
    this.stream.connection.creditCall();
    this.over();
    this.observeFinish(status);
  }

  private over(): void {
    this.ended = true;
    this.deadline?.cancel();
    this.deadline = undefined;
    this.reservation?.cancel();
    this.reader.drop();
    this.request = undefined;
    this.requests?.cancel(this.canceled);
    this.flushed();
    if (!this.started) this.settle();
  }

  private observeFinish(status: GrpcStatus): void {
    const { clock, observer } = this.environment;
    if (observer?.finished === undefined) return;
    const durationMs = clock.monotonicMs() - this.startedMs;
    observer.finished(this.path, this.entry.kind, status, durationMs, this);
    this.pendingRequest = undefined;
  }
}
