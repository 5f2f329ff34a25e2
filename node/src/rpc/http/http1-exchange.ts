// One request over HTTP/1.1 and its answer, counted in the budget of its connection.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Hold } from '../budget.ts';
import type { PeerInfo } from '../h2/connection.ts';
import {
  clientWentAway,
  holdMore,
  type HttpHead,
  type HttpRequest,
  type HttpResponder,
} from './exchange.ts';

/** Counted for each request until it is answered: many may come before the first answer is read. */
export const EXCHANGE_BYTES = 2048;

/** What is known of a connection. */
export interface Guest {
  readonly peer: PeerInfo;
  readonly hold: Hold;
  /** Requests that are not answered to the end. */
  readonly exchanges: Set<Exchange1>;
}

/** A request as node:http has it. */
export class Head1 implements HttpHead {
  readonly httpVersion = '1.1';
  protected readonly incoming: IncomingMessage;
  protected readonly guest: Guest;

  constructor(incoming: IncomingMessage, guest: Guest) {
    this.incoming = incoming;
    this.guest = guest;
  }

  get method(): string {
    return this.incoming.method ?? '';
  }

  get url(): string {
    return this.incoming.url ?? '';
  }

  get remoteAddress(): string {
    return this.guest.peer.remoteAddress;
  }

  get certificateCommonName(): string | undefined {
    return this.guest.peer.certificateCommonName;
  }

  get isSecure(): boolean {
    return this.guest.peer.isSecure;
  }

  get headers(): Readonly<Record<string, string | undefined>> {
    const headers: Record<string, string | undefined> = {};
    for (const [name, value] of Object.entries(this.incoming.headers)) {
      headers[name] = Array.isArray(value) ? value.join(', ') : value;
    }
    return headers;
  }
}

export class Exchange1 extends Head1 implements HttpRequest, HttpResponder {
  private readonly response: ServerResponse;
  private body: AsyncIterator<Buffer> | undefined = undefined;
  private isReading = false;
  /** What is kept of the request, and of the answer until the client has it. */
  private heldBytes = EXCHANGE_BYTES;
  /** Part of the answer is longer than the connection's limit (budget.ts). */
  private isLong = false;

  constructor(incoming: IncomingMessage, response: ServerResponse, guest: Guest) {
    super(incoming, guest);
    this.response = response;
    response.on('error', () => response.destroy());
    guest.exchanges.add(this);
    response.once('close', () => {
      guest.exchanges.delete(this);
      this.release(this.heldBytes);
    });
  }

  /** The client waits for the handler, which may take any time, and not the other way round. */
  get isWorking(): boolean {
    return !this.isReading && !this.response.writableEnded;
  }

  async read(): Promise<Uint8Array | undefined> {
    // Without an encoding it gives bytes.
    this.body ??= this.incoming.iterator({ destroyOnReturn: false }) as AsyncIterator<Buffer>;
    this.isReading = true;
    try {
      const { done, value } = await this.body.next();
      return done === true ? undefined : value;
    } catch {
      throw clientWentAway();
    } finally {
      this.isReading = false;
    }
  }

  hold(bytes: number): void {
    if (this.response.closed) throw clientWentAway();
    holdMore(this.guest.hold, bytes);
    this.heldBytes += bytes;
  }

  private release(bytes: number): void {
    this.guest.hold.release(bytes, this.isLong);
    this.heldBytes -= bytes;
  }

  /** Counts a part of the answer. A client that reads nothing gets no more, and is closed. */
  private admits(bytes: number): boolean {
    const { hold } = this.guest;
    const isLong = hold.isLong(bytes);
    if (!hold.tryAddAnswer(bytes)) {
      this.incoming.socket.destroy();
      return false;
    }
    if (isLong) this.isLong = true;
    this.heldBytes += bytes;
    return true;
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
    // No handler will read the rest of a body that was given up, and the next request is behind it.
    if (this.body !== undefined && !incoming.complete) response.setHeader('connection', 'close');
    response.writeHead(status, { ...headers, 'content-length': length });
    response.end(body);
  }

  start(status: number, headers: Readonly<Record<string, string>>): void {
    const { response } = this;
    response.writeHead(status, headers);
    response.flushHeaders();
    response.socket?.setTimeout(0);
  }

  write(part: string | Uint8Array): boolean {
    const length = Buffer.byteLength(part);
    if (!this.admits(length)) return false;
    return this.response.write(part, () => this.release(length));
  }

  drained(): Promise<void> {
    const { response, incoming } = this;
    // The handler hears of a connection that was cut off when it is closed: until then it must not try again and again.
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

  onClose(callback: () => void): void {
    this.response.once('close', () => {
      if (!this.response.writableFinished) callback();
    });
  }
}
