// The interfaces that the apply module needs from mvcc, the backend and the lease table.
import type { LeaseId } from '../../foundation/base/index.ts';
import type { Lease } from '../lease/index.ts';
import type {
  CursorOptions,
  EncodedSink,
  RangeCursor,
  RangeOptions,
  RangeResult,
  RecordBucket,
} from '../storage/index.ts';

/**
 * A read view of the store. An empty or absent `rangeEnd` means a single key, and a zero byte means
 * all keys from `key` onward.
 */
export interface ReadView {
  readonly revision: number;
  /** The oldest revision that can be read. */
  readonly firstRevision: number;
  range(key: Uint8Array, rangeEnd: Uint8Array | undefined, options?: RangeOptions): RangeResult;
  openRange(key: Uint8Array, rangeEnd: Uint8Array | undefined, options: CursorOptions): RangeCursor;
}

/** A write transaction: all of its changes share one revision. */
export interface WriteView extends ReadView {
  /** The revision that its own reads see. */
  readonly visibleRevision: number;
  /**
   * Returns the first key after the next few hundred in the range, or after about 1 MiB of current
   * values. Undefined if there are no more.
   */
  nextPiece(key: Uint8Array, rangeEnd: Uint8Array | undefined): Uint8Array | undefined;
  /** Passes what `range` would return to `sink`, and returns the number of keys. */
  readCurrent(key: Uint8Array, rangeEnd: Uint8Array, sink: EncodedSink, isPart: boolean): number;
  /** Returns the revision of the change. */
  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): number;
  deleteRange(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
  ): { deleted: number; revision: number };
  /** Call before yielding to readers. */
  pause(): void;
  end(): void;
}

export interface Store extends ReadView, Pick<WriteView, 'nextPiece'> {
  /** A fast estimate of the number of keys in a range. */
  roughCount(key: Uint8Array, rangeEnd: Uint8Array | undefined): number;
  /** The total length of the keys in a range. It visits each. */
  keyBytesIn(key: Uint8Array, rangeEnd: Uint8Array): number;
  /** The stored size of the latin1 keys [from, to). */
  sizeOf(from: string, to: string): { readonly liveBytes: number };
  beginWrite(): WriteView;
  /**
   * Compacts logically before returning. The promise resolves when the physical compaction
   * finishes.
   * @throws EtcdError Compacted, FutureRev, synchronously
   */
  compact(revision: number): Promise<void>;
  /** Resolves when all started physical compactions have finished. */
  readonly compactionEnd: Promise<void>;
}

export interface LeaseView {
  /** Returns a lease with its attached keys, as latin1. */
  lookup(id: LeaseId): Pick<Lease, 'keys' | 'keyCount' | 'checkNewKeys'> | undefined;
}

export interface BackendView {
  readonly sizeBytes: number;
  bucket(name: string): RecordBucket;
}
