// Finds where to resume a log: after the last record that has a hash.
import { readFile, readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { latin1FromRange, type Disk, type DiskFile } from '../../../foundation/base/index.ts';
import { MAX_RECORDS_PER_HASH, readHead, readRecord, type ChainPosition } from './chain.ts';
import { logNameOf } from './read-logs.ts';

const FIRST_WINDOW_BYTES = 64 * 1024;
const HEAD_BYTES = 256;

type Content = Pick<DiskFile, 'path' | 'size' | 'readAt'>;

export interface LogEnd {
  /** Undefined for a file without a header line. */
  readonly place: ChainPosition | undefined;
  /** The offset after the last record that has a hash. */
  readonly endsAt: number;
}

/** @throws Error for a file that is not an audit log */
export function endOfLog(file: Content): LogEnd {
  const size = file.size();
  const start = textAt(file, 0, Math.min(size, HEAD_BYTES));
  const head = readHead(start.slice(0, Math.max(0, start.indexOf('\n'))));
  if (head === undefined) {
    if (isTornHead(start)) return { place: undefined, endsAt: 0 };
    throw new Error(
      `${file.path} exists and does not start with an audit log header; move the file or use another path`,
    );
  }
  const headEnd = start.indexOf('\n') + 1;
  for (let window = FIRST_WINDOW_BYTES; ; window *= 2) {
    const from = Math.max(headEnd, size - window);
    const last = lastRecordIn(textAt(file, from, size - from), from === headEnd);
    if (last !== undefined) {
      const { seq, hash, end } = last;
      return { place: { chain: head.chain, seq, hash }, endsAt: from + end };
    }
    if (from === headEnd) return { place: head, endsAt: headEnd };
  }
}

/**
 * Whether an interrupted write explains the text after the last hash. Anything else is evidence and
 * must not be truncated.
 */
export const isTornWrite = (tail: string): boolean =>
  !tail.endsWith('}\n') &&
  tail.split('\n', MAX_RECORDS_PER_HASH + 1).length <= MAX_RECORDS_PER_HASH;

/** Returns the end of the newest file that the member or logrotate rotated from `path`. */
export async function endOfRotatedLog(
  disk: Disk,
  path: string,
): Promise<ChainPosition | undefined> {
  const directory = dirname(path);
  const names = (await readdir(directory)).filter(
    (name) => name !== basename(path) && logNameOf(name) === basename(path),
  );
  const files = await Promise.all(
    names
      // While both exist, the compressed copy may be incomplete.
      .filter((name) => !(name.endsWith('.gz') && names.includes(name.slice(0, -3))))
      .map((name) => join(directory, name))
      .map(async (one) => ({ path: one, modifiedMs: (await stat(one)).mtimeMs })),
  );
  const newest = files.sort((a, b) => b.modifiedMs - a.modifiedMs)[0];
  if (newest === undefined) return undefined;
  // Compressing or copying changes the modification time, so also consider the last file by name.
  const lastByName = files
    .map((one) => one.path)
    .filter((one) => !one.startsWith(`${path}.`))
    .sort()
    .at(-1);
  const end = await endOfFile(disk, newest.path);
  if (lastByName === undefined || lastByName === newest.path) return end;
  const other = await endOfFile(disk, lastByName);
  return other !== undefined && other.seq > (end?.seq ?? -1) ? other : end;
}

async function endOfFile(disk: Disk, path: string): Promise<ChainPosition | undefined> {
  if (path.endsWith('.gz')) {
    const bytes = gunzipSync(await readFile(path));
    const readAt = (target: Uint8Array, position: number) => bytes.copy(target, 0, position);
    return endOfLog({ path, size: () => bytes.length, readAt }).place;
  }
  const file = await disk.open(path, 'read');
  try {
    return endOfLog(file).place;
  } finally {
    await file.close();
  }
}

/** One character per byte, so offsets in the text are offsets in the file. */
export function textAt(file: Content, position: number, length: number): string {
  const bytes = new Uint8Array(length);
  return latin1FromRange(bytes, 0, file.readAt(bytes, position));
}

/**
 * Matches a newly created file, including one that has a size but no content after a power failure.
 */
const isTornHead = (start: string): boolean =>
  '{"chain":"'.startsWith(start.slice(0, 10)) || /^\0+$/.test(start);

function lastRecordIn(
  text: string,
  isAll: boolean,
): { seq: number; hash: string; end: number } | undefined {
  for (let end = text.lastIndexOf('\n'); end > 0; end = text.lastIndexOf('\n', end - 1)) {
    const start = text.lastIndexOf('\n', end - 1) + 1;
    if (start === 0 && !isAll) return undefined; // it starts before the window
    const record = readRecord(text.slice(start, end));
    if (record?.hash !== undefined) return { seq: record.seq, hash: record.hash, end: end + 1 };
  }
  return undefined;
}
