// Resolves listen URLs and checks that they can be bound. A member whose ports are in use must fail
// before it modifies its data directory, with an error that names the port.
import { access, constants } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { dirname } from 'node:path';
import { listenAddress, type ListenAddress } from '../../peer/index.ts';
import { removeDeadSocket } from './dead-socket.ts';
import { ConfigError, socketPathOf } from '../../server-flags/index.ts';

type BindTarget = { readonly socketPath: string } | ListenAddress;

/** Rejects with the DNS error if the host cannot be resolved. */
export async function bindTargetOf(url: string): Promise<BindTarget> {
  const socketPath = socketPathOf(url);
  return socketPath === undefined ? listenAddress(new URL(url)) : { socketPath };
}

/**
 * Finds what would prevent listening even if no other process did. It takes none of the ports.
 * @throws ConfigError that names the URL
 */
export async function assertListenable(urls: readonly string[]): Promise<void> {
  const taken: BindTarget[] = [];
  for (const url of urls) {
    try {
      const target = await bindTargetOf(url);
      if (taken.some((other) => overlaps(target, other)))
        throw new Error('the address is already in use by another listen URL; choose another one');
      taken.push(target);
      if ('socketPath' in target) await access(dirname(target.socketPath), constants.W_OK);
      else await (await listenAt({ ...target, port: 0 }))[Symbol.asyncDispose]();
    } catch (error) {
      throw new ConfigError(`cannot listen on ${url}: ${reasonOf(error)}`);
    }
  }
}

function overlaps(a: BindTarget, b: BindTarget): boolean {
  if ('socketPath' in a) return 'socketPath' in b && a.socketPath === b.socketPath;
  if ('socketPath' in b || a.port === 0 || a.port !== b.port) return false;
  return a.host === b.host || a.host === undefined || b.host === undefined;
}

/**
 * Checks that each URL can be bound, and removes stale Unix sockets.
 * @throws ConfigError that names the URL that cannot be bound
 */
export async function assertPortsFree(urls: readonly string[]): Promise<void> {
  await assertListenable(urls);
  for (const url of urls) {
    try {
      const target = await bindTargetOf(url);
      if ('socketPath' in target) await removeDeadSocket(target.socketPath);
      await (await listenAt(target))[Symbol.asyncDispose]();
    } catch (error) {
      throw new ConfigError(`cannot listen on ${url}: ${reasonOf(error)}`);
    }
  }
}

function reasonOf(error: unknown): string {
  // The error type of node:net and node:dns.
  const { code, message } = error as NodeJS.ErrnoException;
  if (code !== 'EADDRINUSE') return message;
  return 'the address is already in use by another process; stop that process or choose another URL';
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
