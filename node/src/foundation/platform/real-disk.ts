// The Disk implementation for the real file system.
import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { codeOf } from '../base/thrown.ts';
import type { Disk, DiskFile, OpenMode, World } from '../base/world.ts';
import { lockDatabase } from './database-lock.ts';
import { lockFile } from './file-lock.ts';
import { memoryLimits } from './memory/memory-limits.ts';
import { residentMemory } from './memory/resident-memory.ts';
import { openFile } from './open-file.ts';
import { realClock, realRandom } from './real-clock.ts';
import { RealFile } from './real-file.ts';

const OPEN_FLAGS: Readonly<Record<OpenMode, number>> = {
  read: fs.constants.O_RDONLY,
  readWrite: fs.constants.O_RDWR,
  create: fs.constants.O_RDWR | fs.constants.O_CREAT,
};

/** Owner-only modes, as in etcd. */
const FILE_MODE = 0o600;
const DIRECTORY_MODE = 0o700;

const MOUNTS = '/proc/self/mountinfo';

/** Errors from a parent directory that this process is not allowed to open or sync. */
const FOREIGN: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS', 'EINVAL']);

export class RealDisk implements Disk {
  syncDirectory(path: string): Promise<void> {
    return syncDirectory(path);
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const descriptor = await openFile(path, OPEN_FLAGS[mode], FILE_MODE);
    const file = new RealFile(path, descriptor);
    try {
      if (mode === 'readWrite') await lockDatabase(descriptor, path);
    } catch (error) {
      await file.close();
      throw error;
    }
    return file;
  }

  async exists(path: string): Promise<boolean> {
    try {
      await fs.promises.stat(path);
      return true;
    } catch (error) {
      if (codeOf(error) === 'ENOENT' || codeOf(error) === 'ENOTDIR') return false;
      throw error;
    }
  }

  async list(path: string): Promise<string[]> {
    return (await fs.promises.readdir(path)).sort();
  }

  /**
   * Also syncs existing directories, because their creator may have been killed before it did.
   * Inaccessible parents were created by someone else and are skipped.
   */
  async makeDirectory(path: string): Promise<void> {
    const full = resolve(path);
    const first = await fs.promises.mkdir(full, { recursive: true, mode: DIRECTORY_MODE });
    let isOurs = first !== undefined;
    for (let directory = full; directory !== dirname(directory); directory = dirname(directory)) {
      try {
        await this.syncDirectory(dirname(directory));
      } catch (error) {
        if (isOurs || !FOREIGN.has(codeOf(error) ?? '')) throw error;
        return;
      }
      if (first !== undefined && directory === resolve(first)) isOurs = false;
    }
  }

  rename(from: string, to: string): Promise<void> {
    return fs.promises.rename(from, to);
  }

  remove(path: string): Promise<void> {
    return fs.promises.unlink(path);
  }

  removeDirectory(path: string): Promise<void> {
    return fs.promises.rm(path, { recursive: true, force: true });
  }

  async availableBytes(path: string): Promise<number> {
    const { blocks, bavail, bsize } = await fs.promises.statfs(path);
    return blocks === 0 ? Infinity : bavail * bsize; // some file systems report no size
  }

  isMountPoint(directory: string): boolean {
    if (!fs.existsSync(directory) || fs.lstatSync(directory).isSymbolicLink()) return false;
    const path = fs.realpathSync(directory);
    if (fs.lstatSync(path).dev !== fs.lstatSync(dirname(path)).dev) return true;
    // A bind mount has the same device as its parent. Linux lists all mounts, with the path in the
    // fifth field.
    const mounts = fs.existsSync(MOUNTS) ? fs.readFileSync(MOUNTS, 'utf8') : '';
    return mounts.split('\n').some((line) => line.split(' ')[4] === path);
  }

  async linkTarget(path: string): Promise<string | undefined> {
    const isLink = (await fs.promises.lstat(path)).isSymbolicLink();
    return isLink ? fs.promises.realpath(path) : undefined;
  }

  async lock(path: string, database?: string): Promise<{ release(): Promise<void> }> {
    const lock = await lockFile(path);
    try {
      if (database !== undefined && (await this.exists(database)))
        await (await this.open(database, 'readWrite')).close();
    } catch (error) {
      await lock.release();
      throw error;
    }
    return lock;
  }
}

export function realWorld(disk: Disk = new RealDisk()): World {
  const memory = memoryLimits();
  const resident = residentMemory(memory.totalBytes);
  return { clock: realClock, random: realRandom, disk, memory, resident };
}

/** Makes a directory's entries durable. */
export async function syncDirectory(path: string): Promise<void> {
  await using directory = await fs.promises.open(path, 'r');
  await directory.sync();
}

/** For a temporary copy, which is of no use after a crash. */
export class UnsyncedDisk extends RealDisk {
  override async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await super.open(path, mode);
    file.datasync = () => Promise.resolve();
    return file;
  }
}
