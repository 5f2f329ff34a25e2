// A set of number sequences that keeps only 64 bits of each. Among 10^7 sequences, a collision has a
// probability of 3 in 10^6.

export class Fingerprints {
  size = 0;
  private table = new Int32Array(2 << 12);
  private high = 1;
  private low = 2;

  /** Extends the current sequence, with two independent 32-bit hashes. */
  feed(value: number): void {
    const high = Math.imul(this.high ^ Math.imul(value, 0xcc9e2d51), 0x85ebca6b);
    this.high = Math.imul(high ^ (high >>> 15), 0xc2b2ae35) ^ (high >>> 11);
    const sum = Math.imul((this.low + Math.imul(value, 0x9e3779b1)) | 0, 0x7feb352d);
    const low = Math.imul(sum ^ (sum >>> 16), 0x846ca68b);
    this.low = low ^ (low >>> 14);
  }

  /** Adds the current sequence, and begins the next. Returns whether it was new. */
  finish(): boolean {
    // Zero marks a free slot.
    const isNew = this.insert(this.high || 1, this.low);
    this.high = 1;
    this.low = 2;
    if (isNew && ++this.size > this.table.length / 3) this.grow();
    return isNew;
  }

  private insert(high: number, low: number): boolean {
    const { table } = this;
    const mask = table.length - 1;
    let at = (low << 1) & mask;
    for (; table[at] !== 0; at = (at + 2) & mask)
      if (table[at] === high && table[at + 1] === low) return false;
    table[at] = high;
    table[at + 1] = low;
    return true;
  }

  private grow(): void {
    const old = this.table;
    this.table = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2)
      if (old[at] !== 0) this.insert(old[at]!, old[at + 1]!);
  }
}
