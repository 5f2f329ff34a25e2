// The server: accepts connections, detects their protocol and dispatches requests to the registered
// methods.
import { type Server as NetServer, type Socket, createServer } from 'node:net';
import { withoutPort } from '../../foundation/base/index.ts';
import type { Logger } from '../../foundation/base/logger.ts';
import { resourceShares } from '../../foundation/base/resource-shares.ts';
import type { Clock } from '../../foundation/base/world.ts';
import { connectionBudget } from '../../foundation/platform/connections/connection-budget.ts';
import { activityOf } from '../../foundation/platform/connections/victims.ts';
import { LISTEN_BACKLOG } from '../../foundation/platform/http.ts';
import { memoryLimits } from '../../foundation/platform/memory/memory-limits.ts';
import {
  acceptanceOf,
  isAccepted,
  type AcceptedSocket,
  type ListenOptions,
} from './accepted-socket.ts';
import { Admission, type Admitted } from './admission.ts';
import { Dispatcher } from './grpc/dispatch.ts';
import type { CallEnvironment, MethodEntry } from './grpc/environment.ts';
import { Connection, type PeerInfo } from './h2/connection.ts';
import type { ConnectionOptions } from './h2/options.ts';
import { FairScheduler } from './h2/fair-scheduler.ts';
import { ErrorCode } from './h2/protocol.ts';
import { FlushQueue } from './h2/sender.ts';
import { ParkedConnections } from './h2/parked-connections.ts';
import type { Stream } from './h2/stream.ts';
import { HttpRouter } from './http/router.ts';
import type { HttpHandler } from './http/exchange.ts';
import { Http1Front } from './http/http1.ts';
import { serveHttp2 } from './http/http2.ts';
import { ProcessBudget } from './memory/budget.ts';
import { readSendQueues } from './memory/send-queues.ts';
import { limitWrites } from './memory/short-writes.ts';
import { type RpcServerOptions, grpcOverheadBytes } from './options.ts';
import { withSlowCallLog } from './slow-calls.ts';
import { sniff } from './sniff.ts';

const PREFACE_TIMEOUT_MS = 30_000;
/** As defined in RFC 9113 section 6.5.2. */
const MAX_HEADER_LIST_BYTES = 64 * 1024;
/** Several times the pause of etcd's Go client before it reopens a stream. */
const SENT_AWAY_MS = 2_000;
/** TCP keepalive as in etcd. */
const SOCKET_OPTIONS = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 30_000 } as const;

export class RpcServer {
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly options: RpcServerOptions;
  private readonly dispatcher: Dispatcher;
  private readonly http: HttpHandler | undefined;
  private readonly http1: Http1Front;
  private readonly admission: Admission;
  private readonly connectionOptions: ConnectionOptions;
  readonly budget: ProcessBudget;
  private readonly listeners = new Set<NetServer>();
  private readonly sockets = new Map<Socket, AcceptedSocket>();
  private readonly connections = new Set<Connection>();
  private readonly firstHeads = new WeakMap<object, Stream['head']>();
  /** The hosts whose next HTTP/2 connection is parked. */
  private readonly sentAway = new Set<string>();
  private readonly parked = new ParkedConnections(SENT_AWAY_MS);
  private closing = false;
  private noConnections: (() => void) | undefined;

  constructor(options: RpcServerOptions) {
    this.options = options;
    this.clock = options.clock;
    this.logger = options.logger;
    const limits = memoryLimits();
    // The rest is for the kernel's socket buffers, and for writes on their way to the disk.
    const measureFreeBytes = () => (7 / 8) * limits.totalBytes - process.memoryUsage.rss();
    const minBytes = options.heldBytes ?? resourceShares(limits).requestBytes;
    this.budget = new ProcessBudget({ readSendQueues, ...options, minBytes, measureFreeBytes });
    const environment: CallEnvironment = {
      clock: options.clock,
      logger: options.logger,
      maxMessageBytes: options.maxRequestBytes + grpcOverheadBytes,
      observer: observerOf(options),
      clientOf: options.clientOf,
    };
    this.dispatcher = new Dispatcher(environment);
    const router = new HttpRouter(options, {
      environment,
      methodOf: (path) => this.dispatcher.methodAt(path),
    });
    this.http = router.handler;
    this.http1 = new Http1Front({
      handler: this.http,
      upgrade: router.upgrade,
      logger: options.logger,
      budget: this.budget,
      clock: options.clock,
    });
    this.admission = new Admission(options.clock, options.logger);
    this.connectionOptions = this.optionsOfConnections();
  }

  private optionsOfConnections(): ConnectionOptions {
    const { options } = this;
    const { maxConcurrentStreams = 0 } = options;
    return {
      clock: this.clock,
      logger: this.logger,
      budget: this.budget,
      flushQueue: new FlushQueue(options.clock),
      readScheduler: new FairScheduler(options.clock),
      streamWindowBytes: 64 * 1024,
      connectionWindowBytes: 4 * 1024 * 1024,
      maxHeaderListBytes: MAX_HEADER_LIST_BYTES,
      // gRPC clients queue their calls above this limit.
      maxConcurrentStreams: maxConcurrentStreams === 0 ? 0xffff_ffff : maxConcurrentStreams,
      pauseBytes: 1024 * 1024,
      keepaliveMinTimeMs: options.keepaliveMinTimeMs ?? 5000,
      keepaliveIntervalMs: options.keepaliveIntervalMs ?? 2 * 3600_000,
      keepaliveTimeoutMs: options.keepaliveTimeoutMs ?? 20_000,
      onRequest: (stream) => this.request(stream),
      onClose: (connection) => this.connections.delete(connection),
    };
  }

  /** Registers methods. It may be called after `listen`, before the first request for them. */
  register(methods: Iterable<MethodEntry> | MethodEntry): void {
    if (Symbol.iterator in methods) for (const entry of methods) this.dispatcher.register(entry);
    else this.dispatcher.register(methods);
  }

  /** Open connections of both protocols. */
  get connectionCount(): number {
    return this.sockets.size;
  }

  /** Bytes currently charged to the memory budget. */
  get heldBytes(): number {
    return this.budget.heldBytes;
  }

  /** The peer and charged memory of each HTTP/2 connection. */
  *holds(): Iterable<{ readonly peer: PeerInfo; readonly heldBytes: number }> {
    for (const { peer, hold } of this.connections) yield { peer, heldBytes: hold.heldBytes };
  }

  /**
   * Starts listening. May be called for several addresses. Rejects with node:net's error, such as
   * EADDRINUSE.
   */
  listen(options: ListenOptions): Promise<{ readonly port: number | undefined }> {
    const server = createServer(SOCKET_OPTIONS, (socket) => this.accepted(socket, options));
    const target =
      options.socketPath === undefined
        ? { host: options.host, port: options.port ?? 0 }
        : { path: options.socketPath };
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen({ ...target, backlog: LISTEN_BACKLOG }, () => {
        server.off('error', reject);
        server.on('error', (error) =>
          this.logger.warn('failed to accept a client connection', { error: error.message }),
        );
        this.listeners.add(server);
        const address = server.address();
        const tcp = typeof address === 'object' ? address : null;
        resolve({ port: tcp?.port });
      });
    });
  }

  private accepted(socket: Socket, options: ListenOptions): void {
    if (this.closing) {
      socket.destroy();
      return;
    }
    const entry: AcceptedSocket = {
      options,
      security: undefined,
      connection: undefined,
      activity: () => 'unused',
    };
    (this.options.connectionBudget ?? connectionBudget).accept(socket, {
      port: this.options.port ?? 'client',
      logger: this.logger,
      activity: () => entry.activity(),
      // The GOAWAY lets the client resend a call that is on its way.
      onEvict: () => entry.connection?.shut(ErrorCode.NoError, 'too many connections'),
    });
    this.sockets.set(socket, entry);
    socket.on('close', () => this.socketClosed(socket));
    this.admission.accept(socket, acceptanceOf(options), (admitted) => {
      this.identify(entry, admitted);
    });
  }

  private identify(entry: AcceptedSocket, { socket, peer, security }: Admitted): void {
    entry.security = security;
    if (!isAccepted(entry)) {
      socket.destroy();
      return;
    }
    if (peer.isSecure) limitWrites(socket, this.budget);
    else if (!socket.destroyed)
      (this.options.connectionBudget ?? connectionBudget).markPlain(socket);
    sniff(socket, this.clock, PREFACE_TIMEOUT_MS, (protocol, rest) => {
      if (protocol === 'http/1.1') {
        entry.activity = this.http1.accept(socket, peer);
        return;
      }
      if (entry.options.onHttp2 !== undefined) return entry.options.onHttp2(socket);
      if (this.sentAway.delete(withoutPort(peer.remoteAddress))) return this.parked.add(socket);
      const connection = new Connection(socket, peer, this.connectionOptions);
      this.connections.add(connection);
      entry.connection = connection;
      entry.activity = () => activityOf(connection.lastStreamId > 0, connection.openStreams);
      if (this.closing || !isAccepted(entry)) connection.drain();
      if (rest.length > 0) connection.received(rest);
    });
    // The socket is paused if its first byte was inspected.
    socket.resume();
  }

  /**
   * Call after the listeners' requirements become stricter. Connections that no longer qualify get
   * a GOAWAY and are closed after `graceMs`. Running calls continue until then.
   */
  applyTlsMode(graceMs: number): void {
    this.disconnect(graceMs, (entry) => !isAccepted(entry));
  }

  /** The selected connections get a GOAWAY, and are closed after `graceMs`. */
  disconnect(graceMs: number, isSelected = (_: AcceptedSocket) => true): void {
    const outdated = [...this.sockets].filter(([, entry]) => isSelected(entry));
    if (outdated.length === 0) return;
    for (const [, entry] of outdated) entry.connection?.drain();
    this.clock.after(graceMs, () => {
      for (const [socket, entry] of outdated) if (isSelected(entry)) socket.destroy();
    });
  }

  /**
   * Asks the connections from these addresses to reconnect. Running calls continue.
   * @param header selects the HTTP/2 connections whose first request had it
   */
  drain(remoteAddresses: ReadonlySet<string>, header?: string): void {
    const isSelected = (one: Connection) =>
      header === undefined || this.firstHeads.get(one)?.fields.some(({ name }) => name === header);
    for (const one of this.connections)
      if (remoteAddresses.has(one.peer.remoteAddress) && isSelected(one)) one.drain();
    if (header === undefined) this.http1.drain(remoteAddresses);
  }

  /** Asks a connection to reconnect, and keeps its successor waiting for a moment. */
  sendAway(remoteAddress: string): void {
    this.sentAway.add(withoutPort(remoteAddress));
    this.drain(new Set([remoteAddress]));
  }

  private request(stream: Stream): void {
    if (stream.id === 1) this.firstHeads.set(stream.connection, stream.head);
    this.options.onRequestFields?.(stream.head.fields);
    const isGrpc = stream.head.contentType?.startsWith('application/grpc') === true;
    if (isGrpc || this.http === undefined) this.dispatcher.dispatch(stream);
    else serveHttp2(stream, this.http, this.logger);
  }

  private socketClosed(socket: Socket): void {
    this.sockets.delete(socket);
    if (this.sockets.size === 0) this.noConnections?.();
  }

  /**
   * Stops listening, sends GOAWAY, waits up to `graceMs` for running calls, then closes all
   * connections. Remaining calls are canceled.
   */
  async close(options: { graceMs: number }): Promise<void> {
    this.closing = true;
    for (const server of this.listeners) server.close();
    this.listeners.clear();
    this.admission.closeAll();
    this.http1.server.closeIdleConnections();
    for (const connection of this.connections) connection.drain();
    if (this.sockets.size > 0 && options.graceMs > 0) {
      await new Promise<void>((resolve) => {
        const timer = this.clock.after(options.graceMs, resolve);
        this.noConnections = () => {
          timer.cancel();
          resolve();
        };
      });
    }
    this.http1.close();
    for (const socket of this.sockets.keys()) socket.destroy();
  }
}

function observerOf(options: RpcServerOptions) {
  const { observer, warningUnaryRequestMs, logger, slowCallFields } = options;
  if (warningUnaryRequestMs === undefined) return observer;
  return withSlowCallLog(observer, warningUnaryRequestMs, logger, slowCallFields);
}
