// Adapts a JSON request to the gRPC call interfaces and converts the responses back to JSON, so
// that handlers need not know about the gateway.
import { messageOf } from '../../../foundation/base/index.ts';
import {
  deliverResult,
  type Backpressure,
  type ResponseSink,
  type CallContext,
  type ResponseStream,
} from '../../../foundation/base/call.ts';
import type { ClientCosts } from '../../../foundation/base/client-costs.ts';
import { assert, present } from '../../../foundation/base/assert.ts';
import { GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';
import type { Timer } from '../../../foundation/base/world.ts';
import {
  EncodedMessage,
  encodeEach,
  encodedMessage,
  releaseUnsent,
} from '../../../foundation/wire/encoded.ts';
import { METHOD_MESSAGES } from '../../../foundation/wire/gen/json-fields.ts';
import { JsonError, messageFromJson, parseJson } from '../../../foundation/wire/json/from-json.ts';
import { CancelCallbacks } from '../grpc/cancel-callbacks.ts';
import { reportUnexpected, type CallEnvironment, type MethodEntry } from '../grpc/environment.ts';
import { decodeRequest } from '../grpc/request-message.ts';
import { asStatusError } from '../grpc/status.ts';
import { MAX_TIMER_MS, parseTimeout } from '../grpc/timeout.ts';
import { UNKNOWN_VERSION } from '../h2/client-version.ts';
import type { HttpHead } from '../http/exchange.ts';
import { JsonResponses, type JsonConverter, type JsonOutput } from './json-responses.ts';

/** Nothing follows `fail` or `end`. */
export interface CallOutput extends JsonOutput {
  end(): void;
  fail(status: GrpcStatus, message: string): void;
}

/** JSON values. Most calls have one, for which iterators would cost a tenth of the call. */
export type Requests = AsyncIterable<string> | (() => Promise<string | undefined>);

export class JsonCall implements CallContext, ResponseSink, ResponseStream<unknown> {
  readonly path: string;
  readonly timeoutMs: number | undefined;
  readonly isJson = true;
  readonly client: ClientCosts | undefined;
  pendingRequest: unknown = undefined;
  requestBytes = 0;
  canceled = false;
  private readonly environment: CallEnvironment;
  private readonly entry: MethodEntry;
  private readonly head: HttpHead;
  private readonly output: CallOutput;
  private readonly responses: JsonResponses;
  readonly startedMs: number;
  private readonly cancelCallbacks = new CancelCallbacks();
  private deadline: Timer | undefined = undefined;
  private ended = false;

  /** @throws StatusError InvalidArgument for an invalid Grpc-Timeout */
  constructor(
    environment: CallEnvironment,
    entry: MethodEntry,
    head: HttpHead,
    output: CallOutput,
    converter: JsonConverter,
  ) {
    this.environment = environment;
    this.entry = entry;
    this.head = head;
    this.output = output;
    this.path = entry.path;
    this.responses = new JsonResponses({
      converter,
      output,
      reservation: head.reservation,
      type: this.messages[1],
      call: this,
      onStarted: () => this.deadline?.cancel(),
    });
    this.startedMs = environment.clock.monotonicMs();
    this.timeoutMs = timeoutIn(head);
    this.client = environment.clientOf?.(this, undefined);
    environment.observer?.started?.(entry.path, entry.kind, UNKNOWN_VERSION);
    if (this.timeoutMs !== undefined && this.timeoutMs <= MAX_TIMER_MS)
      this.deadline = environment.clock.after(this.timeoutMs, () => this.expired());
  }

  /** Runs the handler with `values` as its requests. */
  async run(values: Requests): Promise<void> {
    const { entry } = this;
    try {
      if (entry.kind === 'bidiStream') {
        assert(typeof values !== 'function', 'a stream of requests is iterable');
        await entry.handler(this.requests(values), this, this);
        this.end();
        return;
      }
      const json = await (typeof values === 'function' ? values() : firstOf(values));
      // An empty body is an empty request.
      const request = this.request(json ?? '{}');
      if (this.ended) return;
      this.pendingRequest = request;
      if (entry.kind === 'unary') deliverResult(entry.handler(request, this), this);
      else if (entry.kind === 'serverStream') {
        await entry.handler(request, this, this);
        this.end();
      }
    } catch (error) {
      this.failed(error);
    }
  }

  private async *requests(values: AsyncIterable<string>): AsyncGenerator<unknown> {
    for await (const json of values) yield this.request(json);
  }

  private request(json: string): unknown {
    const { entry, environment } = this;
    const bytes = requestBytes(this.messages[0], json);
    const limit = environment.maxMessageBytes;
    if (bytes.length > limit) {
      const text = `grpc: received message larger than max (${bytes.length} vs. ${limit})`;
      throw new StatusError(GrpcStatus.ResourceExhausted, text);
    }
    environment.observer?.received?.(this.path, entry.kind, bytes.length);
    if (this.client !== undefined) this.client.receivedBytes += bytes.length;
    this.requestBytes = bytes.length;
    return decodeRequest(entry.method.request, bytes);
  }

  private get messages(): readonly [request: string, response: string] {
    return present(METHOD_MESSAGES[this.path], 'only methods of services are routed to');
  }

  // CallContext

  get remoteAddress(): string {
    return this.head.remoteAddress;
  }

  get backpressure(): Backpressure | undefined {
    return this.head.reservation && this.responses;
  }

  get certificateCommonName(): string | undefined {
    return this.head.certificateCommonName;
  }

  /**
   * Follows grpc-gateway: HTTP headers appear as `grpcgateway-<name>`, and `Grpc-Metadata-<name>`
   * appears as `<name>`.
   */
  header(name: string): string | undefined {
    const { headers } = this.head;
    if (name === 'authorization') return headers[name];
    return name.startsWith('grpcgateway-')
      ? headers[name.slice('grpcgateway-'.length)]
      : headers[`grpc-metadata-${name}`];
  }

  onCancel(callback: () => void): () => void {
    if (!this.canceled) return this.cancelCallbacks.add(callback);
    callback();
    return () => {};
  }

  /** Called when the client disconnects. */
  cancel(): void {
    if (this.ended) return;
    this.canceled = true;
    this.over(GrpcStatus.Canceled);
    this.cancelCallbacks.run(this);
  }

  private expired(): void {
    if (this.ended) return;
    this.canceled = true;
    this.end(GrpcStatus.DeadlineExceeded, 'context deadline exceeded');
    this.cancelCallbacks.run(this);
  }

  // ResponseStream

  send(message: unknown): boolean {
    if (this.ended) {
      releaseUnsent(message);
      return false;
    }
    const messages =
      message instanceof EncodedMessage
        ? [message]
        : encodeEach(this.entry.method.response, message).map((bytes) => encodedMessage([bytes]));
    let hasCapacity = true;
    for (const encoded of messages) {
      this.observeSent(encoded.sizeBytes);
      hasCapacity = this.responses.send(encoded);
    }
    return hasCapacity;
  }

  drained(): Promise<void> {
    return this.responses.drained();
  }

  /** An error does not wait for the responses that are still being converted. */
  end(status: GrpcStatus = GrpcStatus.OK, message = ''): void {
    if (this.ended) return;
    const { pending } = this.responses;
    if (status === GrpcStatus.OK && pending !== undefined)
      return void pending.then(() => this.end());
    this.over(status);
    if (status === GrpcStatus.OK) this.output.end();
    else this.output.fail(status, message);
  }

  // ResponseSink

  respond(response: unknown): void {
    try {
      this.send(response);
      this.end();
    } catch (error) {
      this.failed(error);
    }
  }

  failed(error: unknown): void {
    const known = asStatusError(error);
    if (known === undefined) this.unexpected(error);
    const message = messageOf(error);
    this.end(known?.status ?? GrpcStatus.Unknown, message);
  }

  unexpected(error: unknown): void {
    reportUnexpected(this.environment, this.path, error);
  }

  private observeSent(bytes: number): void {
    this.environment.observer?.sent?.(this.path, this.entry.kind, bytes, 1);
    if (this.client !== undefined) this.client.sentBytes += bytes;
  }

  private over(status: GrpcStatus): void {
    this.ended = true;
    this.deadline?.cancel();
    this.responses.close();
    const { clock, observer } = this.environment;
    const durationMs = clock.monotonicMs() - this.startedMs;
    observer?.finished?.(this.path, this.entry.kind, status, durationMs, this);
    this.pendingRequest = undefined;
  }
}

/** As in etcd, anything after the first value is ignored. */
async function firstOf(values: AsyncIterable<string>): Promise<string | undefined> {
  for await (const json of values) return json;
  return undefined;
}

function timeoutIn({ headers }: HttpHead): number | undefined {
  const text = headers['grpc-timeout'];
  if (text === undefined) return undefined;
  const timeoutMs = parseTimeout(text);
  if (timeoutMs !== undefined) return timeoutMs;
  throw new StatusError(GrpcStatus.InvalidArgument, `invalid grpc-timeout: ${text}`);
}

/** @throws StatusError InvalidArgument */
function requestBytes(type: string, json: string): Uint8Array {
  try {
    return messageFromJson(type, parseJson(json));
  } catch (error) {
    if (!(error instanceof JsonError) && !(error instanceof SyntaxError)) throw error;
    const text =
      error instanceof JsonError
        ? error.message
        : `the request body is not valid JSON: ${error.message}`;
    throw new StatusError(GrpcStatus.InvalidArgument, text);
  }
}
