// A token bucket that holds one second's worth of tokens.
export class TokenBucket {
  perSecond: number;
  private left: number;
  private atMs: number;

  constructor(perSecond: number, nowMs: number) {
    this.perSecond = perSecond;
    this.left = perSecond;
    this.atMs = nowMs;
  }

  /** Milliseconds until a token is available, or 0 if one is available now. */
  waitMs(nowMs: number): number {
    const spent = this.left + ((nowMs - this.atMs) * this.perSecond) / 1000;
    this.left = Math.min(spent, this.perSecond);
    this.atMs = nowMs;
    // Costs charged afterwards, such as response bytes, can make the balance negative.
    return this.left >= 1 ? 0 : Math.ceil(((1 - this.left) * 1000) / this.perSecond);
  }

  spend(amount: number): void {
    this.left -= amount;
  }
}
