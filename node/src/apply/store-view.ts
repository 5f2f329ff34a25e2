// What apply needs of the store, the backend and the lessor. mvcc, backend and lease provide it.
import type { LeaseId } from '../base/index.ts';
import type { RangeOptions, RangeResult, RecordBucket } from '../storage/index.ts';

/** A view of the store. `rangeEnd` empty or absent is the key alone, a zero byte is "from the key on". */
export interface ReadView {
  readonly revision: number;
  /** The oldest revision that can be read. */
  readonly firstRevision: number;
  range(key: Uint8Array, rangeEnd: Uint8Array | undefined, options?: RangeOptions): RangeResult;
  /** Where the second of some hundred keys of the range begin; undefined where there are no more. */
  nextPiece(key: Uint8Array, rangeEnd: Uint8Array | undefined): Uint8Array | undefined;
}

/** A write transaction: all of its changes share one revision. */
export interface WriteView extends ReadView {
  /** Changes so far. */
  readonly changeCount: number;
  /** Returns the revision of the change. */
  put(key: Uint8Array, value: Uint8Array, lease: LeaseId): number;
  deleteRange(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
  ): { deleted: number; revision: number };
  /** To be called before others have their turn. */
  pause(): void;
  end(): void;
}

export interface Store extends ReadView {
  /** About how many keys a range has, at once. */
  roughCount(key: Uint8Array, rangeEnd: Uint8Array | undefined): number;
  beginWrite(): WriteView;
  /**
   * Compacts logically before it returns; the promise ends with the physical compaction.
   * @throws EtcdError Compacted, FutureRev, before it returns
   */
  compact(revision: number): Promise<void>;
  /** Resolves when the compactions that were begun have physically ended. */
  readonly compactionEnd: Promise<void>;
}

export interface LeaseView {
  /** A lease with the keys that are attached to it, as latin1. */
  lookup(id: LeaseId): { readonly keys: Iterable<string>; readonly keyCount: number } | undefined;
}

/** The backend as it was at one moment. */
export interface BackendCopy {
  bucket(name: string): Pick<RecordBucket, 'get' | 'forEach'>;
}

export interface BackendView {
  readonly sizeBytes: number;
  bucket(name: string): RecordBucket;
}
