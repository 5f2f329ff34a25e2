// The messages of a streaming request, as an async iterable. The flow-control window reopens only
// as the handler consumes them.
import { copyBytes } from '../../../foundation/base/bytes.ts';
import { GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';

export interface QueuedMessage {
  readonly compressed: boolean;
  readonly bytes: Uint8Array;
}

interface Waiter<Req> {
  resolve(result: IteratorResult<Req, undefined>): void;
  reject(error: unknown): void;
}

export interface RequestSource<Req> {
  /**
   * Decompresses and decodes a dequeued message, and returns its bytes to the flow-control window.
   */
  take(message: QueuedMessage): Req | Promise<Req>;
  /** The handler has stopped reading. */
  stopped(): void;
}

/** Shared, because capturing a stack trace costs more than a small call. */
const CANCELED = new StatusError(GrpcStatus.Canceled, 'context canceled');
const DONE: IteratorReturnResult<undefined> = { done: true, value: undefined };

export class RequestQueue<Req> implements AsyncIterable<Req>, AsyncIterator<Req, undefined> {
  private readonly source: RequestSource<Req>;
  private messages: QueuedMessage[] = [];
  private waiter: Waiter<Req> | undefined = undefined;
  private ended = false;
  private error: StatusError | undefined = undefined;

  constructor(source: RequestSource<Req>) {
    this.source = source;
  }

  [Symbol.asyncIterator](): AsyncIterator<Req, undefined> {
    return this;
  }

  get isEmpty(): boolean {
    return this.messages.length === 0;
  }

  push({ compressed, bytes }: QueuedMessage): void {
    if (this.ended) return;
    const message = { compressed, bytes: withoutRest(bytes) };
    const waiter = this.waiter;
    if (waiter === undefined) {
      this.messages.push(message);
      return;
    }
    this.waiter = undefined;
    this.deliver(message, waiter);
  }

  /** Ends the stream. An `error` is delivered after the queued messages. */
  end(error?: StatusError): void {
    if (this.ended) return;
    this.ended = true;
    this.error = error;
    const waiter = this.waiter;
    this.waiter = undefined;
    if (waiter !== undefined) this.finish(waiter);
  }

  /** Ends the call and drops queued messages. If `canceled`, the reader gets an error. */
  cancel(canceled: boolean): void {
    this.messages = [];
    this.ended = false; // a cancellation replaces an earlier end
    this.end(canceled ? CANCELED : undefined);
  }

  next(): Promise<IteratorResult<Req, undefined>> {
    return new Promise((resolve, reject) => {
      const message = this.messages.shift();
      if (message !== undefined) this.deliver(message, { resolve, reject });
      else if (this.ended) this.finish({ resolve, reject });
      else this.waiter = { resolve, reject };
    });
  }

  return(): Promise<IteratorResult<Req, undefined>> {
    this.messages = [];
    this.ended = true;
    this.source.stopped();
    return Promise.resolve(DONE);
  }

  private finish(waiter: Waiter<Req>): void {
    if (this.error === undefined) waiter.resolve(DONE);
    else waiter.reject(this.error);
  }

  private deliver(message: QueuedMessage, waiter: Waiter<Req>): void {
    try {
      const value = this.source.take(message);
      if (value instanceof Promise) {
        value.then((inflated) => waiter.resolve({ done: false, value: inflated }), waiter.reject);
      } else {
        waiter.resolve({ done: false, value });
      }
    } catch (error) {
      waiter.reject(error);
    }
  }
}

/** Copies a small view, because a handler retains its last request for as long as it is idle. */
function withoutRest(bytes: Uint8Array): Uint8Array {
  return 2 * bytes.length < bytes.buffer.byteLength ? copyBytes(bytes) : bytes;
}
