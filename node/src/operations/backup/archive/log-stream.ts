// Copies the cluster's log into segments of one timeline.
import { IDLE_TIMESTAMP_MS, timestampOf } from '../../../store/apply/index.ts';
import { threshold } from '../../../foundation/platform/thresholds.ts';
import type { Clock } from '../../../foundation/base/index.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';
import { BackupError, unlessImmutable } from '../errors.ts';
import { SUSPECT_LAG_MS } from './clock-jumps.ts';
import type { ArchiveContext } from './context.ts';
import { pauseObject, segmentObject, type Pause, type Point } from './names.ts';
import { Intervals } from './pauses.ts';
import { compressEntries, describeEntries, pointOf, writeSegment } from './segment.ts';
import type { Segment } from './timeline.ts';

interface StreamContext extends Pick<ArchiveContext, 'clock' | 'destination' | 'key'> {
  readonly source: Pick<ArchiveContext['source'], 'read'>;
}

const SEGMENT_BYTES = threshold(8 * 1024 ** 2);
/**
 * So much log without a timestamp entry was written while archiving was off. A new base backup is
 * cheaper than holding it.
 */
const MAX_PENDING_BYTES = 128 * 1024 ** 2;
/** An upload that takes longer is repeated. If the first one completes later, that does no harm. */
const UPLOAD_TIMEOUT_MS = 15_000;
const SLOWEST_BYTES_PER_MS = 50;
/** A shorter interruption is not listed as a pause, although a restore into it still warns. */
const LONGEST_ELECTION_MS = 10_000;
const PAUSE_TEXT = Buffer.from('The writes in this period have no timestamps.\n');

/**
 * `behind`: there is more to read at once. `broken`: the log does not continue. `unstamped`: it has
 * no timestamp entries.
 */
export type Progress = 'current' | 'behind' | 'broken' | 'unstamped';

export class LogStream {
  /** The end of the last segment that was uploaded. */
  tail: Point;
  /** Upload at least up to this index, even if there are no writes. */
  wantedIndex = 0;
  private readonly context: StreamContext;
  private readonly timeline: string;
  private readonly onSegment: (segment: Segment) => void;
  /** Entries that were read but not uploaded. The first is the entry at `tail`. */
  private pending: Entry[] = [];
  /** The end of the last segment, unless that was uploaded only for an acknowledgement. */
  private unacknowledged: Point | undefined;

  constructor(
    context: StreamContext,
    timeline: string,
    tail: Point,
    onSegment: (segment: Segment) => void,
  ) {
    this.context = context;
    this.timeline = timeline;
    this.tail = this.unacknowledged = tail;
    this.onSegment = onSegment;
  }

  /** Reads what is new, and uploads at most one segment. After a failure it can be called again. */
  async step(): Promise<Progress> {
    try {
      return await this.fill();
    } finally {
      // Upload even if the cluster is gone. Entries that were read during an outage of the
      // destination may be the only copy.
      await this.uploadPending();
    }
  }

  /** The pending entries up to the last timestamp entry. Only these can be uploaded. */
  private get stamped(): Entry[] {
    const end = this.pending.findLastIndex((entry) => pointOf(entry) !== undefined);
    return this.pending.slice(0, end + 1);
  }

  private async uploadPending(): Promise<void> {
    const entries = this.stamped;
    const end = entries.length - 1;
    const isWorth = this.isWorthUploading(entries);
    if (end > 0 && (isWorth || this.acknowledgesLateUpload(entries))) {
      await this.upload(entries);
      this.unacknowledged = isWorth ? this.tail : undefined;
      this.pending = this.pending.slice(end);
    }
  }

  /** A restore to a time needs that entry to tell a late upload from a slow clock. */
  private acknowledgesLateUpload(entries: readonly Entry[]): boolean {
    const { unacknowledged: end } = this;
    if (end === undefined) return false;
    const first = entries
      .flatMap((entry) => timestampOf(entry) ?? [])
      .find(({ progress }) => progress.archivedIndex >= end.index);
    return first !== undefined && first.timeMs - end.timeMs > SUSPECT_LAG_MS / 2;
  }

  private async fill(): Promise<Progress> {
    let bytes = bytesOf(this.pending);
    for (;;) {
      const { stamped } = this;
      const hasSegment = stamped.length > 1 && this.isWorthUploading(stamped);
      if (bytes >= SEGMENT_BYTES && hasSegment) return 'behind';
      if (bytes >= MAX_PENDING_BYTES && !hasSegment) return 'unstamped';
      const last = this.pending.at(-1);
      const page = await this.context.source.read(last ?? this.tail);
      if (typeof page === 'string') return 'broken';
      const added = page.entries.slice(last === undefined ? 0 : 1);
      this.pending = this.pending.concat(added);
      bytes += bytesOf(added);
      if ((added.at(-1)?.index ?? Infinity) >= page.appliedIndex) return 'current';
    }
  }

  /**
   * Each upload is acknowledged in a timestamp entry, so timestamp entries alone must not cause the
   * next upload.
   */
  private isWorthUploading(entries: readonly Entry[]): boolean {
    if (this.tail.index < this.wantedIndex) return true;
    return entries.some((entry) => {
      const timestamp = timestampOf(entry);
      return (
        timestamp === undefined ||
        timestamp.progress.writtenIndex > this.tail.index ||
        Math.abs(timestamp.timeMs - this.tail.timeMs) >= IDLE_TIMESTAMP_MS
      );
    });
  }

  private async upload(entries: readonly Entry[]): Promise<void> {
    const { destination, clock } = this.context;
    const key = await this.context.key();
    for (const pause of this.pausesIn(entries))
      await unlessImmutable(
        withTimeout(clock, UPLOAD_TIMEOUT_MS, destination.put(pauseObject(pause), PAUSE_TEXT)),
      );
    const segment = describeEntries(this.timeline, entries, key);
    const blocks = compressEntries(entries);
    const bytes = blocks.reduce((sum, { length }) => sum + length, 0);
    const timeoutMs = UPLOAD_TIMEOUT_MS + bytes / SLOWEST_BYTES_PER_MS;
    await withTimeout(clock, timeoutMs, writeSegment(destination, segment, blocks, key));
    this.tail = segment.last;
    const object = segmentObject(segment);
    this.onSegment({ ...segment, object, bytes, modifiedAtMs: clock.wallMs() });
  }

  private pausesIn(entries: readonly Entry[]): Pause[] {
    return new Intervals()
      .add(entries)
      .flatMap(({ point, next, wasOff, isUntimed, wasStopped }) => {
        const fromMs = point.timeMs;
        const toMs = next.timeMs;
        const isPause =
          isUntimed && !wasStopped && toMs - fromMs > (wasOff ? 0 : LONGEST_ELECTION_MS);
        const revisions = { fromRevision: point.revision, toRevision: next.revision };
        return isPause
          ? [{ timeline: this.timeline, index: next.index, fromMs, toMs, ...revisions }]
          : [];
      });
  }
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + data.length, 0);
}

function withTimeout(clock: Clock, timeoutMs: number, upload: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const message = `the destination did not complete an upload within ${Math.round(timeoutMs / 1000)} s`;
    const timer = clock.after(timeoutMs, () => reject(new BackupError('Destination', message)));
    void upload.then(resolve, reject).finally(() => timer.cancel());
  });
}
