// Measures how long this process has seen each state without a break. The times in a pod's status
// come from other clocks, and say nothing about a reconciler that could not observe.
export type Duration = (state: string) => number;

export class Durations {
  private since = new Map<string, number>();

  /** Call once for each observation. A state that the previous one did not name starts at 0. */
  next(nowMs: number): Duration {
    const before = this.since;
    const since = (this.since = new Map<string, number>());
    return (state) => {
      const sinceMs = before.get(state) ?? nowMs;
      since.set(state, sinceMs);
      return nowMs - sinceMs;
    };
  }
}
