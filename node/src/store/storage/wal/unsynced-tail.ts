// Bounds the tail of the WAL that is readable but may not be durable.
//
// A failed sync terminates the process, so only writes since the last successful sync are at risk:
// the last batch, and any unsynced hard states before it. The WAL does not record batch boundaries,
// but:
//
//   - raft waits for entries to be synced before saving more (one Ready at a time, as in etcd);
//   - if calls do overlap, a batch stops growing at BATCH_BYTES.
//
// Data is therefore durable if it precedes the last run of entries by more than a batch, and also
// precedes the hard states in front of that run.
import { BATCH_BYTES } from './group-commit.ts';
import { RecordType } from './format.ts';

export class UnsyncedTail {
  /** The end of the last entry, and the start of the run of entries it belongs to. */
  private entryEnd = 0;
  private runStart = 0;
  /** The end of the last entry before that run. */
  private endBefore = 0;
  private isRunOver = true;

  /** Call for each record of a segment in order, with its byte range [start, end). */
  add(type: number, start: number, end: number): void {
    if (type !== RecordType.Entry) {
      this.isRunOver = true;
      return;
    }
    if (this.isRunOver) {
      this.endBefore = this.entryEnd;
      this.runStart = start;
      this.isRunOver = false;
    }
    this.entryEnd = end;
  }

  /**
   * Everything before this offset is durable. The batch size is doubled to allow for record
   * overhead.
   */
  get from(): number {
    return Math.max(0, Math.min(this.endBefore, this.runStart - 2 * BATCH_BYTES));
  }
}
