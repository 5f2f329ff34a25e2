// Serves watchers that are behind. Each step reads one batch starting at the first watcher's
// revision, serves every watcher whose revision is in that batch, and moves them to the back of the
// queue. Every watcher therefore makes progress, and watchers at the same revision stay together.
// Every other step starts at the oldest revision instead, so that watchers which came later join
// those ahead of them, and the history is not read once for each group. A very large revision
// takes several steps and is delivered after the last one.
import { assert } from '../../foundation/base/assert.ts';
import { DataLossError } from '../../foundation/base/errors.ts';
import { empty } from '../../foundation/base/lists.ts';
import type { Logger } from '../../foundation/base/logger.ts';
import type { Clock } from '../../foundation/base/world.ts';
import { BatchMemory, type FitsInMemory } from './batch-memory.ts';
import { groupInRuns, preEncode } from './event-run.ts';
import { SharedEvent } from './shared-event.ts';
import type { EventLimits, WatchableStore } from './store.ts';
import type { Watcher } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

/** The same as etcd's watchBatchMaxRevs, and well below the 4 MiB message limit of some clients. */
const MAX_EVENTS = 1000;
/** Applies to the events of a step, and again to their previous values. */
const MAX_BYTES = 1024 * 1024;
const SLICE_MS = 5;

/** The part of the hub that catching up needs. */
export interface WatcherGroups {
  /** All events up to this revision have been delivered to the synced watchers. */
  readonly revision: number;
  /** Total events sent, counted once per receiving watcher. */
  sentEvents: number;
  /** Adds an ungrouped watcher to the behind or synced group, depending on its revision. */
  place(watcher: Watcher): void;
}

/** A read that stopped in the middle of a revision. */
interface Unfinished {
  /** The revision at which the read started. */
  readonly lo: number;
  readonly revision: number;
  readonly sub: number;
}

export interface CatchUpOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly maxEvents?: number;
  readonly maxBytes?: number;
  /** Defaults to no memory limit. */
  readonly fitsInMemory?: FitsInMemory;
}

export class CatchUp {
  private readonly store: WatchableStore;
  private readonly groups: WatcherGroups;
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly limits: Omit<EventLimits, 'fromSub'> & { readonly maxBytes: number };
  /** The order in which watchers are served. The index finds them by key. */
  private readonly queue = new Set<Watcher>();
  private readonly index: WatcherIndex;
  private readonly memory: BatchMemory;
  private readonly lists: Watcher[][] = [];
  private readonly receivers: Watcher[] = [];
  private unfinished: Unfinished | undefined;
  /** The revision of the first event in the batches. */
  private firstRevision = Infinity;
  /** Watchers added in the middle of a revision, which have missed its first events. */
  private readonly late = new Set<Watcher>();
  private running = false;
  private isOldestNext = false;
  /** What a full sink rejects is read again, so reads shrink while that happens. */
  private readBytes: number;
  private wasTooMuch = false;

  constructor(store: WatchableStore, groups: WatcherGroups, options: CatchUpOptions) {
    this.store = store;
    this.groups = groups;
    this.clock = options.clock;
    this.index = new WatcherIndex(options.clock);
    this.logger = options.logger;
    this.memory = new BatchMemory(options.logger, options.fitsInMemory);
    this.limits = {
      maxEvents: options.maxEvents ?? MAX_EVENTS,
      maxBytes: options.maxBytes ?? MAX_BYTES,
      wants: (key) => this.index.has(key),
    };
    this.readBytes = this.limits.maxBytes;
  }

  get heldBytes(): number {
    return this.memory.heldBytes;
  }

  add(watcher: Watcher): void {
    watcher.state = 'behind';
    watcher.stream.behindCount++;
    if (this.unfinished === undefined) this.enqueue(watcher);
    else this.late.add(watcher);
    if (!this.running) {
      this.running = true;
      void this.run();
    }
  }

  remove(watcher: Watcher): void {
    if (!this.late.delete(watcher)) {
      this.queue.delete(watcher);
      this.index.remove(watcher);
    }
    assert(watcher.stream.behindCount > 0, 'a stream counts its watchers that are behind');
    watcher.stream.behindCount--;
  }

  private enqueue(watcher: Watcher): void {
    this.queue.add(watcher);
    this.index.add(watcher);
  }

  private get isIdle(): boolean {
    return this.queue.size === 0 && this.late.size === 0;
  }

  private async run(): Promise<void> {
    await this.clock.yieldNow();
    while (!this.isIdle) {
      const endMs = this.clock.monotonicMs() + SLICE_MS;
      do this.step();
      while (!this.isIdle && this.clock.monotonicMs() < endMs);
      if (!this.isIdle) await this.clock.yieldNow();
    }
    this.running = false;
  }

  private step(): void {
    if (this.unfinished !== undefined) {
      this.read(this.unfinished);
      return;
    }
    const first = this.firstReady();
    if (first === undefined) return;
    const front = this.isOldestNext ? this.oldestReady(first) : first;
    this.isOldestNext = !this.isOldestNext;
    const lo = front.minRevision;
    if (this.isCompacted(lo)) this.endCompacted(front);
    else this.read({ lo, revision: lo, sub: 0 });
  }

  private read({ lo, revision, sub }: Unfinished): void {
    if (this.queue.size === 0 || this.isCompacted(lo)) {
      this.abandonRead();
      return;
    }
    assert(revision >= this.store.compactRevision, 'compacted history is not read');
    const limits = { ...this.limits, maxBytes: this.readBytes, fromSub: sub };
    const slice = this.eventsFrom(revision, limits, lo);
    if (slice === undefined) return;
    const { nextRevision, nextSub } = slice;
    const events = slice.events.map((raw) => new SharedEvent(raw, this.store));
    const wanting = new Set<Watcher>();
    const { memory } = this;
    // Only the first revision may be large. A later one that is gets a read of its own.
    for (const event of events) {
      this.collect(event, lo, wanting);
      if (event.revision > this.firstRevision) {
        if (memory.previousBytes > this.limits.maxBytes || memory.isExceeded)
          return this.deliver(events, wanting, lo, event.revision);
      } else if (memory.isExceeded) memory.shed(this.queue, event.revision);
    }
    if (nextSub === 0 || nextRevision > this.firstRevision)
      return this.deliver(events, wanting, lo, nextRevision);
    preEncode(events, wanting);
    memory.endStep();
    this.unfinished = { lo, revision: nextRevision, sub: nextSub };
  }

  /** Sends what was collected for the revisions [lo, nextRevision), and drops the rest. */
  private deliver(
    events: readonly SharedEvent[],
    wanting: ReadonlySet<Watcher>,
    lo: number,
    nextRevision: number,
  ): void {
    this.unfinished = undefined;
    const isSent = ({ revision }: SharedEvent): boolean => revision < nextRevision;
    const sent = events.slice(0, events.findLastIndex(isSent) + 1);
    for (const watcher of wanting) {
      const { batch = [] } = watcher;
      batch.length = batch.findLastIndex(isSent) + 1;
      if (batch.length === 0) watcher.batch = undefined;
    }
    groupInRuns(sent, wanting);
    for (const watcher of [...this.queue]) {
      const { minRevision } = watcher;
      if (minRevision >= lo && minRevision < nextRevision) this.advance(watcher, nextRevision);
    }
    const { maxBytes } = this.limits;
    const wantedBytes = this.wasTooMuch ? this.readBytes / 4 : 2 * this.readBytes;
    this.readBytes = Math.min(Math.max(wantedBytes, maxBytes / 16), maxBytes);
    this.wasTooMuch = false;
    this.admitLate();
  }

  /**
   * If a page is damaged, the watchers at revision `lo` are canceled as if it were compacted, so
   * their clients read the current state instead.
   */
  private eventsFrom(
    revision: number,
    limits: EventLimits,
    lo: number,
  ): ReturnType<WatchableStore['eventsBetween']> | undefined {
    try {
      return this.store.eventsBetween(revision, this.groups.revision + 1, limits);
    } catch (error) {
      if (!(error instanceof DataLossError)) throw error;
      for (const watcher of [...this.queue]) {
        if (watcher.minRevision === lo && watcher.state === 'behind')
          watcher.stream.endCompacted(watcher, this.groups.revision + 1);
      }
      this.abandonRead();
      return undefined;
    }
  }

  private isCompacted(revision: number): boolean {
    return revision < this.store.compactRevision;
  }

  /**
   * Abandons the current read, because its revision was compacted or no watcher needs it any more.
   */
  private abandonRead(): void {
    for (const watcher of this.queue) watcher.batch = undefined;
    this.admitLate();
  }

  private admitLate(): void {
    this.memory.reset();
    this.firstRevision = Infinity;
    this.unfinished = undefined;
    for (const watcher of this.late) this.enqueue(watcher);
    this.late.clear();
  }

  private firstReady(): Watcher | undefined {
    for (const watcher of this.queue) {
      if (!watcher.stream.blocked) return watcher;
      this.park(watcher);
    }
    return undefined;
  }

  private oldestReady(first: Watcher): Watcher {
    let oldest = first;
    for (const watcher of this.queue)
      if (watcher.minRevision < oldest.minRevision && !watcher.stream.blocked) oldest = watcher;
    return oldest;
  }

  /** Adds an event to the batch of each matching watcher whose revision is at least `lo`. */
  private collect(event: SharedEvent, lo: number, wanting: Set<Watcher>): void {
    this.index.match(event.key, this.lists);
    const { receivers } = this;
    for (const list of this.lists) {
      for (const watcher of list) {
        const { minRevision } = watcher;
        if (minRevision < lo || minRevision > event.revision || !watcher.wants(event)) continue;
        wanting.add(watcher);
        receivers.push(watcher);
      }
    }
    if (receivers.length > 0) this.firstRevision = Math.min(this.firstRevision, event.revision);
    this.memory.add(event, receivers);
    empty(receivers);
  }

  private advance(watcher: Watcher, nextRevision: number): void {
    const batch = watcher.batch;
    watcher.batch = undefined;
    if (watcher.state !== 'behind') return;
    const { stream } = watcher;
    if (batch !== undefined && !stream.admits(watcher, batch)) {
      // The revisions before its first event need not be read again.
      watcher.minRevision = batch[0]?.revision ?? watcher.minRevision;
      this.wasTooMuch = true;
      this.park(watcher);
      return;
    }
    assert(
      (batch?.[0]?.revision ?? Infinity) >= watcher.minRevision,
      'a watcher receives no event before its next revision',
    );
    // Re-adding moves the watcher to the back of the queue, or to the synced group.
    this.remove(watcher);
    watcher.minRevision = nextRevision;
    this.groups.place(watcher);
    if (batch !== undefined) {
      watcher.resumeRevision = (batch.at(-1)?.revision ?? 0) + 1;
      watcher.quiet = false;
      watcher.events += batch.length;
      this.groups.sentEvents += batch.length;
      stream.block(stream.sink.sendEvents(watcher, nextRevision - 1, batch), batch.length);
    }
    stream.settle();
  }

  private park(watcher: Watcher): void {
    this.remove(watcher);
    watcher.state = 'parked';
    watcher.stream.settle();
  }

  private endCompacted(watcher: Watcher): void {
    const { minRevision, stream } = watcher;
    const { compactRevision } = this.store;
    this.logger.debug('canceling a watcher because its revision is compacted', {
      minRevision,
      compactRevision,
    });
    stream.endCompacted(watcher, compactRevision);
  }
}
