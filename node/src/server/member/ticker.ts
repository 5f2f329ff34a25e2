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
  private paused = false;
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

  /** True from the time the clock stalls for several heartbeats until `clearPause` is called. */
  get wasPaused(): boolean {
    return this.paused || this.clock.monotonicMs() - this.lastMs > MISSED_TICKS * this.intervalMs;
  }

  clearPause(): void {
    this.paused = false;
  }

  private readonly tick = (): void => {
    if (this.stopped) return;
    const sinceLastMs = this.clock.monotonicMs() - this.lastMs;
    this.paused ||= sinceLastMs > MISSED_TICKS * this.intervalMs;
    this.lastMs += sinceLastMs;
    this.onTick(sinceLastMs);
    atNextPeriod(this.clock, this.intervalMs, this.tick);
  };
}
