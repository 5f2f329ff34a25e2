// Log positions (index and term), and comparisons between them.

export interface EntryId {
  readonly index: number;
  readonly term: number;
}

/** How far a disk has come. Neither number ever decreases on an intact disk. */
export interface DiskPosition {
  readonly term: number;
  /** The last entry that is both durable and committed. */
  readonly index: number;
}

/** The bootstrap entries of term 1 are created by each member, so their bytes may differ. */
export const FIRST_ELECTED_TERM = 2;

/** Whether a log that ends at `one` is less up to date than a log that ends at `other`. */
export function isBefore(one: EntryId, other: EntryId): boolean {
  return one.term === other.term ? one.index < other.index : one.term < other.term;
}

/** Whether no log can contain both entries, given that terms never decrease along a log. */
export function excludeEachOther(one: EntryId, other: EntryId): boolean {
  if (one.index === other.index) return one.term !== other.term;
  return one.index < other.index ? one.term > other.term : one.term < other.term;
}

/** Whether a log that ends at `last` can contain `entry`. */
export function mayContain(last: EntryId, entry: EntryId): boolean {
  return last.index >= entry.index && !excludeEachOther(last, entry);
}
