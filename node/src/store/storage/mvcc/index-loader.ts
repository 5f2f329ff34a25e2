// Builds the index from the `key` bucket or the checkpoint. Inserting in revision order would
// access the index randomly, so keys are collected in batches, sorted and inserted in key order.
import { LargeMap, latin1FromRange, NO_LEASE } from '../../../foundation/base/index.ts';
import type { LeaseId } from '../../../foundation/base/index.ts';
import { IndexedFields } from './encoded.ts';
import type { IndexRecord } from './index-records.ts';
import type { KeyIndex } from './key-index.ts';
import { KeySorter } from './key-sorter.ts';
import { NO_RECORD } from './revision-pool.ts';
import { isTombstoneAt, mainAt, subAt } from './revision.ts';

const BATCH_KEYS = 32_768;
const BATCH_BYTES = 4 * 1024 * 1024;

export class IndexLoader {
  /** The lease of each key loaded so far that has one. */
  readonly leases = new LargeMap<string, LeaseId>();
  /** The number of tombstones that were skipped because they follow another tombstone. */
  strayTombstones = 0;
  private readonly index: KeyIndex;
  private readonly fields = new IndexedFields();
  private readonly sorter = new KeySorter();
  private bytes = new Uint8Array(BATCH_BYTES);
  private readonly starts = new Uint32Array(BATCH_KEYS + 1);
  private readonly records = new Uint32Array(BATCH_KEYS);
  private readonly sorted = new Uint32Array(BATCH_KEYS);
  private readonly order = new Uint32Array(BATCH_KEYS);
  private readonly batchLeases = new Array<LeaseId>(BATCH_KEYS).fill(NO_LEASE);
  private readonly compaction: number | undefined;
  private count = 0;

  /** @param compaction is applied to each key as it is loaded, which bounds the memory needed */
  constructor(index: KeyIndex, compaction?: number) {
    this.compaction = compaction;
    this.index = index;
  }

  /** If true, call `flush` before the next `add`. */
  get isFull(): boolean {
    return this.count === BATCH_KEYS || this.starts[this.count]! >= BATCH_BYTES;
  }

  /**
   * Adds a pair with its revision at [start, valueStart) and its KeyValue at [valueStart, end).
   * Returns the main revision.
   * @throws DecodeError if the value is not a valid KeyValue
   */
  add(bytes: Uint8Array, start: number, valueStart: number, end: number): number {
    const { fields, count } = this;
    fields.read(bytes, valueStart, end);
    const main = mainAt(bytes, start, valueStart);
    const isDeleted = isTombstoneAt(bytes, start, valueStart);
    const created = isDeleted ? 0 : fields.createRevision;
    const version = isDeleted ? -1 : fields.version;
    const { pool } = this.index;
    const sub = subAt(bytes, start);
    this.records[count] = pool.allocate(main, sub, created, version, NO_RECORD, end - start);
    this.batchLeases[count] = isDeleted ? NO_LEASE : fields.lease;
    this.addKey(bytes, fields.keyStart, fields.keyEnd);
    return main;
  }

  /** Adds a record of the checkpoint, whose key is in `bytes`. */
  addRecord(bytes: Uint8Array, record: IndexRecord): void {
    const { main, sub, created, version, storedBytes } = record;
    const { pool } = this.index;
    this.records[this.count] = pool.allocate(main, sub, created, version, NO_RECORD, storedBytes);
    this.batchLeases[this.count] = record.lease;
    this.addKey(bytes, record.keyStart, record.keyEnd);
  }

  /** Inserts the current batch into the index. */
  flush(): void {
    const { order, records, sorted, count } = this;
    this.sorter.sort({ bytes: this.bytes, starts: this.starts, count }, order);
    for (let i = 0; i < count; i++) sorted[i] = records[order[i]!]!;
    for (let lo = 0; lo < count;) {
      let hi = lo + 1;
      while (hi < count && this.isSameKey(order[lo]!, order[hi]!)) hi++;
      this.loadKey(lo, hi);
      lo = hi;
    }
    this.count = 0;
  }

  private addKey(value: Uint8Array, keyStart: number, keyEnd: number): void {
    const start = this.starts[this.count]!;
    const end = start + keyEnd - keyStart;
    if (end > this.bytes.length) {
      const larger = new Uint8Array(end);
      larger.set(this.bytes.subarray(0, start));
      this.bytes = larger;
    }
    for (let from = keyStart, to = start; from < keyEnd; from++, to++)
      this.bytes[to] = value[from]!;
    this.starts[++this.count] = end;
  }

  private isSameKey(a: number, b: number): boolean {
    const { bytes, starts } = this;
    const aStart = starts[a]!;
    const bStart = starts[b]!;
    const length = starts[a + 1]! - aStart;
    if (starts[b + 1]! - bStart !== length) return false;
    for (let i = length - 1; i >= 0; i--) if (bytes[aStart + i] !== bytes[bStart + i]) return false;
    return true;
  }

  /** Positions [lo, hi) of the sorted batch are revisions of one key. */
  private loadKey(lo: number, hi: number): void {
    const { starts, order } = this;
    const newest = order[hi - 1]!;
    const key = latin1FromRange(this.bytes, starts[newest]!, starts[newest + 1]!);
    const oldest = this.index.pool.mainOf(this.sorted[lo]!);
    this.strayTombstones += this.index.load(key, this.sorted, lo, hi);
    const lease = this.batchLeases[newest]!;
    if (lease !== NO_LEASE) this.leases.set(this.index.soughtKey, lease);
    else if (this.leases.size !== 0) this.leases.delete(key);
    if (this.compaction !== undefined && oldest <= this.compaction)
      this.index.compact(key, this.compaction);
  }
}
