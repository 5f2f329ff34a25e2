// Rate-limits repetitive log messages, such as those caused by a redialing peer or a port scanner.
import type { Clock } from '../../foundation/base/world.ts';

const INTERVAL_MS = 10_000;
const MAX_KINDS = 1_024;

export class LogLimiter {
  private readonly clock: Clock;
  private readonly kinds = new Map<string, { nextMs: number; suppressed: number }>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /**
   * Calls `log` at most once per interval for each `kind`, passing the number of suppressed calls.
   */
  log(kind: string, log: (suppressed: number) => void): void {
    const nowMs = this.clock.monotonicMs();
    const entry = this.kinds.get(kind);
    if (entry !== undefined && nowMs < entry.nextMs) {
      entry.suppressed++;
      return;
    }
    if (entry === undefined && this.kinds.size >= MAX_KINDS) this.kinds.clear();
    this.kinds.set(kind, { nextMs: nowMs + INTERVAL_MS, suppressed: 0 });
    log(entry?.suppressed ?? 0);
  }
}
