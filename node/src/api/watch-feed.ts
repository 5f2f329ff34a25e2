// An in-process watch on one range, used by the lock and election services.
import { EtcdError } from '../base/index.ts';
import type { SharedEvent, WatchHub, WatchSink, WatchStream, Watcher } from '../watch/index.ts';

/** Keys are latin1. Without `end`, only `key` is watched. */
interface FeedOptions {
  readonly key: string;
  readonly end?: string;
  readonly noPut?: boolean;
}

const MAX_QUEUED = 16;

/** Starts watching on construction. The caller must `close` it. */
export class WatchFeed implements WatchSink {
  private readonly stream: WatchStream;
  private readonly queue: (readonly SharedEvent[])[] = [];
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
    this.onBatch?.();
    return this.queue.length < MAX_QUEUED;
  }

  sendToAll(
    watchers: readonly Watcher[],
    revision: number,
    events: readonly SharedEvent[],
  ): boolean {
    for (const watcher of watchers) this.sendEvents(watcher, revision, events);
    return this.queue.length < MAX_QUEUED;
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
    while (!this.isClosed && this.queue.length >= MAX_QUEUED) {
      await new Promise<void>((resolve) => {
        this.onDrain = resolve;
      });
    }
  }
}
