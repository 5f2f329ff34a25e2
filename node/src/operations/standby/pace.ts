// How often a member lists its source. A cloud bills each listing, and a standby can be idle for
// years. docs/tasks/object-storage.md has the resulting cost.
import type { Clock } from '../../foundation/base/index.ts';

const BUSY_POLL_MS = 1_000;
const IDLE_POLL_MS = 6_000;
const IDLE_AFTER_MS = 30_000;
/** Half the time for which an archiver keeps the parts of a merged segment. */
const LONGEST_GAP_MS = 30_000;
/** A second archiver's last segment can start before the copy's end, and no other one shows it. */
const THOROUGH_INTERVAL_MS = 5 * 60_000;

export class Pace {
  private readonly clock: Clock;
  private state = '';
  private changedAtMs = -Infinity;
  private startedAtMs = -Infinity;
  private thoroughDueMs = -Infinity;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** The time from the start of one step to the next. */
  get pollMs(): number {
    const isIdle = this.clock.monotonicMs() - this.changedAtMs >= IDLE_AFTER_MS;
    return isIdle ? IDLE_POLL_MS : BUSY_POLL_MS;
  }

  /** Returns whether the step must also list the segments that start before the copy's end. */
  startStep(): boolean {
    const nowMs = this.clock.monotonicMs();
    const isThorough = nowMs >= this.thoroughDueMs || nowMs - this.startedAtMs > LONGEST_GAP_MS;
    if (isThorough) this.thoroughDueMs = nowMs + THOROUGH_INTERVAL_MS;
    this.startedAtMs = nowMs;
    return isThorough;
  }

  /** The copy may now end in the middle of a segment. */
  noteFailure(): void {
    this.thoroughDueMs = -Infinity;
  }

  /** @param facts polling slows down while these stay the same */
  endStep(...facts: readonly (string | number | undefined)[]): void {
    const state = facts.join();
    if (state !== this.state) this.changedAtMs = this.clock.monotonicMs();
    this.state = state;
  }
}
