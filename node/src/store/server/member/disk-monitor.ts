// Detects a slow or stalled disk from the time that the Raft log takes to sync.
import { durationText, type Clock, type Logger } from '../../../foundation/base/index.ts';

const SLOW_SYNC_MS = 100;
/**
 * The disk is slow when its score reaches this. A slow sync adds its duration to the score, and a
 * fast one subtracts SLOW_SYNC_MS.
 */
const SLOW_SCORE_MS = 3_000;
/** Limits each sync's contribution, so that one long sync does not mark the disk as slow. */
const MAX_SCORE_PER_SYNC_MS = 1_000;
/** The score expires after this long without writes, because the disk may have recovered. */
const FORGET_AFTER_MS = 60_000;
export const STALL_MS = 5_000;

export class DiskMonitor {
  lastSlowMs = 0;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly tickMs: number;
  /** `waitingMs` as of `countedAtMs`. */
  private countedMs = 0;
  private countedAtMs = 0;
  private scoreMs = 0;
  private wasSlow = false;
  private isSyncing = false;
  private startedMs = 0;
  private hasLoggedStall = false;

  constructor(clock: Clock, logger: Logger, tickMs: number) {
    this.tickMs = tickMs;
    this.clock = clock;
    this.logger = logger;
  }

  get isSlow(): boolean {
    return this.wasSlow && (this.isSyncing || this.sinceStartMs < FORGET_AFTER_MS);
  }

  /**
   * The age of the sync in progress, or 0. A process that is paused or short of CPU cannot see a
   * sync end, so the time by which a tick is late does not count.
   */
  get waitingMs(): number {
    if (!this.isSyncing) return 0;
    return (
      this.countedMs + Math.min(this.clock.monotonicMs() - this.countedAtMs, 1.5 * this.tickMs)
    );
  }

  get isStalled(): boolean {
    return this.waitingMs >= STALL_MS;
  }

  syncStarted(): void {
    if (this.scoreMs > 0 && this.sinceStartMs >= FORGET_AFTER_MS) {
      this.scoreMs = 0;
      this.wasSlow = false;
    }
    this.isSyncing = true;
    this.startedMs = this.countedAtMs = this.clock.monotonicMs();
    this.countedMs = 0;
  }

  syncFinished(): void {
    const tookMs = this.sinceStartMs;
    this.isSyncing = false;
    if (this.hasLoggedStall) {
      this.hasLoggedStall = false;
      this.logger.warn('disk is no longer stalled', { took: durationText(tookMs) });
    }
    if (tookMs >= SLOW_SYNC_MS) this.countSlow(tookMs);
    else if (this.scoreMs > 0) this.countFast();
  }

  /** Call at each tick: a sync that never finishes cannot report itself. */
  tick(): void {
    this.countedMs = this.waitingMs;
    this.countedAtMs = this.clock.monotonicMs();
    if (this.hasLoggedStall || !this.isStalled) return;
    this.hasLoggedStall = true;
    this.logger.error('disk is stalled; this member is not ready until the Raft log is synced', {
      'waiting-for': durationText(this.sinceStartMs),
    });
  }

  private get sinceStartMs(): number {
    return this.clock.monotonicMs() - this.startedMs;
  }

  private countSlow(tookMs: number): void {
    this.lastSlowMs = tookMs;
    this.scoreMs = Math.min(SLOW_SCORE_MS, this.scoreMs + Math.min(tookMs, MAX_SCORE_PER_SYNC_MS));
    if (this.wasSlow || this.scoreMs < SLOW_SCORE_MS) return;
    this.wasSlow = true;
    this.logger.warn('disk is slow; writes are delayed if the quorum needs this member', {
      took: durationText(tookMs),
      'expected-duration': durationText(SLOW_SYNC_MS),
    });
  }

  private countFast(): void {
    this.scoreMs = Math.max(0, this.scoreMs - SLOW_SYNC_MS);
    if (!this.wasSlow || this.scoreMs > 0) return;
    this.wasSlow = false;
    this.logger.info('disk is no longer slow');
  }
}
