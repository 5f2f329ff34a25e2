// The promotions that a standby's own destination announces. They show what happened at this site
// before it was reinstalled, or before an older copy of its state was put back.
import { backoffDelayMs, messageOf, type PromotionMark } from '../../foundation/base/index.ts';
import type { Site } from './site.ts';

const FIRST_RETRY_MS = 1_000;
const LONGEST_RETRY_MS = 60_000;
/** A forced promotion waits this long for a destination that may have been lost. */
const SILENCE_MS = 3_000;

export class OwnDestination {
  /** Undefined until the destination has been read. */
  promotions: readonly PromotionMark[] | undefined;
  private readonly site: Pick<Site, 'world' | 'ownPromotions'>;
  private error = 'it has not responded yet';
  private failures = 0;
  private firstReadMs: number | undefined;
  /** Infinity during a read, and after one has succeeded. */
  private failedAtMs = -Infinity;

  constructor(site: OwnDestination['site']) {
    this.site = site;
  }

  /** Whether the destination has been read, has failed, or is silent. */
  get wasTried(): boolean {
    const nowMs = this.site.world.clock.monotonicMs();
    const isSilent = nowMs - (this.firstReadMs ?? nowMs) > SILENCE_MS;
    return this.promotions !== undefined || this.failures > 0 || isSilent;
  }

  get problem(): string {
    if (this.promotions !== undefined) return '';
    return `a planned promotion waits until this cluster's own backup.destination has been read: ${this.error}`;
  }

  /**
   * Call it repeatedly. It reads in the background until that has succeeded once.
   * @param isUrgent a promotion waits for it
   */
  poll(isUrgent: boolean, onRead: () => void): void {
    const { clock } = this.site.world;
    const nowMs = clock.monotonicMs();
    const retries = isUrgent ? 0 : Math.max(0, this.failures - 1);
    if (nowMs < this.failedAtMs + backoffDelayMs(retries, FIRST_RETRY_MS, LONGEST_RETRY_MS)) return;
    this.firstReadMs ??= nowMs;
    this.failedAtMs = Infinity;
    this.site.ownPromotions().then(
      (found) => {
        this.promotions = found;
        onRead();
      },
      (error: unknown) => {
        this.failures++;
        this.error = messageOf(error);
        this.failedAtMs = clock.monotonicMs();
      },
    );
  }
}
