// Plain HTTP requests over HTTP/2. Not optimized, but subject to the same limits as gRPC calls.
import { concatBytes, copyBytes } from '../../../foundation/base/bytes.ts';
import type { Logger } from '../../../foundation/base/logger.ts';
import { type HeaderPair, encodeHeaders } from '../hpack/encoder.ts';
import { ErrorCode } from '../h2/protocol.ts';
import type { Stream, StreamSink } from '../h2/stream.ts';
import { Reservation } from '../memory/reservation.ts';
import {
  clientDisconnected,
  addOrReject,
  tooManyRequests,
  type HttpHandler,
  type HttpRequest,
  type HttpResponder,
} from './exchange.ts';
import { serve } from './http1.ts';
import { Charge } from '../memory/charge.ts';

const QUEUE_BYTES = 128 * 1024;
const NO_TRAILERS = new Uint8Array(0);

export function serveHttp2(stream: Stream, handler: HttpHandler | undefined, logger: Logger): void {
  const exchange = new Exchange2(stream);
  stream.sink = exchange;
  if (handler === undefined) {
    exchange.respond(404, { 'content-type': 'text/plain; charset=utf-8' }, '404 page not found\n');
  } else {
    serve(handler, exchange, exchange, logger);
  }
}

class Exchange2 implements HttpRequest, HttpResponder, StreamSink {
  readonly method: string;
  readonly url: string;
  readonly httpVersion = '2';
  readonly reservation: Reservation;
  private readonly stream: Stream;
  /** Received but unread parts of the body. */
  private readonly parts: Uint8Array[] = [];
  private readonly charge: Charge;
  private bodyComplete = false;
  private bodyRefused = false;
  private wakeReader: (() => void) | undefined = undefined;
  private started = false;
  private ended = false;
  private gone = false;
  private readonly wakeWriters: (() => void)[] = [];
  private closeCallbacks: (() => void)[] = [];

  constructor(stream: Stream) {
    this.stream = stream;
    this.charge = new Charge(stream.connection.hold);
    this.reservation = new Reservation(stream.connection.hold);
    this.method = stream.head.method;
    this.url = stream.head.path;
  }

  get remoteAddress(): string {
    return this.stream.connection.peer.remoteAddress;
  }

  get certificateCommonName(): string | undefined {
    return this.stream.connection.peer.certificateCommonName;
  }

  get isSecure(): boolean {
    return this.stream.connection.peer.isSecure;
  }

  get headers(): Readonly<Record<string, string | undefined>> {
    const headers: Record<string, string | undefined> = { host: this.stream.head.authority };
    for (const { name, value } of this.stream.head.fields) {
      if (name.startsWith(':')) continue;
      const before = name === 'host' ? undefined : headers[name];
      headers[name] = before === undefined ? value : `${before}, ${value}`;
    }
    return headers;
  }

  async read(): Promise<Uint8Array | undefined> {
    for (;;) {
      if (this.gone) throw clientDisconnected();
      if (this.bodyRefused) throw tooManyRequests();
      if (this.parts.length > 0) {
        const all = concatBytes(this.parts);
        this.parts.length = 0;
        this.charge.shrink(all.length);
        return all;
      }
      if (this.bodyComplete) return undefined;
      this.stream.connection.windows.consumed(this.stream, this.stream.unconsumedBytes);
      await new Promise<void>((resolve) => {
        this.wakeReader = resolve;
      });
    }
  }

  keepOpen(): void {
    if (!this.gone && !this.ended) this.stream.charge.keep();
  }

  hold(bytes: number): void {
    if (this.gone || this.ended) throw clientDisconnected();
    addOrReject(this.charge, bytes);
  }

  // StreamSink

  data(bytes: Uint8Array, start: number, end: number): false {
    if (this.ended || this.bodyRefused) return false;
    if (!this.charge.tryAdd(end - start)) {
      this.bodyRefused = true;
      return false;
    }
    this.parts.push(copyBytes(bytes, start, end));
    return false;
  }

  frameEnd(endStream: boolean): void {
    this.bodyComplete = endStream;
    this.wakeReader?.();
  }

  opened(): void {}

  reopen(): void {
    this.wakeReader?.();
  }

  aborted(): void {
    if (this.gone) return;
    this.gone = true;
    this.wakeReader?.();
    if (!this.ended) this.settle();
    for (const callback of this.closeCallbacks) callback();
  }

  flushed(): void {
    if (this.stream.queuedBytes > QUEUE_BYTES / 2) return;
    for (const wake of this.wakeWriters.splice(0)) wake();
  }

  // HttpResponder

  respond(
    status: number,
    headers: Readonly<Record<string, string>>,
    body: string | Uint8Array,
  ): void {
    if (this.ended || this.gone) return;
    if (this.started) {
      this.stream.connection.reset(this.stream, ErrorCode.InternalError);
      return;
    }
    const length = String(Buffer.byteLength(body));
    this.start(status, { ...headers, 'content-length': length });
    if (this.method !== 'HEAD') this.write(body);
    this.end();
  }

  start(status: number, headers: Readonly<Record<string, string>>): void {
    if (this.started || this.ended || this.gone) return;
    this.started = true;
    const pairs: HeaderPair[] = [[':status', String(status)]];
    for (const [name, value] of Object.entries(headers)) pairs.push([name.toLowerCase(), value]);
    this.stream.connection.sender.pushHeaders(this.stream.id, encodeHeaders(pairs), false);
  }

  write(part: string | Uint8Array): boolean {
    if (this.ended || this.gone) return false;
    const bytes = typeof part === 'string' ? Buffer.from(part) : part;
    const { hold, sender } = this.stream.connection;
    if (bytes.length > 0) {
      if (!this.admits(bytes.length)) return false;
      this.stream.queue.push(bytes);
      this.stream.queuedBytes += bytes.length;
      sender.list(this.stream);
    }
    return this.stream.queuedBytes < QUEUE_BYTES && !hold.isUnderPressure;
  }

  /** Charges part of the response. Resets the stream if the client has stopped reading. */
  private admits(bytes: number): boolean {
    const { stream } = this;
    const { connection } = stream;
    if (connection.hold.tryAddResponse(bytes, this.reservation.bytes)) return true;
    connection.reset(stream, ErrorCode.EnhanceYourCalm);
    return false;
  }

  drained(): Promise<void> {
    if (this.ended || this.gone || this.stream.queuedBytes <= QUEUE_BYTES / 2) {
      return Promise.resolve();
    }
    return new Promise((resolve) => this.wakeWriters.push(resolve));
  }

  end(): void {
    if (this.ended || this.gone) return;
    if (!this.started) this.start(200, {});
    this.ended = true;
    this.stream.ending = NO_TRAILERS;
    this.stream.connection.sender.list(this.stream);
    this.settle();
  }

  onClose(callback: () => void): void {
    if (this.gone) callback();
    else this.closeCallbacks.push(callback);
  }

  private settle(): void {
    this.parts.length = 0;
    this.reservation.close();
    this.flushed();
    this.stream.connection.callSettled(this.stream);
    this.charge.release();
  }
}
