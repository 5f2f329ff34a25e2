// Takes a base backup, and proves that it belongs to a timeline.
import { pause } from '../../../foundation/base/index.ts';
import { updateManifest } from '../manifest-store.ts';
import { isStored } from '../destinations/destination.ts';
import { BackupError, isBackupError } from '../errors.ts';
import type { Manifest } from '../manifest.ts';
import { pointIn, type ArchiveContext } from './context.ts';
import type { LogStream } from './log-stream.ts';
import type { Point } from './names.ts';
import { writeRecord } from './record.ts';
import type { TimelineRecord } from './base-link.ts';
import { listSegments } from './segment-listing.ts';
import { readSegment, writeSegment } from './segment.ts';
import { chainOf, type BaseBackup } from './timeline.ts';

export interface BaseTarget {
  readonly record: TimelineRecord;
  readonly stream: LogStream;
  readonly isStale: boolean;
  /** Makes the main loop upload without waiting for its interval. */
  readonly wake: () => void;
}

/** A backup that is stored, but not yet part of the timeline. */
interface Copy {
  readonly saved: Manifest;
  /** The end of the archived log before and after the copy. */
  readonly start: Point;
  readonly copied: Point;
  end?: Point;
}

export class BaseSaver {
  private readonly context: ArchiveContext;
  private readonly target: BaseTarget;
  private copy: Copy | undefined;

  constructor(context: ArchiveContext, target: BaseTarget) {
    this.context = context;
    this.target = target;
  }

  /**
   * After a failure, the next call continues with the same copy. One that is given up stays as an
   * ordinary backup.
   * @throws BackupError
   */
  async save(isRepair: boolean): Promise<BaseBackup> {
    const { context, target } = this;
    const { source, destination } = context;
    const { record, stream } = target;
    if (this.copy && !(await isStored(destination, this.copy.saved.data.object)))
      this.copy = undefined;
    const copy = (this.copy ??= await this.takeCopy(isRepair));
    const { saved, start, copied } = copy;
    if (copy.end === undefined) {
      const end = await archiveBeyond(context, target);
      if (!(await source.membersWith([end, stream.tail])).includes(saved.member.id)) {
        this.copy = undefined;
        throw new BackupError(
          'Source',
          `member ${saved.member.name} did not confirm the archived log`,
        );
      }
      copy.end = end;
    }
    if (copied.index > start.index) await renewSegments(context, record.id, start, copied);
    await writeRecord(destination, record);
    const archive = { timeline: record.id, start, end: copy.end, record };
    const base = await updateManifest(destination, { ...saved, archive });
    this.copy = undefined;
    return base;
  }

  private async takeCopy(isRepair: boolean): Promise<Copy> {
    const { stream } = this.target;
    const start = stream.tail;
    const memberIds = await this.context.source.membersWith([start]);
    if (memberIds.length === 0) throw new BackupError('Source', 'no member has the archived log');
    const saved = await this.context.save(memberIds, isRepair);
    return { saved, start, copied: stream.tail };
  }
}

/** Returns an archived point after the backup. */
async function archiveBeyond(
  { source, settings, clock }: ArchiveContext,
  target: BaseTarget,
): Promise<Point> {
  const { stream } = target;
  const end = pointIn(await source.report({ holdMs: settings.holdMs, wantsTimestamp: true }));
  stream.wantedIndex = end.index;
  target.wake();
  while (stream.tail.index < end.index) {
    if (target.isStale) throw new BackupError('Source', 'the timeline ended meanwhile');
    await pause(clock, Math.min(settings.intervalMs, 100));
  }
  return end;
}

/**
 * Uploads the segments from the time of the copy again, so that a lifecycle rule cannot expire them
 * before the backup.
 */
async function renewSegments(
  { destination, key }: ArchiveContext,
  timeline: string,
  from: Point,
  to: Point,
): Promise<void> {
  const span = { fromIndex: from.index, toIndex: to.index };
  const { segments } = await listSegments(destination.openListing(), timeline, span);
  for (const segment of chainOf(segments.filter(({ defect }) => defect === undefined))) {
    if (segment.last.index <= from.index || segment.first.index >= to.index) continue;
    const current = await key();
    try {
      const blocks = await readSegment(destination, segment, current);
      await writeSegment(destination, { ...segment, keyId: current?.id }, blocks, current);
    } catch (error) {
      // The next check finds out whether another segment covers the one that is unreadable.
      if (!isBackupError(error) || error.code === 'Destination') throw error;
    }
  }
}
