// A write transaction. Its changes share one main revision and have consecutive sub revisions. The
// index decides a change's revisions and version, and everything else is derived from its record.
import {
  assert,
  EMPTY_BYTES,
  bytesFromLatin1,
  latin1FromBytes,
  NO_LEASE,
} from '../../../foundation/base/index.ts';
import type { LeaseId } from '../../../foundation/base/index.ts';
import { EventType } from '../../../foundation/wire/gen/kv.ts';
import type { Event, KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { NO_RECORD } from './revision-pool.ts';
import { keyRange } from './key-range.ts';
import type { LeaseAttacher } from './key-value-backend.ts';
import { RangeCursor, type CursorOptions, type EncodedSink } from './range-cursor.ts';
import { readRange, revisionToRead } from './read.ts';
import type { RangeOptions, RangeResult } from './read.ts';
import type { StoreState } from './state.ts';

/** What a transaction needs from its store. */
export interface WriteContext {
  readonly state: StoreState;
  readonly leaseTable: LeaseAttacher | undefined;
  /** Called before each pause, with the changes since the previous one. */
  paused(txn: WriteTxn): void;
  /** Called once at the end, even if there were no changes. */
  ended(txn: WriteTxn): void;
}

/** Shared; never modified. */
const NONE: Event[] = [];

export class WriteTxn {
  /** The store's revision when the transaction began; its changes get the next one. */
  readonly revision: number;
  private readonly context: WriteContext;
  private open = true;
  private unreported: Event[] = NONE;
  private reportedCount = 0;

  constructor(context: WriteContext) {
    this.context = context;
    this.revision = context.state.revision;
  }

  /** The changes since the last pause, in order. */
  get changes(): readonly Event[] {
    return this.unreported;
  }

  get changeCount(): number {
    return this.reportedCount + this.unreported.length;
  }

  /** What the transaction's own reads see. */
  get visibleRevision(): number {
    return this.changeCount === 0 ? this.revision : this.revision + 1;
  }

  get firstRevision(): number {
    return this.context.state.compactRevision;
  }

  /**
   * Sees the transaction's own changes.
   * @throws EtcdError Compacted, FutureRev
   */
  range(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
    options: RangeOptions = {},
  ): RangeResult {
    return readRange(this.context.state, this.visibleRevision, key, rangeEnd, options);
  }

  /**
   * Like `range`, in steps. The transaction must not write until they have ended.
   * @throws EtcdError Compacted, FutureRev
   */
  openRange(key: Uint8Array, rangeEnd: Uint8Array | undefined, options: CursorOptions) {
    const { state } = this.context;
    return new RangeCursor(() => state, this.visibleRevision, keyRange(key, rangeEnd), options);
  }

  /**
   * Passes what `range` would return to `sink`, and returns the number of keys.
   * @param isPart see RangeOptions
   */
  readCurrent(key: Uint8Array, rangeEnd: Uint8Array, sink: EncodedSink, isPart: boolean): number {
    const { state } = this.context;
    const { from, to = `${from}\0` } = keyRange(key, rangeEnd);
    const main = revisionToRead(state, this.visibleRevision, { isPart });
    const finder = state.keys.finder();
    let count = 0;
    state.index.visit(from, to, main, (_name, record) => {
      sink.add(state.encodedOf(record, finder), 0);
      count++;
      return true;
    });
    return count;
  }

  /**
   * Stores a key and returns the new revision. The caller must have checked that the lease exists.
   * `key` and `value` are retained and must not be modified.
   */
  put(key: Uint8Array, value: Uint8Array, leaseId: LeaseId): number {
    assert(this.open, 'put requires an open transaction');
    const { index } = this.context.state;
    const name = latin1FromBytes(key);
    const newest = index.newest(name);
    const isNew = newest === NO_RECORD || index.pool.isTombstone(newest);
    const record = index.putSought(name, newest, this.revision + 1, this.changeCount);
    assert(
      !isNew || index.pool.versionOf(record) === 1,
      'a new or recreated key starts at version 1',
    );
    // The lease table retains the key, so it gets the index's copy.
    if (!isNew || leaseId !== NO_LEASE) this.setLease(index.soughtKey, leaseId);
    this.publish(name, record, key, value, leaseId);
    return this.revision + 1;
  }

  /** Returns the number of deleted keys and the resulting revision. */
  deleteRange(
    key: Uint8Array,
    rangeEnd: Uint8Array | undefined,
  ): { deleted: number; revision: number } {
    assert(this.open, 'delete requires an open transaction');
    const names = this.namesIn(key, rangeEnd);
    for (const name of names) assert(this.deleteKey(name), 'only a key that exists is deleted');
    return { deleted: names.length, revision: this.visibleRevision };
  }

  /** Deletes a latin1 key, and returns whether it existed. Fastest for keys in ascending order. */
  deleteKey(name: string): boolean {
    assert(this.open, 'delete requires an open transaction');
    const { index } = this.context.state;
    if (!index.tombstone(name, this.revision + 1, this.changeCount)) return false;
    this.setLease(name, NO_LEASE);
    this.publish(name, index.soughtRecord, bytesFromLatin1(name), EMPTY_BYTES, NO_LEASE);
    return true;
  }

  /** See KeyIndex. */
  nextPiece(key: Uint8Array, rangeEnd: Uint8Array | undefined): Uint8Array | undefined {
    return this.context.state.nextPiece(key, rangeEnd);
  }

  /**
   * Call before yielding to the event loop. The changes stay invisible to readers, but `end` has
   * less work left.
   */
  pause(): void {
    assert(this.open, 'pause requires an open transaction');
    if (this.unreported.length === 0) return;
    this.context.paused(this);
    this.reportedCount += this.unreported.length;
    this.unreported = [];
  }

  /**
   * Publishes the changes as the store's latest revision. Without changes, the revision does not
   * advance.
   */
  end(): void {
    assert(this.open, 'a transaction ends once');
    this.open = false;
    if (this.changeCount > 0) this.context.state.totals.txns++;
    this.context.ended(this);
  }

  /** Passes a new index record on to the bucket, the checkpoint and the watchers. */
  private publish(
    name: string,
    record: number,
    key: Uint8Array,
    value: Uint8Array,
    lease: LeaseId,
  ): void {
    const { state } = this.context;
    const { pool } = state.index;
    const isPut = !pool.isTombstone(record);
    const main = this.revision + 1;
    // A stored tombstone has only its key, but its event also has the revision.
    const kv: KeyValue = {
      key,
      createRevision: isPut ? pool.createdOf(record) : 0,
      modRevision: isPut ? main : 0,
      version: isPut ? pool.versionOf(record) : 0,
      value,
      lease,
    };
    const sub = this.changeCount;
    state.index.recordSize(
      isPut ? state.append(main, sub, kv) : state.appendTombstone(main, sub, kv),
    );
    state.changes?.add(name, pool, record, lease);
    kv.modRevision = main;
    const event = { type: isPut ? EventType.PUT : EventType.DELETE, kv, prevKv: undefined };
    // Most transactions make one change, and push would allocate five times as much.
    if (this.unreported.length === 0) this.unreported = [event];
    else this.unreported.push(event);
  }

  private namesIn(key: Uint8Array, rangeEnd: Uint8Array | undefined): string[] {
    const { index } = this.context.state;
    const { from, to } = keyRange(key, rangeEnd);
    const main = this.revision + 1;
    if (to === undefined) return index.at(from, main) === NO_RECORD ? [] : [from];
    const names: string[] = [];
    index.visit(from, to, main, (name) => {
      names.push(name);
      return true;
    });
    return names;
  }

  private setLease(name: string, id: LeaseId): void {
    const { leaseTable } = this.context;
    assert(
      leaseTable !== undefined || id === NO_LEASE,
      'a store whose keys have leases has a lease table',
    );
    try {
      leaseTable?.attach(id, name);
    } catch (error) {
      // The put is half applied, so this must be fatal instead of a client error.
      assert(false, `the lease of a put exists: ${String(error)}`);
    }
  }
}
