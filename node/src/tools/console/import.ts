// The page uploads a file twice, for the preview and for the import, and it can change in between.
import type { Client } from '../../foundation/client/index.ts';
import {
  runImport,
  type Chunks,
  type ImportLine,
  type ImportOptions,
} from '../key-import/index.ts';
import { DeniedError, keyEntries } from './denials.ts';
import type { ChangeReport, KeyText } from './messages.ts';

/**
 * A file up to this size is held in memory and checked again before the first write; a larger one
 * relies on its preview.
 */
const RECHECKED_BYTES = 16 * 1024 * 1024;
const MAX_NAMED = 200;

export interface UploadOptions extends ImportOptions {
  readonly file: AsyncIterable<Uint8Array>;
}

/** Each report names the keys of all batches so far. */
export async function* previewImport(
  ...args: Parameters<typeof importKeys>
): AsyncGenerator<ImportLine, void, void> {
  const keys: ImportLine['keys'][number][] = [];
  for await (const line of importKeys(...args)) {
    keys.push(...line.keys);
    yield { ...line, keys };
  }
}

export async function* writeImport(
  client: Client,
  options: UploadOptions,
  signal: AbortSignal,
): AsyncGenerator<ChangeReport, void, void> {
  let conflicts = 0;
  const conflicting: KeyText[] = [];
  for await (const { added, replaced, changed, expired } of importKeys(client, options, signal)) {
    conflicts += changed.length;
    conflicting.push(...changed.slice(0, MAX_NAMED - conflicting.length));
    yield {
      changed: added + replaced,
      conflicts,
      conflicting,
      expired: options.keepsExpired ? 0 : expired,
    };
  }
}

/** @throws ImportError, DeniedError */
export async function* importKeys(
  client: Client,
  upload: UploadOptions,
  signal: AbortSignal,
): AsyncGenerator<ImportLine, void, void> {
  const options: UploadOptions = {
    ...upload,
    deniedError: (access, keys) => new DeniedError([access], keyEntries(keys)),
  };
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
