// Reads a timeline's log. A missing or damaged segment is an error, never the end of the log.
import type { Entry } from '../../../foundation/wire/gen/raft.ts';
import type { Destination } from '../destinations/destination.ts';
import type { SealingKey } from '../encryption.ts';
import { BackupError, isBackupError } from '../errors.ts';
import type { Point } from './names.ts';
import { listSegments } from './segment-listing.ts';
import { DamagedSegment, decompressBlock, pointOf, readSegment } from './segment.ts';
import { chainOf, type Segment, type Timeline } from './timeline.ts';

/** Downloads that run ahead of the caller. */
const PREFETCH_SEGMENTS = 8;
const PREFETCH_BYTES = 32 * 1024 ** 2;

export type TimelineLog = Pick<Timeline, 'id' | 'segments' | 'bases'>;

/**
 * Yields the entries from `fromIndex` to `toIndex`, both included, in batches of a few megabytes.
 * @param known the last timestamp entry before `fromIndex`, which the log must share
 * @throws BackupError Damaged, NotFound, Key, Destination
 */
export async function* readEntries(
  destination: Destination,
  timeline: TimelineLog,
  fromIndex: number,
  toIndex: number,
  key: SealingKey | undefined,
  known?: Point,
): AsyncGenerator<Entry[], void, undefined> {
  const cursor = new Cursor(timeline, fromIndex, toIndex);
  if (known !== undefined) cursor.expect(known);
  const unreadable = new Set<string>();
  let plan = planOf(timeline.segments, fromIndex, toIndex);
  let relistedAt: number | undefined;
  const replan = async (): Promise<Segment[] | number> => {
    const span = { fromIndex: cursor.next - 1, toIndex };
    const query = { damaged: unreadable };
    const { segments } = await listSegments(destination.openListing(), timeline.id, span, query);
    return planOf(chainOf(segments.filter(({ defect }) => !defect)), cursor.next, toIndex);
  };
  while (cursor.next <= toIndex) {
    if (typeof plan === 'number') throw missing(timeline.id, plan);
    try {
      for await (const { segment, blocks } of download(destination, plan, key)) {
        for (const block of blocks) {
          const batch = cursor.take(decompressBlock(block, segment.object), segment);
          if (batch.length > 0) yield batch;
          if (cursor.next > toIndex) return;
        }
        if (cursor.next <= segment.last.index)
          throw new DamagedSegment(segment.object, 'it ends early');
      }
    } catch (error) {
      const failed = plan.find(({ last }) => last.index >= cursor.next)?.object ?? '';
      // Other segments may hold the same entries: a repeated upload, the parts of a merged one, or
      // one merged since the listing.
      const isUnreadable = isBackupError(error, 'Damaged') || isBackupError(error, 'Key');
      if (isUnreadable && !unreadable.has(failed)) unreadable.add(failed);
      else if (isBackupError(error, 'NotFound') && relistedAt !== cursor.next)
        relistedAt = cursor.next;
      else throw error;
      plan = await replan();
      if (isUnreadable && typeof plan === 'number') throw error;
    }
  }
}

/** Skips entries that were already read, and checks that all entries are of one history. */
class Cursor {
  next: number;
  private readonly toIndex: number;
  /** Ids of the timestamp entries that must be at these indexes. */
  private readonly expected = new Map<number, string>();

  constructor({ bases }: TimelineLog, fromIndex: number, toIndex: number) {
    this.next = fromIndex;
    this.toIndex = toIndex;
    for (const { archive } of bases) this.expect(archive.end);
  }

  take(entries: readonly Entry[], segment: Segment): Entry[] {
    const batch: Entry[] = [];
    for (const entry of entries) {
      if (entry.index > this.toIndex) break;
      if (entry.index > this.next)
        throw new DamagedSegment(segment.object, `entry ${this.next} is missing`);
      const id = this.expected.get(entry.index);
      if (id !== undefined && pointOf(entry)?.id !== id) {
        throw new DamagedSegment(
          segment.object,
          `entry ${entry.index} belongs to a different history`,
        );
      }
      if (entry.index < this.next) continue;
      batch.push(entry);
      this.next++;
    }
    if (this.next === segment.last.index + 1) this.expect(segment.last);
    return batch;
  }

  expect({ index, id }: Point): void {
    this.expected.set(index, id);
  }
}

/** The segments to read, or the first index that is missing. */
function planOf(
  segments: readonly Segment[],
  fromIndex: number,
  toIndex: number,
): Segment[] | number {
  const plan: Segment[] = [];
  let next = fromIndex;
  for (const segment of segments) {
    if (segment.last.index < next) continue;
    // After the first segment, each one must share an entry with its predecessor.
    if (segment.first.index > (plan.length === 0 ? next : next - 1)) break;
    plan.push(segment);
    next = segment.last.index + 1;
    if (next > toIndex) return plan;
  }
  return next;
}

function missing(timeline: string, index: number): BackupError {
  return new BackupError(
    'NotFound',
    `timeline ${timeline} is incomplete: the segment with log entry ${index} is missing. Choose a point before it, or after the next base backup`,
  );
}

async function* download(
  destination: Destination,
  plan: readonly Segment[],
  key: SealingKey | undefined,
): AsyncGenerator<{ segment: Segment; blocks: Uint8Array[] }, void, undefined> {
  const started: { segment: Segment; blocks: Promise<Uint8Array[]> }[] = [];
  const isFull = (): boolean =>
    started.length >= PREFETCH_SEGMENTS ||
    started.reduce((sum, { segment }) => sum + segment.bytes, 0) >= PREFETCH_BYTES;
  for (let at = 0; ;) {
    for (let segment = plan[at]; segment !== undefined && !isFull(); segment = plan[++at]) {
      const blocks = readSegment(destination, segment, key);
      blocks.catch(() => {}); // thrown when the caller reaches it
      started.push({ segment, blocks });
    }
    const first = started.shift();
    if (first === undefined) return;
    yield { segment: first.segment, blocks: await first.blocks };
  }
}
