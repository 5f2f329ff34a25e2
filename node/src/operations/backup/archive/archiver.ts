// The archiver's main loop: attaches to a timeline, uploads at every interval, and reports to the
// leader. It retries every failure.
import {
  backoffDelayMs,
  GrpcStatus,
  isEtcdError,
  messageOf,
  type Timer,
} from '../../../foundation/base/index.ts';
import { statusOf } from '../../../foundation/client/errors.ts';
import { BackupError, isBackupError } from '../errors.ts';
import { attach, requirePrimary } from './attach.ts';
import { compareTimelines } from './history.ts';
import { pointIn, timeText, type ArchiveContext } from './context.ts';
import type { BaseBackup } from './timeline.ts';
import { Succession } from './succession.ts';
import { TimelineWriter } from './timeline-writer.ts';

/** Reports continue while an upload hangs, so that members keep the log. */
const KEEPALIVE_MS = 5_000;
const FIRST_RETRY_MS = 100;
const LONGEST_RETRY_MS = 5_000;
const LOGIN_ERRORS = ['UserEmpty', 'AuthFailed', 'PermissionDenied'] as const;

export class Archiver {
  private readonly context: ArchiveContext;
  private writer: TimelineWriter | undefined;
  private succession: Succession | undefined;
  private abandoned: string | undefined;
  /** Where the last step found that the log does not continue. */
  private brokenEnd: string | undefined;
  /** The last timeline of another archiver that this one has looked at. */
  private concurrentTimeline = '';
  private reported = '';
  private error = '';
  private hasAttached = false;
  private isStopping = false;
  /** Set when the next sleep must be skipped. */
  private isAwake = false;
  private endSleep: (() => void) | undefined;
  private keepalive: Timer | undefined;

  constructor(context: ArchiveContext) {
    this.context = context;
  }

  /**
   * Resolves after `stop`, when the remaining log is uploaded.
   * @throws if the cluster rejects the archiver at its start, or unless all writes are restorable
   * at the end
   */
  async run(): Promise<void> {
    const { clock, settings } = this.context;
    this.keepAlive();
    try {
      for (let failures = 0; !this.isStopping;) {
        const startedMs = clock.monotonicMs();
        try {
          const isCurrent = await this.step();
          failures = 0;
          this.setError('');
          if (isCurrent) await this.sleep(startedMs + settings.intervalMs - clock.monotonicMs());
        } catch (error) {
          if (!this.hasAttached && isRejection(error)) throw error;
          this.setError(errorText(error));
          if (this.writer?.isStale === false) this.writer.tend();
          if (isBackupError(error, 'Destination')) this.succession?.maintain(undefined, false);
          // The cluster is polled more often: a new leader must not cost seconds of lag.
          const longestMs = isBackupError(error, 'Destination') ? LONGEST_RETRY_MS : 500;
          await this.sleep(backoffDelayMs(failures++, FIRST_RETRY_MS, longestMs));
        }
      }
      await this.flush();
    } finally {
      this.isStopping = true;
      this.keepalive?.cancel();
      if (this.writer !== undefined) this.writer.isStale = true;
    }
  }

  /**
   * Takes one base backup instead of running, alongside any other archiver. It neither merges nor
   * prunes.
   * @throws BackupError at the first failure
   */
  async takeBase(): Promise<BaseBackup> {
    const writer = await this.attached();
    let isDone = false;
    const upload = async (): Promise<void> => {
      while (!isDone) {
        this.isAwake = false;
        const progress = await writer.stream.step();
        if (progress === 'broken' || progress === 'unstamped')
          throw new BackupError(
            'Source',
            `the log no longer continues timeline ${writer.id}; try again`,
          );
        if (progress === 'current') await this.sleep(this.context.settings.intervalMs);
      }
    };
    try {
      const taken = writer.takeBase();
      await Promise.race([taken, upload()]);
      await this.report(writer);
      return await taken;
    } finally {
      isDone = writer.isStale = true;
      this.stop();
    }
  }

  stop(): void {
    this.isStopping = true;
    this.wake();
  }

  private get backgroundError(): string {
    return [this.writer?.error, this.succession?.error].filter(Boolean).join('; ');
  }

  private wake(): void {
    this.isAwake = true;
    this.endSleep?.();
  }

  private async attached(): Promise<TimelineWriter> {
    if (this.writer === undefined || this.writer.isStale) {
      // A standby serves nobody for months, and each attempt would list the destination.
      if (this.error !== '') await requirePrimary(this.context);
      const timeline = await attach(this.context, this.abandoned);
      this.writer = new TimelineWriter(this.context, timeline, () => this.wake());
      const { stream } = this.writer;
      this.succession = new Succession(this.context, timeline, (index) => {
        stream.wantedIndex = Math.max(stream.wantedIndex, index);
        this.wake();
      });
      this.hasAttached = true;
      this.reported = '';
    }
    await this.context.policy?.admit();
    return this.writer;
  }

  /** Returns false if there is more to do at once. */
  private async step(): Promise<boolean> {
    this.isAwake = false;
    const writer = await this.attached();
    const progress = await writer.stream.step();
    const end = `${writer.id} ${writer.stream.tail.index}`;
    // The log still has the timeline's end, but a hole before the next timestamp entry.
    const isStuck = progress === 'broken' && this.brokenEnd === end;
    this.brokenEnd = progress === 'broken' ? end : undefined;
    if (progress === 'unstamped' || isStuck) this.abandoned = writer.id;
    if (progress === 'broken' || progress === 'unstamped') writer.isStale = true;
    if (writer.isStale) return true;
    await this.report(writer);
    writer.maintain(this.succession?.hasSteppedDown !== true);
    const { archivedIndex, archivedMs } = writer.progress;
    this.succession?.maintain(archivedIndex, archivedMs > 0 && progress === 'current');
    return progress === 'current';
  }

  private async report(writer: TimelineWriter): Promise<void> {
    const { source, settings } = this.context;
    const request = { ...writer.progress, holdMs: settings.holdMs, error: this.backgroundError };
    const text = JSON.stringify(request);
    if (text === this.reported) return;
    const { previousTimeline } = await source.report(request);
    this.reported = text;
    // Two archivers that start at the same moment each begin a timeline. Both continue with the
    // greater one.
    if (
      previousTimeline !== this.concurrentTimeline &&
      compareTimelines(previousTimeline, writer.id) > 0
    ) {
      this.concurrentTimeline = previousTimeline;
      writer.isStale = true;
    }
  }

  private keepAlive(): void {
    const { clock, source, settings } = this.context;
    if (this.isStopping) return;
    this.keepalive = clock.after(Math.min(KEEPALIVE_MS, settings.holdMs / 4), () => {
      const error = this.error || this.backgroundError;
      // The interval between uploads can be longer than that between checks.
      if (this.writer?.isStale === false) this.writer.tend();
      // A new leader may have missed the last progress.
      this.reported = '';
      // A failed report is ignored here, because the main loop reports an unreachable cluster.
      const next = (): void => this.keepAlive();
      source.report({ holdMs: settings.holdMs, error }).then(next, next);
    });
  }

  private async flush(): Promise<void> {
    const { source, settings, note } = this.context;
    try {
      const writer = await this.attached();
      const request = { ...writer.progress, holdMs: settings.holdMs, wantsTimestamp: true };
      const last = pointIn(await source.report(request));
      writer.stream.wantedIndex = last.index;
      while ((await writer.stream.step()) === 'behind');
      if (writer.stream.tail.index < last.index)
        throw new Error(`the log no longer continues timeline ${writer.id}`);
      // The writes are safe; without this report, members only keep their log for longer.
      await this.report(writer).catch(() => {});
      if (writer.progress.archivedMs === 0)
        throw new Error(`timeline ${writer.id} has no usable base backup`);
      note(`archived up to ${timeText(writer.stream.tail.timeMs)}`);
    } catch (error) {
      const tail = this.writer?.stream.tail;
      const end = tail === undefined ? '' : ` The archive ends at ${timeText(tail.timeMs)}.`;
      throw new BackupError(
        'Source',
        `stopped, and the last writes may not be restorable: ${errorText(error)}.${end} Start the archiver again before the members release the log`,
        { cause: error },
      );
    }
  }

  private setError(error: string): void {
    if (error === this.error) return;
    this.context.note(error === '' ? 'archiving resumed' : `cannot archive, retrying: ${error}`);
    this.error = error;
    this.reported = '';
  }

  private sleep(delayMs: number): Promise<void> {
    if (this.isStopping || this.isAwake || delayMs <= 0) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.context.clock.after(delayMs, resolve);
      this.endSleep = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}

function errorText(error: unknown): string {
  const rejection = causesOf(error).find(isLoginError);
  if (rejection === undefined) return messageOf(error);
  return `the cluster rejects the archiver's credentials (${messageOf(rejection)}). Give it the current password of a user with the root role`;
}

/**
 * Waiting does not help: the credentials are wrong, the key is missing, or the server is not
 * Binnacle.
 */
function isRejection(error: unknown): boolean {
  return causesOf(error).some(
    (one) =>
      isLoginError(one) || isBackupError(one, 'Key') || statusOf(one) === GrpcStatus.Unimplemented,
  );
}

function isLoginError(error: unknown): boolean {
  return LOGIN_ERRORS.some((code) => isEtcdError(error, code));
}

function causesOf(error: unknown): unknown[] {
  return isBackupError(error) && error.cause !== undefined
    ? [error, ...causesOf(error.cause)]
    : [error];
}
