// Shares one expensive rendering of a text among concurrent requests.
import { pause, type Clock } from '../../../foundation/base/index.ts';

/** After each rendering, wait this many times as long as it took. */
const COOLDOWN_FACTOR = 9;
/**
 * Caps the wait. A rendering may have been slow only because the member was busy or paused, and the
 * next scrape must not time out.
 */
const MAX_COOLDOWN_MS = 2_000;

/**
 * All requests that arrive before a rendering starts share its result. Continuous requests use
 * about a tenth of the thread.
 */
export class SharedText {
  private readonly make: () => Promise<string>;
  private readonly clock: Clock;
  private next: Promise<string> | undefined = undefined;
  private cooldownUntilMs = 0;

  constructor(make: () => Promise<string>, clock: Clock) {
    this.make = make;
    this.clock = clock;
  }

  /** The result is never older than the request. */
  get(): Promise<string> {
    return (this.next ??= this.makeNext());
  }

  private async makeNext(): Promise<string> {
    const { clock } = this;
    const cooldownMs = this.cooldownUntilMs - clock.monotonicMs();
    if (cooldownMs > 0) await pause(clock, cooldownMs);
    else await clock.yieldNow();
    this.next = undefined;
    const startMs = clock.monotonicMs();
    try {
      return await this.make();
    } finally {
      const endMs = clock.monotonicMs();
      this.cooldownUntilMs = endMs + Math.min(COOLDOWN_FACTOR * (endMs - startMs), MAX_COOLDOWN_MS);
    }
  }
}
