// Suspends writes while an in-place restore takes its safety backup, so that no write is
// acknowledged that the backup lacks. The restore renews the hold periodically. If it stops, its
// staged data is removed and writes resume.
import type { Clock, Logger, Timer } from '../../../foundation/base/index.ts';

/** After a failed commit, the restore has this long to renew its hold. */
const UNDECIDED_MS = 5_000;

export interface WriteHoldDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly writes: { resume(): void };
  readonly dropStaged: () => Promise<void>;
}

export class WriteHold {
  private readonly deps: WriteHoldDeps;
  /** The ID of the restore that holds writes. */
  private holder: string | undefined;
  private timer: Timer | undefined;
  /**
   * The restore is committed or being committed, so this member must not acknowledge any more
   * writes.
   */
  private isDecided = false;

  constructor(deps: WriteHoldDeps) {
    this.deps = deps;
  }

  isHeldBy(holder: string): boolean {
    return this.holder === holder;
  }

  /** Returns false if another restore already holds writes. */
  begin(holder: string, forMs: number): boolean {
    if (this.holder !== undefined && this.holder !== holder) return false;
    this.holder = holder;
    this.deps.logger.warn('suspended writes for a restore', { 'at-most-ms': forMs });
    return this.renew(holder, forMs);
  }

  /** Returns false if the hold has ended and writes have resumed. */
  renew(holder: string, forMs: number): boolean {
    if (this.holder !== holder) return false;
    this.timer?.cancel();
    if (!this.isDecided) this.timer = this.deps.clock.after(forMs, () => void this.end(holder));
    return true;
  }

  /** If `commit` returns true, writes stay suspended until the process restarts. */
  async decide(holder: string, commit: () => Promise<boolean>): Promise<boolean> {
    this.timer?.cancel();
    this.isDecided = true;
    try {
      this.isDecided = await commit();
    } catch (error) {
      this.isDecided = false;
      throw error;
    } finally {
      this.renew(holder, UNDECIDED_MS);
    }
    return this.isDecided;
  }

  async end(holder: string): Promise<void> {
    if (this.holder !== holder || this.isDecided) return;
    const { logger, writes, dropStaged } = this.deps;
    this.timer?.cancel();
    // From this point the restore cannot be committed.
    this.holder = undefined;
    try {
      // The member must not switch to the staged data later, because clients will have written
      // since.
      await dropStaged();
    } catch (error) {
      logger.warn('failed to remove the staged restore', { error: String(error) });
    }
    if (this.holder !== undefined) return;
    writes.resume();
    logger.info('resumed writes; no restore is in progress');
  }
}
