// Reads the tar archives of images, layers and packages from memory.
import { entriesSync } from 'tar';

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
  // An image can have an empty layer.
  if (archive.every((byte) => byte === 0)) return [];
  const entries = entriesSync(archive, {
    onwarn(_, message) {
      throw new Error(`not a valid tar archive: ${message}`);
    },
  });
  return Array.from(entries, (entry) => ({
    path: entry.path.replace(/^(\.?\/)+/, '').replace(/\/$/, ''),
    type: TYPES[entry.type] ?? 'other',
    mode: entry.mode ?? 0,
    uid: entry.uid ?? entry.header.uid ?? 0,
    mtimeSeconds: (entry.mtime?.getTime() ?? 0) / 1_000,
    target: entry.linkpath ?? '',
    data: Buffer.from(entry.arrayBuffer()),
  }));
}
