// The store's state. A restore builds a new one and swaps it in.
import {
  assert,
  bytesFromLatin1,
  reportAllocation,
  utf8FromText,
  type Slab,
} from '../../../foundation/base/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { decode, Writer } from '../../../foundation/wire/index.ts';
import type { RecordWriter } from './index-records.ts';
import { KeyIndex } from './key-index.ts';
import { keyRange } from './key-range.ts';
import type { Bucket, Finder } from '../backend/bucket.ts';
import type { KeyValueBackend } from './key-value-backend.ts';
import {
  mainOf,
  revisionBytes,
  REVISION_LENGTH,
  tombstoneBytes,
  writeRevision,
} from './revision.ts';

export const META_SCHEDULED = utf8FromText('scheduledCompactRev');
const META_FINISHED = utf8FromText('finishedCompactRev');

/** The revision of the last requested compaction in a `meta` bucket, or 0. */
export function compactionIn(meta: Pick<Bucket, 'get'>): number {
  const stored = [META_SCHEDULED, META_FINISHED].flatMap((key) => meta.get(key) ?? []);
  return Math.max(0, ...stored.map(mainOf));
}

function valueFrom(finder: Finder, key: Uint8Array): Uint8Array | undefined {
  if (!finder.find(key)) return undefined;
  return finder.bytes.subarray(finder.start, finder.start + finder.length);
}

/** Operation counters for metrics. */
export class StoreTotals {
  puts = 0;
  deletes = 0;
  ranges = 0;
  /** Transactions that made changes. */
  txns = 0;
  /** Includes keys, values and metadata. */
  putBytes = 0;
}

export class StoreState {
  readonly backend: KeyValueBackend;
  /** The `key` bucket: revision → encoded mvccpb.KeyValue. */
  readonly keys: Bucket;
  readonly index = new KeyIndex();
  readonly totals = new StoreTotals();
  /** The main revision of the last write transaction; initially 1. */
  revision = 1;
  /** -1 before the first compaction. */
  compactRevision = -1;
  /** Collects new revisions for the checkpoint, if there is one. Its count includes the file's. */
  changes: RecordWriter | undefined;
  /**
   * A compaction met a damaged page. The index has forgotten revisions that are still in the
   * bucket, so a later compaction or checkpoint would leave them there forever.
   */
  compactionFailure: Error | undefined;
  private readonly meta: Bucket;
  /** Scratch buffers. They can be reused because the backend copies what it keeps. */
  private readonly lookup = new Uint8Array(REVISION_LENGTH);
  private readonly tombstone = tombstoneBytes(0, 0);
  private scratch = new Uint8Array(4096);

  constructor(backend: KeyValueBackend) {
    this.backend = backend;
    this.keys = backend.bucket('key');
    this.meta = backend.bucket('meta');
  }

  /** Stores a put at a new highest revision. Returns the size of the revision and value. */
  append(main: number, sub: number, kv: KeyValue): number {
    const stored = this.encoded(kv);
    this.totals.puts++;
    this.totals.putBytes += stored.length;
    this.keys.append(writeRevision(this.lookup, main, sub), stored);
    return REVISION_LENGTH + stored.length;
  }

  /** Like `append`, for a deletion. `kv` contains only the key. */
  appendTombstone(main: number, sub: number, kv: KeyValue): number {
    const stored = this.encoded(kv);
    this.totals.deletes++;
    this.keys.append(writeRevision(this.tombstone, main, sub), stored);
    return this.tombstone.length + stored.length;
  }

  /** Valid until the next call. */
  private encoded(kv: KeyValue): Uint8Array {
    const size = KeyValue.sizeOf(kv);
    if (size > this.scratch.length) this.scratch = new Uint8Array(2 * size);
    KeyValue.write(kv, new Writer(this.scratch));
    return this.scratch.subarray(0, size);
  }

  /** See KeyIndex. */
  nextPiece(key: Uint8Array, rangeEnd: Uint8Array | undefined): Uint8Array | undefined {
    const { from, to } = keyRange(key, rangeEnd);
    const next = to === undefined ? undefined : this.index.nextPiece(from, to);
    return next === undefined ? undefined : bytesFromLatin1(next);
  }

  /**
   * The encoded KeyValue of an index record, valid until the next write.
   * @param finder one that caches its pages, for a series of records
   */
  encodedOf(record: number, finder?: Finder): Uint8Array {
    const { pool } = this.index;
    const main = pool.mainOf(record);
    const revision = writeRevision(this.lookup, main, pool.subOf(record));
    const value = finder === undefined ? this.keys.get(revision) : valueFrom(finder, revision);
    if (value === undefined) assert(false, `the backend has indexed revision ${main}`);
    return value;
  }

  findWith(finder: Finder, main: number, sub: number): boolean {
    return finder.find(writeRevision(this.lookup, main, sub));
  }

  /** Returns a copy. */
  keyValueOf(record: number, copies?: Slab): KeyValue {
    const encoded = this.encodedOf(record);
    if (copies === undefined) reportAllocation(encoded.length);
    return decode(KeyValue, copies?.copy(encoded) ?? new Uint8Array(encoded));
  }

  /** The revision of the last requested compaction, if any. */
  get scheduledCompaction(): number | undefined {
    const bytes = this.meta.get(META_SCHEDULED);
    return bytes === undefined ? undefined : mainOf(bytes);
  }

  set scheduledCompaction(revision: number) {
    this.meta.put(META_SCHEDULED, revisionBytes(revision, 0));
  }

  /** The revision of the last completed physical compaction, if any. */
  get finishedCompaction(): number | undefined {
    const bytes = this.meta.get(META_FINISHED);
    return bytes === undefined ? undefined : mainOf(bytes);
  }

  set finishedCompaction(revision: number) {
    this.meta.put(META_FINISHED, revisionBytes(revision, 0));
  }
}
