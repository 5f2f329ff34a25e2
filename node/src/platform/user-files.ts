// Reads all user-supplied files. It reads up to a limit instead of trusting the file size, so pipes
// work and /dev/zero does not exhaust memory.
import { closeSync, createReadStream, readSync } from 'node:fs';
import { decodeText, hasUtf16Mark, withLineFeeds } from '../base/text-decoding.ts';
import { codeOf } from '../base/thrown.ts';
import { openToReadSync } from './open-file.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const CHUNK_BYTES = 64 * KIB;

/** The size limit of each kind of file. */
const LIMIT_BYTES = {
  configuration: 16 * MIB,
  policy: 4 * MIB,
  certificate: 16 * MIB,
  'revocation list': 128 * MIB,
  key: MIB,
  password: 64 * KIB,
  token: MIB,
  command: 256 * MIB,
  value: 1024 * MIB,
} as const;

export type FileKind = keyof typeof LIMIT_BYTES;

/**
 * The file exists but cannot be used. Errors from opening it, such as ENOENT, are passed on
 * unchanged.
 */
class UserFileError extends Error {
  override name = 'UserFileError';
}

/** @throws Error that names the file: it is missing, too large, or not text (see `decodeText`) */
export async function readTextFile(path: string, kind: FileKind): Promise<string> {
  return decodeText(await readBinaryFile(path, kind), path);
}

export function readTextFileSync(path: string, kind: FileKind): string {
  return decodeText(readBinaryFileSync(path, kind), path);
}

/** Reads certificates, keys or revocation lists; see `normalizePem`. */
export async function readPemFile(path: string, kind: FileKind): Promise<Buffer> {
  return normalizePem(await readBinaryFile(path, kind), path);
}

export function readPemFileSync(path: string, kind: FileKind): Buffer {
  return normalizePem(readBinaryFileSync(path, kind), path);
}

/**
 * Converts PEM to UTF-8 without byte order marks, which concatenated files also have in the middle.
 * Text outside the PEM blocks may be in any encoding, as in etcd. Content without a PEM block, such
 * as DER, is returned unchanged.
 */
export function normalizePem(content: Uint8Array, name: string): Buffer {
  const bytes = Buffer.from(content);
  const isUtf16 = hasUtf16Mark(bytes) || bytes.includes('-----BEGIN', 0, 'utf16le');
  const pem = isUtf16 ? Buffer.from(decodeText(bytes, name)) : bytes;
  if (!pem.includes('-----BEGIN')) return pem;
  const text = pem.toString('latin1').replaceAll('\xef\xbb\xbf', '');
  return Buffer.from(withLineFeeds(text), 'latin1');
}

/** For files that may hold either text or raw bytes. */
export async function readBinaryFile(path: string, kind: FileKind): Promise<Buffer> {
  try {
    return await readStream(createReadStream(path), path, kind);
  } catch (error) {
    if (isSocketInput(path, error)) return readStream(process.stdin, path, kind);
    throw withPath(error, path, kind);
  }
}

export function readBinaryFileSync(path: string, kind: FileKind): Buffer {
  let file: number | undefined;
  try {
    file = openToReadSync(path);
    return readDescriptor(file, path, kind);
  } catch (error) {
    if (isSocketInput(path, error)) return readDescriptor(0, path, kind);
    throw withPath(error, path, kind);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/**
 * Reads a stream such as standard input to its end.
 * @param name how errors should name it
 */
export async function readStream(
  stream: AsyncIterable<Uint8Array>,
  name: string,
  kind: FileKind,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let totalBytes = 0;
  for await (const chunk of stream) {
    checkSize((totalBytes += chunk.length), name, kind);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function readDescriptor(file: number, path: string, kind: FileKind): Buffer {
  const buffer = Buffer.alloc(CHUNK_BYTES);
  const chunks: Buffer[] = [];
  let totalBytes = 0;
  for (let length; (length = readSync(file, buffer)) > 0;) {
    checkSize((totalBytes += length), path, kind);
    chunks.push(Buffer.from(buffer.subarray(0, length)));
  }
  return Buffer.concat(chunks);
}

/** @throws Error when `sizeBytes` is over the limit for this kind of file */
export function checkSize(sizeBytes: number, name: string, kind: FileKind): void {
  const limitBytes = LIMIT_BYTES[kind];
  if (sizeBytes <= limitBytes) return;
  const limit = limitBytes < MIB ? `${limitBytes / KIB} KiB` : `${limitBytes / MIB} MiB`;
  throw new UserFileError(
    `${name} is larger than ${limit}, the limit for a ${kind} file. Check that it is the right file`,
  );
}

/**
 * Linux cannot open /dev/stdin when it is a socket, as it is under systemd's socket units and
 * Node's `spawn`.
 */
function isSocketInput(path: string, error: unknown): boolean {
  return path === '/dev/stdin' && codeOf(error) === 'ENXIO';
}

/** Node's EISDIR message does not include the path. */
function withPath(error: unknown, path: string, kind: FileKind): unknown {
  if (codeOf(error) !== 'EISDIR') return error;
  return new UserFileError(`${path} is a directory, not a ${kind} file`, { cause: error });
}
