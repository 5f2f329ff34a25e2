// An HTTP/1.1 request and response, charged to the connection's budget.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { PeerInfo } from '../h2/connection.ts';
import { CALL_BYTES, type MemoryAccount } from '../memory/account.ts';
import { Reservation } from '../memory/reservation.ts';
import {
  clientDisconnected,
  addOrReject,
  type HttpHead,
  type HttpRequest,
  type HttpResponder,
} from './exchange.ts';
import type { Charge } from '../memory/charge.ts';

/** Per-connection state. */
export interface Http1Connection {
  readonly peer: PeerInfo;
  readonly hold: MemoryAccount;
  /** Requests whose response is incomplete. */
  readonly exchanges: Set<Exchange1>;
}

/** Adapts a node:http request. */
export class Head1 implements HttpHead {
  readonly httpVersion = '1.1';
  readonly reservation: Reservation;
  protected readonly incoming: IncomingMessage;
  protected readonly client: Http1Connection;
  private knownHeaders: HttpHead['headers'] | undefined = undefined;

  constructor(incoming: IncomingMessage, client: Http1Connection) {
    this.incoming = incoming;
    this.client = client;
    this.reservation = new Reservation(client.hold);
  }

  get method(): string {
    return this.incoming.method ?? '';
  }

  /** The request line can have a whole URL (RFC 9112, section 3.2.2). */
  get url(): string {
    const { url = '' } = this.incoming;
    return url.startsWith('/') ? url : url.replace(/^[a-z][a-z\d+.-]*:\/\/[^/?]*\/?/i, '/');
  }

  get remoteAddress(): string {
    return this.client.peer.remoteAddress;
  }

  get certificateCommonName(): string | undefined {
    return this.client.peer.certificateCommonName;
  }

  get isSecure(): boolean {
    return this.client.peer.isSecure;
  }

  get headers(): HttpHead['headers'] {
    return (this.knownHeaders ??= headersOf(this.incoming));
  }
}

/** Node.js joins repeated fields, except for `set-cookie`. */
function headersOf({ headers }: IncomingMessage): HttpHead['headers'] {
  const cookies = headers['set-cookie'];
  const joined = cookies === undefined ? headers : { ...headers, 'set-cookie': cookies.join(', ') };
  return joined as HttpHead['headers'];
}

export class Exchange1 extends Head1 implements HttpRequest, HttpResponder {
  private readonly response: ServerResponse;
  private hasRead = false;
  private isListening = false;
  /** Set while `read` waits. */
  private wake: (() => void) | undefined = undefined;
  /** The call, and the part of its request that is retained. */
  private readonly charge: Charge;
  private unsentBytes = 0;
  /** The response is written in pieces, and has a known length. */
  private hasLength = false;

  constructor(
    incoming: IncomingMessage,
    response: ServerResponse,
    client: Http1Connection,
    charge: Charge,
  ) {
    super(incoming, client);
    this.charge = charge;
    this.response = response;
    response.on('error', () => response.destroy());
    client.exchanges.add(this);
    response.once('close', () => {
      client.exchanges.delete(this);
      charge.release();
      this.sent(this.unsentBytes);
      this.reservation.close();
    });
  }

  abandon(): void {
    if (this.response.socket === null) this.response.emit('close');
  }

  /** The client is waiting for the handler, so the idle timeout does not apply. */
  get isWorking(): boolean {
    const { writableEnded, writableNeedDrain } = this.response;
    return this.wake === undefined && !writableEnded && !(this.hasLength && writableNeedDrain);
  }

  /** The stream's own iterator would cost a tenth of a small request. */
  async read(): Promise<Uint8Array | undefined> {
    const { incoming } = this;
    this.hasRead = true;
    for (;;) {
      if (incoming.destroyed && !incoming.readableEnded) throw clientDisconnected();
      // With no encoding set, the stream returns Buffers.
      const part = incoming.read() as Buffer | null;
      if (part !== null) return part;
      if (incoming.complete) return undefined;
      await this.readable();
    }
  }

  private readable(): Promise<void> {
    if (!this.isListening) {
      const wake = (): void => {
        this.wake?.();
        this.wake = undefined;
      };
      this.incoming.on('readable', wake).on('close', wake);
      this.isListening = true;
    }
    return new Promise((resolve) => (this.wake = resolve));
  }

  keepOpen(): void {
    const { exchanges } = this.client;
    // Pipelined requests are not open yet.
    if (exchanges.has(this) && exchanges.size === 1) this.charge.keep(CALL_BYTES);
  }

  hold(bytes: number): void {
    if (this.response.closed) throw clientDisconnected();
    addOrReject(this.charge, bytes);
  }

  /** A write can complete after the response has closed and released everything. */
  private sent(bytes: number): void {
    const releasedBytes = Math.min(bytes, this.unsentBytes);
    this.client.hold.addResponse(-releasedBytes);
    this.unsentBytes -= releasedBytes;
  }

  /** Charges part of the response, or disconnects the client. */
  private admits(bytes: number): boolean {
    const { hold } = this.client;
    const isAdmitted = hold.tryAddResponse(bytes, this.reservation.bytes);
    if (isAdmitted) this.unsentBytes += bytes;
    else hold.evict();
    return isAdmitted;
  }

  respond(
    status: number,
    headers: Readonly<Record<string, string>>,
    body: string | Uint8Array,
  ): void {
    const { response, incoming } = this;
    if (response.headersSent) {
      response.destroy();
      return;
    }
    const length = Buffer.byteLength(body);
    if (!this.admits(length)) return;
    // The rest of an abandoned body will not be read, so the connection cannot be reused.
    if (this.hasRead && !incoming.complete) response.setHeader('connection', 'close');
    response.writeHead(status, { ...headers, 'content-length': length });
    response.end(compact(body));
  }

  start(status: number, headers: Readonly<Record<string, string>>): void {
    const { response } = this;
    response.writeHead(status, headers);
    response.flushHeaders();
    this.hasLength = 'content-length' in headers;
    if (!this.hasLength) response.socket?.setTimeout(0);
  }

  write(part: string | Uint8Array): boolean {
    const length = Buffer.byteLength(part);
    if (!this.admits(length)) return false;
    // Unless the socket is corked already, Node.js joins the writes of one tick into one chunk.
    const { socket } = this.response;
    if (socket?.writableCorked === 0) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    return this.response.write(compact(part), () => this.sent(length));
  }

  drained(): Promise<void> {
    const { response, incoming } = this;
    // On a destroyed socket, wait for 'close' so that the handler does not spin.
    const waits = incoming.socket.destroyed ? !response.closed : response.writableNeedDrain;
    if (!waits) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        response.off('drain', wake);
        response.off('close', wake);
        resolve();
      };
      response.on('drain', wake);
      response.on('close', wake);
    });
  }

  end(): void {
    this.response.end();
  }

  disconnect(): void {
    this.incoming.socket.destroy();
  }

  onClose(callback: () => void): void {
    this.response.once('close', () => {
      if (!this.response.writableFinished) callback();
    });
  }
}

/** A socket would keep a long string on the heap, in addition to its encoded copy. */
const compact = (part: string | Uint8Array): string | Uint8Array =>
  typeof part === 'string' && part.length > 16 * 1024 ? Buffer.from(part) : part;
