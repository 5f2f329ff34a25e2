// Compresses a snapshot into one standard Zstandard frame (RFC 8878), which `zstd -d` can read.
// Both directions are streams, and the codec runs in Node's thread pool.
import { pipeline, type Transform } from 'node:stream';
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';
import { codeOf, inBlocks, messageOf } from '../../foundation/base/index.ts';
import { BackupError } from './errors.ts';

export const COMPRESSIONS = ['none', 'zstd'] as const;
export type Compression = (typeof COMPRESSIONS)[number];

type Bytes = AsyncIterable<Uint8Array>;

const LEVEL = 1;
/** Each block of input and output costs a round trip to the thread pool. */
const BLOCK_BYTES = 1024 * 1024;
/**
 * With two blocks queued, the pipeline waits until the codec has read both, so neither is refilled
 * too early.
 */
const BUFFERING = { chunkSize: BLOCK_BYTES, writableHighWaterMark: 2 * BLOCK_BYTES };
/**
 * A frame's header says how much memory its decoder needs. 8 MiB is the limit that RFC 8878
 * recommends.
 */
const MAX_WINDOW_LOG = 23;

export function compress(content: Bytes): Bytes {
  const params = { [constants.ZSTD_c_compressionLevel]: LEVEL };
  return through(content, () => createZstdCompress({ ...BUFFERING, params }));
}

/**
 * Yields exactly `expectedBytes`, or fails. The caller checks the content against its checksum.
 * @throws BackupError Damaged, or whatever `content` throws
 */
export async function* decompress(
  content: Bytes,
  expectedBytes: number,
  object: string,
): AsyncGenerator<Uint8Array, void, undefined> {
  const damaged = (what: string): BackupError =>
    new BackupError('Damaged', `the compressed data of ${object} is damaged: ${what}`);
  const options = {
    ...BUFFERING,
    params: { [constants.ZSTD_d_windowLogMax]: MAX_WINDOW_LOG },
    rejectGarbageAfterEnd: true,
  };
  let bytes = 0;
  try {
    for await (const piece of through(content, () => createZstdDecompress(options))) {
      bytes += piece.length;
      if (bytes > expectedBytes)
        throw damaged(`it expands to more than the ${expectedBytes} bytes in its manifest`);
      yield piece;
    }
  } catch (error) {
    throw isInvalidFrame(error) ? damaged(messageOf(error)) : error;
  }
  if (bytes < expectedBytes)
    throw damaged(`it expands to ${bytes} bytes, but its manifest records ${expectedBytes}`);
}

/** A lack of memory is not the backup's fault, and must not mark it as failed. */
function isInvalidFrame(error: unknown): boolean {
  const code = codeOf(error) ?? '';
  if (code === 'ZSTD_error_memory_allocation') return false;
  return /^(ZSTD_error_|Z_BUF_ERROR$|ERR_TRAILING_JUNK_AFTER_STREAM_END$)/.test(code);
}

/** Reads `content` only once the result is read, and closes it if the reader stops early. */
async function* through(content: Bytes, newCodec: () => Transform): Bytes {
  // A new buffer for each block would cause many full garbage collections.
  const blocks = inBlocks(content, [new Uint8Array(BLOCK_BYTES), new Uint8Array(BLOCK_BYTES)]);
  // The pipeline destroys the codec with any error, so the reader receives it.
  yield* pipeline(blocks, newCodec(), () => {});
}
