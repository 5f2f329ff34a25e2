// Compares a session's queue entries with the store after each renewal of its lease.
//
// A restore that keeps the cluster ID does not end the session. It can delete the key of a holder,
// bring back a key that the session has released, and leave a watch at a revision that never comes.
import { isEtcdError } from '../../base/errors.ts';
import type { Lease } from '../lease.ts';
import type { CallOptions } from '../options.ts';
import type { QueueEntry } from './queue-entry.ts';
import { op } from '../txn.ts';
import type { QueueStore } from './queue-store.ts';

/** Each key takes up to two operations, of the 128 that servers allow by default. */
const KEYS_PER_REQUEST = 32;
/** Bounds the memory of a session that locks a new name for each request, at about 10 MB. */
const MAX_REMEMBERED_KEYS = 100_000;

interface Queues {
  /** The entries that tasks are using, by key. */
  readonly entries: ReadonlyMap<string, QueueEntry>;
  /** Deletes the key if it has this createRevision, and no task is using it. */
  deleteUnused(key: string, createRevision: number): Promise<void>;
}

export class QueueAudit {
  readonly #store: QueueStore;
  readonly #lease: Lease;
  readonly #queues: Queues;
  /**
   * The queue keys that this session has used, least recently used first. The lease's other keys
   * belong to the program.
   */
  readonly #used = new Set<string>();
  #keysPerRequest = KEYS_PER_REQUEST;
  #isRunning = false;

  constructor(store: QueueStore, lease: Lease, queues: Queues) {
    this.#store = store;
    this.#lease = lease;
    this.#queues = queues;
    lease.on('renewed', () => void this.#run());
  }

  /** Call this before the key is created. */
  remember(key: string): void {
    this.#used.delete(key);
    this.#used.add(key);
    if (this.#used.size <= MAX_REMEMBERED_KEYS) return;
    const [oldest = ''] = this.#used;
    this.#used.delete(oldest);
  }

  async #run(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    // One hung member must not delay the check after the next renewal.
    const options = { signal: this.#lease.signal, timeoutMs: (this.#lease.ttl * 1000) / 3 };
    const keys = await this.#keysToCheck(options);
    for (let next = 0; next < keys.length;) {
      const batch = keys.slice(next, next + this.#keysPerRequest);
      try {
        await this.#check(batch, options);
      } catch (error) {
        if (isEtcdError(error, 'TooManyOps') && batch.length > 1) {
          this.#keysPerRequest = Math.floor(batch.length / 2);
          continue;
        }
        // After any other failure, these keys are checked again at the next renewal.
      }
      next += batch.length;
    }
    this.#isRunning = false;
  }

  async #keysToCheck(options: CallOptions): Promise<string[]> {
    const inUse = [...this.#queues.entries.keys()];
    const released = this.#used.size <= KEYS_PER_REQUEST ? this.#used : await this.#stored(options);
    return [...new Set([...inUse, ...released])];
  }

  /** The remembered keys that exist. Empty if the request fails. */
  async #stored(options: CallOptions): Promise<string[]> {
    const { keys } = await this.#store.leases
      .timeToLive(this.#lease, { ...options, keys: true })
      .catch(() => ({ keys: [] }));
    return keys.map((key) => Buffer.from(key).toString()).filter((key) => this.#used.has(key));
  }

  async #check(keys: readonly string[], options: CallOptions): Promise<void> {
    // The response says nothing about an entry that is created or becomes first after the request.
    const before = keys.map((key) => {
      const entry = this.#queues.entries.get(key);
      return { key, entry, wasFirst: entry?.isFirst };
    });
    const reads = before.flatMap(({ key, entry }) => [
      op.get(key, { keysOnly: true }),
      ...(entry === undefined ? [] : [olderThan(entry)]),
    ]);
    const { results } = await this.#store
      .txn()
      .thenDo(...reads)
      .commit(options);
    const found = results.map(({ kvs }) => kvs[0]).values();
    const unused: { key: string; createRevision: number }[] = [];
    for (const { key, entry, wasFirst } of before) {
      const own = found.next().value;
      if (entry !== undefined) {
        const ahead = found.next().value;
        const isOvertaken = wasFirst === true && ahead !== undefined;
        if (own?.createRevision !== entry.createRevision || isOvertaken) entry.lose();
        else if (ahead === undefined) entry.wake();
      }
      if (own !== undefined) unused.push({ key, createRevision: own.createRevision });
    }
    await Promise.all(unused.map((one) => this.#queues.deleteUnused(one.key, one.createRevision)));
  }
}

const olderThan = ({ prefix, createRevision }: QueueEntry) =>
  op.get(prefix, { prefix: true, maxCreateRevision: createRevision - 1, limit: 1, keysOnly: true });
