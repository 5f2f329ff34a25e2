// Duration metrics of the store, with etcd's histogram buckets.
import { Distribution, exponentialBounds } from '../../../foundation/base/index.ts';

export class StoreTimes {
  readonly hashSeconds = new Distribution(exponentialBounds(0.01, 15));
  readonly hashByRevisionSeconds = new Distribution(exponentialBounds(0.01, 15));
  readonly compactionMs = new Distribution(exponentialBounds(100, 14));
  /** The duration of compaction slices, which delay requests. */
  readonly compactionSliceMs = new Distribution(exponentialBounds(1, 13));
  /** Revisions removed by compactions. */
  compactedRevisions = 0;
  /** Wall-clock time when the last compaction finished; 0 if there was none. */
  lastCompactionMs = 0;
}
