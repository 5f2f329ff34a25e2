// Tracks the writes since the last commit and schedules the next commit by time or size.
import type { Clock, Timer } from '../../../foundation/base/index.ts';
import type { BackendOptions } from './options.ts';

const DEFAULT_INTERVAL_MS = 100;
/**
 * Smaller batches wait longer unless an interval is configured, because even a tiny commit costs
 * two syncs and a root-to-leaf path of pages.
 */
const FEW_WRITES = 1000;
const FEW_WRITES_INTERVAL_MS = 500;
const DEFAULT_LIMIT = 10_000;
/**
 * A batch this large is committed immediately, because it is held in memory and serialized without
 * yielding.
 */
const MAX_BYTES = 4 * 1024 * 1024;
/** A batch reaches this size only while the previous commit does not finish. */
const MAX_BACKLOG_BYTES = 64 * 1024 * 1024;

export class Batch {
  private readonly clock: Clock;
  private readonly options: Pick<BackendOptions, 'batchIntervalMs' | 'batchLimit'>;
  private readonly commit: () => void;
  private writes = 0;
  private bytes = 0;
  /** The default interval has passed, but the batch is still small. */
  private waitsForMore = false;
  private timer: Timer | undefined;

  constructor(
    clock: Clock,
    options: Pick<BackendOptions, 'batchIntervalMs' | 'batchLimit'>,
    commit: () => void,
  ) {
    this.clock = clock;
    this.options = options;
    this.commit = commit;
  }

  get isLarge(): boolean {
    return this.bytes >= MAX_BYTES;
  }

  get isBacklogFull(): boolean {
    return this.bytes >= MAX_BACKLOG_BYTES;
  }

  wrote(bytes: number): void {
    const { batchIntervalMs, batchLimit = DEFAULT_LIMIT } = this.options;
    const wasLarge = this.isLarge;
    this.writes++;
    this.bytes += bytes;
    const isFull =
      this.writes === batchLimit ||
      (this.waitsForMore && this.writes === FEW_WRITES) ||
      (this.isLarge && !wasLarge);
    if (this.timer !== undefined && !isFull) return;
    this.timer?.cancel();
    // Even a full batch is committed asynchronously, so that one entry's writes stay in one commit.
    if (isFull) this.commitAfter(0);
    else if (batchIntervalMs) this.commitAfter(batchIntervalMs);
    else this.timer = this.clock.after(DEFAULT_INTERVAL_MS, () => this.waited());
  }

  /** Called when a commit takes the batch. */
  restart(): void {
    this.cancel();
    this.writes = 0;
    this.bytes = 0;
    this.waitsForMore = false;
  }

  cancel(): void {
    this.timer?.cancel();
    this.timer = undefined;
  }

  private waited(): void {
    this.waitsForMore = this.writes < FEW_WRITES;
    this.commitAfter(this.waitsForMore ? FEW_WRITES_INTERVAL_MS - DEFAULT_INTERVAL_MS : 0);
  }

  private commitAfter(delayMs: number): void {
    this.timer = this.clock.after(delayMs, this.commit);
  }
}
