// The write-ahead log stores raft's durable state in etcd's format, with group commit.
import { asError, messageOf } from '../../../foundation/base/index.ts';
import { assert, present } from '../../../foundation/base/assert.ts';
import { Distribution, exponentialBounds } from '../../../foundation/base/distribution.ts';
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Clock, Disk, DiskFile } from '../../../foundation/base/world.ts';
import { type Entry, HardState } from '../../../foundation/wire/gen/raft.ts';
import { Snapshot } from '../../../foundation/wire/gen/record.ts';

import { directoryOf } from '../backend/paths.ts';
import {
  RecordType,
  type SegmentName,
  parseSegmentName,
  segmentBytes,
  segmentName,
} from './format.ts';
import { removeLeftovers } from './directory.ts';
import { type Batch, BatchQueue, type SaveRequest } from './group-commit.ts';
import { NextSegment } from './next-segment.ts';
import { RecordEncoder } from './record-encoder.ts';
import { cutTornTail, rewrite, zeroTail } from './repair.ts';
import { replay, type WalState } from './replay.ts';
import { SegmentPipeline, createZeroFile } from './segment-pipeline.ts';
import type { WalEnd, VerifiedSegments } from './segments.ts';

export interface WalOptions {
  readonly logger: Logger;
  /** A fixed segment size. By default, segments grow to etcd's size. */
  readonly segmentBytes?: number | undefined;
  /** Enables the slow-sync warning, `onSync` and `writeSeconds`. */
  readonly clock?: Clock | undefined;
  /**
   * Called once if a write or sync fails. The WAL then rejects all saves, and the process must
   * exit.
   */
  readonly onFatal?: ((error: unknown) => void) | undefined;
  /** Called after each sync (etcd_disk_wal_fsync_duration_seconds). Needs `clock`. */
  readonly onSync?: ((durationMs: number) => void) | undefined;
  /** --unsafe-no-fsync: never sync. */
  readonly unsafeNoSync?: boolean | undefined;
}

interface Tail {
  readonly file: DiskFile;
  position: number;
}

/** The state that a newly opened WAL starts from. */
interface WalStart extends Pick<WalEnd, 'segments' | 'crc' | 'lastIndex'> {
  readonly metadata: Uint8Array;
  readonly hardState: HardState | undefined;
  readonly snapshotIndex: number;
  readonly tail: Tail;
}

const NO_ENTRIES: readonly Entry[] = [];
const SLOW_SYNC_MS = 1000;

export class Wal {
  /** Whether small writes may block the main thread. */
  writesMayBlock = false;
  // Metrics since the WAL was opened.
  writtenBytes = 0;
  readonly writeSeconds = new Distribution(exponentialBounds(0.001, 14));
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly options: WalOptions;
  private readonly metadata: Uint8Array;
  private readonly encoder: RecordEncoder;
  private readonly pipeline: SegmentPipeline;
  private readonly queue = new BatchQueue();
  /** Segments needed for recovery, oldest first. The last one is being written. */
  private readonly segments: SegmentName[];
  private tail: Tail;
  private readonly next: NextSegment;
  private hardState: HardState | undefined;
  private lastIndex: number;
  /** Entries may continue a recorded snapshot, even one that is beyond the last entry. */
  private snapshotIndex: number;
  private running: Promise<void> | undefined;
  /** Set until the state read at open is known to be durable. */
  private confirming: Promise<void> | undefined;
  private failure: Error | undefined;
  /** Whether everything that was written has been synced, or would be without `unsafeNoSync`. */
  private isSynced = true;
  private closed = false;

  private constructor(disk: Disk, directory: string, options: WalOptions, start: WalStart) {
    this.disk = disk;
    this.directory = directory;
    this.options = options;
    const { sequence } = present(start.segments.at(-1), 'a log has a segment');
    this.metadata = start.metadata;
    this.hardState = start.hardState;
    this.tail = start.tail;
    this.next = new NextSegment(sizeOf(sequence, options), start.tail.position);
    this.segments = [...start.segments];
    this.lastIndex = start.lastIndex;
    this.snapshotIndex = start.snapshotIndex;
    assert(start.tail.position % 8 === 0, 'appending starts at the boundary of a record');
    this.encoder = new RecordEncoder(start.crc);
    this.pipeline = new SegmentPipeline(
      disk,
      directory,
      sizeOf(sequence + 1, options),
      options.logger,
    );
  }

  /**
   * Atomically creates a WAL with a snapshot record at index 0, by renaming a temporary file. The
   * directory can be a mount point, and can hold other files.
   * @param metadata the encoded etcdserverpb.Metadata, repeated at the start of every segment
   * @throws Error if a WAL already exists
   */
  static async create(
    disk: Disk,
    directory: string,
    metadata: Uint8Array,
    options: WalOptions,
  ): Promise<Wal> {
    if (await Wal.exists(disk, directory))
      throw new Error(`a write-ahead log already exists in ${directory}`);
    const building = `${directory}/0.tmp`;
    const first = segmentName(0, 0);
    await disk.makeDirectory(directory);
    await removeLeftovers(disk, directory);
    const file = await createZeroFile(disk, building, sizeOf(0, options));
    const wal = new Wal(disk, directory, options, {
      segments: [first],
      crc: 0,
      lastIndex: 0,
      snapshotIndex: 0,
      metadata,
      hardState: undefined,
      tail: { file, position: 0 },
    });
    wal.encoder.addCrc();
    wal.encoder.addBytes(RecordType.Metadata, metadata);
    wal.encoder.addMessage(RecordType.Snapshot, Snapshot, Snapshot.create());
    await wal.write();
    await wal.sync();
    await disk.rename(building, `${directory}/${first.name}`);
    await disk.syncDirectory(directory);
    await disk.syncDirectory(directoryOf(directory));
    return wal;
  }

  /**
   * Opens the WAL and reads everything after the snapshot. A torn write at the end is logged and
   * moved to a file `.broken`.
   * @throws WalCorruptError if the WAL is corrupt
   * @throws WalMismatchError if segments are missing or the snapshot is not recorded
   */
  static async open(
    disk: Disk,
    directory: string,
    snapshot: { readonly index: number; readonly term: number },
    options: WalOptions,
  ): Promise<{ wal: Wal; state: WalState }> {
    const { confirmed, ...opened } = await Wal.openEarly(disk, directory, snapshot, options);
    await confirmed;
    return opened;
  }

  /**
   * Like `open`, but returns before the recovered state is known to be durable. It must not be
   * exposed to clients or peers until `confirmed` resolves. Saves are queued until then.
   * @param sound the verified offsets from `readNewestSnapshot`
   */
  static async openEarly(
    disk: Disk,
    directory: string,
    snapshot: { readonly index: number; readonly term: number },
    options: WalOptions,
    sound?: VerifiedSegments,
  ): Promise<{ wal: Wal; state: WalState; confirmed: Promise<void> }> {
    const { state, end } = await replay(disk, directory, snapshot, options.logger, sound);
    const last = present(end.segments.at(-1), 'a log that was read has a segment');
    if (end.isTorn) {
      const path = `${directory}/${last.name}`;
      options.logger.warn('the last write to the WAL was interrupted; truncating it', {
        path,
        offset: end.position,
      });
      await cutTornTail(disk, directory, last.name, end.position, options.logger);
    }
    await removeLeftovers(disk, directory);
    const file = await disk.open(`${directory}/${last.name}`, 'readWrite');
    const wal = new Wal(disk, directory, options, {
      ...end,
      metadata: state.metadata,
      hardState: { ...state.hardState },
      snapshotIndex: snapshot.index,
      tail: { file, position: end.position },
    });
    const confirmed = wal.confirm(end);
    wal.confirming = confirmed;
    confirmed.then(
      () => (wal.confirming = undefined),
      (error: unknown) => {
        // The caller sees the same error through `confirmed`.
        wal.failure = asError(error);
      },
    );
    return { wal, state, confirmed };
  }

  static async exists(disk: Disk, directory: string): Promise<boolean> {
    if (!(await disk.exists(directory))) return false;
    return (await disk.list(directory)).some((name) => parseSegmentName(name) !== undefined);
  }

  /** Reads a WAL without opening it for writing. */
  static async read(
    disk: Disk,
    directory: string,
    snapshot: { readonly index: number; readonly term: number },
    logger: Logger,
  ): Promise<WalState> {
    return (await replay(disk, directory, snapshot, logger)).state;
  }

  /**
   * Appends the entries, then the hard state. Resolves once they are written, and synced if
   * `mustSync` is set. Calls may overlap: they are written in order, and queued calls share one
   * sync. After a failed write or sync, every call rejects. `mayBlock` allows the sync to block the
   * main thread.
   */
  save(
    hardState: HardState | undefined,
    entries: readonly Entry[],
    mustSync: boolean,
    mayBlock = false,
  ): Promise<void> {
    const state = hardState !== undefined && !isEmptyState(hardState) ? hardState : undefined;
    if (state === undefined && entries.length === 0) return Promise.resolve();
    return this.enqueue({ hardState: state, entries, snapshot: undefined }, mustSync, mayBlock);
  }

  /** Durably records a snapshot. The snapshot file must already be synced. */
  saveSnapshot(snapshot: Snapshot): Promise<void> {
    assert(
      snapshot.index === 0 || snapshot.confState !== undefined,
      'a snapshot record carries the configuration',
    );
    return this.enqueue({ hardState: undefined, entries: NO_ENTRIES, snapshot }, true, false);
  }

  /** Lets the purger delete segments that hold only entries before `index`. */
  releaseTo(index: number): Promise<void> {
    const next = this.segments.findIndex((segment) => segment.index >= index);
    const keepFrom = (next === -1 ? this.segments.length : next) - 1;
    if (keepFrom > 0) this.segments.splice(0, keepFrom);
    return Promise.resolve();
  }

  /** Whether this segment is still needed. */
  holds(name: string): boolean {
    return this.segments.some((segment) => segment.name === name);
  }

  /** Flushes, syncs and closes. Later saves are rejected. */
  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    await this.confirming?.catch(() => undefined); // already recorded in `failure`
    await this.running;
    assert(this.queue.take() === undefined, 'every save is settled before the log is closed');
    if (this.failure === undefined) await this.sync();
    await this.pipeline.close();
    await this.tail.file.close();
  }

  private enqueue(request: SaveRequest, mustSync: boolean, mayBlock: boolean): Promise<void> {
    if (this.failure !== undefined) return Promise.reject(this.failure);
    if (this.closed)
      return Promise.reject(new Error(`the write-ahead log in ${this.directory} is closed`));
    const saved = this.queue.add(request, mustSync, mayBlock);
    this.running ??= this.run();
    return saved;
  }

  /**
   * Makes the recovered state durable. A process that was killed or had a failed sync may have left
   * records and file names only in the page cache.
   */
  private async confirm({ position, unsyncedFrom }: WalEnd): Promise<void> {
    const { file } = this.tail;
    await zeroTail(file, position);
    if (this.options.unsafeNoSync === true) return;
    await rewrite(file, unsyncedFrom, position);
    await file.datasync();
    await this.disk.syncDirectory(this.directory);
    await this.disk.syncDirectory(directoryOf(this.directory));
  }

  private async run(): Promise<void> {
    let batch: Batch | undefined;
    try {
      if (this.confirming !== undefined) await this.confirming;
      while ((batch = this.queue.take()) !== undefined) {
        this.encode(batch.requests);
        const writtenMs = await this.write();
        if (batch.mustSync) await this.sync(batch.mayBlock, writtenMs);
        assert(!batch.mustSync || this.isSynced, 'a save is durable before it is acknowledged');
        batch.resolve();
        batch = undefined;
        const { position } = this.tail;
        if (this.next.isNeeded(position)) await this.cut();
        else this.pipeline.prepare(this.next.zerosDue(position, this.pipeline.segmentBytes));
      }
    } catch (error) {
      this.fail(error, batch);
    } finally {
      this.running = undefined;
    }
  }

  /**
   * After a failed write or sync the on-disk state is unknown, so nothing is retried or accepted.
   */
  private fail(error: unknown, batch: Batch | undefined): void {
    const reason = messageOf(error);
    const failure = new Error(`failed to write the log in ${this.directory}: ${reason}`, {
      cause: error,
    });
    this.failure = failure;
    batch?.reject(failure);
    this.queue.rejectAll(failure);
    this.options.onFatal?.(failure);
  }

  private encode(requests: readonly SaveRequest[]): void {
    const { encoder } = this;
    for (const { entries, hardState, snapshot } of requests) {
      let index = entries[0]?.index ?? 1;
      // Replay would report a gap as corruption, and the member could not start again.
      assert(index >= 1, 'the first entry of a log has index 1');
      assert(index <= Math.max(this.lastIndex, this.snapshotIndex) + 1, 'a save leaves no gap');
      for (const entry of entries) {
        // Paired with the assertion in replay.ts.
        assert(entry.index === index++, 'saved entries are consecutive');
        encoder.addEntry(entry);
      }
      const last = entries.at(-1);
      if (last !== undefined) this.lastIndex = last.index;
      if (hardState !== undefined) {
        assertFollows(hardState, this.hardState);
        this.hardState = { ...hardState }; // raft may reuse its object
        encoder.addMessage(RecordType.State, HardState, hardState);
      }
      if (snapshot !== undefined) {
        encoder.addMessage(RecordType.Snapshot, Snapshot, snapshot);
        if (snapshot.index > this.lastIndex) this.lastIndex = snapshot.index;
        if (snapshot.index > this.snapshotIndex) this.snapshotIndex = snapshot.index;
      }
    }
  }

  private nowMs(): number {
    return this.options.clock?.monotonicMs() ?? 0;
  }

  /** Appends the encoder's output and returns the completion time. */
  private async write(): Promise<number> {
    const { encoder, tail } = this;
    const size = encoder.sizeBytes;
    assert(size % 8 === 0, 'records are padded to 8 bytes');
    assert(this.confirming === undefined, 'the recovered tail is durable before it is extended');
    this.isSynced = false;
    const startMs = this.nowMs();
    if (encoder.isOnePiece)
      await tail.file.writeAt(encoder.bytes, tail.position, this.writesMayBlock);
    else await tail.file.writevAt(encoder.pieces, tail.position);
    tail.position += size;
    this.next.wrote(size);
    encoder.clear();
    const endMs = this.nowMs();
    this.writeSeconds.observe((endMs - startMs) / 1000);
    this.writtenBytes += size;
    return endMs;
  }

  private async sync(mayBlock = false, startMs = this.nowMs()): Promise<void> {
    const { clock, logger, onSync, unsafeNoSync } = this.options;
    if (unsafeNoSync !== true) await this.tail.file.datasync(mayBlock);
    this.isSynced = true;
    if (unsafeNoSync === true || clock === undefined) return;
    const tookMs = clock.monotonicMs() - startMs;
    onSync?.(tookMs);
    if (tookMs > SLOW_SYNC_MS)
      logger.warn('slow fdatasync', {
        took: `${(tookMs / 1000).toFixed(3)}s`,
        'expected-duration': '1s',
      });
  }

  /**
   * Closes the full segment and switches to the preallocated one, which is renamed once its header
   * is synced.
   */
  private async cut(): Promise<void> {
    const full = this.tail;
    assert(this.encoder.sizeBytes === 0, 'no record spans two segments');
    await full.file.truncate(full.position);
    await this.sync();
    const { file, path } = await this.pipeline.take();
    const sequence = present(this.segments.at(-1), 'the tail has a name').sequence + 1;
    this.tail = { file, position: 0 };
    this.next.restart(this.pipeline.segmentBytes);
    this.pipeline.segmentBytes = sizeOf(sequence + 1, this.options);
    this.encoder.addCrc();
    this.encoder.addBytes(RecordType.Metadata, this.metadata);
    if (this.hardState !== undefined && !isEmptyState(this.hardState))
      this.encoder.addMessage(RecordType.State, HardState, this.hardState);
    await this.write();
    await this.sync();
    const next = segmentName(sequence, this.lastIndex + 1);
    assert(this.isSynced, 'a segment is durable before it gets its name');
    await this.disk.rename(path, `${this.directory}/${next.name}`);
    await this.disk.syncDirectory(this.directory);
    this.segments.push(next);
    await full.file.close();
    this.options.logger.info('continuing the WAL in a new segment', {
      path: `${this.directory}/${next.name}`,
    });
  }
}

function sizeOf(sequence: number, options: WalOptions): number {
  return options.segmentBytes ?? segmentBytes(sequence);
}

/** Replay keeps only the last hard state, so it must imply all earlier ones. */
function assertFollows(state: HardState, before: HardState | undefined): void {
  if (before === undefined || state.term > before.term) return;
  assert(state.term === before.term, 'the saved term never decreases');
  assert(before.vote === 0n || state.vote === before.vote, 'a saved vote stays for its term');
}

function isEmptyState(state: HardState): boolean {
  return state.term === 0 && state.vote === 0n && state.commit === 0;
}
