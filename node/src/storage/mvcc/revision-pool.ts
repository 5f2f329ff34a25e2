// Revision records of 40 bytes each, stored in paged typed arrays so that growth never copies and
// no objects are allocated.
//
//   | main f64 | created f64 | version f64 | bytes f64 | sub u32 | older u32 |
//
// `bytes` is the stored size of this revision and all older ones of its key, so the newest record
// gives the key's total size. The newest revision always has the same record number (the key's
// slot), and `older` links to the previous one. A tombstone's version is the negated number of
// revisions in the generation it ends.
import { assert } from '../../base/index.ts';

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

export class RevisionPool {
  private readonly floats: Float64Array[] = [];
  private readonly words: Uint32Array[] = [];
  private next = 1;
  private free = NO_RECORD;
  private used = 0;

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
    let record = this.free;
    if (record !== NO_RECORD) this.free = this.olderOf(record);
    else {
      record = this.next++;
      assert(record < MAX_RECORDS, 'revision records fit into 32 bits');
      if (record >>> PAGE_SHIFT >= this.floats.length) this.addPage();
    }
    this.used++;
    this.set(record, main, sub, created, version, older);
    this.setBytes(record, bytes);
    return record;
  }

  release(record: number): void {
    this.used--;
    this.setOlder(record, this.free);
    this.free = record;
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

  private addPage(): void {
    const floats = new Float64Array(PAGE_RECORDS * FLOATS);
    this.floats.push(floats);
    this.words.push(new Uint32Array(floats.buffer));
  }
}
