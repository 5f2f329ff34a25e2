// The checkpoint: a file alongside the database with what a start would otherwise read the whole
// database for, namely the free pages and the MVCC store's index. Every commit appends its changes,
// so the file is also current after a crash. It is only a cache: after any failure it is deleted,
// and a file that does not describe the database's latest commit is never used.
import {
  createFreeSpaceCheck,
  type DiskFile,
  type Logger,
} from '../../../foundation/base/index.ts';
import {
  commitId,
  encodeFrames,
  FILE_START,
  INDEX_FRAME,
  readFrames,
  RecordedPages,
  type FileEnd,
  type Frame,
} from './checkpoint-format.ts';
import { matchCheckpoint } from './checkpoint-match.ts';
import type { Database } from './database.ts';
import { BackendCorruptError } from './errors.ts';
import type { PageSet } from './free-pages.ts';
import type { Meta } from './meta.ts';
import type { BackendWorld, CheckpointOptions } from './options.ts';
import type { PageStore } from './page-store.ts';
import { directoryOf } from './paths.ts';

/** A rewrite syncs after this many bytes, so that a WAL sync never waits for much of it. */
const SYNC_BYTES = 4 * 1024 * 1024;
/** A rewrite fails if the changes since it began, which it holds in memory, exceed this. */
const MAX_CARRIED_BYTES = 32 * 1024 * 1024;

/** Called as soon as the open batch is serialized. No other commit starts until it ends. */
export type CommitWork = (database: Database, durable: Promise<void>) => Promise<void> | void;
type AtCommit = (work: CommitWork) => Promise<void>;

/** An open file that frames are appended to. */
class Appender {
  readonly file: DiskFile;
  readonly pages: RecordedPages;
  end: FileEnd;

  constructor(file: DiskFile, end = FILE_START, pages = new RecordedPages()) {
    this.file = file;
    this.end = end;
    this.pages = pages;
  }

  /** Describes the latest serialized commit. */
  commitFrame({ store, meta, pages }: Database): Frame {
    return this.pages.encode(commitId(store, meta), pages.listed);
  }

  append(frames: readonly Frame[]): Promise<void> {
    const { position } = this.end;
    const { parts, end } = encodeFrames(frames, this.end);
    this.end = end;
    return this.file.writevAt(parts, position);
  }
}

/** The index changes that are committed during a rewrite. */
class CarriedFrames {
  private frames: Frame[] = [];
  private bytes = 0;

  push(frame: Frame): void {
    this.bytes += frame.body.length;
    if (this.bytes > MAX_CARRIED_BYTES) this.frames = [];
    else this.frames.push(frame);
  }

  /** @throws Error if some were dropped */
  all(): readonly Frame[] {
    if (this.bytes <= MAX_CARRIED_BYTES) return this.frames;
    throw new Error('too many keys were written while it was rewritten');
  }
}

const indexFrame = (body: Uint8Array): Frame => ({ kind: INDEX_FRAME, body });

export class Checkpoint {
  readonly options: CheckpointOptions;
  /** Called for each commit. Returns the index changes since the previous call. */
  takeChanges: () => readonly Uint8Array[] = () => [];
  /** The size of the commit frames appended since the last rewrite. */
  commitBytes = 0;
  private readonly world: BackendWorld;
  private readonly logger: Logger;
  private readonly atCommit: AtCommit;
  private readonly temporary: string;
  private current: Appender | undefined;
  /** During a rewrite: the changes committed since it began. */
  private carried: CarriedFrames | undefined;
  private removal: Promise<void> = Promise.resolve();

  constructor(world: BackendWorld, options: CheckpointOptions, logger: Logger, atCommit: AtCommit) {
    this.atCommit = atCommit;
    this.world = world;
    this.options = options;
    this.logger = logger;
    this.temporary = `${options.path}.tmp`;
  }

  /** 0 if there is no checkpoint. */
  get sizeBytes(): number {
    return this.current?.end.position ?? 0;
  }

  /** Whether index changes are needed. */
  get isRecording(): boolean {
    return this.current !== undefined || this.carried !== undefined;
  }

  /** Returns the free pages if the file describes this commit. Otherwise deletes the file. */
  async open(store: PageStore, meta: Meta): Promise<PageSet | undefined> {
    const { disk, clock } = this.world;
    try {
      if (await disk.exists(this.temporary)) await disk.remove(this.temporary);
      if (!(await disk.exists(this.options.path))) return undefined;
      const file = await disk.open(this.options.path, 'create');
      this.current = new Appender(file);
      const { end, pages, free, commitBytes } = await matchCheckpoint(file, store, meta, clock);
      if (file.size() > end.position) await file.truncate(end.position);
      this.current = new Appender(file, end, pages);
      this.commitBytes = commitBytes;
      return free;
    } catch (error) {
      // A salvage needs the file to name the keys of a damaged page.
      if (error instanceof BackendCorruptError) throw error;
      await this.discard(error);
      return undefined;
    }
  }

  /**
   * The index frames in order. Each is valid until the next is requested.
   * @throws Error
   */
  *readIndex(): Generator<Uint8Array> {
    if (this.current === undefined) throw new Error('there is no checkpoint');
    const { file, end } = this.current;
    let position = 0;
    for (const frame of readFrames(file, end.position)) {
      if (frame.kind === INDEX_FRAME) yield frame.body;
      position = frame.position;
    }
    if (position < end.position) throw new Error(`it is damaged at byte ${position}`);
  }

  /**
   * Call as soon as a commit is serialized. The commit should take effect only after this resolves,
   * so that a crash leaves the file ahead of the database instead of behind it. Never rejects.
   */
  record(database: Database): Promise<void> | undefined {
    const frames = this.takeFrames();
    return this.current && this.append(this.current, frames, database);
  }

  /**
   * Appends the changes so far, ahead of their commit. A start ignores them unless that commit
   * follows. Never rejects.
   */
  async recordAhead(): Promise<void> {
    const frames = this.takeFrames();
    const target = this.current;
    await target?.append(frames).catch(async (error: unknown) => {
      if (this.current === target) await this.discard(error);
    });
  }

  private takeFrames(): Frame[] {
    const frames = this.takeChanges().map(indexFrame);
    for (const frame of frames) this.carried?.push(frame);
    return frames;
  }

  private async append(target: Appender, frames: Frame[], database: Database): Promise<void> {
    try {
      const commit = target.commitFrame(database);
      this.commitBytes += commit.body.length;
      await target.append([...frames, commit]);
      await target.file.datasync();
    } catch (error) {
      if (this.current === target) await this.discard(error);
    }
  }

  /**
   * Replaces the file while commits continue. If it rejects, the old file is still in use.
   * @param snapshot is called at a commit, and returns the index as of that commit in pieces
   */
  async rewrite(snapshot: () => Iterable<Uint8Array>): Promise<void> {
    const { disk } = this.world;
    const { path } = this.options;
    const file = await disk.open(this.temporary, 'create');
    const next = new Appender(file);
    let old: Appender | undefined;
    try {
      await file.truncate(0);
      let pieces: Iterable<Uint8Array> = [];
      const carried = new CarriedFrames();
      await this.atCommit(() => {
        this.carried = carried;
        pieces = snapshot();
      });
      await this.fill(next, pieces);
      await this.atCommit(async (database, durable) => {
        await next.append([...carried.all(), next.commitFrame(database)]);
        await file.datasync();
        await durable;
        await this.removal;
        await disk.rename(this.temporary, path);
        old = this.current;
        this.current = next;
        this.commitBytes = 0;
      });
      await disk.syncDirectory(directoryOf(path));
    } finally {
      this.carried = undefined;
      await old?.file.close().catch(ignore);
      if (this.current !== next) {
        await file.close().catch(ignore);
        await disk.remove(this.temporary).catch(ignore);
      }
    }
  }

  private async fill(next: Appender, pieces: Iterable<Uint8Array>): Promise<void> {
    const { disk } = this.world;
    const checkFreeSpace = await createFreeSpaceCheck(disk, directoryOf(this.temporary));
    let synced = 0;
    for (const piece of pieces) {
      await checkFreeSpace(piece.length);
      await next.append([indexFrame(piece)]);
      if (next.end.position - synced < SYNC_BYTES) continue;
      await next.file.datasync();
      synced = next.end.position;
    }
    await next.file.datasync();
  }

  /**
   * Deletes the file. Never rejects: a file that remains no longer matches after the next commit.
   */
  discard(cause: unknown): Promise<void> {
    const { path, totals } = this.options;
    const reason = cause instanceof Error ? cause.message : String(cause);
    this.logger.warn(
      'discarded the index checkpoint; a start without it reads the whole database',
      {
        path,
        reason,
      },
    );
    totals.discarded++;
    return this.remove();
  }

  /** Deletes a file that is no longer needed. */
  remove(): Promise<void> {
    const remove = () => this.world.disk.remove(this.options.path).catch(ignore);
    this.removal = Promise.all([this.removal, this.close()]).then(remove);
    return this.removal;
  }

  async close(): Promise<void> {
    const { current } = this;
    this.current = undefined;
    await current?.file.close().catch(ignore);
  }
}

function ignore(): void {}
