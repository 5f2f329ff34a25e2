// Backend options and timing metrics.
import {
  Distribution,
  exponentialBounds,
  type Clock,
  type Disk,
  type Logger,
} from '../../../foundation/base/index.ts';
import type { DatabaseOptions } from './database.ts';

const DEFAULT_CACHE_BYTES = 64 * 1024 * 1024;

/** Durations in seconds, with etcd's histogram buckets. */
export class BackendTimes {
  readonly defragmentation = new Distribution(exponentialBounds(0.1, 13));
  /** How long snapshots stayed open. */
  readonly snapshot = new Distribution(exponentialBounds(0.01, 17));
}

/** Counters for metrics. */
export class CheckpointTotals {
  loaded = 0;
  written = 0;
  discarded = 0;
}

export interface CheckpointOptions {
  readonly path: string;
  /** A database with less data than this has no checkpoint. */
  readonly minDatabaseBytes: number;
  /** Whether a smaller database has one nevertheless. */
  readonly isRequired?: () => boolean;
  readonly totals: CheckpointTotals;
}

export interface BackendOptions {
  readonly logger: Logger;
  /**
   * Maximum time from a write to its commit. If 0 or unset: 100 ms, or 500 ms for small batches.
   */
  readonly batchIntervalMs?: number;
  /** The number of writes that triggers an early commit. */
  readonly batchLimit?: number;
  /** Size of the page cache. */
  readonly cacheBytes?: number;
  /** Page size for a new file. An existing file keeps its own. */
  readonly pageBytes?: number;
  /**
   * Runs before each commit and may write, so that the consistent index is committed atomically
   * with the data.
   */
  readonly beforeCommit?: () => void;
  /** Called with the duration of each commit once it is durable. */
  readonly onCommit?: ((durationMs: number) => void) | undefined;
  /** Keeps a checkpoint. All writes to the `key` bucket must then go through one MvccStore. */
  readonly checkpoint?: CheckpointOptions | undefined;
  /** Pass the previous backend's metrics to keep them across a replacement. */
  readonly times?: BackendTimes;
  /**
   * A write or sync failed, or the commit hit a corrupt page. Nothing is retried; the process must
   * exit.
   */
  readonly onFatal?: (error: unknown) => void;
  /** Called for each damaged page that any reader finds in the open database. */
  readonly onDamage?: DatabaseOptions['onDamage'];
}

export interface BackendWorld {
  readonly disk: Disk;
  readonly clock: Clock;
}

export function databaseOptions(world: BackendWorld, options: BackendOptions): DatabaseOptions {
  return {
    cacheBytes: options.cacheBytes ?? DEFAULT_CACHE_BYTES,
    clock: world.clock,
    onDamage: options.onDamage,
    warn: (message, fields) => options.logger.warn(message, fields),
  };
}
