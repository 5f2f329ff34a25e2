// An in-memory copy of the durable part of the log (etcd-io/raft: storage.go).
import { assert, EMPTY_BYTES } from '../base/index.ts';
import { ConfState, type Entry, HardState, Snapshot } from '../wire/gen/raft.ts';
import { countWithin } from './sizes.ts';

/** The state recovered from the WAL and the latest snapshot. */
export interface StoredState {
  readonly hardState?: HardState | undefined;
  /** Its metadata holds the configuration. */
  readonly snapshot?: Snapshot | undefined;
  /** Consecutive entries. Those at or before the snapshot's index are ignored. */
  readonly entries?: readonly Entry[] | undefined;
}

/**
 * Raft reads stable entries from here. The Ready handler appends entries once they are durable and
 * before it calls `advance`.
 */
export class MemoryStorage {
  private hardState: HardState = HardState.create();
  private lastSnapshot: Snapshot = emptySnapshot();
  /** `stored[i]` has index `offset + 1 + i`. */
  private stored: Entry[] = [];
  private payloadBytes = 0;
  /** The last compacted index. Its term is kept for log matching. */
  private offset = 0;
  private offsetTerm = 0;

  static from(state: StoredState): MemoryStorage {
    const storage = new MemoryStorage();
    if (state.snapshot !== undefined) storage.applySnapshot(state.snapshot);
    if (state.hardState !== undefined) storage.setHardState(state.hardState);
    if (state.entries !== undefined) storage.append(state.entries);
    return storage;
  }

  /** The last stored hard state, and the configuration of the last snapshot. */
  initialState(): { hardState: HardState; confState: ConfState } {
    return { hardState: this.hardState, confState: confStateIn(this.lastSnapshot) };
  }

  setHardState(hardState: HardState): void {
    this.hardState = hardState;
  }

  /** The first readable index. The term of the preceding index is still available. */
  firstIndex(): number {
    return this.offset + 1;
  }

  lastIndex(): number {
    return this.offset + this.stored.length;
  }

  /** Total payload size of the stored entries. */
  get storedBytes(): number {
    return this.payloadBytes;
  }

  /** The lowest index such that the entries after it have at most `maxBytes` of payload. */
  indexBefore(maxBytes: number): number {
    let index = this.lastIndex();
    for (let bytes = 0; index > this.offset; index--) {
      bytes += this.stored[index - this.offset - 1]!.data.length;
      if (bytes > maxBytes) break;
    }
    return index;
  }

  /** Returns undefined outside [firstIndex - 1, lastIndex]. */
  term(index: number): number | undefined {
    if (index === this.offset) return this.offsetTerm;
    return this.stored[index - this.offset - 1]?.term;
  }

  /**
   * Entries in [lo, hi), limited to `maxBytes` but at least one. Undefined if `lo` is compacted.
   * The caller owns the array but must not modify the entries.
   */
  entries(lo: number, hi: number, maxBytes = Infinity): Entry[] | undefined {
    if (lo <= this.offset) return undefined;
    assert(hi <= this.lastIndex() + 1, 'entries are read within the log');
    const from = lo - this.offset - 1;
    const count = countWithin(this.stored, from, hi - this.offset - 1, maxBytes);
    return this.stored.slice(from, from + count);
  }

  /**
   * Appends entries, overwriting any at or after the first new index and skipping compacted ones.
   * The entries must not be modified afterwards.
   */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    const skip = Math.max(0, this.offset + 1 - first.index);
    if (skip >= entries.length) return;
    const keep = first.index + skip - this.offset - 1;
    assert(keep <= this.stored.length, 'entries are appended without a gap');
    for (let i = keep; i < this.stored.length; i++)
      this.payloadBytes -= this.stored[i]!.data.length;
    if (keep < this.stored.length) this.stored.length = keep;
    for (let position = skip; position < entries.length; position++) {
      const entry = entries[position]!;
      this.payloadBytes += entry.data.length;
      this.stored.push(entry);
    }
  }

  /**
   * Discards entries up to and including `index`, which must be applied. Returns false if they are
   * already compacted.
   */
  compact(index: number): boolean {
    if (index <= this.offset) return false;
    assert(index <= this.lastIndex(), 'compaction stays within the log');
    const count = index - this.offset;
    this.offsetTerm = this.stored[count - 1]!.term;
    this.offset = index;
    for (let i = 0; i < count; i++) this.payloadBytes -= this.stored[i]!.data.length;
    this.stored = this.stored.slice(count);
    return true;
  }

  /** The latest snapshot. Undefined means temporarily unavailable, and raft retries later. */
  snapshot(): Snapshot | undefined {
    return this.lastSnapshot;
  }

  /**
   * Replaces the whole log with a snapshot. Returns false and does nothing if the snapshot is out
   * of date. A snapshot at index 0 only sets the configuration.
   */
  applySnapshot(snapshot: Snapshot): boolean {
    const { index, term } = metadataOf(snapshot);
    const current = metadataOf(this.lastSnapshot).index;
    if (current !== 0 && current >= index) return false;
    this.lastSnapshot = snapshot;
    this.stored = [];
    this.payloadBytes = 0;
    this.offset = index;
    this.offsetTerm = term;
    return true;
  }

  /**
   * Records a snapshot without compacting the log.
   * @param confState - the configuration at `index`; defaults to that of the previous snapshot
   * @returns the snapshot, or undefined if one already exists at `index` or later
   */
  createSnapshot(
    index: number,
    confState: ConfState | undefined,
    data: Uint8Array,
  ): Snapshot | undefined {
    if (index <= metadataOf(this.lastSnapshot).index) return undefined;
    const term = this.term(index);
    assert(term !== undefined, 'the snapshot index is within the log');
    this.lastSnapshot = {
      data,
      metadata: { confState: confState ?? confStateIn(this.lastSnapshot), index, term },
    };
    return this.lastSnapshot;
  }
}

function emptySnapshot(): Snapshot {
  return { data: EMPTY_BYTES, metadata: { confState: ConfState.create(), index: 0, term: 0 } };
}

/** Missing metadata is treated as index 0, term 0. */
export function metadataOf(snapshot: Snapshot): { index: number; term: number } {
  return snapshot.metadata ?? { index: 0, term: 0 };
}

export function confStateIn(snapshot: Snapshot): ConfState {
  return snapshot.metadata?.confState ?? ConfState.create();
}
