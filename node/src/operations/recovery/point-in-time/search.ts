// Searches some timelines, and the backups outside of them, for the point of a choice.
import { durationText } from '../../../foundation/base/index.ts';
import type { ArchiveCatalog } from '../../backup/archive/catalog.ts';
import {
  compareTimelines,
  followsDirectly,
  historyOf,
  historyText,
  latestTimeline,
  concurrentHistories,
  wasLiveAt,
} from '../../backup/archive/history.ts';
import { LONGEST_IDLE_MS, dateWarnings, type Point } from '../../backup/index.ts';
import { gapReason, type Timeline } from '../../backup/archive/timeline.ts';
import { choose, skippedBackups } from '../../backup/catalog.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import { backupOf, startedAtMs, type Manifest } from '../../backup/manifest.ts';
import { findRevision } from './find-revision.ts';
import { findTime } from './find-time.ts';
import {
  baseAmong,
  brokenTimeline,
  rangeText,
  recoverableRanges,
  timeText,
  type ArchiveSource,
  type RecoverableRange,
} from '../../backup/archive/ranges.ts';
import type { PointChoice, RestorePoint } from './point.ts';

/** The timeline's last timestamp may be wrong, so its newest base backup is compared too. */
function isAfterEnd({ savedAt, cluster, content }: Manifest, timeline: Timeline): boolean {
  const { end, bases } = timeline;
  const followsBase =
    cluster.id === timeline.cluster.id && savedAt > (bases.at(-1)?.savedAt ?? '~');
  return content.revision > end.revision && (followsBase || Date.parse(savedAt) > end.timeMs);
}

function lastGapOf(timeline: Timeline): string {
  const { afterIndex = 0, beforeIndex = Infinity } = timeline.holes.at(-1) ?? {};
  return gapReason(timeline, { fromIndex: afterIndex, toIndex: beforeIndex });
}

export function plainPoint(backup: Manifest, warnings: readonly string[] = []): RestorePoint {
  return { backup, log: undefined, revision: backup.content.revision, warnings };
}

const MAX_SKIPPED = 3;

export class Search {
  private readonly source: ArchiveSource;
  private readonly catalog: ArchiveCatalog;
  private readonly choice: PointChoice;
  private readonly timelines: readonly Timeline[];
  private readonly ranges: readonly RecoverableRange[];

  constructor(
    source: ArchiveSource,
    catalog: ArchiveCatalog,
    choice: PointChoice,
    timelines: readonly Timeline[],
  ) {
    this.source = source;
    this.catalog = catalog;
    this.choice = choice;
    this.timelines = timelines;
    this.ranges = recoverableRanges(timelines);
  }

  async run(): Promise<RestorePoint> {
    const { time, revision } = this.choice;
    if (time !== undefined) return this.atTime(time.getTime());
    return revision === undefined ? this.latest() : this.atRevision(revision);
  }

  private latest(): RestorePoint {
    const timeline = latestTimeline(this.timelines);
    const range = this.ranges.findLast((one) => one.timeline === timeline);
    if (timeline === undefined || range === undefined) return this.withoutLog();
    this.rejectBroken(timeline);
    const { end } = timeline;
    const backup = this.nearestBackup();
    if (backup !== undefined && isAfterEnd(backup, timeline))
      return this.backupPoint([`the archive ends earlier, at ${timeText(end.timeMs)}`]);
    const concurrent = concurrentHistories(this.timelines, timeline).flat();
    const newer = this.timelines
      .slice(this.timelines.indexOf(timeline) + 1)
      .filter((one) => !concurrent.includes(one));
    const damaged =
      end.index > range.to.index
        ? timeline
        : newer.find(({ holes, bases }) => holes.length > 0 && bases.length > 0);
    if (damaged !== undefined) {
      throw new BackupError(
        'Damaged',
        `cannot restore the latest point of timeline ${damaged.id}: ${lastGapOf(damaged)}. The last complete point is --time=${timeText(range.to.timeMs)} (revision ${range.to.revision}); 'binnacle backup list' shows the gaps`,
      );
    }
    const warnings = newer.map(({ id, ranges }) => {
      const reason = ranges.length === 0 ? 'has no base backup' : 'is of an empty cluster';
      return `the newer timeline ${id} ${reason}, and is not used`;
    });
    return this.pointAt(range, range.to, [...warnings, ...this.unreadableAfter(end.timeMs)]);
  }

  private async atTime(timeMs: number): Promise<RestorePoint> {
    if (this.ranges.length === 0) return this.withoutLog();
    const ending = this.endingBefore(timeMs);
    const found = await findTime(this.source, this.timelines, timeMs, ending);
    if (found === undefined) {
      this.rejectBroken();
      const before = this.ranges.filter(({ to }) => to.timeMs < timeMs).length;
      throw this.notCovered(timeText(timeMs), before);
    }
    const { range, point } = found;
    if (range !== ending) {
      this.rejectConcurrentAt(timeMs, range.timeline);
      return this.pointAt(range, point, []);
    }
    this.rejectBroken();
    return this.pointAt(range, point, [
      `the archive ends ${durationText(timeMs - point.timeMs)} before the requested time; any writes in between are not in it`,
    ]);
  }

  /** The latest range, if it ends so shortly before the time that the cluster may just be idle. */
  private endingBefore(timeMs: number): RecoverableRange | undefined {
    const isNear = ({ to }: RecoverableRange): boolean =>
      timeMs > to.timeMs && timeMs - to.timeMs <= LONGEST_IDLE_MS;
    const isOver = ({ to }: RecoverableRange): boolean => to.timeMs < timeMs;
    if (!this.ranges.some(isNear) || !this.ranges.every(isOver)) return undefined;
    const latest = latestTimeline(this.timelines);
    const last = this.ranges.findLast(({ timeline }) => timeline === latest);
    const isEnd = this.timelines.every(
      (one) => one.end.timeMs < timeMs || (latest !== undefined && followsDirectly(latest, one)),
    );
    return last && isEnd && isNear(last) && last.to.index === latest?.end.index ? last : undefined;
  }

  private async atRevision(revision: number): Promise<RestorePoint> {
    if (this.ranges.length === 0) return this.withoutLog();
    const match = await findRevision(this.source, this.timelines, this.ranges, revision);
    if (match === undefined) {
      const backup = this.nearestBackup();
      const warning = `revision ${revision} is not in the archive, but in this backup; users, roles and leases are as they were when it was saved`;
      if (backup?.content.revision === revision && backup.newestRevision === revision)
        return plainPoint(backup, [warning]);
      this.rejectBroken();
      const before = this.ranges.filter(({ to }) => to.revision < revision).length;
      throw this.notCovered(`revision ${revision}`, before);
    }
    const { range, end, warnings } = match;
    // Unlike the revision, this time still selects the same state after the archive has grown.
    if (match.isAtEnd) return this.pointAt(range, end, warnings);
    const bases = range.bases.filter(({ newestRevision }) => newestRevision <= revision);
    return {
      backup: baseAmong(bases, this.source.key) ?? range.bases[0],
      log: { timeline: range.timeline, end, revision },
      revision,
      warnings: [...warnings, ...this.concurrencyWarnings(range.timeline)],
    };
  }

  private pointAt(range: RecoverableRange, end: Point, warnings: string[]): RestorePoint {
    // A backup may contain entries up to its `end`, whatever revision its manifest reports.
    const bases = range.bases.filter(({ archive }) => archive.end.index <= end.index);
    return {
      backup: baseAmong(bases, this.source.key) ?? range.bases[0],
      log: { timeline: range.timeline, end, revision: undefined },
      revision: end.revision,
      warnings: [...warnings, ...this.concurrencyWarnings(range.timeline)],
    };
  }

  /**
   * Also if the other cluster's archive has a gap at that time: the operator may mean that cluster.
   */
  private rejectConcurrentAt(timeMs: number, timeline: Timeline): void {
    const live = concurrentHistories(this.timelines, timeline).filter((one) =>
      wasLiveAt(one, timeMs),
    );
    if (live.length === 0) return;
    const all = [historyOf(this.timelines, timeline), ...live];
    throw new BackupError(
      'Refused',
      `${timeText(timeMs)} is in ${all.length} timelines: ${all.map(historyText).join(' and ')}. Select one with --timeline`,
    );
  }

  private concurrencyWarnings(timeline: Timeline): string[] {
    return concurrentHistories(this.timelines, timeline).map(
      (other) =>
        `another cluster archived under the same name at the same time: ${historyText(other)}. It is not used; select it with --timeline`,
    );
  }

  /** There is no log to replay: backups are selected as they are without an archive. */
  private withoutLog(): RestorePoint {
    this.rejectBroken();
    const unusable = this.timelines.findLast(({ all }) => all.length > 0) ?? this.timelines.at(-1);
    const { id, holes = [], bases = [] } = unusable ?? {};
    if (this.choice.timeline !== undefined || (holes.length > 0 && bases.length > 0)) {
      const reason =
        unusable && bases.length > 0 ? lastGapOf(unusable) : 'it has no usable base backup';
      throw new BackupError(
        'Damaged',
        `cannot restore from timeline ${id}: ${reason}. Select a backup with --name; 'binnacle backup list' shows them`,
      );
    }
    const warnings = id === undefined ? [] : [`timeline ${id} has no base backup, and is not used`];
    return this.backupPoint(warnings);
  }

  private backupPoint(warnings: readonly string[]): RestorePoint {
    const backup = choose(this.catalog, this.choice, this.source.destination.label);
    const skipped = skippedBackups(this.catalog, this.choice, backup)
      .slice(0, MAX_SKIPPED)
      .map((text) => `the newer backup ${text}, and is not used`);
    return plainPoint(backup, [
      ...warnings,
      ...skipped,
      ...dateWarnings(this.catalog, this.choice, backup),
    ]);
  }

  /** Only a warning: the archive of an idle cluster normally ends before its newest backup. */
  private unreadableAfter(timeMs: number): string[] {
    return this.catalog.unreadable
      .filter(({ object }) => startedAtMs(object) > timeMs)
      .map(
        ({ object }) =>
          `the newer backup ${backupOf(object)?.name} has an unreadable manifest, and is not used`,
      );
  }

  /**
   * An unreadable timeline may hold the requested point, unless that is the latest and `found` is
   * newer.
   */
  private rejectBroken(found?: Timeline): void {
    if (this.choice.timeline !== undefined) return;
    const broken = this.catalog.brokenTimelines.findLast(
      (id) => found === undefined || compareTimelines(id, found.id) > 0,
    );
    if (broken !== undefined) throw brokenTimeline(broken);
  }

  /** The readable backup that the same choice would select without an archive. */
  private nearestBackup(): Manifest | undefined {
    if (this.choice.timeline !== undefined) return undefined;
    try {
      const readable = { ...this.catalog, unreadable: [] };
      return choose(readable, this.choice, this.source.destination.label);
    } catch (error) {
      if (isBackupError(error, 'NotFound')) return undefined;
      throw error;
    }
  }

  /** @param before how many ranges end before the point */
  private notCovered(what: string, before: number): BackupError {
    const { ranges } = this;
    const where =
      before === 0
        ? 'before the first base backup of the archive'
        : before < ranges.length
          ? 'in a gap of the archive'
          : 'after the last recoverable point of the archive';
    const nearby = ranges.slice(Math.max(before - 1, 0), before + 1).map(rangeText);
    const backup = this.nearestBackup();
    const alternative = backup
      ? `, or restore the last backup before it with --name=${backup.name}`
      : '';
    return new BackupError(
      'NotFound',
      `cannot restore ${what}: it is ${where}. Choose a point from ${nearby.join(' or from ')}${alternative}`,
    );
  }
}
