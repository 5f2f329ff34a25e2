// The calls on this member that wait for a lock or for leadership. Only the deletion of a queue's
// first key can end a wait, so all waiters of a queue share one watch on that key.
import {
  EtcdError,
  bytesFromLatin1,
  latin1FromBytes,
  prefixEnd,
  type CallContext,
} from '../../foundation/base/index.ts';
import { executeRange, type ReadView } from '../apply/index.ts';
import type { WatchHub } from '../watch/index.ts';
import { RangeRequest, SortOrder, SortTarget } from '../../foundation/wire/gen/rpc.ts';
import { WatchFeed } from './watch-feed.ts';

/** Selects the oldest key under a latin1 prefix. */
export const frontOf = (prefix: string): RangeRequest =>
  RangeRequest.create({
    key: bytesFromLatin1(prefix),
    rangeEnd: bytesFromLatin1(prefixEnd(prefix)),
    limit: 1,
    sortOrder: SortOrder.ASCEND,
    sortTarget: SortTarget.CREATE,
  });

interface Line {
  readonly prefix: string;
  /** Each waiter with the create revision of its key. */
  readonly waiters: Map<PromiseWithResolvers<void>, number>;
  feed?: WatchFeed;
}

export class WaitingRoom {
  private readonly store: ReadView;
  private readonly hub: WatchHub;
  private readonly lines = new Map<string, Line>();

  constructor(store: ReadView, hub: WatchHub) {
    this.store = store;
    this.hub = hub;
  }

  /**
   * Resolves once no key under `prefix` is older than `revision`. The local store is enough to
   * decide this: it has applied `revision`, and no older key can be created later.
   * @throws EtcdError Canceled
   */
  async wait(call: CallContext, prefix: string, revision: number): Promise<void> {
    const line: Line = this.lines.get(prefix) ?? { prefix, waiters: new Map() };
    const waiter = Promise.withResolvers<void>();
    this.lines.set(prefix, line);
    line.waiters.set(waiter, revision);
    const release = call.onCancel(() => waiter.reject(new EtcdError('Canceled')));
    this.advance(line);
    try {
      await waiter.promise;
    } finally {
      release();
      line.waiters.delete(waiter);
      if (line.waiters.size === 0) {
        line.feed?.close();
        this.lines.delete(prefix);
      }
    }
  }

  /** Reads the current state and needs no history, so a compaction is only one more wake-up. */
  private advance(line: Line): void {
    line.feed?.close();
    try {
      const { kvs, header } = executeRange(this.store, { ...frontOf(line.prefix), keysOnly: true });
      const [front] = kvs;
      for (const [waiter, revision] of line.waiters)
        if (front === undefined || revision <= front.createRevision) waiter.resolve();
      if (front === undefined) return;
      const key = latin1FromBytes(front.key);
      const feed = new WatchFeed(this.hub, { key, noPut: true }, header?.revision ?? 0);
      const wake = (): void => {
        if (!feed.isClosed) this.advance(line);
      };
      line.feed = feed;
      feed.next().then(wake, wake);
    } catch (error) {
      for (const waiter of line.waiters.keys()) waiter.reject(error);
    }
  }
}
