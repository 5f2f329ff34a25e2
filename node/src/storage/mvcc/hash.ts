// HashKV: CRC-32C over the bucket name and the raw pairs up to a revision. It does not depend on
// how far physical compaction has progressed, so members can compare their data (etcd:
// server/storage/mvcc/hash.go).
import { Crc32cStream, EtcdError, keyAfter, utf8FromText } from '../../base/index.ts';
import type { Clock, Logger } from '../../base/index.ts';
import { keyOfEncoded } from './encoded.ts';
import { isTombstoneAt, mainAt, subAt } from './revision.ts';
import type { StoreState } from './state.ts';

export interface KeyValueHash {
  readonly hash: number;
  /** Revisions up to this one are hashed only if they survive compaction. */
  readonly compactRevision: number;
  /** The hash covers revisions up to this one. */
  readonly revision: number;
}

const BUCKET_NAME = utf8FromText('key');
/** The number of compaction hashes retained (etcd: hashStorageMaxSize). */
const MAX_STORED = 10;
/** Limits of one slice, about 2 ms. */
const SLICE_BYTES = 1 << 20;
const SLICE_PAIRS = 2000;

export class KeyValueHasher {
  private readonly compactRevision: number;
  private readonly revision: number;
  private readonly crc = new Crc32cStream();

  constructor(compactRevision: number, revision: number) {
    this.compactRevision = compactRevision;
    this.revision = revision;
    this.crc.add(BUCKET_NAME);
  }

  /**
   * Adds the next pair, with the key at [start, valueStart) and the value at [valueStart, end).
   * `kept` means that a compaction at `revision` keeps this pair, or keeps nothing at all.
   */
  writeInPlace(
    bytes: Uint8Array,
    start: number,
    valueStart: number,
    end: number,
    kept: boolean,
  ): void {
    const main = mainAt(bytes, start, valueStart);
    if (this.counts(main, kept, isTombstoneAt(bytes, start, valueStart)))
      this.crc.add(bytes, start, end);
  }

  private counts(main: number, kept: boolean, isDeletion: boolean): boolean {
    if (main > this.revision) return false;
    if (main <= this.compactRevision && !kept) return false;
    // etcd before 3.5.16 removes this tombstone, and the hash must match across versions.
    return main !== this.compactRevision || !isDeletion;
  }

  result(): KeyValueHash {
    return { hash: this.crc.value, compactRevision: this.compactRevision, revision: this.revision };
  }
}

/**
 * Hashes the bucket in slices. Nothing may be removed meanwhile; new writes are after `revision`
 * and are ignored.
 * @throws EtcdError Stopped if `isStopped` returns true between slices
 */
export async function hashBucket(
  state: StoreState,
  compactRevision: number,
  revision: number,
  clock: Clock,
  isStopped: () => boolean,
): Promise<KeyValueHash> {
  const hasher = new KeyValueHasher(compactRevision, revision);
  const { index } = state;
  let keepsNothing: boolean | undefined;
  let from: Uint8Array | undefined = new Uint8Array(0);
  while (from !== undefined) {
    if (isStopped()) throw new EtcdError('Stopped');
    let next: Uint8Array | undefined;
    let bytes = 0;
    let pairs = 0;
    const take = (page: Uint8Array, start: number, valueStart: number, end: number): boolean => {
      const main = mainAt(page, start, valueStart);
      if (main > revision) return false;
      const kept =
        main > compactRevision ||
        index.keeps(keyOfEncoded(page, valueStart, end), revision, main, subAt(page, start)) ||
        (keepsNothing ??= !index.anyAt(revision));
      hasher.writeInPlace(page, start, valueStart, end, kept);
      bytes += end - start;
      if (++pairs < SLICE_PAIRS && bytes < SLICE_BYTES) return true;
      next = keyAfter(page.subarray(start, valueStart));
      return false;
    };
    state.keys.forEachInPlace(from, take);
    from = next;
    if (from !== undefined) await clock.yieldNow();
  }
  return hasher.result();
}

/** Hashes of recent compactions, which members compare to detect corruption. */
export class StoredHashes {
  private readonly logger: Logger;
  private readonly stored: KeyValueHash[] = [];

  constructor(logger: Logger) {
    this.logger = logger;
  }

  store(hash: KeyValueHash): void {
    this.logger.info('storing new hash', {
      hash: hash.hash,
      revision: hash.revision,
      'compact-revision': hash.compactRevision,
    });
    this.stored.push(hash);
    this.stored.sort((a, b) => a.revision - b.revision);
    if (this.stored.length > MAX_STORED) this.stored.shift();
  }

  find(revision: number): KeyValueHash | undefined {
    return this.stored.find((hash) => hash.revision === revision);
  }

  /** Sorted by revision. */
  list(): KeyValueHash[] {
    return [...this.stored];
  }
}

/** @throws EtcdError Compacted, FutureRev */
export function checkHashRevision(state: StoreState, revision: number): void {
  if (revision <= 0) return;
  if (revision < state.compactRevision) throw new EtcdError('Compacted');
  if (revision > state.revision) throw new EtcdError('FutureRev');
}
