// A killed process leaves its Unix socket file behind, which blocks the next listener. etcd removes
// whatever is at the path. Binnacle removes it only if it is a socket that no process is listening
// on.
import { lstat, rm, stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { dirname } from 'node:path';

/** @throws Error if the directory is missing or the path is not a socket */
export async function removeDeadSocket(path: string): Promise<void> {
  await stat(dirname(path)); // listen() would report a missing directory as a permission error
  const found = await lstat(path).catch(() => undefined);
  if (found === undefined) return;
  if (!found.isSocket()) throw new Error(`${path} exists and is not a socket; choose another path`);
  if (await isDead(path)) await rm(path, { force: true });
}

/**
 * Whether no process is listening. One that is merely too busy to accept still counts as listening.
 */
function isDead(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => {
      socket.destroy();
      resolve(false);
    });
    socket.once('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'));
  });
}
