// Paces preallocation of the next segment, so that it is ready just before the current one is full.

/** Preallocation starts when this fraction of the segment is used. */
const BEGIN_AT = 1 / 8;
/**
 * After a restart, it also waits until this fraction has been newly written, unless the segment is
 * nearly full.
 */
const BEGIN_AFTER = 1 / 16;
const NEARLY_FULL = 3 / 4;
/** Preallocation is complete when this fraction of the segment is used. */
const READY_AT = 15 / 16;
/** For larger batches, writing zeros costs more than it saves on the sync. */
const LARGE_BATCH_BYTES = 32 * 1024;

export class NextSegment {
  /** The size of the current segment. */
  private segmentBytes: number;
  /** The offset at which preallocation starts. */
  private beginAt: number;
  /** Bytes written in large batches, which do not trigger preallocation. */
  private largeBytes = 0;

  /** @param written bytes already in the current segment at startup */
  constructor(segmentBytes: number, written: number) {
    this.segmentBytes = segmentBytes;
    const more = Math.min(written + segmentBytes * BEGIN_AFTER, segmentBytes * NEARLY_FULL);
    this.beginAt = Math.max(segmentBytes * BEGIN_AT, more);
  }

  /** Called when the WAL moves to a new segment. */
  restart(segmentBytes: number): void {
    this.segmentBytes = segmentBytes;
    this.beginAt = segmentBytes * BEGIN_AT;
    this.largeBytes = 0;
  }

  wrote(batchBytes: number): void {
    if (batchBytes > LARGE_BATCH_BYTES) this.largeBytes += batchBytes;
  }

  isNeeded(position: number): boolean {
    return position >= this.segmentBytes;
  }

  /** How many of `nextBytes` should be zero-filled by now. Negative before preallocation starts. */
  zerosDue(position: number, nextBytes: number): number {
    const asking = position - this.largeBytes;
    const share = (asking - this.beginAt) / (this.segmentBytes * READY_AT - this.beginAt);
    return share * nextBytes;
  }
}
