// Resolves listen URLs and checks that they can be bound. A member whose ports are in use must fail
// before it modifies its data directory, with an error that names the port.
import { createServer, type Server } from 'node:net';
import { listenAddress, type ListenAddress } from '../../peer/index.ts';
import { removeDeadSocket } from './dead-socket.ts';
import { ConfigError } from '../../server-flags/index.ts';

type BindTarget = { readonly socketPath: string } | ListenAddress;

/** Rejects with the DNS error if the host cannot be resolved. */
export async function bindTargetOf(url: string): Promise<BindTarget> {
  const parsed = new URL(url);
  if (parsed.protocol.startsWith('unix')) return { socketPath: `${parsed.host}${parsed.pathname}` };
  return listenAddress(parsed);
}

/**
 * Checks that each URL can be bound, and removes stale Unix sockets.
 * @throws ConfigError that names the URL that cannot be bound
 */
export async function assertPortsFree(urls: readonly string[]): Promise<void> {
  const servers: Server[] = [];
  try {
    // Keep all listeners open together, because `0.0.0.0` and `[::1]` on the same port can
    // conflict.
    for (const url of new Set(urls)) {
      try {
        const target = await bindTargetOf(url);
        if ('socketPath' in target) await removeDeadSocket(target.socketPath);
        else if (target.port === 0) continue;
        servers.push(await listenAt(target));
      } catch (error) {
        throw new ConfigError(`cannot listen on ${url}: ${reasonOf(error, servers.length > 0)}`);
      }
    }
  } finally {
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }
}

function reasonOf(error: unknown, hasOthers: boolean): string {
  // The error type of node:net and node:dns.
  const { code, message } = error as NodeJS.ErrnoException;
  if (code !== 'EADDRINUSE') return message;
  const self = hasOthers ? ' or by another listen URL' : '';
  return `the address is already in use by another process${self}; stop that process or choose another URL`;
}

function listenAt(target: BindTarget): Promise<Server> {
  return new Promise((resolve, reject) => {
    // Peers may already be connecting, and an open connection would block server.close().
    const server = createServer((socket) => socket.destroy());
    server.once('error', reject);
    const address = 'socketPath' in target ? { path: target.socketPath } : target;
    server.listen({ ...address, exclusive: true }, () => resolve(server));
  });
}
