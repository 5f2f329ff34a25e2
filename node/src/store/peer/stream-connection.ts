// One dialed stream: connects, sends the GET request, parses the response head and delivers the
// body in chunks.
import type net from 'node:net';
import { concatBytes, latin1FromBytes } from '../../foundation/base/bytes.ts';
import { freeChunk, onChunks } from '../../foundation/base/socket-chunks.ts';
import { EMPTY_BYTES } from '../../foundation/base/text.ts';
import type { Timer } from '../../foundation/base/world.ts';
import { DecodeError } from '../../foundation/wire/index.ts';
import { ChunkedDecoder, parseResponseHead, type ResponseHead } from './codec/http-stream.ts';
import { StreamFormatError } from './codec/frames.ts';
import { connectTo, readyEvent } from './connect.ts';
import type { TransportContext } from './context.ts';
import { destinationOf } from './destination.ts';
import { RESPONSE_LIMIT_BYTES } from './limits.ts';

export interface StreamDial extends TransportContext {
  /** The peer's URL. */
  readonly url: URL;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
}

export interface StreamEvents {
  /** The status is 200 and the body follows. */
  opened(): void;
  /**
   * Receives the next chunk of the body, and returns true if it retains a reference to the bytes.
   * Throwing StreamFormatError or DecodeError closes the stream.
   */
  received(payload: Uint8Array): boolean;
  /** The status is not 200. `closed` follows. */
  rejected(status: number): void;
  /** Always the last event. `reason` is undefined if the peer ended the stream cleanly. */
  closed(reason: Error | undefined): void;
}

/** If this process was stalled, it needs time to read pending data before declaring a timeout. */
const GRACE_MS = 100;

export class StreamConnection {
  private readonly dial: StreamDial;
  private readonly events: StreamEvents;
  private readonly socket: net.Socket;
  private head: ResponseHead | undefined;
  private chunks: ChunkedDecoder | undefined;
  private pending: Uint8Array = EMPTY_BYTES;
  private reason: Error | undefined;
  private lastReadMs: number;
  private timer: Timer | undefined;

  constructor(dial: StreamDial, events: StreamEvents) {
    this.dial = dial;
    this.events = events;
    this.lastReadMs = dial.clock.monotonicMs();
    const destination = destinationOf(dial.url);
    this.socket = connectTo(destination, dial.tls, dial.dialTimeoutMs);
    this.socket.once(readyEvent(destination), () => this.request());
    onChunks(this.socket, (bytes) => this.onData(bytes));
    this.socket.on('error', (error) => (this.reason ??= error));
    this.socket.on('end', () => this.onEnd());
    this.socket.once('close', () => this.onClose());
  }

  get isConnecting(): boolean {
    return this.socket.connecting;
  }

  /** `closed` follows. */
  close(reason?: Error): void {
    if (reason !== undefined) this.reason ??= reason;
    this.socket.destroy();
  }

  private request(): void {
    const { url, path, headers } = this.dial;
    let text = `GET ${path} HTTP/1.1\r\nHost: ${url.host}\r\n`;
    for (const name in headers) text += `${name}: ${headers[name]}\r\n`;
    this.socket.write(`${text}\r\n`, 'latin1');
    this.lastReadMs = this.dial.clock.monotonicMs();
    this.watch(this.dial.linkTimeoutMs, false);
  }

  private watch(delayMs: number, warned: boolean): void {
    this.timer = this.dial.clock.after(delayMs, () => {
      const silentMs = this.dial.clock.monotonicMs() - this.lastReadMs;
      const leftMs = this.dial.linkTimeoutMs - silentMs;
      if (leftMs > 0) this.watch(leftMs, false);
      else if (!warned) this.watch(GRACE_MS, true);
      else this.close(new Error('read: i/o timeout'));
    });
  }

  private onData(buffer: Uint8Array): void {
    if (this.reason !== undefined) return;
    this.lastReadMs = this.dial.clock.monotonicMs();
    // Convert to a plain Uint8Array so that the decoders stay monomorphic.
    const bytes = new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
    try {
      if (this.head === undefined) this.onHeadBytes(bytes);
      else this.onBody(this.head, bytes);
    } catch (error) {
      // Any other error is a local bug, not the peer's fault.
      if (!(error instanceof StreamFormatError || error instanceof DecodeError)) throw error;
      this.close(error);
    }
  }

  private onHeadBytes(bytes: Uint8Array): void {
    this.pending = this.pending.length === 0 ? bytes : concatBytes([this.pending, bytes]);
    const head = parseResponseHead(this.pending);
    if (head === undefined) return;
    this.head = head;
    const rest = this.pending.subarray(head.length);
    this.pending = EMPTY_BYTES;
    if (head.headers.get('transfer-encoding') === 'chunked') this.chunks = new ChunkedDecoder();
    if (head.status === 200) this.events.opened();
    this.onBody(head, rest);
  }

  private onBody(head: ResponseHead, bytes: Uint8Array): void {
    const payload = this.chunks === undefined ? bytes : this.chunks.push(bytes);
    const ended = this.chunks?.ended === true;
    if (head.status === 200) {
      const isKept = payload.length > 0 && this.events.received(payload);
      if (!isKept) freeChunk(bytes);
      if (ended) this.socket.destroy();
      return;
    }
    this.pending = concatBytes([this.pending, payload]);
    const announced = Number(head.headers.get('content-length') ?? Infinity);
    if (ended || this.pending.length >= Math.min(RESPONSE_LIMIT_BYTES, announced))
      this.reportRejection(head);
  }

  /** Reports a non-200 response. */
  private reportRejection(head: ResponseHead): void {
    if (this.reason !== undefined) return;
    this.reason = new Error(`status ${head.status}: ${latin1FromBytes(this.pending).trim()}`);
    this.events.rejected(head.status);
    this.socket.destroy();
  }

  private onEnd(): void {
    if (this.head === undefined) this.reason ??= new Error('unexpected EOF');
    else if (this.head.status !== 200) this.reportRejection(this.head);
    this.socket.destroy();
  }

  private onClose(): void {
    this.timer?.cancel();
    this.events.closed(this.reason);
  }
}
