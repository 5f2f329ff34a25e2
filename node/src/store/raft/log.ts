// The log in memory, and four positions in it. The disk and the quorum advance independently:
//
//   durable <= written <= lastIndex        synced to the local disk; handed to the disk
//   applied <= committed <= lastIndex      in the local database; durable on a quorum
//
// `durable`, `written` and `applied` are below `base` only until a received snapshot is installed.
import { assert, present } from '../../foundation/base/index.ts';
import { EntryType, type Entry } from '../../foundation/wire/gen/raft.ts';
import type { EntryId } from './entry-id.ts';

/** Roughly what an entry costs in a message or a file, apart from its data. */
const ENTRY_OVERHEAD_BYTES = 16;

export class Log {
  /** The entry before the first one in memory. */
  base: EntryId;
  /** A follower acknowledges, and a leader counts for itself, no entry after this index. */
  durable: number;
  /** Promises nothing to other members: a crash can lose the entries after `durable`. */
  written: number;
  /** May exceed `durable`, because a quorum has the entries. */
  applied: number;
  /** May be sent to followers at once. It need not be durable: any leader can recompute it. */
  committed: number;
  private entries: Entry[] = [];
  /** Running totals of the sizes: one for `base`, and one for each entry. */
  private offsets = [0];

  /** Starts from the log that was read from disk. */
  constructor(
    base: EntryId = { index: 0, term: 0 },
    entries: readonly Entry[] = [],
    committed = base.index,
    applied = base.index,
  ) {
    this.base = { index: base.index, term: base.term };
    for (const entry of entries) this.push(entry);
    this.durable = this.written = this.lastIndex;
    this.committed = committed;
    this.applied = applied;
    assert(base.index <= applied, 'the database covers the start of the log');
    this.assertOrdered();
  }

  get firstIndex(): number {
    return this.base.index + 1;
  }

  get lastIndex(): number {
    return this.base.index + this.entries.length;
  }

  get last(): EntryId {
    return this.idAt(this.lastIndex);
  }

  at(index: number): Entry | undefined {
    if (index <= this.base.index || index > this.lastIndex) return undefined;
    return this.entries[index - this.firstIndex];
  }

  /** Undefined before `base` and after the last entry. */
  term(index: number): number | undefined {
    return index === this.base.index ? this.base.term : this.at(index)?.term;
  }

  idAt(index: number): EntryId {
    return { index, term: present(this.term(index), 'the index is in memory') };
  }

  has({ index, term }: EntryId): boolean {
    return this.term(index) === term;
  }

  /** The entries in (after, upTo] that fit in `maxBytes`, and at least one if there is any. */
  slice(after: number, upTo: number, maxBytes = Infinity): Entry[] {
    const start = this.base.index;
    assert(start <= after && after <= upTo && upTo <= this.lastIndex, 'the slice is in memory');
    const end =
      this.bytes(after, upTo) <= maxBytes
        ? upTo
        : lastWhere(after + 1, upTo, (index) => this.bytes(after, index) <= maxBytes);
    return this.entries.slice(after - start, end - start);
  }

  /** The size of those entries in (after, upTo] that are in memory. */
  bytes(after = 0, upTo = this.lastIndex): number {
    const start = this.base.index;
    return this.offsets[Math.max(0, upTo - start)]! - this.offsets[Math.max(0, after - start)]!;
  }

  /** The highest index that is followed by at least `bytes` of entries. */
  indexBefore(bytes: number): number {
    return lastWhere(this.base.index, this.lastIndex, (index) => this.bytes(index) >= bytes);
  }

  /**
   * The highest index at which this log can match a log that contains `theirs`. Undefined if that
   * is before `base`, where the terms are unknown.
   */
  lastPossibleMatch(theirs: EntryId): number | undefined {
    const { base } = this;
    if (theirs.index < base.index || theirs.term < base.term) return undefined;
    const upTo = Math.min(theirs.index, this.lastIndex);
    return lastWhere(base.index, upTo, (index) => this.idAt(index).term <= theirs.term);
  }

  /** The membership changes up to `upTo` that have not taken effect. */
  unappliedChanges(upTo: number): Entry[] {
    const entries = this.slice(Math.max(this.applied, this.base.index), upTo);
    return entries.filter(({ type }) => type !== EntryType.EntryNormal);
  }

  push(entry: Entry): void {
    assert(entry.index === this.lastIndex + 1, 'entries are consecutive');
    const offset = this.offsets[this.entries.length]!;
    this.offsets.push(offset + entry.data.length + ENTRY_OVERHEAD_BYTES);
    this.entries.push(entry);
  }

  /**
   * Appends a leader's entries and truncates conflicting ones. The caller has checked that the
   * preceding entry matches. Returns the number of discarded entries.
   */
  merge(entries: readonly Entry[]): number {
    let discarded = 0;
    for (const entry of entries) {
      if (entry.index <= this.lastIndex) {
        if (entry.index <= this.committed || this.has(entry)) continue;
        discarded = this.lastIndex - entry.index + 1;
        this.truncateAfter(entry.index - 1);
      }
      this.push(entry);
    }
    return discarded;
  }

  commit(index: number): void {
    assert(index <= this.lastIndex, 'the log has every committed entry');
    if (index > this.committed) this.committed = index;
  }

  /** Replaces the whole log with a snapshot, which has yet to be written and applied. */
  restartAt({ index, term }: EntryId): void {
    assert(index > this.committed, 'a snapshot takes back no committed entry');
    this.truncateAfter(this.committed);
    this.base = { index, term };
    this.entries = [];
    this.offsets = [0];
    this.committed = index;
  }

  /** Frees the entries up to `index` that are both durable and applied. */
  release(index: number): void {
    const count = Math.min(index, this.durable, this.applied) - this.base.index;
    if (count <= 0) return;
    this.base = this.idAt(this.base.index + count);
    this.entries = this.entries.slice(count);
    this.offsets = this.offsets.slice(count);
  }

  assertOrdered(): void {
    assert(this.durable <= this.written, 'only written entries are durable');
    assert(this.written <= this.lastIndex, 'only entries of this log count as written');
    assert(this.applied <= this.committed, 'only committed entries are applied');
    assert(this.committed <= this.lastIndex, 'the log has every committed entry');
    assert(this.base.index <= this.committed, 'only committed entries leave memory');
  }

  private truncateAfter(index: number): void {
    assert(index >= this.committed, 'a committed entry is never replaced');
    this.entries.length = index - this.base.index;
    this.offsets.length = this.entries.length + 1;
    // A sync in progress covers the old entries, so it must not mark their replacements as durable.
    this.written = Math.min(this.written, index);
    this.durable = Math.min(this.durable, index);
  }
}

/** Binary search over [low, high] for a condition that holds up to some index. At least `low`. */
function lastWhere(low: number, high: number, holds: (index: number) => boolean): number {
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (holds(middle)) low = middle;
    else high = middle - 1;
  }
  return low;
}
