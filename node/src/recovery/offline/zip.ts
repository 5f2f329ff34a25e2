// Reads the files of a zip archive (PKWARE's APPNOTE.TXT, section 4). Sizes come from the central directory, because Go's
// writer leaves them out of the local headers.
import type { FileHandle } from 'node:fs/promises';
import { Readable, pipeline } from 'node:stream';
import { crc32, createInflateRaw } from 'node:zlib';

const END = Buffer.from('PK\x05\x06', 'latin1');
const END_BYTES = 22;
const MAX_COMMENT_BYTES = 0xffff;
const ZIP64_LOCATOR = 0x07064b50;
const ZIP64_LOCATOR_BYTES = 20;
const ZIP64_END_BYTES = 56;
const ZIP64_EXTRA = 1;
/** Stands for a value that is in the ZIP64 extra field. */
const OVERFLOW = 0xffffffff;
const CENTRAL_HEADER = 0x02014b50;
const CENTRAL_HEADER_BYTES = 46;
const LOCAL_HEADER_BYTES = 30;
const MAX_DIRECTORY_BYTES = 16 << 20;
const CHUNK_BYTES = 1 << 20;
const [STORED, DEFLATED] = [0, 8];

export interface ZipEntry {
  readonly name: string;
  readonly isEncrypted: boolean;
  readonly method: number;
  readonly crc: number;
  readonly bytes: number;
  readonly storedBytes: number;
  readonly offset: number;
}

/** Directories are left out. @throws Error if the archive is damaged */
export async function zipEntries(file: FileHandle): Promise<ZipEntry[]> {
  const directory = await centralDirectory(file);
  const entries: ZipEntry[] = [];
  for (let at = 0; at < directory.length;) {
    const header = directory.subarray(at);
    if (header.length < CENTRAL_HEADER_BYTES || header.readUInt32LE(0) !== CENTRAL_HEADER)
      throw new Error('its list of files is damaged');
    const nameEnd = CENTRAL_HEADER_BYTES + header.readUInt16LE(28);
    const extraEnd = nameEnd + header.readUInt16LE(30);
    const large = zip64Values(header.subarray(nameEnd, extraEnd));
    const field = (offset: number): number => {
      const value = header.readUInt32LE(offset);
      return value === OVERFLOW ? (large.shift() ?? value) : value;
    };
    entries.push({
      name: header.toString('utf8', CENTRAL_HEADER_BYTES, nameEnd),
      isEncrypted: (header.readUInt16LE(8) & 1) === 1,
      method: header.readUInt16LE(10),
      crc: header.readUInt32LE(16),
      // In the order of the extra field.
      bytes: field(24),
      storedBytes: field(20),
      offset: field(42),
    });
    at += extraEnd + header.readUInt16LE(32);
  }
  return entries.filter(({ name }) => !name.endsWith('/'));
}

/** @throws Error if the content is damaged, possibly only at its end */
export async function* zipContent(file: FileHandle, entry: ZipEntry): AsyncGenerator<Buffer> {
  const { name, method, offset, storedBytes } = entry;
  if (entry.isEncrypted) throw new Error(`${name} is protected by a password; extract it first`);
  if (method !== STORED && method !== DEFLATED)
    throw new Error(`${name} uses compression method ${method}, not deflate; extract it first`);
  const header = await readAt(file, offset, LOCAL_HEADER_BYTES);
  const start = offset + LOCAL_HEADER_BYTES + header.readUInt16LE(26) + header.readUInt16LE(28);
  const stored = Readable.from(chunksAt(file, start, storedBytes), { objectMode: false });
  const content = method === STORED ? stored : pipeline(stored, createInflateRaw(), () => {});
  let [crc, bytes] = [0, 0];
  for await (const chunk of content as AsyncIterable<Buffer>) {
    crc = crc32(chunk, crc);
    bytes += chunk.length;
    if (bytes > entry.bytes) break;
    yield chunk;
  }
  if (crc !== entry.crc || bytes !== entry.bytes)
    throw new Error(`${name} does not match its checksum`);
}

async function centralDirectory(file: FileHandle): Promise<Buffer> {
  const { size } = await file.stat();
  const tailBytes = Math.min(size, ZIP64_LOCATOR_BYTES + END_BYTES + MAX_COMMENT_BYTES);
  const tail = await readAt(file, size - tailBytes, tailBytes);
  const end = tail.lastIndexOf(END, -END_BYTES);
  if (end < 0) throw new Error('it is truncated');
  let [bytes, offset] = [tail.readUInt32LE(end + 12), tail.readUInt32LE(end + 16)];
  const locator = end - ZIP64_LOCATOR_BYTES;
  if (locator >= 0 && tail.readUInt32LE(locator) === ZIP64_LOCATOR) {
    const record = await readAt(file, Number(tail.readBigUInt64LE(locator + 8)), ZIP64_END_BYTES);
    [bytes, offset] = [Number(record.readBigUInt64LE(40)), Number(record.readBigUInt64LE(48))];
  }
  if (bytes > MAX_DIRECTORY_BYTES) throw new Error('its list of files is too large');
  return readAt(file, offset, bytes);
}

function zip64Values(extra: Buffer): number[] {
  for (let at = 0; at + 4 <= extra.length; at += 4 + extra.readUInt16LE(at + 2)) {
    if (extra.readUInt16LE(at) !== ZIP64_EXTRA) continue;
    const data = extra.subarray(at + 4, at + 4 + extra.readUInt16LE(at + 2));
    return Array.from({ length: data.length >> 3 }, (_, i) => Number(data.readBigUInt64LE(8 * i)));
  }
  return [];
}

async function* chunksAt(file: FileHandle, start: number, bytes: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes; at += CHUNK_BYTES)
    yield await readAt(file, start + at, Math.min(CHUNK_BYTES, bytes - at));
}

async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const buffer = Buffer.alloc(length);
  const isWhole =
    Number.isSafeInteger(position) &&
    (await file.read(buffer, 0, length, position)).bytesRead === length;
  if (!isWhole) throw new Error('it is truncated');
  return buffer;
}
