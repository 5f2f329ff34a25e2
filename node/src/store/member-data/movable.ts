// Checks that a data directory can be renamed. A restore swaps directories by renaming them, and by
// then it is too late to fail.
import { join, resolve } from 'node:path';
import type { Disk } from '../../foundation/base/index.ts';
import { ConfigError } from '../server-flags/index.ts';

/** @throws ConfigError with instructions for the operator */
export async function assertMovable(disk: Disk, dataDir: string): Promise<void> {
  const path = resolve(dataDir);
  const target = await disk.linkTarget?.(path);
  if (target !== undefined)
    throw new ConfigError(
      `cannot replace the data directory ${path}: it is a symbolic link, and data directories are swapped by renaming. Use ${target} instead`,
    );
  if (disk.isMountPoint?.(path) === true)
    throw new ConfigError(
      `cannot replace the data directory ${path}: it is a mount point, and data directories are swapped by renaming. Use a subdirectory: stop the member, ` +
        `move ${join(path, 'member')} to ${join(path, 'data/member')}, and start it with --data-dir ${join(path, 'data')}`,
    );
}
