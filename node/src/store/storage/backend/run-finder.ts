// Finds runs of free pages, lowest first. It remembers where searches failed, so that the cost of
// an allocation does not grow with the number of holes that are too small.

const BLOCK_SHIFT = 10;
const BLOCK_PAGES = 1 << BLOCK_SHIFT;

interface Runs {
  findRun(length: number, from: number, end: number): number;
}

export class RunFinder {
  private readonly free: Runs;
  /** For each block, a length such that no run this long starts in it; 0 if none is known. */
  private missing = new Uint16Array(64);
  /** For each length, a page ID below which no such run starts. */
  private readonly searchFrom = new Map<number, number>();

  constructor(free: Runs) {
    this.free = free;
  }

  /**
   * The start of the first run of `length` pages below `end`, or 0. The caller must allocate it.
   */
  find(length: number, end: number): number {
    const found = this.search(length, this.searchFrom.get(length) ?? 0, end);
    this.searchFrom.set(length, found === 0 ? end : found + length);
    return found;
  }

  /** Call for each page that becomes free. */
  freed(id: number): void {
    if (this.searchFrom.size > 0) this.searchFrom.clear();
    const block = id >>> BLOCK_SHIFT;
    if (block < this.missing.length) this.missing[block] = 0;
    // The page may extend a run that starts in the previous block.
    if (block > 0 && block <= this.missing.length) this.missing[block - 1] = 0;
  }

  private search(length: number, from: number, end: number): number {
    if (length > BLOCK_PAGES) return this.free.findRun(length, from, end);
    this.cover(end);
    for (let block = from >>> BLOCK_SHIFT; block * BLOCK_PAGES < end; block++) {
      const missing = this.missing[block]!;
      if (missing !== 0 && missing <= length) continue;
      const start = block * BLOCK_PAGES;
      const limit = Math.min(end, start + BLOCK_PAGES + length - 1);
      const found = this.free.findRun(length, Math.max(from, start), limit);
      if (found !== 0) return found;
      this.missing[block] = length;
    }
    return 0;
  }

  private cover(end: number): void {
    const blocks = (end >>> BLOCK_SHIFT) + 1;
    if (blocks <= this.missing.length) return;
    const larger = new Uint16Array(2 * blocks);
    larger.set(this.missing);
    this.missing = larger;
  }
}
