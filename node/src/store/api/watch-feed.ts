// An in-process watch on one range, used by the lock and election services.
import { EtcdError } from '../../foundation/base/index.ts';
import type { SharedEvent, WatchHub, WatchSink, WatchStream, Watcher } from '../watch/index.ts';

/** Keys are latin1. Without `end`, only `key` is watched. */
interface FeedOptions {
  readonly key: string;
  readonly end?: string;
  readonly noPut?: boolean;
}

/** The queue is not charged to anyone. Beyond these limits, events stay in the store. */
const MAX_QUEUED = 16;
const MAX_QUEUED_BYTES = 16 * 1024;

/** Starts watching on construction. The caller must `close` it. */
export class WatchFeed implements WatchSink {
  private readonly stream: WatchStream;
  private readonly queue: (readonly SharedEvent[])[] = [];
  private queuedBytes = 0;
  private compacted = false;
  isClosed = false;
  private onBatch: (() => void) | undefined = undefined;
  private onDrain: (() => void) | undefined = undefined;

  constructor(hub: WatchHub, { key, end, noPut = false }: FeedOptions, afterRevision: number) {
    this.stream = hub.openStream(this);
    this.stream.watch({
      key,
      end,
      startRevision: afterRevision + 1,
      prevKv: false,
      noPut,
      noDelete: false,
      progressNotify: false,
      fragment: false,
    });
  }

  /**
   * Returns the next events, or undefined once the feed is closed.
   * @throws EtcdError Compacted
   */
  async next(): Promise<readonly SharedEvent[] | undefined> {
    for (;;) {
      const batch = this.queue.shift();
      if (batch !== undefined) {
        this.queuedBytes -= payloadOf(batch);
        this.onDrain?.();
        return batch;
      }
      if (this.compacted) throw new EtcdError('Compacted');
      if (this.isClosed) return undefined;
      await new Promise<void>((resolve) => {
        this.onBatch = resolve;
      });
    }
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.stream.close();
    this.onBatch?.();
    this.onDrain?.();
  }

  sendEvents(_watcher: Watcher, _revision: number, events: readonly SharedEvent[]): boolean {
    this.queue.push(events);
    this.queuedBytes += payloadOf(events);
    this.onBatch?.();
    return !this.isFull;
  }

  sendToAll(
    watchers: readonly Watcher[],
    revision: number,
    events: readonly SharedEvent[],
  ): boolean {
    for (const watcher of watchers) this.sendEvents(watcher, revision, events);
    return !this.isFull;
  }

  sendProgress(): boolean {
    return true;
  }

  sendCompacted(): boolean {
    this.compacted = true;
    this.onBatch?.();
    return true;
  }

  async drained(): Promise<void> {
    while (!this.isClosed && this.isFull) {
      await new Promise<void>((resolve) => {
        this.onDrain = resolve;
      });
    }
  }

  private get isFull(): boolean {
    return this.queue.length >= MAX_QUEUED || this.queuedBytes >= MAX_QUEUED_BYTES;
  }
}

const payloadOf = (events: readonly SharedEvent[]): number =>
  events.reduce((sum, { payloadBytes }) => sum + payloadBytes, 0);
