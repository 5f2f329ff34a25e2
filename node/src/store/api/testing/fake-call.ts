// Fake calls and streams for testing handlers without a connection.
import { EtcdError, GrpcStatus, StatusError, concatBytes } from '../../../foundation/base/index.ts';
import type { CallContext, MessageBlock, ResponseStream } from '../../../foundation/base/index.ts';
import {
  EncodedMessage,
  decode,
  encodeEach,
  orEncoded,
  type Codec,
} from '../../../foundation/wire/index.ts';
import type { Registration } from '../registration.ts';

export class FakeCall implements CallContext {
  readonly path = '/fake';
  readonly remoteAddress = '127.0.0.1:1';
  readonly certificateCommonName: string | undefined;
  readonly timeoutMs = undefined;
  canceled = false;
  private readonly fields: ReadonlyMap<string, string>;
  private readonly callbacks = new Set<() => void>();

  constructor(headers: Record<string, string> = {}, certificateCommonName?: string) {
    this.certificateCommonName = certificateCommonName;
    this.fields = new Map(Object.entries(headers));
  }

  header(name: string): string | undefined {
    return this.fields.get(name);
  }

  onCancel(callback: () => void): () => void {
    if (this.canceled) callback();
    else this.callbacks.add(callback);
    return () => this.callbacks.delete(callback);
  }

  /** Number of cancel listeners still registered. */
  get listeners(): number {
    return this.callbacks.size;
  }

  cancel(): void {
    this.canceled = true;
    const callbacks = [...this.callbacks];
    this.callbacks.clear();
    for (const callback of callbacks) callback();
  }
}

/**
 * Collects decoded responses. The stream is full after `capacity` messages, until `read` is called.
 */
export class FakeResponses<Res> implements ResponseStream<Res> {
  readonly received: Res[] = [];
  private readonly codec: Codec<Res>;
  private readonly capacity: number;
  private free: number;
  private waiting: (() => void)[] = [];

  constructor(codec: Codec<Res>, capacity = Infinity) {
    this.codec = codec;
    this.capacity = capacity;
    this.free = capacity;
  }

  send(message: Res | MessageBlock): boolean {
    for (const bytes of encodeEach(orEncoded(this.codec), message)) {
      this.received.push(decode(this.codec, bytes));
      this.free--;
    }
    return this.free > 0;
  }

  drained(): Promise<void> {
    if (this.free > 0) return Promise.resolve();
    return new Promise((resolve) => this.waiting.push(resolve));
  }

  end(): void {}

  /** Simulates the client reading everything sent so far. */
  read(): void {
    this.free = this.capacity;
    const waiting = this.waiting;
    this.waiting = [];
    for (const resume of waiting) resume();
  }
}

/** A request stream that a test feeds one message at a time. */
export class FakeRequests<Req> implements AsyncIterable<Req> {
  private readonly queue: Req[] = [];
  private done = false;
  private error: Error | undefined = undefined;
  private wake: (() => void) | undefined = undefined;

  send(request: Req): void {
    this.queue.push(request);
    this.wake?.();
  }

  end(): void {
    this.done = true;
    this.wake?.();
  }

  /** Cancels the call, so that the reader throws. */
  cancel(): void {
    this.error = new StatusError(GrpcStatus.Canceled, 'context canceled');
    this.wake?.();
  }

  /** Number of requests that the handler has not read. */
  get unread(): number {
    return this.queue.length;
  }

  async *[Symbol.asyncIterator](): AsyncIterator<Req> {
    for (;;) {
      if (this.error !== undefined) throw this.error;
      const next = this.queue.shift();
      if (next !== undefined) yield next;
      else if (this.done) return;
      else
        await new Promise<void>((resolve) => {
          this.wake = resolve;
        });
    }
  }
}

/** Flushes pending microtasks. */
export async function settle(): Promise<void> {
  for (let i = 0; i < 200; i++) await Promise.resolve();
}

/** Formats an error as the status and message that a client would see. */
export function statusOf(error: unknown): string {
  if (!(error instanceof EtcdError) && !(error instanceof StatusError)) return String(error);
  const name = Object.entries(GrpcStatus).find(([, status]) => status === error.status)?.[0];
  return `${name}: ${error.message}`;
}

/** Calls a unary method. The caller must supply the method's `Req` and `Res` types. */
export async function callUnary<Req, Res>(
  service: readonly Registration[],
  name: string,
  request: Req,
  call: CallContext = new FakeCall(),
): Promise<Res> {
  const found = find(service, name);
  if (found.kind !== 'unary') throw new Error(`${name} is ${found.kind}`);
  const response = await found.handler(request, call);
  if (!(response instanceof EncodedMessage)) return response as Res;
  const bytes = concatBytes(response.parts);
  response.release?.();
  return decode(found.method.response, bytes) as Res;
}

/** Starts a bidirectional call. `ended` resolves with `OK` or the result of `statusOf`. */
export function callBidi<Req, Res>(
  service: readonly Registration[],
  name: string,
  options: { call?: FakeCall; capacity?: number } = {},
) {
  const found = find(service, name);
  if (found.kind !== 'bidiStream') throw new Error(`${name} is ${found.kind}`);
  const call = options.call ?? new FakeCall();
  const requests = new FakeRequests<Req>();
  const codec = found.method.response as Codec<Res>;
  const responses = new FakeResponses<Res>(codec, options.capacity);
  const ended = found.handler(requests, call, responses).then(() => 'OK', statusOf);
  return { call, requests, responses, ended };
}

/** Starts a server-streaming call. */
export function callServerStream<Req, Res>(
  service: readonly Registration[],
  name: string,
  request: Req,
  options: { call?: FakeCall; capacity?: number } = {},
) {
  const found = find(service, name);
  if (found.kind !== 'serverStream') throw new Error(`${name} is ${found.kind}`);
  const call = options.call ?? new FakeCall();
  const codec = found.method.response as Codec<Res>;
  const responses = new FakeResponses<Res>(codec, options.capacity);
  const ended = found.handler(request, call, responses).then(() => 'OK', statusOf);
  return { call, responses, ended };
}

function find(service: readonly Registration[], name: string): Registration {
  const found = service.find(({ path }) => path.endsWith(`/${name}`));
  if (found === undefined) throw new Error(`no method ${name}`);
  return found;
}
