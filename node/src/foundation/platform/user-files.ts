// Reads all user-supplied files. It reads up to a limit instead of trusting the file size, so pipes
// work and /dev/zero does not exhaust memory.
import { closeSync, createReadStream, readSync } from 'node:fs';
import { misreadIn } from '../base/misread.ts';
import { codeOf } from '../base/thrown.ts';
import { openToReadSync } from './open-file.ts';
import { decodeText } from './user-text.ts';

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

/**
 * Check what is parsed from the text with `misreadIn`.
 * @throws Error that names the file, if it is missing or too large
 */
export async function readTextFile(path: string, kind: FileKind): Promise<string> {
  return decodeText(await readBinaryFile(path, kind));
}

export function readTextFileSync(path: string, kind: FileKind): string {
  return decodeText(readBinaryFileSync(path, kind));
}

/** @throws Error if a byte is invalid, because different passwords would then be equal */
export function secretOf(bytes: Uint8Array, name: string): string {
  const text = decodeText(bytes);
  const problem = misreadIn(text, name);
  if (problem !== undefined) throw new UserFileError(problem);
  return text;
}

/** Reads certificates, keys or revocation lists. */
export async function readPemFile(path: string, kind: FileKind): Promise<Buffer> {
  return pemOf(await readBinaryFile(path, kind));
}

export function readPemFileSync(path: string, kind: FileKind): Buffer {
  return pemOf(readBinaryFileSync(path, kind));
}

/** Concatenated files have byte order marks in the middle. DER is returned unchanged. */
export function pemOf(content: Uint8Array): Buffer {
  const text = decodeText(content).replaceAll('\uFEFF', '');
  return text.includes('-----BEGIN') ? Buffer.from(text) : Buffer.from(content);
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
function checkSize(sizeBytes: number, name: string, kind: FileKind): void {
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
