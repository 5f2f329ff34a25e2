// Reads the tar archives of images, layers and packages from memory.
import { Parser, type ReadEntry } from 'tar';

export interface TarEntry {
  /** Has no leading `./` or trailing slash. */
  readonly path: string;
  readonly type: 'file' | 'directory' | 'link' | 'other';
  readonly mode: number;
  readonly uid: number;
  readonly mtimeSeconds: number;
  /** The target of a symbolic or hard link. */
  readonly target: string;
  readonly data: Buffer;
}

const TYPES: Readonly<Record<string, TarEntry['type']>> = {
  File: 'file',
  OldFile: 'file',
  Directory: 'directory',
  Link: 'link',
  SymbolicLink: 'link',
};

/**
 * Returns the entries in order.
 * @throws Error if the archive is invalid or truncated
 */
export function tarEntries(archive: Buffer): TarEntry[] {
  const read: [ReadEntry, Buffer[]][] = [];
  // The parser is synchronous as long as every entry is consumed.
  const parser = new Parser({
    onwarn(_, message) {
      throw new Error(`not a valid tar archive: ${message}`);
    },
    onReadEntry(entry) {
      const chunks: Buffer[] = [];
      read.push([entry, chunks]);
      entry.on('data', (chunk) => chunks.push(chunk));
    },
  });
  if (archive.some((byte) => byte !== 0)) parser.end(archive); // an image can have an empty layer
  return read.map(([entry, chunks]) => ({
    path: entry.path.replace(/^(\.?\/)+/, '').replace(/\/$/, ''),
    type: TYPES[entry.type] ?? 'other',
    mode: entry.mode ?? 0,
    uid: entry.uid ?? entry.header.uid ?? 0,
    mtimeSeconds: (entry.mtime?.getTime() ?? 0) / 1_000,
    target: entry.linkpath ?? '',
    data: chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks),
  }));
}
