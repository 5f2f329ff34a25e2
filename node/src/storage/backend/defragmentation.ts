// Online defragmentation: replaces the backend's file with a compact copy. Concurrent writes are
// journaled and replayed into the new file.
import { codeOf, createFreeSpaceCheck } from '../../base/index.ts';
import type { CommitQueue } from './commit-queue.ts';
import { Database, type Write } from './database.ts';
import { defragmentInto } from './defragment.ts';
import { ReplaceDeniedError } from './errors.ts';
import {
  databaseOptions,
  type BackendOptions,
  type BackendTimes,
  type BackendWorld,
} from './options.ts';
import { directoryOf, temporaryPath } from './paths.ts';
import type { BackendSnapshot } from './snapshot.ts';

/** What Windows and SMB shares report if the target of a rename is open. */
const DENIALS = new Set<unknown>(['EACCES', 'EPERM', 'EBUSY', 'ETXTBSY', 'EEXIST']);

export interface DefragmentationDeps {
  readonly world: BackendWorld;
  readonly path: string;
  readonly options: BackendOptions;
  readonly commits: CommitQueue;
  /** Takes a snapshot of the committed state. */
  readonly pinned: () => BackendSnapshot;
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
  private readonly deps: DefragmentationDeps;
  private journal: Write[] | undefined;
  private running: Promise<void> | undefined;

  constructor(deps: DefragmentationDeps) {
    this.deps = deps;
  }

  get isRunning(): boolean {
    return this.running !== undefined;
  }

  get isJournaling(): boolean {
    return this.journal !== undefined;
  }

  record(bucket: string, key: Uint8Array, value: Uint8Array | undefined): void {
    this.journal?.push({
      bucket,
      key: Uint8Array.from(key),
      value: value && Uint8Array.from(value),
    });
  }

  /** See Backend.defragment. */
  run(ownsDisk: boolean): Promise<void> {
    this.running ??= this.copy(ownsDisk).finally(() => {
      this.running = undefined;
      this.journal = undefined;
    });
    return this.running;
  }

  /** Resolves when no defragmentation is running. */
  async idle(): Promise<void> {
    await this.running?.catch(() => undefined);
  }

  private async copy(ownsDisk: boolean): Promise<void> {
    const { world, path, options, commits, pinned, isClosed, times, current } = this.deps;
    const { disk, clock } = world;
    const beganMs = clock.monotonicMs();
    const temporary = temporaryPath(path);
    const source = await commits.exclusive(async () => {
      const durable = commits.commitInside();
      this.journal = [];
      const snapshot = pinned();
      await durable;
      return snapshot;
    });
    try {
      const checkFreeSpace = ownsDisk
        ? async () => {}
        : await createFreeSpaceCheck(disk, directoryOf(path));
      await Database.create(disk, temporary, source.meta.pageBytes);
      const settings = databaseOptions(world, options);
      const target = await Database.open(disk, temporary, 'readWrite', settings);
      try {
        const takeJournal = (): Write[] => this.takeJournal();
        await defragmentInto(source, target, takeJournal, clock, isClosed, checkFreeSpace);
        await commits.exclusive(() => this.swap(target, temporary));
        times.defragmentation.observe((clock.monotonicMs() - beganMs) / 1000);
      } catch (error) {
        if (current() !== target) await target.close();
        throw error;
      }
    } catch (error) {
      if (await disk.exists(temporary)) await disk.remove(temporary);
      throw error;
    } finally {
      source.close();
    }
  }

  private takeJournal(): Write[] {
    const taken = this.journal ?? [];
    this.journal = [];
    return taken;
  }

  /**
   * Runs between commits. The new file must durably contain everything in the old one before
   * replacing it.
   */
  private async swap(target: Database, temporary: string): Promise<void> {
    const { world, path, options, commits, record, replace } = this.deps;
    options.beforeCommit?.();
    target.replay(this.takeJournal());
    const committed = target.commit();
    const recorded = record(target);
    await committed.finally(() => recorded);
    try {
      await this.rename(temporary);
      await world.disk.syncDirectory(directoryOf(path));
    } catch (error) {
      // The old database has received every write, so it can continue if it is still in place.
      if (!(error instanceof ReplaceDeniedError)) commits.fail(error);
      throw error;
    }
    target.store.path = path;
    target.replay(this.takeJournal());
    this.journal = undefined;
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
