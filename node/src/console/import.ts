// The page uploads a file twice, for the preview and for the import, and it can change in between.
import type { Client } from '../client/index.ts';
import {
  runImport,
  type Chunks,
  type ImportLine,
  type ImportOptions,
} from '../key-import/index.ts';

/**
 * A file up to this size is held in memory and checked again before the first write; a larger one
 * relies on its preview.
 */
const RECHECKED_BYTES = 16 * 1024 * 1024;

export interface UploadOptions extends ImportOptions {
  readonly file: AsyncIterable<Uint8Array>;
}

/** @throws ImportError */
export async function* importKeys(
  client: Client,
  options: UploadOptions,
  signal: AbortSignal,
): AsyncGenerator<ImportLine, void, void> {
  if (options.revision === 0) return yield* runImport(client, options.file, options, signal);
  const { whole, chunks } = await readAhead(options.file);
  if (whole !== undefined) {
    const preview = runImport(client, whole, { ...options, revision: 0 }, signal);
    while ((await preview.next()).done !== true);
  }
  yield* runImport(client, chunks, options, signal);
}

async function readAhead(
  file: AsyncIterable<Uint8Array>,
): Promise<{ whole?: Chunks; chunks: Chunks }> {
  const source = file[Symbol.asyncIterator]();
  const held: Uint8Array[] = [];
  for (let bytes = 0; bytes <= RECHECKED_BYTES;) {
    const next = await source.next();
    if (next.done === true) return { whole: held, chunks: held };
    held.push(next.value);
    bytes += next.value.length;
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    yield* held.splice(0);
    yield* { [Symbol.asyncIterator]: () => source };
  }
  return { chunks: all() };
}
