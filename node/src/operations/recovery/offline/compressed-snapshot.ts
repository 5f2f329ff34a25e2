// Reads compressed and encrypted snapshots: zip as k3s, RKE2 and RKE write it, gzip, zstd, and
// Binnacle's encryption. The content decides, not the file name.
import { createReadStream, createWriteStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import type { SealingKey } from '../../backup/index.ts';
import { databaseBytesOf, type Progress } from './snapshot-file.ts';
import { withTemporaryDirectory } from '../../../foundation/platform/temporary-directory.ts';
import { codeOf, messageOf } from '../../../foundation/base/index.ts';
import type { ZipEntry } from './zip.ts';

/** The offset and the bytes that identify each format. A database starts with zeros. */
const SIGNATURES = {
  gzip: [0, '1f8b'],
  zip: [0, '504b0304'],
  zstd: [0, '28b52ffd'],
  xz: [0, 'fd377a585a00'],
  bzip2: [0, '425a68'],
  tar: [257, '7573746172'],
  encrypted: [0, '424e5345414c3031'],
} as const;
const BBOLT_SIGNATURE = [16, 'edda0ced'] as const;
const HEAD_BYTES = 512;
const MAX_LISTED_NAMES = 10;

const ENCRYPTED =
  'it is an encrypted backup. Pass it with --encryption-key-file to `binnacle restore --from` or `binnacle backup open`';

type Format = keyof typeof SIGNATURES;

/**
 * Runs `work` on the file itself or, if it is compressed, on a temporary copy of its content.
 * @throws Error that names `path`, not the copy
 */
export async function withDecompressed<T>(
  path: string,
  work: (file: string) => Promise<T>,
): Promise<T> {
  if ((await formatOf(path)) === undefined) return work(path);
  return withTemporaryDirectory('binnacle-snapshot-', async (directory) => {
    const copy = join(directory, 'snapshot');
    await unpack(path, copy, { key: undefined });
    try {
      return await work(copy);
    } catch (error) {
      if (error instanceof Error) error.message = error.message.replaceAll(copy, () => path);
      throw error;
    }
  });
}

interface UnpackOptions {
  readonly key: SealingKey | undefined;
  readonly progress?: Progress;
}

/**
 * Writes the content of a compressed or encrypted file to `copy`. Returns false for any other file.
 * @throws Error that names `path`
 */
export async function unpack(path: string, copy: string, options: UnpackOptions): Promise<boolean> {
  const format = await formatOf(path);
  if (format === undefined) return false;
  if (format === 'encrypted' && options.key === undefined)
    throw new Error(`cannot read ${path}: ${ENCRYPTED}`);
  try {
    await decompress(path, format, copy, options);
    return true;
  } catch (error) {
    const reason =
      codeOf(error) === 'ENOSPC'
        ? `${tmpdir()} is full. Set TMPDIR to a directory with space for the database`
        : messageOf(error);
    throw new Error(`cannot read the ${format} file ${path}: ${reason}`, { cause: error });
  }
}

/**
 * For a pipe, whose content `withDecompressed` cannot look at first.
 * @throws Error if the content is compressed or encrypted
 */
export async function* requirePlain(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let head = Buffer.alloc(0);
  for await (const chunk of content) {
    if (head.length < HEAD_BYTES) {
      head = Buffer.concat([head, chunk]);
      const format = formatOfHead(head);
      if (format === 'encrypted') throw new Error(`cannot read the snapshot: ${ENCRYPTED}`);
      if (format !== undefined)
        throw new Error(
          `cannot read a ${format} file from a pipe: extract the snapshot first, or name the file`,
        );
    }
    yield chunk;
  }
}

async function decompress(
  path: string,
  format: Format,
  copy: string,
  { key, progress = (content) => content }: UnpackOptions,
): Promise<void> {
  const target = () => createWriteStream(copy, { mode: 0o600 });
  const reading = { title: `reading ${path}`, totalBytes: (await stat(path)).size };
  const content = () => progress(createReadStream(path, { highWaterMark: 1 << 20 }), reading);
  if (format === 'zip') {
    const { withZipEntries } = await import('./zip.ts');
    await withZipEntries(path, async (entries) =>
      pipeline((await snapshotEntry(entries)).content(), target()),
    );
  } else if (format === 'gzip' || format === 'zstd') {
    const decoder = format === 'gzip' ? createGunzip() : createZstdDecompress();
    await pipeline(content(), decoder, target());
  } else if (format === 'encrypted' && key !== undefined) {
    const { open: decrypt, head } = await (await import('./sealed-file.ts')).sealedFile(path, key);
    if (formatOfHead(head) === 'zstd')
      await pipeline(decrypt(content()), createZstdDecompress(), target());
    else await pipeline(decrypt(content()), target());
  } else {
    throw new Error(
      'only gzip, zip and zstd compression are supported; extract the snapshot first',
    );
  }
  const inner = await formatOf(copy);
  if (inner !== undefined)
    throw new Error(`it contains a ${inner} file; extract the snapshot first`);
}

/** RKE stores the cluster's state file next to the snapshot. */
async function snapshotEntry(entries: readonly ZipEntry[]): Promise<ZipEntry> {
  const candidates: ZipEntry[] = [];
  for (const entry of entries)
    if (entries.length === 1 || (await isDatabase(entry.content()))) candidates.push(entry);
  const [only, ...others] = candidates;
  if (only !== undefined && others.length === 0) return only;
  const listed = (only === undefined ? entries : candidates).slice(0, MAX_LISTED_NAMES);
  const names = listed.map(({ name }) => JSON.stringify(name)).join(', ');
  throw new Error(
    only === undefined
      ? `it contains no snapshot, only ${names}`
      : `it contains several snapshots (${names}); extract one first`,
  );
}

async function isDatabase(content: AsyncIterable<Buffer>): Promise<boolean> {
  let head = Buffer.alloc(0);
  for await (const chunk of content) {
    head = Buffer.concat([head, chunk]);
    if (head.length >= HEAD_BYTES) break;
  }
  return matches(head, BBOLT_SIGNATURE);
}

/** Whether the file needs no unpacking, and ends with a digest. */
export async function isPlainSnapshot(path: string): Promise<boolean> {
  const { size } = await stat(path);
  return databaseBytesOf(size) < size && (await formatOf(path)) === undefined;
}

async function formatOf(path: string): Promise<Format | undefined> {
  if (!(await stat(path)).isFile()) return undefined;
  await using file = await open(path, 'r');
  const { buffer } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
  return formatOfHead(buffer);
}

function formatOfHead(head: Buffer): Format | undefined {
  const formats = Object.keys(SIGNATURES) as Format[]; // Object.keys loses the key type
  return formats.find((format) => matches(head, SIGNATURES[format]));
}

function matches(head: Buffer, [offset, hex]: readonly [number, string]): boolean {
  return head.toString('hex', offset, offset + hex.length / 2) === hex;
}
