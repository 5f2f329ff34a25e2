// `npm pack` copies each file's mode into the archive, and removes only the write permission of the
// group and others. With the umask 077, the archive would have another checksum, and files that
// only their owner can read.
import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** npm packs these even if `files` does not list them. */
const ALWAYS_PACKED = ['package.json', 'README.md', 'LICENSE'];

/** Makes every file that npm packs from `directory` readable by all users. */
export function normalizePackageModes(directory: string): void {
  const manifest = readFileSync(join(directory, 'package.json'), 'utf8');
  const { files = ['.'] } = JSON.parse(manifest) as { files?: string[] };
  for (const name of [...ALWAYS_PACKED, ...files]) normalize(join(directory, name));
}

function normalize(path: string): void {
  const entry = statSync(path, { throwIfNoEntry: false });
  if (entry === undefined) return;
  // The archive has no entries for directories.
  if (entry.isDirectory()) return readdirSync(path).forEach((name) => normalize(join(path, name)));
  const wanted = entry.mode & 0o100 ? 0o755 : 0o644;
  // In a shared clone, a file that needs no change may belong to another user.
  if ((entry.mode & 0o755) !== wanted) chmodSync(path, wanted);
}
