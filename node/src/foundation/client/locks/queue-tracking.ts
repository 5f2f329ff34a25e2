// Follows the keys of a lock's or an election's queue with watches.
import { WatchCompactedError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import type { RangeOptions } from '../requests.ts';
import type { KeyValue } from '../results.ts';
import type { QueueStore } from './queue-store.ts';

/**
 * A live query for one key of a queue. Yields the selected key, or undefined if there is none, and
 * again whenever the result may have changed. Returns when the watch is canceled.
 * @param noPut ignores new keys and values
 */
export async function* track(
  store: QueueStore,
  prefix: string,
  query: RangeOptions & CallOptions,
  noPut = false,
): AsyncGenerator<KeyValue | undefined, void, void> {
  const { signal } = query;
  select: for (;;) {
    const { kvs, revision } = await store.range(prefix, { ...query, prefix: true, limit: 1 });
    const [selected] = kvs;
    yield selected;
    const watch = store.watch(selected?.key ?? prefix, {
      prefix: selected === undefined,
      startRevision: revision + 1,
      noPut,
      ...(signal ? { signal } : {}),
    });
    try {
      for await (const { events } of watch) {
        for (const { type, kv } of events) {
          if (selected === undefined || type === 'delete') continue select;
          yield kv;
        }
      }
      return;
    } catch (error) {
      // A watch that resumes after a long outage may find its revision compacted.
      if (!(error instanceof WatchCompactedError)) throw error;
    }
  }
}

/**
 * Resolves when no key of the queue is older than `createRevision`. Tracking the front instead
 * would make every waiter read the queue at each release.
 */
export async function waitForTurn(
  store: QueueStore,
  prefix: string,
  createRevision: number,
  signal: AbortSignal,
): Promise<void> {
  const sort = { by: 'create', order: 'descend' } as const;
  const query = { sort, maxCreateRevision: createRevision - 1, signal };
  for (;;) {
    for await (const ahead of track(store, prefix, query, true)) if (ahead === undefined) return;
    signal.throwIfAborted();
  }
}
