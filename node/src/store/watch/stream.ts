// A group of watchers that share one sink, such as those of one Watch call.
import { assert } from '../../foundation/base/assert.ts';
import { EtcdError } from '../../foundation/base/errors.ts';
import type { WatchId } from '../../foundation/base/ids.ts';
import { holderOf, type Holder } from '../../foundation/base/shared-budget.ts';
import type { SharedEvent } from './shared-event.ts';
import { Watcher, type WatcherStream, type WatchOptions, type WatchSink } from './watcher.ts';

/**
 * How many watchers canceled by compaction are remembered until the client acknowledges with a
 * cancel request.
 */
const MAX_COMPACTED = 1000;

/** The watch ID of a response that is not for a specific watcher. */
export const INVALID_WATCH_ID: WatchId = -1n;

/** A watch request was rejected. `message` is etcd's text. */
export class WatchRejectedError extends Error {
  override readonly name = 'WatchRejectedError';
}

/** The part of the hub that a stream needs. */
interface StreamHub {
  readonly revision: number;
  canAdmit(stream: WatchStream, options: WatchOptions): boolean;
  enter(watcher: Watcher): void;
  place(watcher: Watcher): void;
  leave(watcher: Watcher): void;
  forget(stream: WatchStream): void;
}

export class WatchStream implements WatcherStream {
  readonly sink: WatchSink;
  readonly watchers = new Map<WatchId, Watcher>();
  /** The sink is full, so nothing is sent until it drains. */
  blocked = false;
  /** Number of events in the send that last blocked the stream. */
  blockingEvents = 0;
  /**
   * Previously parked watchers are catching up. Until they finish, new events queue behind the old
   * ones.
   */
  recovering = false;
  /** Number of watchers in state `behind`. */
  behindCount = 0;
  /** Scratch list of the watchers that match the event being delivered. */
  readonly wanting: Watcher[] = [];
  /** The memory that the hub has charged for this stream's watchers. */
  heldBytes = 0;
  readonly holder: Holder;

  private readonly hub: StreamHub;
  private readonly compacted = new Set<WatchId>();
  private nextId: WatchId = 0n;
  private closed = false;

  constructor(hub: StreamHub, sink: WatchSink) {
    this.hub = hub;
    this.sink = sink;
    this.holder = holderOf(sink.call);
  }

  /**
   * Starts a watcher. A `watchId` of 0 picks a free ID. Nothing is sent synchronously.
   * @throws WatchRejectedError if the range is empty, the ID is in use, or a memory limit is
   * reached
   */
  watch(options: WatchOptions, watchId: WatchId = 0n): Watcher {
    const empty = options.end !== undefined && options.key >= options.end;
    if (this.closed || empty) throw new WatchRejectedError('mvcc: watcher range is empty');
    if (!this.hub.canAdmit(this, options)) {
      throw new WatchRejectedError(new EtcdError('RequestTooManyRequests').message);
    }
    const watcher = new Watcher(this.claimId(watchId), this, options);
    this.watchers.set(watcher.id, watcher);
    this.hub.enter(watcher);
    return watcher;
  }

  /**
   * Cancels a watcher. Returns false if the ID is unknown. A watcher that was canceled by
   * compaction can be canceled once more.
   */
  cancel(watchId: WatchId): boolean {
    const watcher = this.watchers.get(watchId);
    if (watcher === undefined) return this.compacted.delete(watchId);
    this.hub.leave(watcher);
    return true;
  }

  /** Cancels a watcher whose next revision is compacted. */
  endCompacted(watcher: Watcher, compactRevision: number): void {
    this.hub.leave(watcher);
    this.compacted.add(watcher.id);
    if (this.compacted.size > MAX_COMPACTED) {
      for (const oldest of this.compacted) {
        this.compacted.delete(oldest);
        break;
      }
    }
    this.block(this.sink.sendCompacted(watcher.id, compactRevision));
  }

  /** Sends a progress notification if the watcher is synced. */
  reportProgress(watcher: Watcher): void {
    const { revision } = this.hub;
    if (this.blocked || !isCurrent(watcher, revision)) return;
    watcher.resumeRevision = revision + 1;
    this.block(this.sink.sendProgress(watcher.id, revision));
  }

  /**
   * Returns whether the client could resume every watcher on another stream. An idle watcher cannot
   * resume after a compaction, unless it accepts a progress notification, which this sends.
   */
  prepareResume(compactRevision: number): boolean {
    for (const watcher of this.watchers.values()) {
      if (watcher.resumeRevision < compactRevision && watcher.options.progressNotify)
        this.reportProgress(watcher);
      if (watcher.resumeRevision < compactRevision) return false;
    }
    return true;
  }

  /** Sends one progress notification for the whole stream if all of its watchers are synced. */
  requestProgress(): void {
    const { revision } = this.hub;
    if (this.blocked || this.watchers.size === 0) return;
    for (const watcher of this.watchers.values()) if (!isCurrent(watcher, revision)) return;
    assert(this.behindCount === 0, 'progress is reported only if no watcher is behind');
    this.block(this.sink.sendProgress(INVALID_WATCH_ID, revision));
  }

  /** Cancels all watchers without sending anything. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    for (const watcher of this.watchers.values()) this.hub.leave(watcher);
    this.hub.forget(this);
  }

  /** Whether the events can be sent now. If not, the stream is blocked. */
  admits(watcher: Watcher, events: readonly SharedEvent[], copies = 1): boolean {
    if (!this.blocked)
      this.block(this.sink.admits?.(watcher, events, copies) !== false, events.length * copies);
    return !this.blocked;
  }

  /** Takes the result of a send, and blocks the stream until the sink drains if it is full. */
  block(isWritable: boolean, events = 0): void {
    if (isWritable || this.blocked || this.closed) return;
    this.blocked = true;
    this.blockingEvents = events;
    void this.sink.drained().then(() => {
      this.blocked = false;
      if (!this.closed) this.unpark();
    });
  }

  /** Ends recovery once no watcher is behind. */
  settle(): void {
    if (this.behindCount === 0) this.recovering = false;
  }

  /** Lets parked watchers catch up, oldest revision first. */
  private unpark(): void {
    const parked = [...this.watchers.values()].filter((watcher) => watcher.state === 'parked');
    parked.sort((a, b) => a.minRevision - b.minRevision);
    for (const watcher of parked) this.hub.place(watcher);
    this.recovering = parked.length > 0;
  }

  private isTaken(watchId: WatchId): boolean {
    return this.watchers.has(watchId) || this.compacted.has(watchId);
  }

  private claimId(watchId: WatchId): WatchId {
    if (watchId !== 0n) {
      if (!this.isTaken(watchId)) return watchId;
      throw new WatchRejectedError('mvcc: duplicate watch ID provided on the WatchStream');
    }
    while (this.isTaken(this.nextId)) this.nextId++;
    return this.nextId++;
  }
}

/**
 * A watcher with a future start revision gets no progress notification before it (etcd issue
 * 15271).
 */
function isCurrent(watcher: Watcher, revision: number): boolean {
  return watcher.state === 'synced' && revision >= watcher.options.startRevision;
}
