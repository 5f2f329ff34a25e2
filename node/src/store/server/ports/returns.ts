// Tracks what keeps coming back after a rejection, which shows that its client has no other member.
import type { Clock } from '../../../foundation/base/index.ts';

/** After a longer gap, an arrival starts a new series. */
const GAP_MS = 1_000;

export interface Series {
  count: number;
  readonly firstMs: number;
  /** The series ends unless there is another arrival before this time. */
  endMs: number;
}

export class Returns {
  private readonly clock: Clock;
  private readonly series = new Map<string, Series>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  arrived(key: string): Series {
    const nowMs = this.clock.monotonicMs();
    const series = this.series.get(key) ?? { count: 0, firstMs: nowMs, endMs: 0 };
    series.count++;
    series.endMs = Math.max(series.endMs, nowMs + GAP_MS);
    this.series.set(key, series);
    return series;
  }

  forgetEnded(): void {
    const nowMs = this.clock.monotonicMs();
    for (const [key, { endMs }] of this.series) if (endMs < nowMs) this.series.delete(key);
  }

  clear(): void {
    this.series.clear();
  }
}
