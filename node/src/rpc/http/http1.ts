// Plain HTTP/1.1: a node:http server that is fed with sockets and never listens.
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { stackOf } from '../../base/index.ts';
import { present } from '../../base/assert.ts';
import { GrpcStatus, StatusError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { http } from '../../platform/http.ts';
import type { Hold, ProcessBudget } from '../budget.ts';
import type { PeerInfo } from '../h2/connection.ts';
import {
  clientWentAway,
  holdMore,
  type HttpHandler,
  type HttpHead,
  type HttpRequest,
  type HttpResponder,
} from './exchange.ts';

/** As etcd's ReadHeaderTimeout (embed/serve.go). */
const HEADERS_TIMEOUT_MS = 5 * 60_000;
const IDLE_TIMEOUT_MS = 2 * 60_000;
const MAX_HEADER_BYTES = 64 * 1024;
/** Counted for each request until it is answered: many may come before the first answer is read. */
const EXCHANGE_BYTES = 2048;

/** Takes requests for upgrades. */
export interface UpgradeHandler {
  /** Others are answered as if they had asked for nothing. */
  wants(head: HttpHead): boolean;
  /** The socket is the handler's from then on. */
  take(head: HttpHead, raw: RawUpgrade): void;
}

/** What node:http gives with an upgrade. */
export interface RawUpgrade {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
  readonly hold: Hold;
}

/** What is known of a connection. */
interface Guest {
  readonly peer: PeerInfo;
  readonly hold: Hold;
  /** Requests that are not answered to the end. */
  readonly exchanges: Set<Exchange1>;
}

export interface Http1Options {
  readonly handler: HttpHandler | undefined;
  readonly upgrade: UpgradeHandler | undefined;
  readonly logger: Logger;
  readonly budget: ProcessBudget;
  readonly connectionHeldBytes: number;
}

export class Http1Front {
  readonly server: Server;
  private readonly options: Http1Options;
  private readonly guests = new WeakMap<object, Guest>();

  constructor(options: Http1Options) {
    this.options = options;
    const { handler, upgrade, logger } = options;
    this.server = http.createServer({
      maxHeaderSize: MAX_HEADER_BYTES,
      headersTimeout: HEADERS_TIMEOUT_MS,
      // A body may be a stream of requests.
      requestTimeout: 0,
      keepAliveTimeout: IDLE_TIMEOUT_MS,
      shouldUpgradeCallback: (request) => upgrade?.wants(this.headOf(request)) === true,
    });
    this.server.setTimeout(HEADERS_TIMEOUT_MS, (socket) => {
      const exchanges = [...this.guestOf(socket).exchanges];
      if (!exchanges.some(({ isWorking }) => isWorking)) socket.destroy();
    });
    // Without 'listening' node:http would not check its own timeouts.
    this.server.emit('listening');
    this.server.on('upgrade', (request, socket, head) => {
      // node:http no longer listens, and no handler does yet: an error without a listener ends the process.
      socket.on('error', () => socket.destroy());
      const { hold } = this.guestOf(request.socket);
      upgrade?.take(this.headOf(request), { request, socket, head, hold });
    });
    this.server.on('request', (request, response) => {
      if (handler === undefined) {
        response.writeHead(404).end('404 page not found\n');
        return;
      }
      const guest = this.guestOf(request.socket);
      if (!guest.hold.tryAdd(EXCHANGE_BYTES)) {
        request.socket.destroy();
        return;
      }
      const exchange = new Exchange1(request, response, guest);
      serve(handler, exchange, exchange, logger);
    });
  }

  private headOf(request: IncomingMessage): HttpHead {
    return new Head1(request, this.guestOf(request.socket));
  }

  private guestOf(socket: object): Guest {
    return present(this.guests.get(socket), 'every socket came by accept');
  }

  /** Takes over a paused socket; what was read from it must have been unshifted. */
  accept(socket: Socket, peer: PeerInfo): void {
    const { budget, connectionHeldBytes } = this.options;
    const hold = budget.open(connectionHeldBytes, () => socket.destroy());
    socket.once('close', () => hold.close());
    this.guests.set(socket, { peer, hold, exchanges: new Set() });
    this.server.emit('connection', socket);
    socket.resume();
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}

/** Runs the handler; what it throws becomes a 500 with a log line. */
export function serve(
  handler: HttpHandler,
  request: HttpRequest,
  responder: HttpResponder,
  logger: Logger,
): void {
  const failed = (error: unknown): void => {
    if (error instanceof StatusError && error.status === GrpcStatus.Canceled) return;
    logger.warn('HTTP handler failed', {
      url: request.url,
      error: stackOf(error),
    });
    responder.respond(500, { 'content-type': 'text/plain; charset=utf-8' }, 'internal error\n');
  };
  try {
    const result = handler(request, responder);
    if (result instanceof Promise) result.catch(failed);
  } catch (error) {
    failed(error);
  }
}

/** A request as node:http has it. */
class Head1 implements HttpHead {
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

class Exchange1 extends Head1 implements HttpRequest, HttpResponder {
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
