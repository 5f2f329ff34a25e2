// Writes one timeline: the log, and in the background its base backups, checks, merges and
// retention.
import { messageOf, sizeText } from '../../../foundation/base/index.ts';
import { REPLACED } from '../../../foundation/client/archive-summary.ts';
import { acceptanceOf } from '../catalog.ts';
import { isBackupError, unlessImmutable } from '../errors.ts';
import { loadManifest } from '../manifest-store.ts';
import { ownTimelines, tailOf } from './attach.ts';
import { BaseSaver } from './base-backup.ts';
import { loadArchive } from './catalog.ts';
import { ArchiveCheck } from './check.ts';
import { timeText, type ArchiveContext } from './context.ts';
import { historyOf, replacedTimeline } from './history.ts';
import { Job } from './job.ts';
import { LogStream } from './log-stream.ts';
import { merge, nextGroup } from './merge.ts';
import { pruneArchive } from './prune-archive.ts';
import { recordOf } from './record.ts';
import type { TimelineRecord } from './base-link.ts';
import { baseFor, type BaseBackup, type Segment, type Timeline } from './timeline.ts';

const PRUNE_INTERVAL_MS = 6 * 3_600_000;
/** Leaves a minute for the check itself, so that a loss is noticed within five. */
const CHECK_INTERVAL_MS = 4 * 60_000;
/** Between checks, the base backup's manifest is read after this many uploads. */
const PROBE_UPLOADS = 60;
/**
 * A listing that is in progress may have passed the merged segment's name, but not yet those of its
 * parts.
 */
const DELETE_DELAY_MS = 60_000;
const ACCEPTANCE_POLL_MS = 5_000;

export class TimelineWriter {
  readonly id: string;
  readonly record: TimelineRecord;
  readonly stream: LogStream;
  readonly wake: () => void;
  /** Set when this writer must be replaced, because the cluster is not what it assumes. */
  isStale = false;
  private readonly context: ArchiveContext;
  private readonly jobs: Readonly<
    Record<'base' | 'check' | 'merge' | 'delete' | 'prune' | 'origin', Job>
  >;
  private readonly saver: BaseSaver;
  private readonly checker: ArchiveCheck;
  /** The newest base backup from which the log is complete. */
  private base: BaseBackup | undefined;
  /** Why the last base backup was given up. */
  private problem = '';
  private unmerged: Segment[];
  private readonly obsolete: { readonly object: string; readonly dueMs: number }[] = [];
  /** When this writer first saw `base`, on the monotonic clock. */
  private baseSeen = { name: '', atMs: 0 };
  private pruneDueMs = -Infinity;
  private checkDueMs = -Infinity;
  private uploadsSinceProbe = 0;
  private originDueMs: number;
  /** The timeline whose data this cluster lacks, and the object that would accept that. */
  private replaced: { readonly id: string; readonly acceptance: string } | undefined;

  /** @param wake makes the main loop upload and report at once */
  constructor(context: ArchiveContext, timeline: Timeline, wake: () => void) {
    const { id, segments } = timeline;
    const tail = tailOf(timeline);
    this.context = context;
    this.id = id;
    this.record = recordOf(timeline);
    this.wake = wake;
    this.originDueMs = ['unrelated', 'gap'].includes(timeline.reason) ? -Infinity : Infinity;
    this.base = baseFor(timeline, tail.index);
    this.saver = new BaseSaver(context, this);
    this.checker = new ArchiveCheck(context, this.record);
    this.unmerged = segments.slice(segments.findLastIndex(({ isMerged }) => isMerged) + 1);
    this.stream = new LogStream(context, id, tail, (segment) => {
      this.unmerged.push(segment);
      this.uploadsSinceProbe++;
    });
    this.jobs = {
      base: new Job(context, 'the base backup'),
      check: new Job(context, 'checking the archive'),
      merge: new Job(context, 'merging segments'),
      delete: new Job(context, 'deleting merged segments'),
      prune: new Job(context, 'pruning the archive'),
      origin: new Job(context, 'looking for an earlier cluster'),
    };
  }

  /** The progress to report to the leader. Nothing is restorable without a base backup. */
  get progress(): { timeline: string; archivedIndex: number; archivedMs: number } {
    const { index, timeMs } = this.stream.tail;
    const archivedMs = this.base === undefined ? 0 : timeMs;
    return { timeline: this.id, archivedIndex: index, archivedMs };
  }

  /**
   * What keeps the latest point from being restorable, or from being checked; empty if nothing
   * does.
   */
  get error(): string {
    const { base, check } = this.jobs;
    const checking = this.base === undefined ? this.problem : check.error;
    const replaced = this.replaced && `${REPLACED}timeline ${this.replaced.id}`;
    return [checking, base.error, replaced].filter(Boolean).join('; ');
  }

  /**
   * Starts the background work that is due.
   * @param canCopy false after a step-down, when the data no longer changes
   */
  maintain(canCopy: boolean): void {
    const { settings } = this.context;
    if (!canCopy) this.jobs.base.error = '';
    else if (this.isBaseDue()) this.jobs.base.start(() => this.takeBase().then(() => {}));
    const group = nextGroup(this.unmerged, settings.mergeCount);
    if (group !== undefined) this.jobs.merge.start(() => this.merge(group));
    this.tend();
  }

  /**
   * Starts the checks and deletions that are due. They also run while uploads fail, because the
   * destination may be full.
   */
  tend(): void {
    const { base, jobs } = this;
    const nowMs = this.context.clock.monotonicMs();
    if ((this.obsolete[0]?.dueMs ?? Infinity) <= nowMs)
      jobs.delete.start(() => this.deleteObsolete());
    if (nowMs >= this.originDueMs) jobs.origin.start(() => this.checkOrigin());
    if (base === undefined) return;
    if (nowMs >= this.checkDueMs) jobs.check.start(() => this.check(base));
    else if (this.uploadsSinceProbe >= PROBE_UPLOADS) jobs.check.start(() => this.probe(base));
    // Only a base backup that has been checked or verified replaces older ones.
    else if (nowMs >= this.pruneDueMs && !jobs.base.isRunning) jobs.prune.start(() => this.prune());
  }

  /** @throws BackupError */
  async takeBase(): Promise<BaseBackup> {
    const { context } = this;
    const wasBroken = this.problem !== '' || this.record.reason === 'gap';
    const base = await this.saver.save(this.base === undefined && wasBroken);
    const previous = this.base;
    this.base = base;
    this.wake();
    context.note(
      `saved base backup ${base.name} (${sizeText(base.data.bytes)}); points from ${timeText(base.archive.end.timeMs)} on can be restored from it`,
    );
    try {
      await context.verify?.(base);
    } catch (error) {
      if (isBackupError(error, 'Damaged')) {
        this.base = previous;
        throw error;
      }
      context.note(`could not verify base backup ${base.name}: ${messageOf(error)}`);
    }
    this.pruneDueMs = -Infinity;
    return base;
  }

  private isBaseDue(): boolean {
    if (this.base === undefined) return true;
    const { baseEntries, baseIntervalMs } = this.context.settings;
    const { end } = this.base.archive;
    const { tail } = this.stream;
    const nowMs = this.context.clock.monotonicMs();
    if (this.baseSeen.name !== this.base.name)
      this.baseSeen = { name: this.base.name, atMs: nowMs };
    // The leader's clock alone would postpone the backup if it went back.
    const ageMs = Math.max(Math.abs(tail.timeMs - end.timeMs), nowMs - this.baseSeen.atMs);
    return tail.index - end.index >= baseEntries || ageMs >= baseIntervalMs;
  }

  private async check(base: BaseBackup): Promise<void> {
    const { clock, note } = this.context;
    const startedMs = clock.monotonicMs();
    const verdict = await this.checker.run(base, this.stream.tail);
    if (this.base !== base) return;
    if ('base' in verdict) {
      // Another archiver's base backup counts once this archiver's log has reached that backup's
      // end.
      if (verdict.base.archive.end.index <= this.stream.tail.index) this.base = verdict.base;
      this.checkDueMs = startedMs + CHECK_INTERVAL_MS;
      return;
    }
    this.base = undefined;
    this.problem = `the latest point cannot be restored: ${verdict.problem}`;
    note(`${this.problem}; taking a new base backup`);
    this.wake();
  }

  private async checkOrigin(): Promise<void> {
    const { destination, clock } = this.context;
    if (this.replaced === undefined) {
      const all = ownTimelines(await loadArchive(destination, { budget: 0 }), this.context);
      const own = all.find(({ id }) => id === this.id);
      const id = own && replacedTimeline(all, own)?.id;
      if (own && id) this.replaced = { id, acceptance: acceptanceOf(historyOf(all, own)[0].id) };
    } else if (await destination.get(this.replaced.acceptance).catch(() => false))
      this.replaced = undefined;
    this.originDueMs = this.replaced ? clock.monotonicMs() + ACCEPTANCE_POLL_MS : Infinity;
  }

  private async probe(base: BaseBackup): Promise<void> {
    const manifest = await loadManifest(this.context.destination, base);
    this.uploadsSinceProbe = 0;
    if (typeof manifest !== 'object' || manifest.failed !== null) this.checkDueMs = -Infinity;
  }

  private async merge(group: readonly Segment[]): Promise<void> {
    try {
      if (group.length > 1) {
        await merge(this.context, group);
        const dueMs = this.context.clock.monotonicMs() + DELETE_DELAY_MS;
        this.obsolete.push(...group.map(({ object }) => ({ object, dueMs })));
      }
    } catch (error) {
      if (!isBackupError(error) || error.code === 'Destination') throw error;
      this.context.note(`not merging ${group.length} segments: ${error.message}`);
      // A second archiver may have merged these segments. A check shows whether they are needed.
      this.checkDueMs = -Infinity;
    }
    this.unmerged = this.unmerged.slice(group.length);
  }

  private async deleteObsolete(): Promise<void> {
    const { destination, clock } = this.context;
    const nowMs = clock.monotonicMs();
    // After a failure or a lock, pruning deletes the rest.
    const due = this.obsolete.splice(
      0,
      this.obsolete.findLastIndex(({ dueMs }) => dueMs <= nowMs) + 1,
    );
    for (const { object } of due) if (!(await unlessImmutable(destination.remove(object)))) return;
  }

  private async prune(): Promise<void> {
    const { clock, settings } = this.context;
    // Wait after a failure too, because credentials that cannot delete fail every time.
    this.pruneDueMs =
      clock.monotonicMs() + Math.min(PRUNE_INTERVAL_MS, settings.windowMs || Infinity);
    if (!(await pruneArchive(this.context, this.id, this.stream.tail))) this.checkDueMs = -Infinity;
  }
}
