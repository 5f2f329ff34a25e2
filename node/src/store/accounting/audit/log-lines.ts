// Reads the lines of one audit log file, plain or compressed.
import { constants } from 'node:buffer';
import type { FileHandle } from 'node:fs/promises';
import { createGunzip } from 'node:zlib';
import { codeOf, messageOf } from '../../../foundation/base/index.ts';

const CHUNK_BYTES = 64 * 1024;
const GZIP_MAGIC = Buffer.of(0x1f, 0x8b);

export interface Line {
  /**
   * One character per byte: hashes cover the bytes, and decoding would hide a change to invalid
   * UTF-8.
   */
  readonly text: string;
  /** Whether the line ends with a newline. */
  readonly isWhole: boolean;
}

/** @throws Error after the last line that can be read */
export async function* linesOf(file: FileHandle): AsyncGenerator<Line> {
  const { buffer: magic } = await file.read(Buffer.alloc(2), 0, 2, 0);
  const chunks = magic.equals(GZIP_MAGIC) ? decompressed(chunksOf(file)) : chunksOf(file);
  let begun = '';
  for await (const chunk of chunks) {
    if (begun.length + chunk.length > constants.MAX_STRING_LENGTH)
      throw new Error('a line is too long to be an audit record');
    const [first = '', ...others] = chunk.toString('latin1').split('\n');
    begun += first;
    for (const next of others) {
      yield { text: begun, isWhole: true };
      begun = next;
    }
  }
  if (begun !== '') yield { text: begun, isWhole: false };
}

async function* chunksOf(file: FileHandle): AsyncGenerator<Buffer> {
  for (let position = 0; ;) {
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

/** Iterating over the stream itself would discard the output that is buffered when it fails. */
async function* decompressed(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const gunzip = createGunzip();
  const output: Buffer[] = [];
  gunzip.on('data', (chunk: Buffer) => output.push(chunk));
  let failure: Error | undefined;
  gunzip.on('error', (error) => (failure = error));
  const closed = new Promise((resolve) => gunzip.on('close', resolve));
  let onWritten = (): void => {};
  gunzip.on('close', () => onWritten());
  try {
    for await (const chunk of chunks) {
      if (gunzip.destroyed) break;
      await new Promise<void>((resolve) => gunzip.write(chunk, (onWritten = () => resolve())));
      yield* output.splice(0);
    }
    gunzip.end();
    await closed;
    yield* output;
  } finally {
    gunzip.destroy();
  }
  if (failure === undefined) return;
  const state = codeOf(failure) === 'Z_BUF_ERROR' ? 'truncated' : 'corrupt';
  throw new Error(`the gzip data is ${state} (${messageOf(failure)})`);
}
