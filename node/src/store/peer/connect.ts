// Dials other members, using the current certificates.
import net from 'node:net';
import tls from 'node:tls';
import { codeOf } from '../../foundation/base/index.ts';
import { connectionBudget } from '../../foundation/platform/connections/connection-budget.ts';
import { tunnelTo } from '../../foundation/platform/tunnels.ts';
import { resolver } from '../../foundation/platform/dns/resolver.ts';
import { checkServerName } from '../../foundation/platform/x509/names.ts';
import { serverNameOf, verifyServerLikeGo } from '../../foundation/platform/x509/trust.ts';
import type { Destination } from './destination.ts';
import type { DialTls } from './options.ts';
import { checkServer } from './tls-check.ts';

const KEEP_ALIVE_MS = 30_000;

/** Errors raised before a connection was established, which prove that nothing was sent. */
const dialErrors = new WeakSet<object>();

/** Whether `error` occurred before anything could be sent. */
export function isDialError(error: unknown): boolean {
  return typeof error === 'object' && error !== null && dialErrors.has(error);
}

/** The event that signals a usable socket. */
export function readyEvent({ isSecure }: Destination): 'connect' | 'secureConnect' {
  return isSecure ? 'secureConnect' : 'connect';
}

/**
 * Starts connecting. The socket is destroyed with an error unless it is ready, including the TLS
 * handshake, within `timeoutMs`.
 */
export function connectTo(
  destination: Destination,
  peerTls: DialTls | undefined,
  timeoutMs: number,
): net.Socket {
  const { host, port, socketPath = tunnelTo(host, port), isSecure } = destination;
  const base = {
    host,
    port,
    ...(socketPath !== undefined && { path: socketPath }),
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: KEEP_ALIVE_MS,
    lookup: peerTls?.lookup ?? resolver.lookup,
  };
  const socket = isSecure ? connectSecurely(base, peerTls) : net.connect(base);
  connectionBudget.dialed(socket);
  const onTimeout = (): void => {
    const place = socketPath === undefined ? `tcp ${host}:${port}` : `unix ${socketPath}`;
    socket.destroy(new Error(`dial ${place}: i/o timeout`));
  };
  socket.setTimeout(timeoutMs, onTimeout);
  const onError = (error: Error): void => void dialErrors.add(error);
  socket.once('error', onError);
  socket.once(readyEvent(destination), () => {
    socket.off('error', onError);
    socket.setTimeout(0);
    socket.removeListener('timeout', onTimeout);
  });
  return socket;
}

/** The kernel accepts or refuses a connection without the process. Nothing is sent on it. */
export function hostResponds(
  destination: Destination,
  peerTls: DialTls | undefined,
  timeoutMs: number,
): Promise<boolean> {
  const socket = connectTo({ ...destination, isSecure: false }, peerTls, timeoutMs).unref();
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.on('error', (error) => resolve(codeOf(error) === 'ECONNREFUSED'));
  }).finally(() => socket.destroy());
}

function connectSecurely(base: net.TcpNetConnectOpts, peerTls: DialTls | undefined): tls.TLSSocket {
  const options = peerTls?.clientOptions() ?? {};
  const socket = tls.connect({
    ...base,
    checkServerIdentity: peerTls === undefined ? checkServerName : checkServer(peerTls),
    ...options,
    // Without a server name, the certificate is checked against the address.
    servername: serverNameOf(options.servername ?? base.host ?? ''),
  });
  if (options.secureContext !== undefined) verifyServerLikeGo(socket, options.secureContext);
  socket.once('secureConnect', () => {
    const leaf = peerTls?.onVerified && socket.getPeerX509Certificate();
    if (leaf !== undefined) peerTls?.onVerified?.(socket, leaf);
  });
  return socket;
}
