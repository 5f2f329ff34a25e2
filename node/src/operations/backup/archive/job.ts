// Background work that must not delay uploads: one run at a time, with a growing pause after each
// failure.
import { backoffDelayMs, messageOf } from '../../../foundation/base/index.ts';
import type { ArchiveContext } from './context.ts';

const FIRST_RETRY_MS = 2_000;
const LONGEST_RETRY_MS = 4 * 60_000;

export class Job {
  /** The error of the last run. Empty if that run succeeded. */
  error = '';
  isRunning = false;
  private readonly context: Pick<ArchiveContext, 'clock' | 'note'>;
  private readonly title: string;
  private readonly longestRetryMs: number;
  private failures = 0;
  private notBeforeMs = -Infinity;

  constructor(
    context: Pick<ArchiveContext, 'clock' | 'note'>,
    title: string,
    longestRetryMs = LONGEST_RETRY_MS,
  ) {
    this.longestRetryMs = longestRetryMs;
    this.context = context;
    this.title = title;
  }

  /** Does nothing while a run is in progress or a retry is not due. */
  start(work: () => Promise<void>): void {
    if (this.isRunning || this.context.clock.monotonicMs() < this.notBeforeMs) return;
    this.isRunning = true;
    void this.run(work);
  }

  private async run(work: () => Promise<void>): Promise<void> {
    try {
      await work();
      this.failures = 0;
      this.error = '';
    } catch (error) {
      const delayMs = backoffDelayMs(this.failures++, FIRST_RETRY_MS, this.longestRetryMs);
      this.notBeforeMs = this.context.clock.monotonicMs() + delayMs;
      this.error = `${this.title} failed: ${messageOf(error)}`;
      this.context.note(`${this.error}; retrying in ${delayMs / 1000} s`);
    }
    this.isRunning = false;
  }
}
