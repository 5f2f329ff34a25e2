// Copies a database that is being written into an empty file, in key order. A write to a key that
// the copy has yet to reach needs no record. The keys of other writes are journaled and copied
// again. See docs/design/memory.md#defragmentation.
import {
  EMPTY_BYTES,
  EtcdError,
  bytesFromLatin1,
  compareBytes,
  keyAfter,
  latin1FromBytes,
  type Clock,
  type FreeSpaceCheck,
} from '../../../foundation/base/index.ts';
import type { Database } from './database.ts';
import { MAX_KEY_BYTES } from './format.ts';

/**
 * Commit the new file after this many pairs or bytes, because a commit is held in memory and
 * serialized without yielding.
 */
const COMMIT_PAIRS = 10_000;
const COMMIT_BYTES = 4 * 1024 * 1024;
/** A slice ends early at this size of the batch, which large values reach within a few pairs. */
const MAX_BATCH_BYTES = 2 * COMMIT_BYTES;
const SLICE_MS = 4;
const PAIRS_PER_CLOCK_CHECK = 64;
/** Writers wait while the copy owes this much. It also bounds the journal. */
const MAX_DEBT_BYTES = 8 * 1024 * 1024;
/** The memory of a journaled key, in addition to its bytes. */
const PAIR_BYTES = 96;
/** The copy must be this much faster than the writers, so that it catches up with them. */
const SPEEDUP = 2;

interface BucketProgress {
  /** The first key that has not been copied. */
  next: Uint8Array;
  /** The keys before `next` that have changed since, as latin1. */
  readonly journal: Set<string>;
}

export class LiveCopy {
  private readonly source: Database;
  private readonly target: Database;
  private readonly clock: Clock;
  private readonly buckets = new Map<string, BucketProgress>();
  private readonly lastKey = new Uint8Array(MAX_KEY_BYTES);
  /** What the target's open batch holds. */
  private pairs = 0;
  private bytes = 0;
  /** Writes add to the debt, and copying pays it off. */
  private debtBytes = 0;
  private waiting: PromiseWithResolvers<void> | undefined;

  constructor(source: Database, target: Database, clock: Clock) {
    this.source = source;
    this.target = target;
    this.clock = clock;
  }

  /** Call for each write to the source. */
  record(bucket: string, key: Uint8Array, value: Uint8Array | undefined): void {
    const progress = this.buckets.get(bucket);
    if (progress !== undefined && compareBytes(key, progress.next) < 0)
      progress.journal.add(latin1FromBytes(key));
    else if (value === undefined) return;
    this.debtBytes += PAIR_BYTES + key.length + (value?.length ?? 0);
    if (this.debtBytes >= MAX_DEBT_BYTES) this.waiting ??= Promise.withResolvers();
  }

  /** Defined while writers must wait. */
  get backpressure(): Promise<void> | undefined {
    return this.waiting?.promise;
  }

  releaseWriters(): void {
    this.waiting?.resolve();
    this.waiting = undefined;
  }

  /**
   * Copies in slices until the target has been equal to the source once. It leaves the last batch
   * open.
   * @param checkFreeSpace runs before each commit of the new file, including the caller's next
   */
  async catchUp(isCanceled: () => boolean, checkFreeSpace: FreeSpaceCheck): Promise<void> {
    // The next batch is filled while a commit is being written.
    let committing = Promise.resolve();
    try {
      while (!this.slice()) {
        if (isCanceled()) throw new EtcdError('Stopped');
        if (this.pairs >= COMMIT_PAIRS || this.bytes >= COMMIT_BYTES) {
          await committing;
          await checkFreeSpace(this.bytes);
          committing = this.commit();
          committing.catch(() => undefined); // rethrown when it is awaited
        }
        await this.clock.yieldNow();
      }
    } finally {
      // Wait for the commit after a failure too, because the caller then closes the file.
      await committing;
    }
    await checkFreeSpace(this.bytes);
  }

  commit(): Promise<void> {
    this.pairs = this.bytes = 0;
    return this.target.commit();
  }

  /** Makes the target equal to the source without yielding. */
  finish(): void {
    this.copyWhile(() => true);
  }

  private slice(): boolean {
    const endMs = this.clock.monotonicMs() + SLICE_MS;
    return this.copyWhile(
      () =>
        this.bytes < MAX_BATCH_BYTES &&
        (this.pairs % PAIRS_PER_CLOCK_CHECK !== 0 || this.clock.monotonicMs() < endMs),
    );
  }

  /**
   * Returns whether nothing is left. The journals come first, so that they never exceed the debt.
   * @param continues called after each pair
   */
  private copyWhile(continues: () => boolean): boolean {
    const isEqual =
      [...this.buckets].every(([name, { journal }]) => this.replay(name, journal, continues)) &&
      this.source.bucketNames().every((name) => this.advance(name, continues));
    if (isEqual) this.debtBytes = 0;
    if (this.debtBytes < MAX_DEBT_BYTES) this.releaseWriters();
    return isEqual;
  }

  private replay(name: string, journal: Set<string>, continues: () => boolean): boolean {
    for (const text of journal) {
      journal.delete(text);
      const key = bytesFromLatin1(text);
      const value = this.source.tree(name)?.get(key);
      const tree = this.target.treeForWrite(name);
      const { openedBytes } = tree;
      if (value === undefined) this.target.delete(name, key);
      else this.target.put(name, key, value);
      // Even a deletion keeps its whole leaf in memory until the commit.
      this.bytes += tree.openedBytes - openedBytes;
      this.copied(key.length + (value?.length ?? 0));
      if (!continues()) return false;
    }
    return true;
  }

  /** Returns whether it reached the end of the bucket. */
  private advance(name: string, continues: () => boolean): boolean {
    const progress = this.buckets.get(name) ?? this.addBucket(name);
    let lastKeyBytes = 0;
    let isAtEnd = true;
    const copy = (key: Uint8Array, value: Uint8Array): boolean => {
      this.target.append(name, key, value);
      this.copied(key.length + value.length);
      this.lastKey.set(key);
      lastKeyBytes = key.length;
      return (isAtEnd = continues());
    };
    this.source.tree(name)?.forEach(progress.next, undefined, copy, 'once');
    if (lastKeyBytes > 0) progress.next = keyAfter(this.lastKey.subarray(0, lastKeyBytes));
    return isAtEnd;
  }

  private addBucket(name: string): BucketProgress {
    const progress = { next: EMPTY_BYTES, journal: new Set<string>() };
    this.buckets.set(name, progress);
    this.target.treeForWrite(name);
    return progress;
  }

  private copied(bytes: number): void {
    this.pairs++;
    this.bytes += bytes;
    this.debtBytes = Math.max(0, this.debtBytes - (PAIR_BYTES + bytes) / SPEEDUP);
  }
}
