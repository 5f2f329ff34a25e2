// Node reports a write only when all of it is done, which can take a slow link many seconds. Like
// Node's own socket timeouts, this also looks at how much of it libuv still holds.
import type { Socket } from 'node:net';

interface Handle {
  readonly bytesWritten?: number;
  readonly writeQueueSize?: number;
  /** The TCP handle under a TLS handle. */
  readonly _parent?: Handle;
}

/** The bytes that the kernel has accepted so far. With TLS, these are the encrypted bytes. */
export function flushedBytesOf(socket: Socket): number {
  const outer = (socket as { _handle?: Handle | null })._handle;
  const { bytesWritten, writeQueueSize = 0 } = outer?._parent ?? outer ?? {};
  if (bytesWritten === undefined) return socket.bytesWritten - socket.writableLength;
  return bytesWritten - writeQueueSize;
}
