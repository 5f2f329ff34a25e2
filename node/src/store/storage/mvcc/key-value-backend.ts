// The minimal backend and lease table interfaces that the store needs, so that tests can supply
// fakes.
import { EMPTY_BYTES, type LeaseId } from '../../../foundation/base/index.ts';
import type { Bucket, Finder } from '../backend/bucket.ts';
import type { Checkpoint } from '../backend/checkpoint.ts';

export interface KeyValueBackend {
  bucket(name: string): Bucket;
  /** Does nothing if the bucket exists. */
  createBucket(name: string): void;
  /** Resolves when everything written so far is durable. */
  commitNow(): Promise<void>;
  /**
   * CRC-32C over all buckets, excluding keys that may differ between consistent members. Commits
   * first.
   */
  hash(): Promise<number>;
  readonly sizeBytes: number;
  readonly sizeInUseBytes: number;
  /** Defined while bulk writers must wait for a defragmentation. */
  readonly defragmentationLag?: Promise<void> | undefined;
  readonly checkpoint?: Checkpoint | undefined;
}

/** Keys are latin1 strings. */
export interface LeaseAttacher {
  /**
   * Moves a key to a lease, or to NO_LEASE.
   * @throws EtcdError LeaseNotFound
   */
  attach(leaseId: LeaseId, key: string): void;
  /** Returns NO_LEASE if the key has no lease. */
  leaseOf(key: string): LeaseId;
}

/** Wraps a lookup function as a Finder. The values it returns must stay valid. */
export function finderOf(get: (key: Uint8Array) => Uint8Array | undefined): Finder {
  return {
    bytes: EMPTY_BYTES,
    start: 0,
    length: 0,
    find(key) {
      const value = get(key);
      this.bytes = value ?? EMPTY_BYTES;
      this.length = this.bytes.length;
      return value !== undefined;
    },
  };
}
