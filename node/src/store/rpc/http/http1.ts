// Serves HTTP/1.1 with a node:http server that is handed sockets instead of listening.
import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { stackOf } from '../../../foundation/base/index.ts';
import { present } from '../../../foundation/base/assert.ts';
import { GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Clock } from '../../../foundation/base/world.ts';
import { activityOf, type Activity } from '../../../foundation/platform/connections/victims.ts';
import { http } from '../../../foundation/platform/http.ts';
import type { PeerInfo } from '../h2/connection.ts';
import { CALL_BYTES, MemoryAccount } from '../memory/account.ts';
import type { ProcessBudget } from '../memory/budget.ts';
import { repairProbe } from './bare-newlines.ts';
import type { HttpHandler, HttpHead, HttpRequest, HttpResponder } from './exchange.ts';
import { type Http1Connection, Head1, Exchange1 } from './http1-exchange.ts';

/** Matches etcd's ReadHeaderTimeout. */
const HEADERS_TIMEOUT_MS = 5 * 60_000;
const IDLE_TIMEOUT_MS = 2 * 60_000;
const MAX_HEADER_BYTES = 64 * 1024;

/** Handles protocol upgrades. */
export interface UpgradeHandler {
  /** If false, the request is handled as plain HTTP. */
  wants(head: HttpHead): boolean;
  /** The handler takes ownership of the socket. */
  take(head: HttpHead, raw: RawUpgrade): void;
}

/** The arguments of node:http's 'upgrade' event, plus the connection's budget. */
export interface RawUpgrade {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
  readonly hold: MemoryAccount;
}

export interface Http1Options {
  readonly handler: HttpHandler | undefined;
  readonly upgrade: UpgradeHandler | undefined;
  readonly logger: Logger;
  readonly budget: ProcessBudget;
  readonly clock: Clock;
}

export class Http1Front {
  readonly server: Server;
  private readonly options: Http1Options;
  private readonly upgraded = new WeakSet<object>();
  private readonly clients = new WeakMap<object, Http1Connection>();
  /** The sockets that stay open after a response, with their remote addresses. */
  private readonly keptAlive = new Map<Socket, string>();

  constructor(options: Http1Options) {
    this.options = options;
    const { handler, upgrade, logger } = options;
    this.server = http.createServer({
      maxHeaderSize: MAX_HEADER_BYTES,
      headersTimeout: HEADERS_TIMEOUT_MS,
      // A body may be an unbounded stream of requests.
      requestTimeout: 0,
      keepAliveTimeout: IDLE_TIMEOUT_MS,
      shouldUpgradeCallback: (request) => upgrade?.wants(this.headOf(request)) === true,
    });
    this.server.setTimeout(HEADERS_TIMEOUT_MS, (socket) => {
      const exchanges = [...this.clientOf(socket).exchanges];
      if (!exchanges.some(({ isWorking }) => isWorking)) socket.destroy();
    });
    // node:http enforces its timeouts only after 'listening'.
    this.server.emit('listening');
    this.server.on('upgrade', (request, socket, head) => {
      // node:http has removed its error listener, and an unhandled error would crash the process.
      socket.on('error', () => socket.destroy());
      this.upgraded.add(request.socket);
      const { hold } = this.clientOf(request.socket);
      upgrade?.take(this.headOf(request), { request, socket, head, hold });
    });
    this.server.on('request', (request, response) => {
      if (!this.keptAlive.has(request.socket)) response.shouldKeepAlive = false;
      if (handler === undefined) {
        response.writeHead(404).end('404 page not found\n');
        return;
      }
      const client = this.clientOf(request.socket);
      const charge = client.hold.tryCharge(CALL_BYTES);
      if (charge === undefined) {
        client.hold.evict();
        return;
      }
      const exchange = new Exchange1(request, response, client, charge);
      serve(handler, exchange, exchange, logger);
    });
  }

  private headOf(request: IncomingMessage): HttpHead {
    return new Head1(request, this.clientOf(request.socket));
  }

  private clientOf(socket: object): Http1Connection {
    return present(this.clients.get(socket), 'every socket was registered by accept');
  }

  /**
   * Takes ownership of a paused socket. Any bytes already read must have been unshifted. Returns a
   * function that reports the connection's activity.
   */
  accept(socket: Socket, peer: PeerInfo): () => Activity {
    const hold = new MemoryAccount(this.options.budget, socket, peer);
    const client: Http1Connection = { peer, hold, exchanges: new Set() };
    socket.once('close', () => {
      hold.close();
      // A pipelined response that never got the socket emits no 'close'.
      for (const exchange of client.exchanges) exchange.abandon();
    });
    this.clients.set(socket, client);
    this.keptAlive.set(socket, peer.remoteAddress);
    socket.once('close', () => this.keptAlive.delete(socket));
    repairProbe(socket, this.options.clock, this.server.timeout, () => {
      this.server.emit('connection', socket);
      socket.resume();
    });
    return () =>
      this.upgraded.has(socket)
        ? 'busy'
        : activityOf(socket.bytesWritten > 0, client.exchanges.size);
  }

  /** The next response to each of these addresses closes its connection. */
  drain(remoteAddresses: ReadonlySet<string>): void {
    for (const [socket, address] of this.keptAlive)
      if (remoteAddresses.has(address)) this.keptAlive.delete(socket);
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
  }
}

/** Runs the handler. An exception is logged and results in status 500. */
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
