// The flock that etcd and its tools take on a bbolt database. Without it, `etcdutl defrag` would
// replace the file under a running member and all later writes would be lost.
import { cLibrary } from './c-library.ts';
import { LockedError, lockOwner } from './file-lock.ts';

const LOCK_EXCLUSIVE = 2;
const LOCK_AT_ONCE = 4;

/**
 * The lock is held until the descriptor is closed.
 * @throws LockedError if another process or descriptor holds it
 * @throws MissingModuleError if this Node.js version cannot take the lock
 */
export async function lockDatabase(descriptor: number, path: string): Promise<void> {
  const { flock } = cLibrary();
  if (flock(descriptor, LOCK_EXCLUSIVE | LOCK_AT_ONCE) !== 0)
    throw new LockedError(path, lockOwner(path));
}
