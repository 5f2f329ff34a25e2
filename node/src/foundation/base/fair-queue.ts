// Limits concurrency, and serves clients round-robin, so that one busy client cannot starve the
// others. Each client's connections also rotate, because many clients can share an address.
import type { CallContext } from './call.ts';
import { EtcdError } from './errors.ts';
import { holderOf } from './shared-budget.ts';

export type QueuedCaller = Pick<CallContext, 'client' | 'remoteAddress' | 'onCancel'>;

export class FairQueue {
  private free: number;
  /** By client, then by connection. Iteration order is the order of service. */
  private readonly waiting = new Map<unknown, Map<unknown, Set<() => void>>>();

  /** @param count jobs start while the running ones weigh less than this */
  constructor(count: number) {
    this.free = count;
  }

  /**
   * Runs `job` when a slot is free. Jobs of one connection start in order.
   * @throws EtcdError Canceled if the call ends while it waits
   */
  async run<T>(caller: QueuedCaller, job: () => Promise<T>, weight = 1): Promise<T> {
    if (this.free > 0) this.free -= weight;
    else await this.waitForSlot(caller, weight);
    try {
      return await job();
    } finally {
      this.free += weight;
      while (this.free > 0 && this.waiting.size > 0) this.next();
    }
  }

  private waitForSlot(caller: QueuedCaller, weight: number): Promise<void> {
    const { client, connection } = holderOf(caller);
    const connections = this.waiting.get(client) ?? new Map<unknown, Set<() => void>>();
    const jobs = connections.get(connection) ?? new Set();
    this.waiting.set(client, connections.set(connection, jobs));
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        jobs.delete(start);
        if (jobs.size === 0) connections.delete(connection);
        if (connections.size === 0) this.waiting.delete(client);
      };
      const start = (): void => {
        this.free -= weight;
        unsubscribe();
        moveToEnd(this.waiting, client, connections);
        moveToEnd(connections, connection, jobs);
        leave();
        resolve();
      };
      jobs.add(start);
      const unsubscribe = caller.onCancel(() => {
        if (jobs.has(start)) leave();
        reject(new EtcdError('Canceled'));
      });
    });
  }

  private next(): void {
    const [connections] = this.waiting.values();
    const [jobs] = connections?.values() ?? [];
    const [start] = jobs ?? [];
    start?.();
  }
}

function moveToEnd<T>(map: Map<unknown, T>, key: unknown, value: T): void {
  map.delete(key);
  map.set(key, value);
}
