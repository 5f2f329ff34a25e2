// Keeps the index in the checkpoint current. Each commit appends the revisions that it adds.
// Compactions append nothing, because a start repeats them on what it loads. The file is rewritten
// from the index once it has many obsolete or unsorted records.
import { durationText, EtcdError, NO_LEASE, sizeText } from '../../../foundation/base/index.ts';
import type { Clock, Logger } from '../../../foundation/base/index.ts';
import type { Checkpoint } from '../backend/checkpoint.ts';
import { encodeHeader, RecordWriter } from './index-records.ts';
import type { LeaseAttacher } from './key-value-backend.ts';
import { NO_RECORD } from './revision-pool.ts';
import type { StoreState } from './state.ts';

/** The file may hold this many records per revision in the index. */
const MAX_RECORDS_PER_REVISION = 1.5;
/** Appended records take twice as long to load as those of a rewrite, which are in key order. */
const MAX_RECORDS_PER_SORTED = 2;
const RETRY_MS = 60_000;

/** Limits follow the database size from which a checkpoint is kept. The comments assume 128 MiB. */
export function limitsOf({ options: { minDatabaseBytes } }: Checkpoint) {
  return {
    /** 64 KiB, which are encoded in under a millisecond. */
    pieceBytes: Math.ceil(minDatabaseBytes / 2048),
    /** 131,072 records or 4 MiB of commit frames are not worth a rewrite. */
    spareRecords: minDatabaseBytes / 1024,
    spareBytes: minDatabaseBytes / 32,
  };
}

export interface CheckpointerDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly leaseTable?: LeaseAttacher | undefined;
}

export class Checkpointer {
  private readonly state: StoreState;
  private readonly deps: CheckpointerDeps;
  /** Resolves when the compactions scheduled so far have ended. */
  private readonly compactionsEnded: () => Promise<void>;
  private rewriting: Promise<void> | undefined;
  /** Starts the compactions that wait for the rewrite. */
  private held: (() => void)[] = [];
  private retryAtMs = -Infinity;
  private isStopped = false;

  constructor(state: StoreState, deps: CheckpointerDeps, compactionsEnded: () => Promise<void>) {
    this.state = state;
    this.deps = deps;
    this.compactionsEnded = compactionsEnded;
    const { checkpoint } = state.backend;
    if (checkpoint === undefined) return;
    checkpoint.takeChanges = () => {
      if (!checkpoint.isRecording) state.changes = undefined;
      this.rewriteIfDue();
      return state.changes?.takeAll() ?? [];
    };
  }

  /**
   * Runs a compaction now, or after the current rewrite. In mid-compaction the index lacks
   * revisions that are still in the bucket, and a store loaded from it would never remove them.
   */
  afterRewrite(compact: () => Promise<void>): Promise<void> {
    if (this.rewriting === undefined) return compact();
    const done = new Promise<void>((resolve) => this.held.push(() => resolve(compact())));
    done.catch(() => undefined); // the compactor logs it
    return done;
  }

  /** Resolves when no rewrite is running and the compactions that waited for it are scheduled. */
  async idle(): Promise<void> {
    while (this.rewriting !== undefined) await this.rewriting;
  }

  /** Aborts a rewrite. Commits continue to append to an existing file. */
  stop(): Promise<void> {
    this.isStopped = true;
    return this.idle();
  }

  rewriteIfDue(): void {
    const { checkpoint } = this.state.backend;
    if (checkpoint === undefined || this.rewriting !== undefined || this.isStopped) return;
    if (!this.isDue(checkpoint)) return;
    this.rewriting = this.rewrite(checkpoint).then(() => {
      this.rewriting = undefined;
      for (const start of this.held.splice(0)) start();
    });
  }

  private isDue(checkpoint: Checkpoint): boolean {
    const { changes, index } = this.state;
    if (checkpoint.sizeBytes === 0)
      return this.isWanted(checkpoint) && this.deps.clock.monotonicMs() >= this.retryAtMs;
    const { spareRecords, spareBytes } = limitsOf(checkpoint);
    const { count = 0, sortedCount = 0 } = changes ?? {};
    return (
      count > index.revisions * MAX_RECORDS_PER_REVISION + spareRecords ||
      count > sortedCount * MAX_RECORDS_PER_SORTED + spareRecords ||
      checkpoint.commitBytes > checkpoint.sizeBytes / 2 + spareBytes
    );
  }

  private isWanted({ options }: Checkpoint): boolean {
    return (
      options.isRequired?.() === true ||
      this.state.backend.sizeInUseBytes >= options.minDatabaseBytes
    );
  }

  private async rewrite(checkpoint: Checkpoint): Promise<void> {
    const { clock, logger } = this.deps;
    await this.compactionsEnded();
    if (this.isStopped || this.state.compactionFailure !== undefined) return;
    if (!this.isWanted(checkpoint)) return checkpoint.remove();
    const beganMs = clock.monotonicMs();
    try {
      await checkpoint.rewrite(() => this.snapshot(checkpoint));
    } catch (error) {
      if (this.isStopped) return;
      // The old file goes too: it would grow without limit, and the disk may be full.
      this.retryAtMs = clock.monotonicMs() + RETRY_MS;
      return checkpoint.discard(error);
    }
    checkpoint.options.totals.written++;
    logger.info('wrote the index checkpoint', {
      path: checkpoint.options.path,
      size: sizeText(checkpoint.sizeBytes),
      took: durationText(clock.monotonicMs() - beganMs),
    });
  }

  /** All keys in order, a few hundred at a time. Ends early after `stop`. */
  private *leaves(): Generator<readonly string[]> {
    const { index } = this.state;
    let keys = index.keysFrom('');
    for (; keys.length > 0 && !this.isStopped; keys = index.keysFrom(`${keys.at(-1)}\0`))
      yield keys;
  }

  /** The index as of now. Later revisions are recorded as changes. */
  private snapshot(checkpoint: Checkpoint): Iterable<Uint8Array> {
    const { state } = this;
    const { pieceBytes } = limitsOf(checkpoint);
    state.changes = new RecordWriter(pieceBytes);
    const sortedCount = state.index.revisions;
    state.changes.count = state.changes.sortedCount = sortedCount;
    const header = encodeHeader({
      finishedCompaction: state.finishedCompaction ?? -1,
      sortedCount,
    });
    return this.pieces(header, state.revision, new RecordWriter(pieceBytes));
  }

  private *pieces(
    header: Uint8Array,
    revision: number,
    writer: RecordWriter,
  ): Generator<Uint8Array> {
    const { index } = this.state;
    const { pool } = index;
    const newestOf = (slot: number): number => {
      let record = slot;
      while (record !== NO_RECORD && pool.mainOf(record) > revision) record = pool.olderOf(record);
      return record;
    };
    yield header;
    const older: number[] = [];
    for (const keys of this.leaves()) {
      for (const key of keys) {
        const slot = index.newest(key);
        const newest = newestOf(slot);
        if (newest === NO_RECORD) continue;
        for (let at = pool.olderOf(newest); at !== NO_RECORD; at = pool.olderOf(at)) older.push(at);
        for (let record = older.pop(); record !== undefined; record = older.pop()) {
          writer.add(key, pool, record, NO_LEASE);
          if (writer.hasFullPiece) yield* writer.takeFull();
        }
        // A put during a pause moves the slot's revision to another record. It may also change the
        // lease, which its own record then corrects.
        writer.add(key, pool, newestOf(slot), this.deps.leaseTable?.leaseOf(key) ?? NO_LEASE);
        if (writer.hasFullPiece) yield* writer.takeFull();
      }
    }
    if (this.isStopped) throw new EtcdError('Stopped');
    yield* writer.takeAll();
  }
}
