// The time that counts against leases. It stops while the process does not run, as during SIGSTOP,
// a VM migration or a blocked event loop, because no client can renew its lease then.
import type { Clock } from '../../foundation/base/world.ts';

/** A tick that is later than this many intervals is a pause, not ordinary timer jitter. */
const TOLERATED_INTERVALS = 3;

export class LeaseClock {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly toleratedMs: number;
  /** The real time at which this clock stops unless it is ticked again. */
  private runsUntilMs = Infinity;
  private pausedMs = 0;

  /** @param intervalMs how often `tick` is called */
  constructor(clock: Pick<Clock, 'monotonicMs'>, intervalMs: number) {
    this.clock = clock;
    this.toleratedMs = TOLERATED_INTERVALS * intervalMs;
  }

  /**
   * The time is correct even between the end of a pause and the next tick, when queued renewals
   * arrive.
   */
  monotonicMs(): number {
    return Math.min(this.clock.monotonicMs(), this.runsUntilMs) - this.pausedMs;
  }

  tick(): void {
    const nowMs = this.clock.monotonicMs();
    this.pausedMs += Math.max(0, nowMs - this.runsUntilMs);
    this.runsUntilMs = nowMs + this.toleratedMs;
  }
}
