// Limits the CPU time of the scrub and the comparison, including the hashes that peers request.
import { pause, type Clock } from '../../../foundation/base/index.ts';

/** Below the promised 2% of a core, to leave a margin for garbage collection. */
const CORE_SHARE = 0.015;
/** The unmeasured cost of a job: a backend commit and the peer requests. */
const JOB_OVERHEAD_MS = 3;
/**
 * A longer slice is counted as this long: the rest was spent waiting for the disk or the scheduler.
 */
export const MAX_SLICE_MS = 5;

export class Budget {
  private readonly clock: Clock;
  private tail: Promise<void> = Promise.resolve();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Runs jobs one at a time, and pauses after each in proportion to the time that it reports. */
  run<T>(job: (spend: (durationMs: number) => void) => Promise<T>): Promise<T> {
    let spentMs = JOB_OVERHEAD_MS;
    const result = this.tail.then(() => job((durationMs) => (spentMs += durationMs)));
    const rest = (): Promise<void> => pause(this.clock, spentMs / CORE_SHARE);
    this.tail = result.then(rest, rest);
    return result;
  }
}
