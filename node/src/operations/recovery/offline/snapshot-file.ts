// The format that `snapshot save` writes: the database followed by its SHA-256.
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, open, stat, writeFile, type FileHandle } from 'node:fs/promises';

const DIGEST_BYTES = 32;
/** Page sizes are multiples of this, so the file size reveals whether a digest is present. */
const SECTOR_BYTES = 512;
const CHUNK_BYTES = 1 << 20;

export interface SnapshotFile {
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
}

/** Turns a database file into a snapshot. */
export async function appendDigest(file: string, { flush = false } = {}): Promise<SnapshotFile> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file, { highWaterMark: CHUNK_BYTES }))
    hash.update(chunk as Buffer);
  const trailer = hash.copy().digest();
  await appendFile(file, trailer, { flush });
  return { file, bytes: (await stat(file)).size, sha256: hash.update(trailer).digest('hex') };
}

/**
 * Determines the size of the database in a snapshot file and verifies its digest.
 * @throws Error if the digest is missing or wrong, unless `skipHashCheck` is set
 */
export async function readSnapshotFile(path: string, skipHashCheck: boolean): Promise<number> {
  const { size } = await stat(path);
  const databaseBytes = databaseBytesOf(size);
  if (skipHashCheck) return databaseBytes;
  if (databaseBytes === size) throw new Error('snapshot missing hash but --skip-hash-check=false');
  await verifyDigest(path, databaseBytes);
  return databaseBytes;
}

export const databaseBytesOf = (fileBytes: number): number =>
  fileBytes % SECTOR_BYTES === DIGEST_BYTES ? fileBytes - DIGEST_BYTES : fileBytes;

/** @throws Error if the digest after the database is wrong */
export async function verifyDigest(
  path: string,
  databaseBytes: number,
  withProgress: Progress = (content) => content,
): Promise<void> {
  await using file = await open(path, 'r');
  const sha256 = createHash('sha256');
  const reading = { title: `reading ${path}`, totalBytes: databaseBytes };
  for await (const chunk of withProgress(chunksOf(file, databaseBytes), reading))
    sha256.update(chunk);
  const wanted = Buffer.alloc(DIGEST_BYTES);
  await file.read(wanted, 0, DIGEST_BYTES, databaseBytes);
  const actual = sha256.digest();
  if (!actual.equals(wanted)) {
    throw new Error(
      `${path}: expected sha256 ${wanted.toString('hex')}, got ${actual.toString('hex')}`,
    );
  }
}

/** Passes the content through, and may show how much of it has been copied. */
export type Progress = (
  content: AsyncIterable<Buffer>,
  copy: { readonly title: string; readonly totalBytes: number },
) => AsyncIterable<Buffer>;

/** Copies the first `databaseBytes` of a file to a new file and syncs it. */
export async function copyDatabase(
  from: string,
  databaseBytes: number,
  to: string,
  withProgress: Progress = (content) => content,
): Promise<void> {
  await using source = await open(from, 'r');
  await using target = await open(to, 'wx', 0o600);
  const content = withProgress(chunksOf(source, databaseBytes), {
    title: `copying ${from}`,
    totalBytes: databaseBytes,
  });
  await writeFile(target, content);
  await target.sync();
}

/** The buffer is reused for the next chunk. */
async function* chunksOf(file: FileHandle, bytes: number): AsyncGenerator<Buffer> {
  const buffer = Buffer.alloc(CHUNK_BYTES);
  for (let position = 0; position < bytes;) {
    const length = Math.min(CHUNK_BYTES, bytes - position);
    const { bytesRead } = await file.read(buffer, 0, length, position);
    if (bytesRead === 0) throw new Error('the file was truncated while it was being read');
    yield buffer.subarray(0, bytesRead);
    position += bytesRead;
  }
}
