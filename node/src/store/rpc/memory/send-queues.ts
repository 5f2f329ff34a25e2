// Linux buffers up to 4 MB for a socket, and accepts more only when a third of that has been sent.
// A slow reader's progress shows much earlier in the kernel's table of sockets (see proc_net(5)).
import { fstatSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';

/** Returns the bytes that each peer has yet to acknowledge, where known. Never rejects. */
export type ReadSendQueues = (sockets: readonly Socket[]) => Promise<Map<Socket, number>>;

const TABLES = ['/proc/net/tcp', '/proc/net/tcp6'];
/** Captures the columns tx_queue and inode. */
const ROW = /^ *\d+: \S+ \S+ \S+ ([\dA-F]+):\S+ \S+ \S+ +\d+ +\d+ (\d+)/gm;

export const readSendQueues: ReadSendQueues = async (sockets) => {
  const byInode = new Map(sockets.map((socket) => [inodeOf(socket), socket]));
  const queues = new Map<Socket, number>();
  for (const path of TABLES) {
    if (queues.size === sockets.length) break;
    // Other systems have no such file, and neither has a kernel without IPv6.
    const table = await readFile(path, 'latin1').catch(() => '');
    for (const [, queued = '', inode] of table.matchAll(ROW)) {
      const socket = byInode.get(Number(inode));
      if (socket !== undefined) queues.set(socket, parseInt(queued, 16));
    }
  }
  return queues;
};

function inodeOf(socket: Socket): number | undefined {
  try {
    return fstatSync((socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1).ino;
  } catch {
    // The socket is closed, or has no file descriptor.
    return undefined;
  }
}
