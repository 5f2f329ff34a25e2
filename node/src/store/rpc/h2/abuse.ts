// Rate-limits frames that cost work without advancing a request: pings, settings, resets,
// priorities, empty DATA and tiny window updates. Bursts are allowed, but a sustained flood gets
// ENHANCE_YOUR_CALM (RFC 9113 section 10.5; the rapid reset attack is CVE-2023-44487).
import { ConnectionError, ErrorCode } from './protocol.ts';

const MAX_POINTS = 10_000;
const FORGIVEN_PER_SECOND = 1000;
/**
 * Sending this many bytes earns one point, because Go's net/http sends two window updates per 4 KiB
 * read.
 */
const PAID_BYTES = 2048;

/** Points charged per frame. */
export const Cost = { Small: 1, Settings: 10, Reset: 10, Stray: 10 } as const;

export class AbuseMeter {
  private points = 0;
  private measuredMs: number;

  constructor(nowMs: number) {
    this.measuredMs = nowMs;
  }

  /** @throws ConnectionError ENHANCE_YOUR_CALM when the client has used up its allowance */
  charge(points: number, nowMs: number, what: string): void {
    this.points += points;
    if (this.points < MAX_POINTS / 2) return;
    const forgiven = ((nowMs - this.measuredMs) / 1000) * FORGIVEN_PER_SECOND;
    this.measuredMs = nowMs;
    this.points = Math.max(0, this.points - forgiven);
    if (this.points >= MAX_POINTS) {
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, `too many ${what} frames`);
    }
  }

  /** Credits a completed request. */
  creditCall(): void {
    this.credit(Cost.Reset);
  }

  /** Credits response bytes. Byte-sized window updates still cost more than they earn. */
  sent(bytes: number): void {
    this.credit(bytes / PAID_BYTES);
  }

  private credit(points: number): void {
    if (this.points > 0) this.points = Math.max(0, this.points - points);
  }
}
