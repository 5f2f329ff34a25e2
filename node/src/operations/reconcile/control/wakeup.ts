// Wakes a loop when an object that it has read changes. Objects are never served from a cache,
// because the planners depend on the order of their reads.
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubernetesApi, ObjectName, Resource } from '../../kubernetes/index.ts';
import { realClock } from '../../../foundation/platform/index.ts';
import type { TaskDeps } from '../task.ts';

/**
 * A change of a pod or claim shows in the StatefulSet's status, or happens while a task is polling.
 */
const WATCHED_KINDS = ['ConfigMap', 'Deployment', 'Secret', 'StatefulSet'];
/** While watches are rejected, the readers poll at this interval. */
const MIN_WATCH_MS = 10_000;

export const sleepUnlessAborted = (milliseconds: number, signal: AbortSignal): Promise<void> =>
  sleep(milliseconds, undefined, { signal }).catch(() => undefined);

export class Wakeup {
  private isDue = false;
  private resume = (): void => {};

  readonly wake = (): void => {
    this.isDue = true;
    this.resume();
  };

  /** @returns whether it was woken, now or since the last call */
  async wait(milliseconds: number): Promise<boolean> {
    if (!this.isDue) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = realClock.after(milliseconds, resolve);
      this.resume = resolve;
      await promise;
      timer.cancel();
    }
    const { isDue } = this;
    this.isDue = false;
    return isDue;
  }
}

export class Watches {
  private readonly api: KubernetesApi;
  private readonly signal: AbortSignal;
  private readonly readers = new Map<string, Set<Wakeup>>();

  constructor(api: KubernetesApi, signal: AbortSignal) {
    this.api = api;
    this.signal = signal;
  }

  /** The API, with `find` also subscribing `reader` to the object. */
  apiFor(reader: Wakeup): TaskDeps['api'] {
    const { api } = this;
    this.signal.addEventListener('abort', reader.wake);
    return {
      find: (of, name) => {
        if (WATCHED_KINDS.includes(of.kind)) this.subscribe(of, name, reader);
        return api.find(of, name);
      },
      list: api.list.bind(api),
      create: api.create.bind(api),
      replace: api.replace.bind(api),
      patch: api.patch.bind(api),
      apply: api.apply.bind(api),
      delete: api.delete.bind(api),
    };
  }

  /** When a watch ends, its readers read again, which renews it only if it is still needed. */
  private subscribe(of: Resource<{ metadata: object }>, name: ObjectName, reader: Wakeup): void {
    const { api, signal } = this;
    const key = `${of.plural}/${name.namespace}/${name.name}`;
    if (this.readers.get(key)?.add(reader) !== undefined) return;
    const readers = new Set([reader]);
    const wakeAll = () => readers.forEach(({ wake }) => wake());
    this.readers.set(key, readers);
    const watch = api.watch(of, name, wakeAll, signal);
    void Promise.all([watch, sleepUnlessAborted(MIN_WATCH_MS, signal)]).then(() => {
      this.readers.delete(key);
      wakeAll();
    });
  }
}
