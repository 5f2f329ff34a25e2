// Decides when this node takes a scheduled backup. The destination is the only record of what is
// done, so a missed backup is made up for after a restart, and the other nodes step in only if the
// leader's backup does not appear.
import { backoffDelayMs } from '../../../foundation/base/pause.ts';
import { nextRunMs, type Schedule } from '../../../operations/kubernetes/schedule.ts';

/** Multiplied by the rank. */
export const STANDBY_MS = 10 * 60_000;
const FIRST_RETRY_MS = 30_000;
const LONGEST_RETRY_MS = 3_600_000;

export interface BackupDutyDeps {
  readonly schedule: Schedule;
  readonly nowMs: () => number;
  /**
   * When the newest good scheduled backup at the destination was taken; undefined if there is none
   * or it is unknown.
   */
  readonly findNewestMs: () => Promise<number | undefined>;
  /** Resolves with whether it succeeded. */
  readonly takeBackup: () => Promise<boolean>;
}

export class BackupDuty {
  private readonly deps: BackupDutyDeps;
  /** When the next backup is due, as far as this node knows. */
  private dueMs: number;
  private retryAtMs = 0;
  private failures = 0;
  private hasLooked = false;

  constructor(deps: BackupDutyDeps) {
    this.deps = deps;
    this.dueMs = deps.nowMs();
  }

  /** @param rank 0 on the leader's node */
  async step(rank: number): Promise<void> {
    const { schedule, nowMs, findNewestMs, takeBackup } = this.deps;
    const isDue = (): boolean =>
      nowMs() >= Math.max(this.dueMs + rank * STANDBY_MS, this.retryAtMs);
    if (this.hasLooked && !isDue()) return;
    this.hasLooked = true;
    const newestMs = await findNewestMs();
    if (newestMs !== undefined) this.dueMs = Math.max(this.dueMs, nextRunMs(schedule, newestMs));
    if (!isDue()) return;
    const startedMs = nowMs();
    if (await takeBackup()) {
      this.failures = 0;
      this.dueMs = nextRunMs(schedule, startedMs);
    } else
      this.retryAtMs = nowMs() + backoffDelayMs(this.failures++, FIRST_RETRY_MS, LONGEST_RETRY_MS);
  }
}
