// Reads from a socket without Node's stream machinery, which queues each chunk and schedules
// further reads. That overhead is 15 of the 340 µs per write for a single client, and 3 of 40 µs
// with many clients.

import { freeBytes } from './bytes.ts';

/** The subset of net.Socket used here. */
export interface ChunkSource {
  readonly readableLength: number;
  isPaused(): boolean;
  /** Called by the socket's handle with each chunk, and with null at the end of the stream. */
  push(chunk: Uint8Array | null): boolean;
  on(event: 'data', listener: (chunk: Uint8Array) => void): unknown;
}

/** Calls `take` with each chunk, like a 'data' listener. pause() and resume() still work. */
export function onChunks(socket: ChunkSource, take: (chunk: Uint8Array) => void): void {
  socket.on('data', take);
  const { push } = socket;
  socket.push = (chunk) => {
    if (chunk === null || socket.isPaused() || socket.readableLength > 0)
      return push.call(socket, chunk);
    take(chunk);
    return true;
  };
}

/** Smaller chunks are left to the garbage collector. */
const LARGE_CHUNK_BYTES = 8 * 1024;

/** Frees a chunk that is no longer referenced. */
export function freeChunk(chunk: Uint8Array): void {
  if (chunk.length >= LARGE_CHUNK_BYTES) freeBytes(chunk);
}
