// Locks a stopped member's data directory for an offline tool.
import type { World } from '../../../foundation/base/index.ts';
import type { DataPaths } from '../../server-flags/paths.ts';

/**
 * Runs `work` while holding the locks that keep Binnacle and etcd out of the data directory.
 * @throws LockedError
 */
export async function whileLocked<T>(
  { world }: { readonly world: World },
  paths: DataPaths,
  work: () => Promise<T>,
): Promise<T> {
  const lock = await world.disk.lock(`${paths.memberDir}/lock`, paths.database);
  try {
    return await work();
  } finally {
    await lock.release();
  }
}
