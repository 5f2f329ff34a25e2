// Paths of the database file and its temporary replacement.
import type { Disk } from '../../../foundation/base/index.ts';

/** etcd also removes db.tmp* at startup. */
export function temporaryPath(path: string): string {
  return `${path}.tmp.defragment`;
}

export function directoryOf(path: string): string {
  const slash = path.replace(/\/+$/, '').lastIndexOf('/');
  return slash < 0 ? '.' : path.slice(0, Math.max(slash, 1));
}

/** As in bbolt, an empty file is treated as a new database. */
export async function hasContent(disk: Disk, path: string): Promise<boolean> {
  return (await disk.exists(path)) && (await fileSize(disk, path)) > 0;
}

export async function fileSize(disk: Disk, path: string): Promise<number> {
  const file = await disk.open(path, 'read');
  const size = file.size();
  await file.close();
  return size;
}
