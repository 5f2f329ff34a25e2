// Revision records of 40 bytes each, stored in paged typed arrays so that growth never copies and
// no objects are allocated.
//
//   | main f64 | created f64 | version f64 | bytes f64 | sub u32 | older u32 |
//
// `bytes` is the stored size of this revision and all older ones of its key, so the newest record
// gives the key's total size. The newest revision always has the same record number (the key's
// slot), and `older` links to the previous one. A tombstone's version is the negated number of
// revisions in the generation it ends.
//
// A page is freed with its last record. After a large compaction, the remaining records are moved to
// the first pages.
import { assert, freeBuffer } from '../../../foundation/base/index.ts';

const PAGE_SHIFT = 14;
const PAGE_RECORDS = 1 << PAGE_SHIFT;
const PAGE_MASK = PAGE_RECORDS - 1;
/** Record size in 64-bit floats, and the offsets of the last two fields in 32-bit words. */
const FLOATS = 5;
const SUB_AT = 8;
const OLDER_AT = 9;
/** Links are 32 bits wide. */
const MAX_RECORDS = 0xffff_ffff;

/** The null record, which ends a chain. */
export const NO_RECORD = 0;

/** Packing visits every record, so it must free at least half of the pages, and this many. */
const WORTHWHILE_PAGES = 8;
const FREED = { floats: new Float64Array(0), words: new Uint32Array(0) };

export class RevisionPool {
  private readonly floats: Float64Array<ArrayBuffer>[] = [];
  private readonly words: Uint32Array[] = [];
  /** The records in use in each page. */
  private readonly counts: number[] = [];
  /** The first free record of each page. Its `older` is the next, or 0 for the one after it. */
  private readonly free: number[] = [];
  /** All earlier pages are full. */
  private open = 0;
  private pages = 0;
  private used = 0;

  constructor() {
    this.addPage(0);
    this.counts[0] = this.free[0] = NO_RECORD + 1;
  }

  get sizeBytes(): number {
    return this.pages * PAGE_RECORDS * FLOATS * 8;
  }

  get isSparse(): boolean {
    return this.pages >= 2 * this.neededPages + WORTHWHILE_PAGES;
  }

  /** Records in use. */
  get size(): number {
    return this.used;
  }

  allocate(
    main: number,
    sub: number,
    created: number,
    version: number,
    older: number,
    bytes = 0,
  ): number {
    const { counts, free } = this;
    while (counts[this.open] === PAGE_RECORDS) this.open++;
    const page = this.open;
    if (!counts[page]) this.addPage(page);
    const record = free[page]!;
    free[page] = this.olderOf(record) || record + 1;
    counts[page]!++;
    this.used++;
    this.set(record, main, sub, created, version, older);
    this.setBytes(record, bytes);
    return record;
  }

  release(record: number): void {
    this.used--;
    const page = record >>> PAGE_SHIFT;
    this.setOlder(record, this.free[page]!);
    this.free[page] = record;
    this.open = Math.min(this.open, page);
    if (--this.counts[page]! === 0) this.freePage(page);
  }

  /** Moves the records of a chain to the first pages. Returns the new number of `slot`. */
  pack(slot: number): number {
    const packed = this.packOne(slot);
    for (let record = packed; record !== NO_RECORD; record = this.olderOf(record))
      this.setOlder(record, this.packOne(this.olderOf(record)));
    return packed;
  }

  /** Sets every field except `bytes`. */
  set(
    record: number,
    main: number,
    sub: number,
    created: number,
    version: number,
    older: number,
  ): void {
    const floats = this.floats[record >>> PAGE_SHIFT]!;
    const words = this.words[record >>> PAGE_SHIFT]!;
    const at = (record & PAGE_MASK) * FLOATS;
    floats[at] = main;
    floats[at + 1] = created;
    floats[at + 2] = version;
    words[2 * at + SUB_AT] = sub;
    words[2 * at + OLDER_AT] = older;
  }

  /** Allocates a copy of `record`, including its link. */
  copy(record: number): number {
    return this.allocate(
      this.mainOf(record),
      this.subOf(record),
      this.createdOf(record),
      this.versionOf(record),
      this.olderOf(record),
      this.bytesOf(record),
    );
  }

  mainOf(record: number): number {
    return this.floats[record >>> PAGE_SHIFT]![(record & PAGE_MASK) * FLOATS]!;
  }

  createdOf(record: number): number {
    return this.floats[record >>> PAGE_SHIFT]![(record & PAGE_MASK) * FLOATS + 1]!;
  }

  /** Negative for a tombstone. */
  versionOf(record: number): number {
    return this.floats[record >>> PAGE_SHIFT]![(record & PAGE_MASK) * FLOATS + 2]!;
  }

  /** 0 for NO_RECORD. */
  bytesOf(record: number): number {
    return this.floats[record >>> PAGE_SHIFT]![(record & PAGE_MASK) * FLOATS + 3]!;
  }

  setBytes(record: number, bytes: number): void {
    this.floats[record >>> PAGE_SHIFT]![(record & PAGE_MASK) * FLOATS + 3] = bytes;
  }

  /** The size of this revision alone. */
  ownBytesOf(record: number): number {
    return this.bytesOf(record) - this.bytesOf(this.olderOf(record));
  }

  subOf(record: number): number {
    return this.words[record >>> PAGE_SHIFT]![(record & PAGE_MASK) * 2 * FLOATS + SUB_AT]!;
  }

  olderOf(record: number): number {
    return this.words[record >>> PAGE_SHIFT]![(record & PAGE_MASK) * 2 * FLOATS + OLDER_AT]!;
  }

  setOlder(record: number, older: number): void {
    this.words[record >>> PAGE_SHIFT]![(record & PAGE_MASK) * 2 * FLOATS + OLDER_AT] = older;
  }

  isTombstone(record: number): boolean {
    return this.versionOf(record) < 0;
  }

  /** These have a free record. */
  private get neededPages(): number {
    return Math.floor((this.used + 1) / PAGE_RECORDS) + 1;
  }

  private packOne(record: number): number {
    if (record >>> PAGE_SHIFT < this.neededPages) return record;
    const moved = this.copy(record);
    this.release(record);
    return moved;
  }

  private addPage(page: number): void {
    assert((page + 1) * PAGE_RECORDS <= MAX_RECORDS, 'revision records fit into 32 bits');
    const buffer = new ArrayBuffer(PAGE_RECORDS * FLOATS * 8);
    this.floats[page] = new Float64Array(buffer);
    this.words[page] = new Uint32Array(buffer);
    this.counts[page] = 0;
    this.free[page] = page * PAGE_RECORDS;
    this.pages++;
  }

  private freePage(page: number): void {
    freeBuffer(this.floats[page]!.buffer);
    this.floats[page] = FREED.floats;
    this.words[page] = FREED.words;
    this.pages--;
  }
}
