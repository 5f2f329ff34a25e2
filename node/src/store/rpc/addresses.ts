// Formats a connection's endpoints as `host:port`.
import type { Socket } from 'node:net';

/** `@` for a Unix socket, as in Go. */
export const remoteAddressOf = ({ remoteAddress, remotePort }: Socket): string =>
  hostPort(remoteAddress, remotePort) ?? '@';

/** Undefined for a Unix socket or a closed connection. */
export const localAddressOf = ({ localAddress, localPort }: Socket): string | undefined =>
  hostPort(localAddress, localPort);

function hostPort(host: string | undefined, port: number | undefined): string | undefined {
  // A dual-stack listener reports IPv4 clients as ::ffff:10.0.0.1.
  const address = host?.replace(/^::ffff:(?=[\d.]+$)/, '');
  if (address === undefined) return undefined;
  return address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`;
}
