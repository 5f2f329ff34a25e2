// A member's part in continuous archiving. The leader writes timestamp entries, which carry the
// archiver's progress; every member learns from them how much log to keep and how far the archive
// lags. Until an archiver reports, nothing runs and nothing is written.
import {
  IDLE_TIMESTAMP_MS,
  TIMESTAMP_INTERVAL_MS,
  hasLiveArchiver,
  timestampOf,
  timestampRequest,
  type ArchiveProgress,
  type Timestamp,
} from '../../apply/index.ts';
import { EtcdError, type Timer } from '../../../foundation/base/index.ts';
import type { ArchiveReportRequest } from '../../../foundation/wire/gen/archive.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import { installationOf } from '../../member-data/index.ts';
import { BINNACLE_VERSION } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';
import { LogRetention } from '../background/log-retention.ts';
import { LogSource, type LoggingMember } from './log-source.ts';

/** After the hold time has expired, the lag is still reported for this long. */
const EXPIRED_REPORTING_MS = 24 * 3_600_000;
/** How long archiving stays on after a stop or a clock jump has used up the hold time. */
const GRACE_MS = 10 * 60_000;
/** A report that is dated further in the future shows that the clock went back. */
const TOLERATED_SKEW_MS = 60_000;
/** Without a report, an idle timestamp is written this much later than it is due. */
const IDLE_MARGIN = 1.1;

type Report = Omit<ArchiveProgress, 'writtenIndex' | 'pendingSinceMs'>;

interface ArchivingMember extends LoggingMember, Pick<Member, 'isLeader' | 'installation'> {
  readonly proposer: {
    proposeAsLeader(
      ...proposal: Parameters<Member['proposer']['proposeAsLeader']>
    ): Promise<unknown>;
  };
}

export interface ArchivingStatus extends ArchiveProgress {
  readonly isExpired: boolean;
  readonly lagMs: number;
  readonly retainedBytes: number;
  /** Known only to the leader. */
  readonly error: string;
}

export class Archiving {
  readonly log: LogSource;
  private readonly member: ArchivingMember;
  private readonly retention: LogRetention;
  /** The newest timestamp entry that was applied. */
  private last: (Timestamp & { readonly entry: Entry }) | undefined;
  /** The newest entry before `last` that is not a timestamp entry. */
  private writeBeforeLast = 0;
  /** When this member first saw a write that no timestamp entry covers; 0 if there is none. */
  private unstampedSinceMs = 0;
  /** The archiver's latest report to this member as the leader. */
  private report: Report | undefined;
  private graceUntilMs: number | undefined;
  private error = '';
  private isProposing = false;
  private isRunning = false;
  private timer: Timer | undefined;

  constructor(member: ArchivingMember, { log }: Pick<Bootstrapped, 'log'>) {
    this.member = member;
    this.log = new LogSource(member, log);
    this.retention = new LogRetention(
      member,
      'releasing unarchived log files to save disk space; the archive may have a gap',
    );
    // Entries that the database already holds are not applied again after a restart.
    if (log.applied > log.base.index)
      for (const entry of log.slice(log.base.index, log.applied)) this.observe(entry);
  }

  start(): void {
    this.isRunning = true;
    this.schedule();
  }

  stop(): void {
    this.isRunning = false;
    this.timer?.cancel();
  }

  /** Undefined while archiving is off. */
  status(): ArchivingStatus | undefined {
    const nowMs = this.nowMs();
    const progress = this.progress(nowMs);
    if (progress === undefined || progress.holdMs === 0) return undefined;
    const overdueMs = nowMs - progress.reportedMs - progress.holdMs;
    if (overdueMs > EXPIRED_REPORTING_MS) return undefined;
    return {
      ...progress,
      isExpired: overdueMs > 0,
      // 0 means that every write is archived, so a write of this millisecond counts as 1.
      lagMs: progress.pendingSinceMs === 0 ? 0 : Math.max(1, nowMs - progress.pendingSinceMs),
      retainedBytes: this.retention.retainedBytes,
      error: this.error,
    };
  }

  /** How many of the newest log files the archive still needs. */
  retainedFiles(names: readonly string[]): Promise<number> {
    const status = this.status();
    const isOn = status !== undefined && !status.isExpired;
    return this.retention.filesFrom(isOn ? status.archivedIndex : undefined, names);
  }

  /**
   * Takes an archiver's report. Resolves with a new timestamp entry if the request asks for one.
   * @throws EtcdError NotLeader, and as a proposal does
   */
  async accept(request: ArchiveReportRequest): Promise<Entry | undefined> {
    if (!this.member.isLeader) throw new EtcdError('NotLeader');
    const current = this.status();
    const position = this.positionAfter(request, current);
    if (position === undefined) return undefined;
    const { timeline, archivedIndex, archivedMs } = position;
    const { holdMs } = request;
    this.report = { timeline, archivedIndex, archivedMs, holdMs, reportedMs: this.nowMs() };
    this.graceUntilMs = undefined;
    this.error = request.error;
    this.schedule();
    if (!request.wantsTimestamp && holdMs > 0) return undefined;
    await this.propose();
    return this.last?.entry;
  }

  private positionAfter(
    { timeline, archivedIndex, archivedMs }: ArchiveReportRequest,
    current: ArchiveProgress | undefined,
  ): Pick<Report, 'timeline' | 'archivedIndex' | 'archivedMs'> | undefined {
    // A second archiver may be behind the first.
    const isBehind = timeline === current?.timeline && archivedIndex < current.archivedIndex;
    if (timeline === '' || isBehind) return current;
    return { timeline, archivedIndex: archivedIndex || this.member.state.appliedIndex, archivedMs };
  }

  /** Call before applying an entry that may be a timestamp entry. */
  observe(entry: Entry): void {
    const timestamp = timestampOf(entry);
    if (timestamp === undefined) return;
    if (entry.index - 1 !== this.last?.entry.index) this.writeBeforeLast = entry.index - 1;
    this.last = { ...timestamp, entry };
    this.unstampedSinceMs = 0;
    this.graceUntilMs = undefined;
    this.schedule();
  }

  /** Whether anything was written after what the last timestamp entry describes. */
  private get hasWrites(): boolean {
    const { last } = this;
    if (last === undefined) return true;
    return (
      this.member.state.appliedIndex > last.entry.index || this.writeBeforeLast > last.appliedIndex
    );
  }

  /** The last entry's progress, updated with the report and the writes since. */
  private progress(nowMs: number): ArchiveProgress | undefined {
    const before = this.last?.progress;
    const report = this.report ?? before;
    if (report === undefined) return undefined;
    const { timeline, archivedIndex, archivedMs, reportedMs } = report;
    const holdMs = this.holdMsAt(nowMs, report);
    let writtenIndex = before?.writtenIndex ?? 0;
    let pendingSinceMs = 0;
    if (archivedMs === 0 || archivedIndex < writtenIndex) {
      const earlierMs = before?.holdMs === 0 ? 0 : (before?.pendingSinceMs ?? 0);
      // Only progress shortens the lag. An archived time in the future would otherwise hide it.
      const reachedMs = archivedMs === before?.archivedMs ? 0 : archivedMs;
      pendingSinceMs = Math.min(Math.max(earlierMs || nowMs, reachedMs), nowMs);
    }
    if (this.hasWrites) {
      writtenIndex = this.member.state.appliedIndex + 1;
      pendingSinceMs ||= this.unstampedSinceMs || nowMs;
    }
    return {
      timeline,
      archivedIndex,
      archivedMs,
      writtenIndex,
      pendingSinceMs,
      reportedMs,
      holdMs,
    };
  }

  /**
   * If the log ends early in a hold time that has expired, the cluster was stopped or the clock
   * jumped. The archiver has then had no chance to report, so the hold time is extended once.
   */
  private holdMsAt(nowMs: number, report: Report): number {
    const { last } = this;
    const { reportedMs, holdMs } = report;
    if (last === undefined || holdMs === 0 || nowMs <= reportedMs + holdMs) return holdMs;
    // The entry has the extension, if this leader has granted one since the report.
    if (!hasLiveArchiver(last.timeMs, report))
      return last.progress.reportedMs === reportedMs ? last.progress.holdMs : holdMs;
    this.graceUntilMs ??= nowMs + Math.min(holdMs, GRACE_MS);
    return this.graceUntilMs - reportedMs;
  }

  private schedule(): void {
    if (!this.isRunning || this.timer !== undefined || this.status() === undefined) return;
    this.timer = this.member.world.clock.after(TIMESTAMP_INTERVAL_MS, () => {
      this.timer = undefined;
      this.tick();
      this.schedule();
    });
  }

  private tick(): void {
    const nowMs = this.nowMs();
    if (this.hasWrites) this.unstampedSinceMs = Math.min(this.unstampedSinceMs || nowMs, nowMs);
    if (!this.member.isLeader) {
      this.report = undefined;
      this.error = '';
      return;
    }
    // A stopped archiver would otherwise go unnoticed until the clock has caught up.
    const report = this.report ?? this.last?.progress;
    if (report !== undefined && report.reportedMs > nowMs + TOLERATED_SKEW_MS)
      this.report = { ...report, reportedMs: nowMs };
    if (!this.isProposing && this.isTimestampDue()) {
      this.isProposing = true;
      // After a failure the next tick, or the next leader, writes one.
      const done = (): void => void (this.isProposing = false);
      this.propose().then(done, done);
    }
  }

  private isTimestampDue(): boolean {
    const status = this.status();
    if (status === undefined || status.isExpired) return false;
    if (this.last === undefined || this.hasWrites) return true;
    const { timeMs, progress } = this.last;
    const hasProgressed =
      status.timeline !== progress.timeline ||
      status.archivedIndex !== progress.archivedIndex ||
      status.archivedMs !== progress.archivedMs;
    const idleMs = Math.min(IDLE_TIMESTAMP_MS, status.holdMs / 2);
    const hasReported = status.reportedMs !== progress.reportedMs;
    // An idle timestamp follows a report if there is one, so that followers learn of that report.
    if (hasReported && Math.abs(status.reportedMs - timeMs) >= idleMs) return true;
    return hasProgressed || Math.abs(this.nowMs() - timeMs) >= idleMs * IDLE_MARGIN;
  }

  private async propose(): Promise<void> {
    const { state, world, proposer } = this.member;
    const timeMs = this.nowMs();
    const progress = this.progress(timeMs);
    if (progress === undefined) return;
    const { request, username } = timestampRequest({
      id: (BigInt(world.random.uint32()) << 32n) | BigInt(world.random.uint32()) | 1n,
      timeMs,
      appliedIndex: state.appliedIndex,
      revision: state.store.revision,
      version: BINNACLE_VERSION,
      installation: installationOf(this.member),
      progress,
    });
    await proposer.proposeAsLeader(request, { username, authRevision: 0 });
  }

  private nowMs(): number {
    return Math.max(1, Math.floor(this.member.world.clock.wallMs()));
  }
}
