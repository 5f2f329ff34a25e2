// Checks that a data directory can be renamed. A restore swaps directories by renaming them, and by
// then it is too late to fail.
import { lstat, realpath } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { ConfigError } from '../../server-flags/index.ts';
import { isMountPoint } from './siblings.ts';

/** @throws ConfigError with instructions for the operator */
export async function assertMovable(dataDir: string): Promise<void> {
  const path = resolve(dataDir);
  if ((await lstat(path)).isSymbolicLink())
    throw new ConfigError(
      `cannot replace the data directory ${path}: it is a symbolic link, and data directories are swapped by renaming. Use ${await realpath(path)} instead`,
    );
  if (isMountPoint(path))
    throw new ConfigError(
      `cannot replace the data directory ${path}: it is a mount point, and data directories are swapped by renaming. Use a subdirectory: stop the member, ` +
        `move ${join(path, 'member')} to ${join(path, 'data/member')}, and start it with --data-dir ${join(path, 'data')}`,
    );
}
