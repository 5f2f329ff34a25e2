// One compaction, in slices. It compacts the index first, which yields the revisions to remove, and
// then visits only the leaves of the bucket that hold them.
import { compareBytes, type Clock, type Crc32cStream } from '../../../foundation/base/index.ts';
import type { PruneFilter } from '../backend/prune.ts';
import { Garbage } from './garbage.ts';
import { isHashed } from './hash.ts';
import { isTombstoneAt, mainAt, mainOf, revisionBytes, subAt, subOf } from './revision.ts';
import type { StoreState } from './state.ts';

/** The clock is read after this many pairs, or fewer if they are large. */
const PAIRS_PER_CLOCK_CHECK = 16;
const BYTES_PER_PAIR = 4096;

export interface SliceLimits {
  readonly durationMs: number;
  readonly revisions: number;
}

export class CompactionPass {
  finished = false;
  /** Revisions removed so far. */
  removed = 0;
  /** The size of the leaves modified since the owner last reset this counter. */
  changedBytes = 0;
  private readonly state: StoreState;
  private readonly revision: number;
  private readonly clock: Clock;
  private readonly previous: number;
  private readonly hasher: Crc32cStream | undefined;
  private readonly garbage = new Garbage();
  private readonly end: Uint8Array;
  /** Where to continue in the index; undefined once it is compacted. */
  private fromKey: string | undefined = '';
  /** The second pass over the index has begun, which frees the pages of its records. */
  private isPacking = false;
  private from: Uint8Array = revisionBytes(0, 0);
  /** A slice stops here, because the pages after it are not in memory yet. */
  private prefetchedEnd: Uint8Array | undefined;
  /** If no revision is kept at all, etcd's hash includes every revision. */
  private keepsNothing: boolean | undefined;

  /** With a `hasher`, the pass reads every pair up to `revision`. */
  constructor(
    state: StoreState,
    previous: number,
    revision: number,
    clock: Clock,
    hasher: Crc32cStream | undefined,
  ) {
    this.state = state;
    this.revision = revision;
    this.previous = previous;
    this.clock = clock;
    this.hasher = hasher;
    this.end = revisionBytes(revision + 1, 0);
    if (hasher === undefined) this.prefetchedEnd = this.from;
  }

  /**
   * Reads the next slice's pages without blocking. A hashed database is small enough to be cached.
   */
  async prefetch(): Promise<void> {
    if (this.hasher !== undefined || this.fromKey !== undefined) return;
    if (this.prefetchedEnd !== undefined && this.prefetchedEnd !== this.from) return;
    const ahead = this.garbage.fork();
    const end = await this.state.keys.prefetch?.(this.from, (key) => nextGarbage(ahead, key));
    this.prefetchedEnd = end !== undefined && compareBytes(end, this.end) < 0 ? end : this.end;
  }

  skipPrefetch(): void {
    this.prefetchedEnd = undefined;
  }

  /** Returns the number of revisions that it removed or hashed. */
  slice({ durationMs, revisions }: SliceLimits): number {
    const endMs = this.clock.monotonicMs() + durationMs;
    return this.compactIndex(endMs) ? this.prune(endMs, revisions) : 0;
  }

  /** Returns whether the whole index is compacted. */
  private compactIndex(endMs: number): boolean {
    const add = (main: number, sub: number): void => this.garbage.add(main, sub);
    const { index } = this.state;
    while (this.fromKey !== undefined) {
      this.fromKey = this.isPacking
        ? index.packLeaf(this.fromKey)
        : index.compactLeaf(this.fromKey, this.revision, add);
      if (this.fromKey === undefined && !this.isPacking && index.pool.isSparse) {
        this.isPacking = true;
        this.fromKey = '';
      }
      if (this.clock.monotonicMs() >= endMs) return false;
    }
    return true;
  }

  private prune(endMs: number, limit: number): number {
    const { state, clock, hasher } = this;
    // Compute this before the scan: reading another page could invalidate the one being visited.
    if (hasher !== undefined)
      this.keepsNothing ??= !state.index.anyAt(this.revision) && !this.hasRevision();
    let processed = 0;
    let sinceClockCheck = 0;
    const filter: PruneFilter = {
      isDone: () => {
        if (processed >= limit) return true;
        if (sinceClockCheck < PAIRS_PER_CLOCK_CHECK) return false;
        sinceClockCheck = 0;
        return clock.monotonicMs() >= endMs;
      },
      keeps: (bytes, start, valueStart, end) => {
        const kept = !this.isGarbage(bytes, start, valueStart);
        if (hasher !== undefined) {
          const main = mainAt(bytes, start, valueStart);
          const isCurrent = kept || this.keepsNothing === true;
          if (isHashed(main, this.previous, isCurrent, isTombstoneAt(bytes, start, valueStart)))
            hasher.add(bytes, start, end);
        }
        if (!kept) this.removed++;
        if (!kept || hasher !== undefined) processed++;
        sinceClockCheck += 1 + (end - start) / BYTES_PER_PAIR;
        return kept;
      },
      skip: (key) => (hasher === undefined ? nextGarbage(this.garbage, key) : key),
    };
    const to = this.prefetchedEnd ?? this.end;
    const { next, changedBytes } = state.keys.prune(this.from, to, filter);
    this.changedBytes += changedBytes;
    if (next !== undefined) this.from = next;
    else if (to !== this.end) this.from = to;
    else {
      state.finishedCompaction = this.revision;
      this.finished = true;
    }
    return processed;
  }

  private isGarbage(bytes: Uint8Array, start: number, valueStart: number): boolean {
    const main = mainAt(bytes, start, valueStart);
    if (this.garbage.seek(main, subAt(bytes, start))) return true;
    // The index omits a tombstone that follows another.
    return main < this.revision && isTombstoneAt(bytes, start, valueStart);
  }

  /**
   * Whether anything was written at the job's revision. A key's last write there is kept, even a
   * tombstone.
   */
  private hasRevision(): boolean {
    let found = false;
    this.state.keys.forEach(revisionBytes(this.revision, 0), this.end, () => {
      found = true;
      return false;
    });
    return found;
  }
}

function nextGarbage(garbage: Garbage, key: Uint8Array): Uint8Array | undefined {
  garbage.seek(mainOf(key), subOf(key));
  if (garbage.main === Infinity) return undefined;
  // A tombstone's key has a suffix, so its plain revision would lead back to the previous leaf.
  const isHere = garbage.main === mainOf(key) && garbage.sub === subOf(key);
  return isHere ? key : revisionBytes(garbage.main, garbage.sub);
}
