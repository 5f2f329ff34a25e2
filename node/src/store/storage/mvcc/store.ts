// The MVCC store keeps every change to a key under its revision until compaction. Operations are
// synchronous, except for long ones, which run in slices.
import { EtcdError, Listeners, assert } from '../../../foundation/base/index.ts';
import type { Clock, Logger, Steps } from '../../../foundation/base/index.ts';
import type { Event } from '../../../foundation/wire/gen/kv.ts';
import type { Finder } from '../backend/bucket.ts';
import { Checkpointer } from './checkpointer.ts';
import { Compactor } from './compaction.ts';
import { contradictedRevision, type DatabaseCopy } from './compare-copy.ts';
import { keyOfEncoded } from './encoded.ts';
import { eventsBetween } from './events.ts';
import type { EventLimits, EventSlice } from './events.ts';
import { Exclusive } from './exclusive.ts';
import { hashInSteps } from './hash.ts';
import type { KeyValueHash } from './hash.ts';
import type { KeyIndex } from './key-index.ts';
import type { StoredSize } from './leaf-sums.ts';
import { isTombstone, mainOf, subOf } from './revision.ts';
import { NO_RECORD } from './revision-pool.ts';
import type { KeyValueBackend, LeaseAttacher } from './key-value-backend.ts';
import { eachSize, readRange, revisionToRead } from './read.ts';
import type { RangeOptions, RangeResult } from './read.ts';
import { keyRange } from './key-range.ts';
import { RangeCursor, type CursorOptions } from './range-cursor.ts';
import { restoreState } from './restore.ts';
import { addMarker } from './revision-marker.ts';
import type { StoreState, StoreTotals } from './state.ts';
import { StoreTimes } from './store-times.ts';
import { WriteTxn, type WriteContext } from './write-txn.ts';

export interface MvccOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Revisions per compaction batch. Default: 1,000. */
  readonly compactionBatchLimit?: number | undefined;
  /** Pause per compaction batch. Default: 10 ms. */
  readonly compactionSleepIntervalMs?: number | undefined;
  /** Compactions of a database up to this size also compute its hash. Default: 64 MiB. */
  readonly compactionHashesUpToBytes?: number | undefined;
  /** Required if keys have leases. */
  readonly leaseTable?: LeaseAttacher | undefined;
  /**
   * `compact` only makes revisions unreadable. `runDeferredCompaction` then removes them in a
   * single pass.
   */
  readonly defersCompaction?: boolean | undefined;
}

export interface HashKvResult extends KeyValueHash {
  /**
   * The store's revision when hashing began. Clients compare hashes only between members with the
   * same value.
   */
  readonly currentRevision: number;
}

/**
 * Called with the revision and events of each write transaction, in order. A transaction that spans
 * several event-loop iterations reports them early in parts, with the third argument (`hasMore`)
 * set. They must not be visible to readers until the final part.
 */
export type ChangeListeners = Listeners<number, readonly Event[], boolean>;

export class MvccStore {
  readonly onChanges: ChangeListeners = new Listeners();
  /** Called after `restore`. Watchers must then catch up from the backend. */
  readonly onRestored = new Listeners();

  readonly times = new StoreTimes();
  private state: StoreState;
  /** Shared by all transactions on the current state. */
  private writeContext: WriteContext;
  private readonly options: MvccOptions;
  private readonly exclusive = new Exclusive();
  private readonly compactor: Compactor;
  private checkpointer: Checkpointer;
  private writing = false;
  private closed = false;

  /**
   * Rebuilds the index from the backend and resumes an interrupted compaction. The lease table must
   * already be recovered.
   */
  static async open(backend: KeyValueBackend, options: MvccOptions): Promise<MvccStore> {
    // etcd creates these at startup, and its tools expect them even in an empty store.
    backend.createBucket('key');
    backend.createBucket('meta');
    const state = await restoreState(backend, options);
    const store = new MvccStore(state, options);
    store.resumeCompaction();
    store.checkpointer.rewriteIfDue();
    return store;
  }

  private constructor(state: StoreState, options: MvccOptions) {
    this.state = state;
    this.options = options;
    this.writeContext = this.newWriteContext();
    this.compactor = new Compactor(
      {
        clock: options.clock,
        logger: options.logger,
        batchLimit: options.compactionBatchLimit ?? 1000,
        sleepIntervalMs: options.compactionSleepIntervalMs ?? 10,
        hashesUpToBytes: options.compactionHashesUpToBytes ?? 64 * 1024 * 1024,
        times: this.times,
      },
      this.exclusive,
    );
    this.checkpointer = this.newCheckpointer();
  }

  /** The main revision of the latest change; 1 in an empty store. */
  get revision(): number {
    return this.state.revision;
  }

  /** The revision of the last requested compaction; -1 if there was none. */
  get compactRevision(): number {
    return this.state.compactRevision;
  }

  /** The oldest readable revision; -1 if there was no compaction. */
  get firstRevision(): number {
    return this.state.compactRevision;
  }

  /** Reset when a leader's snapshot replaces the store. */
  get totals(): Readonly<StoreTotals> {
    return this.state.totals;
  }

  /** Keys that currently exist. */
  get keysTotal(): number {
    return this.state.index.liveKeys;
  }

  /** Sizes of the in-memory index. */
  get indexCounts(): Pick<KeyIndex, 'size' | 'liveKeys' | 'keyBytes' | 'revisions'> {
    return this.state.index;
  }

  /**
   * The key count and stored size of [from, to); an empty `to` means unbounded. Keys and live bytes
   * are identical on all members at the same applied index. History bytes shrink as physical
   * compaction reaches each key.
   */
  sizeOf(from: string, to: string): StoredSize {
    return this.state.index.sizeOf(from, to);
  }

  /**
   * Up to a few hundred indexed keys from `from` on, in order, including deleted ones. Empty after
   * the last key.
   */
  keysFrom(from: string): readonly string[] {
    return this.state.index.keysFrom(from);
  }

  /**
   * Reads a range; see keyRange for `rangeEnd`.
   * @throws EtcdError Compacted, FutureRev
   */
  range(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
    options: RangeOptions = {},
  ): RangeResult {
    return readRange(this.state, this.state.revision, key, rangeEnd, options);
  }

  /**
   * Opens a range to be read in steps.
   * @throws EtcdError Compacted, FutureRev
   */
  openRange(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
    options: CursorOptions = {},
  ): RangeCursor {
    return new RangeCursor(() => this.state, this.revision, keyRange(key, rangeEnd), options);
  }

  /**
   * Counts keys at a revision (0 for the latest) without reading them.
   * @throws EtcdError Compacted, FutureRev
   */
  count(key: Uint8Array, rangeEnd: Uint8Array | undefined, revision = 0): number {
    return this.range(key, rangeEnd, { revision, countOnly: true, isPart: true }).count;
  }

  /** See read.ts. */
  eachSize(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
    options: RangeOptions,
    visit: (key: string, storedBytes: number) => void,
  ): void {
    eachSize(this.state, keyRange(key, rangeEnd), options, visit);
  }

  /** See KeyIndex. */
  nextPiece(key: Uint8Array, rangeEnd: Uint8Array | undefined): Uint8Array | undefined {
    return this.state.nextPiece(key, rangeEnd);
  }

  /** A cheap estimate of the number of keys in a range. */
  roughCount(key: Uint8Array, rangeEnd: Uint8Array | undefined): number {
    const { from, to } = keyRange(key, rangeEnd);
    return to === undefined ? 1 : this.state.index.roughCount(from, to);
  }

  /** The total length of the keys in a range. It visits each. */
  keyBytesIn(key: Uint8Array, rangeEnd: Uint8Array): number {
    const { from, to = `${from}\0` } = keyRange(key, rangeEnd);
    let bytes = 0;
    this.state.index.visit(from, to, this.revision, (name) => {
      bytes += name.length;
      return true;
    });
    return bytes;
  }

  /**
   * The encoded KeyValue of a latin1 key at a revision, valid until the next write. Undefined if
   * the key did not exist or the revision is compacted.
   */
  encodedAt(key: string, revision: number, finder?: Finder): Uint8Array | undefined {
    if (revision < Math.max(this.state.compactRevision, 1)) return undefined;
    const { index } = this.state;
    const record = finder === undefined ? index.at(key, revision) : index.atNear(key, revision);
    return record === NO_RECORD ? undefined : this.state.encodedOf(record, finder);
  }

  /**
   * A faster `encodedAt` for many keys that were written together. It is valid until the next write
   * or event-loop iteration.
   */
  nearbyReader(): Pick<MvccStore, 'encodedAt'> {
    const finder = this.state.keys.finder();
    return { encodedAt: (key, revision) => this.encodedAt(key, revision, finder) };
  }

  /**
   * Only one write transaction may be open. It may span several event-loop iterations, and readers
   * see the previous revision until it ends.
   */
  beginWrite(): WriteTxn {
    assert(!this.writing, 'one write transaction at a time');
    this.writing = true;
    return new WriteTxn(this.writeContext);
  }

  /** Reads the events of revisions [lo, hi) from the backend, within the limits. */
  eventsBetween(lo: number, hi: number, limits: EventLimits = {}): EventSlice {
    return eventsBetween(this.state, lo, hi, limits);
  }

  /**
   * Makes older revisions unreadable immediately. The promise resolves once they are physically
   * removed.
   * @throws EtcdError Compacted or FutureRev, synchronously
   */
  compact(revision: number): Promise<void> {
    const { state } = this;
    if (revision <= state.compactRevision) throw new EtcdError('Compacted');
    if (revision > state.revision) throw new EtcdError('FutureRev');
    const storeHash = state.scheduledCompaction === state.finishedCompaction;
    const previous = state.compactRevision;
    state.compactRevision = revision;
    state.scheduledCompaction = revision;
    if (this.options.defersCompaction === true) return Promise.resolve();
    const job = { state, revision, previous, storeHash };
    return this.checkpointer.afterRewrite(() => this.compactor.schedule(job));
  }

  /** See revision-marker.ts. Only for a store that has no clients. */
  raiseRevision(revision: number): void {
    addMarker(this.state, revision);
    // The compactor logs a failure.
    this.compact(revision).catch(() => undefined);
  }

  /** Whether compacted revisions are still stored. */
  get hasUnfinishedCompaction(): boolean {
    return this.state.scheduledCompaction !== this.state.finishedCompaction;
  }

  /** Removes the revisions that deferred compactions have left. */
  runDeferredCompaction(): Promise<void> {
    const { state } = this;
    const previous = state.finishedCompaction ?? -1;
    const revision = state.compactRevision;
    return this.compactor.schedule({ state, revision, previous, storeHash: false });
  }

  /** Resolves when all compactions have ended, including one resumed at startup. */
  get compactionEnd(): Promise<void> {
    return this.checkpointer.idle().then(() => this.compactor.idle());
  }

  /**
   * HashKV up to a revision (0 for the latest). Hashes of recent compactions are served from
   * memory. Rejects with EtcdError Compacted, FutureRev or Stopped.
   */
  async hashKv(revision: number): Promise<HashKvResult> {
    const { state } = this;
    const currentRevision = state.revision;
    const stored = this.compactor.hashes.find((hash) => hash.revision === revision);
    if (stored !== undefined) return { ...stored, currentRevision };
    if (revision > 0) revisionToRead(state, currentRevision, { revision, isPart: true });
    const { compactRevision } = state;
    const { clock } = this.options;
    const beganMs = clock.monotonicMs();
    const upTo = revision === 0 ? currentRevision : revision;
    const hash = await this.withoutCompaction(hashInSteps(state, compactRevision, upTo));
    this.times.hashByRevisionSeconds.observe((clock.monotonicMs() - beganMs) / 1000);
    return { ...hash, currentRevision };
  }

  /**
   * A revision of this store that a later copy of the database contradicts or has not reached.
   * Rejects with EtcdError Stopped.
   */
  revisionContradictedBy(copy: DatabaseCopy): Promise<number | undefined> {
    return this.withoutCompaction(contradictedRevision(this.state, copy));
  }

  /** Runs steps that read the current state, and pauses compaction meanwhile. */
  private withoutCompaction<T>(steps: Steps<T>): Promise<T> {
    const { state } = this;
    return this.exclusive.run(async () => {
      while (!this.closed && this.state === state) {
        const step = steps.next();
        if (step.done === true) return step.value;
        await this.options.clock.yieldNow();
      }
      throw new EtcdError('Stopped');
    });
  }

  /**
   * Whether a record of the `key` bucket is readable after a compaction at `revision`, which must
   * not be below `compactRevision`. It does not depend on the progress of physical compaction.
   */
  outlives(revision: number, key: Uint8Array, value: Uint8Array): boolean {
    const main = mainOf(key);
    if (main > revision) return true;
    if (isTombstone(key)) return false;
    return this.state.index.keeps(keyOfEncoded(value), revision, main, subOf(key));
  }

  /** The hashes of the last ten compactions, sorted by revision. */
  hashes(): KeyValueHash[] {
    return [...this.compactor.hashes];
  }

  /** Hashes all buckets, excluding keys that may differ between consistent members. */
  async hash(): Promise<number> {
    const { clock } = this.options;
    const beganMs = clock.monotonicMs();
    const hash = await this.state.backend.hash();
    this.times.hashSeconds.observe((clock.monotonicMs() - beganMs) / 1000);
    return hash;
  }

  /**
   * Aborts compaction before the state is replaced. Resolves when it no longer accesses the
   * backend.
   */
  async stopCompaction(): Promise<void> {
    this.compactor.stop(this.state, 'swap');
    await this.checkpointer.stop();
    await this.compactor.idle();
  }

  /**
   * Replaces the state with the content of `backend`. Reads see the old state until it resolves,
   * and there must be no writes. The lease table must already be recovered from the new backend.
   */
  async restore(backend: KeyValueBackend): Promise<void> {
    assert(!this.writing, 'no write transaction is open while a snapshot is restored');
    const old = this.state;
    const state = await restoreState(backend, this.options);
    assert(this.state === old && !this.writing, 'nothing writes while a snapshot is restored');
    this.compactor.stop(old, 'swap');
    void this.checkpointer.stop();
    this.state = state;
    this.writeContext = this.newWriteContext();
    this.checkpointer = this.newCheckpointer();
    this.resumeCompaction();
    this.checkpointer.rewriteIfDue();
    this.onRestored.emit();
  }

  /**
   * Aborts compactions and hashes, and resolves when they no longer access the backend. Does not
   * close the backend.
   */
  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.compactor.stop(this.state, 'close');
    await this.checkpointer.stop();
    await this.compactor.idle();
    await this.exclusive.run(() => undefined);
  }

  private newCheckpointer(): Checkpointer {
    return new Checkpointer(this.state, this.options, () => this.compactor.idle());
  }

  private newWriteContext(): WriteContext {
    const { state } = this;
    const { leaseTable } = this.options;
    return {
      state,
      leaseTable,
      paused: ({ changes }) => this.onChanges.emit(state.revision + 1, changes, true),
      ended: (txn) => this.endWrite(txn),
    };
  }

  private endWrite(txn: WriteTxn): void {
    assert(txn.revision === this.state.revision, 'only the open transaction advances the revision');
    this.writing = false;
    if (txn.changeCount === 0) return;
    const revision = ++this.state.revision;
    this.onChanges.emit(revision, txn.changes, false);
  }

  private resumeCompaction(): void {
    const scheduled = this.state.scheduledCompaction;
    if (scheduled === undefined || scheduled <= this.state.compactRevision) return;
    void this.compact(scheduled).catch(() => undefined);
    this.options.logger.info('continuing an interrupted compaction', {
      'scheduled-compact-revision': scheduled,
    });
  }
}
