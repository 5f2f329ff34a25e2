// Online defragmentation: replaces the backend's file with a compact copy, while writes continue.
import { codeOf, createFreeSpaceCheck } from '../../../foundation/base/index.ts';
import type { CommitQueue } from './commit-queue.ts';
import { Database } from './database.ts';
import { ReplaceDeniedError } from './errors.ts';
import { LiveCopy } from './live-copy.ts';
import {
  databaseOptions,
  type BackendOptions,
  type BackendTimes,
  type BackendWorld,
} from './options.ts';
import { directoryOf, temporaryPath } from './paths.ts';

/** What Windows and SMB shares report if the target of a rename is open. */
const DENIALS = new Set<unknown>(['EACCES', 'EPERM', 'EBUSY', 'ETXTBSY', 'EEXIST']);

/** The page cache of the new file, until it replaces the old one. */
const COPY_CACHE_BYTES = 8 * 1024 * 1024;

export interface DefragmentationDeps {
  readonly world: BackendWorld;
  readonly path: string;
  readonly options: BackendOptions;
  readonly commits: CommitQueue;
  readonly isClosed: () => boolean;
  readonly times: BackendTimes;
  readonly current: () => Database;
  /** Records the new file's latest commit in the checkpoint. */
  readonly record: (database: Database) => Promise<void> | undefined;
  /** Switches the backend to the new file. */
  readonly replace: (database: Database) => void;
}

export class Defragmentation {
  /** Whether the file system denied the last swap, and so will probably deny the next. */
  wasDenied = false;
  /** Must be told of every write. */
  copy: LiveCopy | undefined;
  private readonly deps: DefragmentationDeps;
  private running: Promise<void> | undefined;

  constructor(deps: DefragmentationDeps) {
    this.deps = deps;
  }

  get isRunning(): boolean {
    return this.running !== undefined;
  }

  /** See Backend.defragment. */
  run(ownsDisk: boolean): Promise<void> {
    this.running ??= this.rewrite(ownsDisk).finally(() => {
      this.running = undefined;
    });
    return this.running;
  }

  /** Resolves when no defragmentation is running. */
  async idle(): Promise<void> {
    await this.running?.catch(() => undefined);
  }

  private async rewrite(ownsDisk: boolean): Promise<void> {
    const { world, path, options, commits, isClosed, times, current } = this.deps;
    const { disk, clock } = world;
    const beganMs = clock.monotonicMs();
    const temporary = temporaryPath(path);
    try {
      const checkFreeSpace = ownsDisk
        ? async () => {}
        : await createFreeSpaceCheck(disk, directoryOf(path));
      await Database.create(disk, temporary, current().meta.pageBytes);
      const settings = { ...databaseOptions(world, options), cacheBytes: COPY_CACHE_BYTES };
      const target = await Database.open(disk, temporary, 'readWrite', settings);
      try {
        const copy = (this.copy = new LiveCopy(current(), target, clock));
        await copy.catchUp(isClosed, checkFreeSpace);
        await copy.commit();
        await commits.exclusive(async () => {
          // A large entry may have been applied since, which does not wait for the copy.
          await copy.catchUp(isClosed, checkFreeSpace);
          await this.swap(copy, target, temporary);
        });
        times.defragmentation.observe((clock.monotonicMs() - beganMs) / 1000);
      } catch (error) {
        this.endCopy();
        if (current() !== target) await target.close();
        throw error;
      }
    } catch (error) {
      if (await disk.exists(temporary)) await disk.remove(temporary);
      throw error;
    }
  }

  private endCopy(): void {
    this.copy?.releaseWriters();
    this.copy = undefined;
  }

  /**
   * Runs between commits. The new file must durably contain everything in the old one before
   * replacing it.
   */
  private async swap(copy: LiveCopy, target: Database, temporary: string): Promise<void> {
    const { world, path, options, commits, record, replace } = this.deps;
    options.beforeCommit?.();
    copy.finish();
    const committed = copy.commit();
    const recorded = record(target);
    await committed.finally(() => recorded);
    // Earlier commits of the copy are incomplete, or ahead of their consistent index.
    await target.forgetPreviousCommit();
    try {
      await this.rename(temporary);
      await world.disk.syncDirectory(directoryOf(path));
      target.store.path = path;
      copy.finish();
    } catch (error) {
      // The old database has received every write, so it can continue if it is still in place.
      if (!(error instanceof ReplaceDeniedError)) commits.fail(error);
      throw error;
    }
    target.store.resizeCache(databaseOptions(world, options).cacheBytes);
    this.endCopy();
    replace(target);
  }

  /** @throws ReplaceDeniedError only if both files are where they were */
  private async rename(temporary: string): Promise<void> {
    const { world, path } = this.deps;
    const { disk } = world;
    try {
      await disk.rename(temporary, path);
      this.wasDenied = false;
    } catch (error) {
      this.wasDenied =
        DENIALS.has(codeOf(error)) && (await disk.exists(temporary)) && (await disk.exists(path));
      throw this.wasDenied ? new ReplaceDeniedError(path, error) : error;
    }
  }
}
