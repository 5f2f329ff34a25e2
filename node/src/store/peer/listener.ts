// The peer listener: HTTP/1.1, in plaintext or over TLS. Certificates are looked up on every
// handshake.
import type { Server } from 'node:http';
import net from 'node:net';
import tls from 'node:tls';
import type { X509Certificate } from 'node:crypto';
import { assert } from '../../foundation/base/assert.ts';
import { FirstBytes } from '../../foundation/base/first-bytes.ts';
import { connectionBudget } from '../../foundation/platform/connections/connection-budget.ts';
import { activityOf } from '../../foundation/platform/connections/victims.ts';
import { http, LISTEN_BACKLOG } from '../../foundation/platform/http.ts';
import { canonicalIp } from '../../foundation/platform/ip-address.ts';
import { TlsRefusal } from '../../foundation/platform/tls-refusal.ts';
import { parseNames } from '../../foundation/platform/x509/names.ts';
import { isTrustedClient } from '../../foundation/platform/x509/trust.ts';
import {
  HEADERS_TIMEOUT_MS,
  IDLE_CONNECTION_TIMEOUT_MS,
  TLS_HANDSHAKE_TIMEOUT_MS,
} from './limits.ts';
import type { TransportContext } from './context.ts';
import { destinationOf } from './destination.ts';
import { listenAddress } from './listen-address.ts';
import type { PeerRoute, PeerTls } from './options.ts';
import { addressProblem, isAllowed } from './tls-check.ts';

type Accepts = 'plain' | 'both' | 'tls';

/**
 * Binds `url`. Rejects with the system error, or if the URL requires TLS and no certificate is
 * configured.
 */
export async function listenForPeers(
  url: string,
  route: PeerRoute,
  context: TransportContext,
): Promise<PeerListener> {
  const parsed = new URL(url);
  const { isSecure, socketPath } = destinationOf(parsed);
  const { tls: peerTls } = context;
  if (isSecure && peerTls === undefined) {
    throw new Error(
      `cannot listen on ${url} without a certificate; set --peer-cert-file and --peer-key-file`,
    );
  }
  if (!isSecure && peerTls !== undefined && peerTls.accepts === undefined) {
    context.logger.warn(
      'the peer URL is http://, so the peer certificate and key are not used for it',
      { 'peer-url': url },
    );
  }
  const server = createServer(route);
  const accepts = (): Accepts => peerTls?.accepts?.() ?? (isSecure ? 'tls' : 'plain');
  const listener = new PeerListener(
    server,
    accepts,
    socketPath === undefined ? context : withoutSanCheck(context),
  );
  const place = socketPath === undefined ? await listenAddress(parsed) : { path: socketPath };
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ ...place, backlog: LISTEN_BACKLOG }, resolve);
  });
  const address = server.address();
  if (typeof address === 'object' && address !== null) parsed.port = String(address.port);
  listener.url = parsed.href.replace(/\/$/, '');
  context.logger.info('listening for peers', { address: listener.url });
  return listener;
}

/** A peer on a Unix socket has no address to check against its certificate. */
function withoutSanCheck(context: TransportContext): TransportContext {
  const { tls: peerTls } = context;
  return { ...context, tls: peerTls && { ...peerTls, skipClientSanVerification: true } };
}

function createServer(route: PeerRoute): Server {
  const server = http.createServer({
    headersTimeout: HEADERS_TIMEOUT_MS,
    // Snapshots can take a long time. The routes time out stalled bodies themselves.
    requestTimeout: 0,
    keepAliveTimeout: IDLE_CONNECTION_TIMEOUT_MS,
    connectionsCheckingInterval: 1_000,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: 30_000,
  });
  server.on('request', route);
  return server;
}

/** Intercepts new connections and passes them to the HTTP server once they are accepted. */
export class PeerListener {
  /** Includes the port that was actually bound. */
  url = '';
  private readonly server: Server;
  /** The value is true for TLS connections. */
  private readonly sockets = new Map<net.Socket, boolean>();
  /** By the socket that the HTTP server reads, which wraps the raw one for TLS. */
  private readonly requests = new WeakMap<net.Socket, { started: number; ended: number }>();
  private readonly enter: (socket: net.Socket) => void;
  private readonly accepts: () => Accepts;
  private readonly context: TransportContext;
  private readonly firstBytes: FirstBytes;

  constructor(server: Server, accepts: () => Accepts, context: TransportContext) {
    this.server = server;
    this.accepts = accepts;
    this.context = context;
    this.firstBytes = new FirstBytes(context.clock, TLS_HANDSHAKE_TIMEOUT_MS);
    server.prependListener('request', ({ socket }, response) => {
      const requests = this.requests.get(socket);
      if (requests === undefined) return;
      requests.started++;
      response.once('close', () => requests.ended++);
    });
    // These are node:http's own listeners.
    const listeners = server.listeners('connection') as ((socket: net.Socket) => void)[];
    server.removeAllListeners('connection');
    server.on('connection', (raw: net.Socket) => this.accept(raw));
    this.enter = (socket) => {
      for (const listener of listeners) listener.call(server, socket);
    };
  }

  /** If only TLS is accepted now, closes the plaintext connections that remain after `graceMs`. */
  applyTlsMode(graceMs: number): void {
    if (this.accepts() !== 'tls' || ![...this.sockets.values()].includes(false)) return;
    this.context.clock.after(graceMs, () => {
      if (this.accepts() !== 'tls') return;
      for (const [socket, isTls] of this.sockets) if (!isTls) socket.destroy();
    });
  }

  /** Stops accepting connections, waits up to `graceMs` for running requests, then closes all. */
  async close(graceMs: number): Promise<void> {
    const closed = new Promise<void>((resolve) => this.server.close(() => resolve()));
    this.server.closeIdleConnections();
    const timer = this.context.clock.after(graceMs, () => {
      for (const socket of this.sockets.keys()) socket.destroy();
    });
    await closed;
    timer.cancel();
  }

  private accept(raw: net.Socket): void {
    this.sockets.set(raw, false);
    raw.once('close', () => this.sockets.delete(raw));
    const requests = { started: 0, ended: 0 };
    connectionBudget.accept(raw, {
      port: 'peer',
      logger: this.context.logger,
      activity: () => activityOf(requests.started > 0, requests.started - requests.ended),
    });
    const enter = (socket: net.Socket): void => {
      this.requests.set(socket, requests);
      this.enter(socket);
    };
    const accepted = this.accepts();
    if (accepted === 'plain') enter(raw);
    else if (accepted === 'tls') this.secure(raw, enter);
    else {
      this.firstBytes.read(raw, (isTls) => {
        if (isTls) {
          this.secure(raw, enter);
          return;
        }
        enter(raw);
        raw.resume();
      });
    }
  }

  private secure(raw: net.Socket, enter: (socket: net.Socket) => void): void {
    this.sockets.set(raw, true);
    const { tls: peerTls } = this.context;
    assert(peerTls !== undefined, 'a TLS listener has certificates');
    handshake(raw, peerTls, this.context, enter);
  }
}

function handshake(
  raw: net.Socket,
  peerTls: PeerTls,
  context: TransportContext,
  accept: (socket: tls.TLSSocket) => void,
): void {
  const requestCert = peerTls.requestClientCertificate ?? true;
  // HTTP servers allow half-open sockets, but a handshake must end when the client closes.
  raw.allowHalfOpen = false;
  const secureContext = peerTls.serverContext();
  const socket = new tls.TLSSocket(raw, {
    isServer: true,
    secureContext,
    requestCert,
    rejectUnauthorized: requestCert,
  });
  const tlsRejection = requestCert ? new TlsRefusal(socket) : undefined;
  let done = false;
  const logOnce = (reason: string): void => {
    if (!done) logRejected(context, raw, socket, reason);
    done = true;
  };
  const reject = (reason: string): void => {
    logOnce(reason);
    socket.destroy();
    raw.destroy();
  };
  const timer = context.clock.after(TLS_HANDSHAKE_TIMEOUT_MS, () => reject('handshake timeout'));
  socket.on('error', (error) => reject(error.message));
  socket.on('_tlsError', (error: Error) => reject(error.message));
  socket.once('close', () => {
    timer.cancel();
    reject('EOF');
  });
  socket.once('secure', () => {
    timer.cancel();
    // Only the first call on a connection includes the intermediate certificates.
    const certificate = socket.getPeerX509Certificate();
    void findProblem(socket, certificate, peerTls, secureContext).then((problem) => {
      if (problem !== undefined) {
        logOnce(problem.message);
        tlsRejection?.refuse(raw, problem.code, context.clock);
      } else if (!socket.destroyed) {
        done = true;
        tlsRejection?.forget();
        if (certificate !== undefined) peerTls.onVerified?.(socket, certificate);
        if (!socket.destroyed) accept(socket);
      }
    });
  });
}

interface Problem {
  readonly message: string;
  /** The OpenSSL error code, if any. */
  readonly code?: string | undefined;
}

async function findProblem(
  socket: tls.TLSSocket,
  certificate: X509Certificate | undefined,
  peerTls: PeerTls,
  secureContext: tls.SecureContext,
): Promise<Problem | undefined> {
  if (peerTls.requestClientCertificate === false) return undefined;
  const chainError = verifyError(socket);
  if (chainError !== undefined && !isTrustedClient(certificate, secureContext)) {
    const { message, code } = chainError;
    return { message: `tls: failed to verify certificate: ${message}`, code };
  }
  if (certificate === undefined) return { message: "tls: client didn't provide a certificate" };
  const revocation = peerTls.revocationOf?.(certificate);
  if (revocation !== undefined) return { message: revocation, code: 'CERT_REVOKED' };
  if (!isAllowed(certificate.toLegacyObject(), peerTls))
    return { message: 'client certificate authentication failed' };
  if (peerTls.skipClientSanVerification === true) return undefined;
  const message = await addressProblem(certificate, socket.remoteAddress ?? '').catch(String);
  return message === undefined ? undefined : { message };
}

/**
 * OpenSSL's verification error for the client's chain. There is no public API; tls.Server reads it
 * the same way.
 */
function verifyError(socket: tls.TLSSocket): Problem | undefined {
  const { _handle: handle } = socket as unknown as {
    _handle: { verifyError(): (Error & { code?: string }) | null } | null;
  };
  if (handle === null) return { message: 'connection closed' };
  return handle.verifyError() ?? undefined;
}

function logRejected(
  context: TransportContext,
  raw: net.Socket,
  socket: tls.TLSSocket,
  error: string,
): void {
  const certificate = socket.destroyed ? undefined : socket.getPeerX509Certificate();
  const names = certificate === undefined ? undefined : parseNames(certificate.subjectAltName);
  const fields = {
    'remote-addr': `${canonicalIp(raw.remoteAddress ?? '')}:${raw.remotePort ?? ''}`,
    'server-name': String((socket as { servername?: unknown }).servername || ''),
    ...(names && { 'ip-addresses': names.ipAddresses, 'dns-names': names.dnsNames }),
    error,
  };
  const message = 'rejected connection on peer endpoint';
  if (error === 'EOF') context.logger.debug(message, fields);
  else {
    context.limiter.log(`rejected ${error}`, (suppressed) => {
      context.logger.warn(message, suppressed > 0 ? { ...fields, suppressed } : fields);
    });
  }
}
