// The replica's clock. Missed ticks collapse into one, so that a member does not act on a burst of
// timeouts after a pause.
import { atNextPeriod, type Clock } from '../../../foundation/base/index.ts';

export class Ticker {
  private readonly clock: Clock;
  private readonly intervalMs: number;
  private readonly onTick: (sinceLastMs: number) => void;
  private lastMs = 0;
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

  private readonly tick = (): void => {
    if (this.stopped) return;
    const sinceLastMs = this.clock.monotonicMs() - this.lastMs;
    this.lastMs += sinceLastMs;
    this.onTick(sinceLastMs);
    atNextPeriod(this.clock, this.intervalMs, this.tick);
  };
}
