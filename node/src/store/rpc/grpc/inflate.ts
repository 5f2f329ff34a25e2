// Decompresses request messages. It stops at the size limit or the memory budget, whatever size the
// message claims.
import { createGunzip } from 'node:zlib';
import { freeBytes } from '../../../foundation/base/bytes.ts';
import { GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';
import { FairQueue } from '../../../foundation/base/fair-queue.ts';
import type { MessageTarget } from './message-reader.ts';

/** The output chunk size, which bounds the overshoot past the limit. */
const PIECE_BYTES = 64 * 1024;

const POOL_THREADS = Number(process.env['UV_THREADPOOL_SIZE']) || 4;

/**
 * Shared by all connections. Each job needs 100 KB and a thread of libuv's pool. Half of the
 * threads are left for the disk.
 */
export const inflations = new FairQueue(Math.max(1, Math.floor(POOL_THREADS / 2)));

/** ISIZE in RFC 1952, which the client may have forged. */
export const announcedSize = (gzip: Uint8Array): number =>
  gzip.length < 4 ? 0 : Buffer.from(gzip.subarray(-4)).readUInt32LE();

/**
 * Decompresses one gzip message of at most `limitBytes`, charging each chunk to `target`.
 * @throws StatusError with grpc-go's texts: ResourceExhausted if the limit is exceeded or `target`
 * rejects a chunk, and Internal for invalid gzip
 */
export function gunzipMessage(
  compressed: Uint8Array,
  limitBytes: number,
  target: Pick<MessageTarget, 'grow'>,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const gunzip = createGunzip({ chunkSize: PIECE_BYTES });
    const parts: Buffer[] = [];
    let length = 0;
    const stop = (message: string): void => {
      gunzip.destroy();
      reject(new StatusError(GrpcStatus.ResourceExhausted, message));
    };
    gunzip.on('data', (part: Buffer) => {
      length += part.length;
      if (length > limitBytes) {
        stop(`grpc: received message after decompression larger than max ${limitBytes}`);
      } else if (!target.grow(part.length)) {
        stop('etcdserver: too many requests');
      } else parts.push(part);
    });
    gunzip.on('end', () => {
      resolve(Buffer.concat(parts, length));
      for (const part of parts) freeBytes(part);
    });
    gunzip.on('error', (error) =>
      reject(
        new StatusError(
          GrpcStatus.Internal,
          `the compressed message is not valid gzip: ${error.message}`,
        ),
      ),
    );
    gunzip.end(compressed);
  });
}
