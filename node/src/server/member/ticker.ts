// The replica's clock. Missed ticks collapse into one, so that a member does not act on a burst of
// timeouts after a pause.
import { atNextPeriod, type Clock } from '../../base/index.ts';

/** A leader that misses this many ticks must confirm that it is still the leader. */
const MISSED_TICKS = 3;

export class Ticker {
  private readonly clock: Clock;
  private readonly intervalMs: number;
  private readonly onTick: (sinceLastMs: number) => void;
  private lastMs = 0;
  private resumedMs = -Infinity;
  private stopped = false;

  constructor(clock: Clock, intervalMs: number, onTick: (sinceLastMs: number) => void) {
    this.clock = clock;
    this.intervalMs = intervalMs;
    this.onTick = onTick;
  }

  start(): void {
    this.lastMs = this.clock.monotonicMs();
    this.tick();
  }

  stop(): void {
    this.stopped = true;
  }

  /** Whether the process has missed several ticks in a row, and resumed after `timeMs`. */
  wasPausedSince(timeMs: number): boolean {
    return this.resumedMs > timeMs || this.isPause(this.clock.monotonicMs() - this.lastMs);
  }

  private isPause(spanMs: number): boolean {
    return spanMs > MISSED_TICKS * this.intervalMs;
  }

  private readonly tick = (): void => {
    if (this.stopped) return;
    const sinceLastMs = this.clock.monotonicMs() - this.lastMs;
    this.lastMs += sinceLastMs;
    if (this.isPause(sinceLastMs)) this.resumedMs = this.lastMs;
    this.onTick(sinceLastMs);
    atNextPeriod(this.clock, this.intervalMs, this.tick);
  };
}
