// Snapshot save durations in seconds, with etcd's histogram buckets.
import { Distribution, exponentialBounds } from '../../../foundation/base/distribution.ts';

export class SnapshotTimes {
  readonly encoding = new Distribution(exponentialBounds(0.001, 14));
  readonly sync = new Distribution(exponentialBounds(0.001, 14));
  /** Total duration. */
  readonly save = new Distribution(exponentialBounds(0.001, 14));
  /** For databases received from the leader. */
  readonly databaseSync = new Distribution(exponentialBounds(0.001, 14));
  /** Total duration, including the transfer. */
  readonly databaseSave = new Distribution(exponentialBounds(0.1, 10));
}
