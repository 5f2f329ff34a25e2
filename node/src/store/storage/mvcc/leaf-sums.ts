// Cached size totals for runs of 32 leaves. Adding or removing a leaf shifts all later ones, so
// their runs are recomputed on demand.
import { present } from '../../../foundation/base/index.ts';

const RUN_SHIFT = 5;
const RUN_LEAVES = 1 << RUN_SHIFT;

/** The size of keys in the backend: revisions and values, excluding page overhead. */
export interface StoredSize {
  /** Keys that currently exist. */
  keys: number;
  /** Size of their latest revisions. */
  liveBytes: number;
  /** Size of all other uncompacted revisions, including tombstones. */
  historyBytes: number;
}

export const newSize = (): StoredSize => ({ keys: 0, liveBytes: 0, historyBytes: 0 });

export class LeafSums {
  private readonly leaves: readonly Leaf[];
  private readonly runs: StoredSize[] = [];
  /** The number of leading runs that are up to date. */
  private known = 0;

  constructor(leaves: readonly Leaf[]) {
    this.leaves = leaves;
  }

  /** Applies a size change in the leaf at `position`. */
  grow(position: number, keys: number, liveBytes: number, historyBytes: number): void {
    const run = position >>> RUN_SHIFT;
    if (run >= this.known) return;
    const sum = this.runAt(run);
    sum.keys += keys;
    sum.liveBytes += liveBytes;
    sum.historyBytes += historyBytes;
  }

  /** Invalidates the totals from `position` on. */
  moved(position: number): void {
    this.known = Math.min(this.known, position >>> RUN_SHIFT);
  }

  /** Adds the totals of leaves [from, to) to `size`. */
  addTo(size: StoredSize, from: number, to: number): void {
    for (let position = from; position < to;) {
      const end = position + RUN_LEAVES;
      if (position % RUN_LEAVES === 0 && end <= to) {
        add(size, this.runAt(position >>> RUN_SHIFT));
        position = end;
      } else addLeaf(size, this.leafAt(position++));
    }
  }

  private runAt(run: number): StoredSize {
    for (; this.known <= run; this.known++) {
      const sum = newSize();
      const first = this.known << RUN_SHIFT;
      for (let i = first; i < first + RUN_LEAVES; i++) addLeaf(sum, this.leafAt(i));
      this.runs[this.known] = sum;
    }
    return present(this.runs[run], 'every known run has totals');
  }

  private leafAt(position: number): Leaf {
    return present(this.leaves[position], 'a summed range ends at a leaf');
  }
}

function add(size: StoredSize, more: StoredSize): void {
  size.keys += more.keys;
  size.liveBytes += more.liveBytes;
  size.historyBytes += more.historyBytes;
}

function addLeaf(size: StoredSize, leaf: Leaf): void {
  size.keys += leaf.live;
  size.liveBytes += leaf.liveBytes;
  size.historyBytes += leaf.historyBytes;
}

export interface Leaf {
  readonly keys: string[];
  /** The slot of each key, in the order of `keys`. */
  readonly slots: Uint32Array;
  /** Keys whose newest revision is not a tombstone. */
  live: number;
  /** Stored size of the live keys' latest revisions, and of all other revisions. */
  liveBytes: number;
  historyBytes: number;
  /** The largest main revision at which a key of the leaf changed. */
  newest: number;
}
