// An exclusive file lock that the kernel releases when the process exits for any reason.
//
// Node.js has no flock, but its bundled SQLite takes POSIX record locks (fcntl). Unlike PID files
// and sockets, these are released even after kill -9 and work across containers that share a
// volume. The exclusive transaction never commits, so the file stays empty.
import * as fs from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import { MissingModuleError } from './missing-module.ts';

const SQLITE_BUSY = 5;
const SQLITE_READONLY = 8;

/** Keeps the handles alive, because garbage collection would release their locks. */
const held = new Set<DatabaseSync>();

/** The lock is already held. `processId` is known only on Linux, within one PID namespace. */
export class LockedError extends Error {
  readonly code = 'EAGAIN';
  readonly path: string;
  readonly processId: number | undefined;

  constructor(path: string, processId: number | undefined) {
    const owner = processId === undefined ? 'another process' : `process ${processId}`;
    super(
      `${path} is locked by ${owner}: stop it before starting a second one on the same data directory`,
    );
    this.name = 'LockedError';
    this.path = path;
    this.processId = processId;
  }
}

/**
 * Takes the lock without waiting. The file is created if needed, is never removed, and must be
 * empty.
 * @throws LockedError if the lock is held
 * @throws MissingModuleError if this Node.js version cannot take the lock
 */
export async function lockFile(path: string): Promise<{ release(): Promise<void> }> {
  // Imported lazily, so that tools that never lock also run without node:sqlite.
  const { DatabaseSync } = await import('node:sqlite').catch((error: unknown) => {
    throw new MissingModuleError('node:sqlite', error);
  });
  // An existing file may belong to another user, and closing it would release this process's lock.
  if (!fs.existsSync(path)) fs.appendFileSync(path, '', { mode: 0o600 });
  const database = new DatabaseSync(path, { timeout: 0 });
  try {
    database.exec('PRAGMA journal_mode = MEMORY; PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE');
    // On a read-only file, SQLite takes only a shared lock, and reports nothing until a write.
    database.exec('PRAGMA user_version = 0');
  } catch (error) {
    database.close();
    const code = error instanceof Error && 'errcode' in error ? error.errcode : undefined;
    if (code === SQLITE_BUSY) throw new LockedError(path, lockOwner(path));
    if (code !== SQLITE_READONLY) throw error;
    throw new Error(`lock file ${path} is not writable: check its owner, mode and mount`, {
      cause: error,
    });
  }
  held.add(database);
  return {
    release() {
      if (held.delete(database)) database.close();
      return Promise.resolve();
    },
  };
}

/** The PID that /proc/locks lists for the file's inode. */
export function lockOwner(path: string): number | undefined {
  try {
    const inode = fs.statSync(path).ino;
    for (const line of fs.readFileSync('/proc/locks', 'utf8').split('\n')) {
      const match = /\sWRITE\s+(\d+)\s+[0-9a-f]+:[0-9a-f]+:(\d+)\s/.exec(line);
      if (match !== null && Number(match[2]) === inode && Number(match[1]) > 0)
        return Number(match[1]);
    }
  } catch {
    return undefined; // not Linux
  }
  return undefined;
}
