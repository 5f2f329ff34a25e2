// Delivers the store's events to watchers. Each watcher receives every event in its range from its
// start revision onward, in order and exactly once, with the events of one revision together.
//
// A watcher that is up to date is synced, and receives new events at the end of each write
// transaction. One that starts in the past is behind, and reads from the backend in slices
// (catch-up.ts). When a sink is full, its watchers are parked: only their next revision is kept, so
// a slow client costs no memory. Once the sink drains, they are behind and catch up.
import { resourceShares } from '../../foundation/base/resource-shares.ts';
import { SharedBudget } from '../../foundation/base/shared-budget.ts';
import { Listeners } from '../../foundation/base/listeners.ts';
import { assert, present } from '../../foundation/base/assert.ts';
import { empty } from '../../foundation/base/lists.ts';
import type { Event } from '../../foundation/wire/gen/kv.ts';
import { BatchMemory } from './batch-memory.ts';
import { CatchUp, type CatchUpOptions, type WatcherGroups } from './catch-up.ts';
import { groupInRuns, preEncode } from './event-run.ts';
import { SharedEvent } from './shared-event.ts';
import type { WatchableStore } from './store.ts';
import { WatchStream } from './stream.ts';
import {
  heldBytesOf,
  wantsPrevious,
  type WatchOptions,
  type WatchSink,
  type Watcher,
  type WatcherStream,
} from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

export interface WatchHubOptions extends CatchUpOptions {
  /** Memory limit for all watchers. See `resourceShares`. */
  readonly maxHeldBytes?: number;
  /** Memory limit for one stream's watchers. Defaults to 64 MiB, about 100,000 watchers. */
  readonly maxStreamHeldBytes?: number;
}

const MAX_STREAM_HELD_BYTES = 64 * 1024 * 1024;
/**
 * When one event goes to many watchers of a stream, backpressure is checked after about this many
 * bytes.
 */
const MAX_BLOCK_BYTES = 64 * 1024;

export class WatchHub implements WatcherGroups {
  sentEvents = 0;
  /** Called for each watcher that ends. */
  readonly onLeave = new Listeners<Watcher>();
  private readonly store: WatchableStore;
  private readonly streams = new Set<WatchStream>();
  private readonly synced: WatcherIndex;
  private readonly behind: CatchUp;
  private readonly memory: BatchMemory;
  /**
   * Scratch arrays reused for each event: the candidate watcher lists, and the streams and
   * watchers with a match.
   */
  private readonly lists: Watcher[][] = [];
  private readonly touched: WatcherStream[] = [];
  private readonly receivers: Watcher[] = [];
  readonly budget: SharedBudget;
  private readonly maxStreamHeldBytes: number;
  /**
   * For a transaction that spans several event-loop iterations: the matching watchers, and those
   * added while it ran.
   */
  private isGathering = false;
  private gathered: Watcher[] = [];
  private late: Watcher[] = [];
  private seenRevision: number;

  constructor(store: WatchableStore, options: WatchHubOptions) {
    this.store = store;
    this.synced = new WatcherIndex(options.clock);
    this.behind = new CatchUp(store, this, options);
    this.memory = new BatchMemory(options.logger, options.fitsInMemory);
    this.budget = new SharedBudget(options.maxHeldBytes ?? resourceShares().watcherBytes);
    this.maxStreamHeldBytes = options.maxStreamHeldBytes ?? MAX_STREAM_HELD_BYTES;
    this.seenRevision = store.revision;
    store.onChanges.add((revision, events, hasMore) => this.notify(revision, events, hasMore));
    store.onRestored.add(() => this.restored());
  }

  /** The latest revision that synced watchers have seen, which is the store's revision. */
  get revision(): number {
    return this.seenRevision;
  }

  /** The memory of the watchers, and of the events that are being collected for them. */
  get heldBytes(): number {
    return this.budget.used + this.batchBytes;
  }

  get batchBytes(): number {
    return this.memory.heldBytes + this.behind.heldBytes;
  }

  get streamCount(): number {
    return this.streams.size;
  }

  get watcherCount(): number {
    let count = 0;
    for (const stream of this.streams) count += stream.watchers.size;
    return count;
  }

  get pendingEvents(): number {
    let count = 0;
    for (const stream of this.streams) if (stream.blocked) count += stream.blockingEvents;
    return count;
  }

  *watchers(): Iterable<Watcher> {
    for (const stream of this.streams) yield* stream.watchers.values();
  }

  /** Number of watchers that are not synced. */
  get slowWatcherCount(): number {
    return this.watcherCount - this.synced.size;
  }

  openStream(sink: WatchSink): WatchStream {
    const stream = new WatchStream(this, sink);
    this.streams.add(stream);
    return stream;
  }

  /** Whether the limits allow one more watcher. Called by WatchStream. */
  canAdmit(stream: WatchStream, options: WatchOptions): boolean {
    const bytes = heldBytesOf(options);
    if (stream.heldBytes + bytes > this.maxStreamHeldBytes) return false;
    return this.budget.admits(stream.holder, bytes);
  }

  /** Adds a new watcher. Called by WatchStream. */
  enter(watcher: Watcher): void {
    this.budget.add(watcher.stream.holder, watcher.heldBytes);
    watcher.stream.heldBytes += watcher.heldBytes;
    const { startRevision } = watcher.options;
    watcher.minRevision = startRevision > 0 ? startRevision : this.seenRevision + 1;
    watcher.resumeRevision = startRevision > 0 ? startRevision : this.seenRevision;
    this.place(watcher);
  }

  /** Adds an ungrouped watcher to the behind or synced group, depending on its revision. */
  place(watcher: Watcher): void {
    if (watcher.minRevision <= this.seenRevision) {
      this.behind.add(watcher);
      return;
    }
    watcher.state = 'synced';
    this.synced.add(watcher);
    if (this.isGathering) this.late.push(watcher);
  }

  /** Removes a watcher in any state. Called by WatchStream. */
  leave(watcher: Watcher): void {
    this.takeOut(watcher);
    this.onLeave.emit(watcher);
    this.budget.add(watcher.stream.holder, -watcher.heldBytes);
    watcher.stream.heldBytes -= watcher.heldBytes;
    watcher.state = 'ended';
    watcher.batch = undefined;
    watcher.stream.watchers.delete(watcher.id);
    watcher.stream.settle();
  }

  /** Removes a closed stream. Called by WatchStream. */
  forget(stream: WatchStream): void {
    this.streams.delete(stream);
  }

  private takeOut(watcher: Watcher): void {
    if (watcher.state === 'synced') this.synced.remove(watcher);
    else if (watcher.state === 'behind') this.behind.remove(watcher);
  }

  /** A snapshot moved the store ahead, so synced watchers must catch up from the old revision. */
  private restored(): void {
    const next = this.seenRevision + 1;
    this.seenRevision = this.store.revision;
    for (const stream of this.streams) {
      for (const watcher of stream.watchers.values()) {
        if (watcher.state !== 'synced') continue;
        if (watcher.minRevision < next) watcher.minRevision = next;
        this.takeOut(watcher);
        this.place(watcher);
      }
    }
  }

  private notify(revision: number, events: readonly Event[], hasMore: boolean): void {
    // Paired with MvccStore.endWrite.
    assert(revision === this.seenRevision + 1, 'the hub sees every revision, in order');
    if (hasMore || this.isGathering) {
      this.gather(revision, events, hasMore);
      return;
    }
    assert(events.length > 0, 'a revision has a change');
    this.seenRevision = revision;
    if (this.synced.size === 0) return;
    const only = events.length === 1 ? events[0] : undefined;
    if (only !== undefined) this.notifyOne(revision, new SharedEvent(only, this.store));
    else this.notifyMany(revision, events);
  }

  /**
   * Fast path for a transaction that changes one key, as nearly all do. All watchers share one
   * batch, with one send per stream.
   */
  private notifyOne(revision: number, event: SharedEvent): void {
    assert(event.revision === revision, 'an event has the revision of its transaction');
    const { lists, touched } = this;
    this.synced.match(event.key, lists);
    for (const list of lists) {
      for (const watcher of list) {
        if (watcher.minRevision > revision || !watcher.wants(event)) continue;
        const { stream } = watcher;
        if (stream.wanting.push(watcher) === 1) touched.push(stream);
      }
    }
    const batch = [event];
    for (const stream of touched) {
      this.deliverToAll(stream.wanting, revision, batch, event);
      empty(stream.wanting);
    }
    empty(touched);
  }

  private deliverToAll(
    watchers: readonly Watcher[],
    revision: number,
    batch: readonly SharedEvent[],
    event: SharedEvent,
  ): void {
    const most = Math.floor(MAX_BLOCK_BYTES / event.responseBytes(watchers.some(wantsPrevious)));
    let next = 0;
    while (next < watchers.length) {
      const watcher = present(watchers[next], 'next < watchers.length');
      const { stream } = watcher;
      // A send can close this stream or others.
      if (watcher.state !== 'synced') return;
      const end = Math.min(next + most, watchers.length);
      if (stream.recovering || end - next <= 1 || !stream.admits(watcher, batch, end - next)) {
        this.deliver(watcher, revision, batch);
        next++;
        continue;
      }
      const together = next === 0 && end === watchers.length ? watchers : watchers.slice(next, end);
      for (let i = next; i < end; i++) {
        const each = present(watchers[i], 'end <= watchers.length');
        each.minRevision = each.resumeRevision = revision + 1;
        each.quiet = false;
        each.events++;
      }
      this.sentEvents += together.length;
      stream.block(stream.sink.sendToAll(together, revision, batch), together.length);
      next = end;
    }
  }

  private notifyMany(revision: number, events: readonly Event[]): void {
    const touched: Watcher[] = [];
    groupInRuns(this.collect(revision, events, touched), touched);
    this.deliverBatches(revision, touched);
  }

  /**
   * Matches and encodes events while a transaction is still running. They are delivered when it
   * ends.
   */
  private gather(revision: number, events: readonly Event[], hasMore: boolean): void {
    const { gathered, late } = this;
    if (this.synced.size > 0) {
      const wanting = new Set<Watcher>();
      preEncode(this.collect(revision, events, gathered, wanting), wanting);
      this.memory.endStep();
    }
    this.isGathering = hasMore;
    if (hasMore) return;
    this.seenRevision = revision;
    this.gathered = [];
    this.late = [];
    for (const watcher of late) {
      if (watcher.state !== 'synced' || watcher.minRevision > revision) continue;
      // This watcher missed the transaction's first events.
      watcher.batch = undefined;
      this.takeOut(watcher);
      this.place(watcher);
    }
    this.deliverBatches(revision, gathered);
  }

  private collect(
    revision: number,
    events: readonly Event[],
    touched: Watcher[],
    wanting?: Set<Watcher>,
  ): SharedEvent[] {
    const shared = events.map((raw) => new SharedEvent(raw, this.store));
    const { receivers } = this;
    for (const event of shared) {
      this.synced.match(event.key, this.lists);
      for (const list of this.lists) {
        for (const watcher of list) {
          if (watcher.minRevision > revision || !watcher.wants(event)) continue;
          if (watcher.batch === undefined) touched.push(watcher);
          wanting?.add(watcher);
          receivers.push(watcher);
        }
      }
      this.memory.add(event, receivers);
      empty(receivers);
      if (this.memory.isExceeded) this.memory.shed(touched, revision);
    }
    return shared;
  }

  private deliverBatches(revision: number, touched: readonly Watcher[]): void {
    for (const watcher of touched) {
      const batch = watcher.batch;
      watcher.batch = undefined;
      if (batch !== undefined) this.deliver(watcher, revision, batch);
    }
    this.memory.reset();
  }

  private deliver(watcher: Watcher, revision: number, batch: readonly SharedEvent[]): void {
    assert(watcher.minRevision <= revision, 'a watcher receives each revision once');
    const { stream } = watcher;
    if (!stream.recovering && stream.admits(watcher, batch)) {
      watcher.minRevision = watcher.resumeRevision = revision + 1;
      watcher.quiet = false;
      watcher.events += batch.length;
      this.sentEvents += batch.length;
      stream.block(stream.sink.sendEvents(watcher, revision, batch), batch.length);
      return;
    }
    watcher.minRevision = revision;
    this.takeOut(watcher);
    if (stream.blocked) watcher.state = 'parked';
    else this.place(watcher);
  }
}
