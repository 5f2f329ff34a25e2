// Reads the files of a zip archive, and verifies their checksums, which yauzl does not.
import { open, type FileHandle } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { RandomAccessReader, fromRandomAccessReaderPromise, type Entry, type ZipFile } from 'yauzl';
import { messageOf } from '../../../foundation/base/index.ts';

const MAX_ENTRIES = 100_000;
const CHUNK_BYTES = 1 << 20;
/**
 * With decodeStrings, yauzl rejects absolute names. Names are only shown here, never used as paths.
 */
const OPTIONS = { autoClose: false, decodeStrings: false };

export interface ZipEntry {
  readonly name: string;
  /** @throws Error if the content is damaged, possibly only at its end */
  content(): AsyncGenerator<Buffer>;
}

/**
 * Runs `work` on the archive's files. Directories are left out.
 * @throws Error if the archive is damaged
 */
export async function withZipEntries<T>(
  path: string,
  work: (entries: readonly ZipEntry[]) => Promise<T>,
): Promise<T> {
  await using file = await open(path, 'r');
  const { size } = await file.stat();
  const zip = await fromRandomAccessReaderPromise(new FileReader(file), size, OPTIONS).catch(
    damaged,
  );
  if (zip.entryCount > MAX_ENTRIES) throw new Error('its list of files is too large');
  return await work(await entriesOf(zip).catch(damaged));
}

/** yauzl's own file reader throws an uncatchable error if a damaged ZIP64 offset is above 2⁵³. */
class FileReader extends RandomAccessReader {
  private readonly file: FileHandle;

  constructor(file: FileHandle) {
    super();
    this.file = file;
  }

  override _readStreamForRange(start: number, end: number): Readable {
    return Readable.from(chunksOf(this.file, start, end), { objectMode: false });
  }
}

async function* chunksOf(file: FileHandle, start: number, end: number): AsyncGenerator<Buffer> {
  if (!Number.isSafeInteger(end)) throw new Error('an offset is out of range');
  for (let at = start; at < end;) {
    const length = Math.min(CHUNK_BYTES, end - at);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, at);
    if (bytesRead === 0) throw new Error('unexpected end of file');
    yield buffer.subarray(0, bytesRead);
    at += bytesRead;
  }
}

async function entriesOf(zip: ZipFile): Promise<ZipEntry[]> {
  const entries: ZipEntry[] = [];
  for await (const entry of zip.eachEntry()) {
    const name = entry.fileNameRaw.toString();
    if (!name.endsWith('/')) entries.push({ name, content: () => contentOf(zip, entry, name) });
  }
  return entries;
}

async function* contentOf(zip: ZipFile, entry: Entry, name: string): AsyncGenerator<Buffer> {
  if (entry.isEncrypted()) throw new Error(`${name} is protected by a password; extract it first`);
  if (!entry.canDecodeFileData())
    throw new Error(
      `${name} uses compression method ${entry.compressionMethod}, not deflate; extract it first`,
    );
  let crc = 0;
  const chunks: AsyncIterable<Buffer> = await zip.openReadStreamPromise(entry).catch(damaged);
  for await (const chunk of chunks) {
    crc = crc32(chunk, crc);
    yield chunk;
  }
  if (crc !== entry.crc32) throw new Error(`${name} does not match its checksum`);
}

function damaged(error: unknown): never {
  throw new Error(`it is truncated or damaged (${messageOf(error)})`, { cause: error });
}
