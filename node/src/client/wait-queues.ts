// The wait queues of locks and elections. Each session has one key per queue, and keys are served
// in order of creation.
import { GrpcStatus } from '../base/errors.ts';
import { check, checkOptions, warn } from './arguments.ts';
import { deadlineExceeded, within } from './abort.ts';
import type { Client } from './client.ts';
import { statusOf, WatchCompactedError } from './errors.ts';
import type { Bytes } from './keys.ts';
import type { Lease } from './lease.ts';
import { LocalTurns } from './local-turns.ts';
import { DEFAULT_TIMEOUT_MS, type CallOptions } from './options.ts';
import type { RangeOptions } from './requests.ts';
import type { KeyValue } from './results.ts';
import { backoffMs, mayReopen, pause, unlessAborted } from './retry.ts';
import { compare, op } from './txn.ts';

/**
 * A member without a leader holds a put for five seconds plus twice its election timeout, and may
 * still propose it long after the call has failed. The election timeout is 1 second by default and
 * at most 50.
 */
const PUTS_HELD_MS: readonly number[] = [8_000, 106_000];
/** A call that gives up waits this long for its key to be deleted. The deletion then continues. */
const GIVE_UP_MS = 1_000;
/** Most locks are released sooner, and then need no watch. */
const WATCH_HOLDER_AFTER_MS = 250;
const WARN_AFTER_MS = 60_000;

/** A session's entry in a queue: its key, and the revision that determines its position. */
export interface QueueEntry {
  readonly key: string;
  readonly createRevision: number;
  /** Whether the queue was empty. */
  readonly isFirst: boolean;
  /** Deletes the key. If the call times out or is canceled, that continues in the background. */
  readonly leave: (options?: CallOptions) => Promise<void>;
  /** Watches the key, and settles once it is deleted or left, or the session has ended. */
  readonly untilGone: () => Promise<void>;
  /** Passes the turn on, because the key no longer exists. */
  readonly forget: () => void;
}

/**
 * One session's queue entries. A key that nobody uses must be deleted, or all later waiters would
 * block for as long as the session lives. An entry never adopts an existing key, and every deletion
 * names a createRevision, so a delayed or repeated one cannot remove a later entry.
 */
export class WaitQueues {
  readonly #client: Client;
  readonly #lease: Lease;
  readonly #turns = new LocalTurns();
  /** By key: the entry of the task that has the turn. */
  readonly #entries = new Map<string, QueueEntry>();
  /** Keys that a delayed put may still create, with a token for the latest put. */
  readonly #latePuts = new Map<string, symbol>();
  readonly #putsHeldMs: readonly number[];

  /** @param putsHeldMs delays after a failure at which to check whether the put was applied late */
  constructor(client: Client, lease: Lease, putsHeldMs = PUTS_HELD_MS) {
    this.#client = client;
    this.#lease = lease;
    this.#putsHeldMs = putsHeldMs;
  }

  /** Joins the queue under `prefix`, and waits until the entry is its head. */
  acquire(prefix: string, value: Bytes, options: CallOptions): Promise<QueueEntry> {
    check({ value });
    checkOptions(options, []);
    return within(options, this.#lease.signal, async (signal) => {
      const entry = await this.#join(prefix, value, { ...options, signal });
      if (entry.isFirst) return entry;
      try {
        await waitForTurn(this.#client, prefix, entry, signal);
        // Nothing is ahead of a deleted key either.
        const own = await this.#client.get(entry.key, { signal });
        if (own?.createRevision !== entry.createRevision) throw new Error('the session has ended');
        return entry;
      } catch (error) {
        await giveUp(entry);
        throw error;
      }
    });
  }

  /** Joins the queue only if it is empty. */
  async tryAcquire(prefix: string, options: CallOptions): Promise<QueueEntry | undefined> {
    checkOptions(options, []);
    const held = this.#entries.get(this.#keyOf(prefix));
    if (held && (await this.#client.get(held.key, options))?.createRevision !== held.createRevision)
      held.forget();
    if (this.#turns.isTaken(this.#keyOf(prefix))) return undefined;
    const entry = await within(options, this.#lease.signal, (signal) =>
      this.#join(prefix, '', { ...options, signal }),
    );
    if (entry.isFirst) return entry;
    await giveUp(entry);
    return undefined;
  }

  #keyOf(prefix: string): string {
    return `${prefix}${this.#lease.id.toString(16)}`;
  }

  async #join(
    prefix: string,
    value: Bytes,
    options: CallOptions & { readonly signal: AbortSignal },
  ): Promise<QueueEntry> {
    const key = this.#keyOf(prefix);
    const passTurn = await this.#takeTurn(key, options.signal);
    try {
      const created = await this.#create(prefix, value, options);
      const entry = { key, ...created, ...this.#endings(key, created.createRevision, passTurn) };
      this.#entries.set(key, entry);
      return entry;
    } catch (error) {
      passTurn();
      // If the session has ended, its keys are deleted with its lease.
      void this.#clearLatePut(key).catch(() => undefined);
      throw error;
    }
  }

  /** The task that has the turn may have lost its key, and never release it. */
  async #takeTurn(key: string, signal: AbortSignal): Promise<() => void> {
    if (!this.#turns.isTaken(key)) return this.#turns.take(key, signal);
    const cause = `the same session holds or awaits ${key}, and locks and elections are not reentrant`;
    const watch = setInterval(
      () =>
        void this.#entries
          .get(key)
          ?.untilGone()
          .catch(() => {}),
      WATCH_HOLDER_AFTER_MS,
    );
    const warning = setTimeout(warn, WARN_AFTER_MS, `waiting for over a minute: ${cause}`);
    try {
      return await this.#turns.take(key, signal);
    } catch (error) {
      throw statusOf(error) === GrpcStatus.DeadlineExceeded ? deadlineExceeded(cause) : error;
    } finally {
      clearInterval(watch);
      clearTimeout(warning);
    }
  }

  #endings(key: string, createRevision: number, passTurn: () => void) {
    const left = new AbortController();
    let gone: Promise<void> | undefined;
    const forget = (): void => {
      if (this.#entries.get(key)?.forget === forget) this.#entries.delete(key);
      left.abort();
      passTurn();
    };
    const leave = ({ timeoutMs = DEFAULT_TIMEOUT_MS, signal, ...route }: CallOptions = {}) => {
      const deleted = this.#persist(() => this.#delete(key, createRevision, route));
      return within({ timeoutMs }, signal, (ended) => unlessAborted(deleted, ended)).finally(
        forget,
      );
    };
    const follow = (signal: AbortSignal) =>
      this.#persist(async () => {
        const own = {
          minCreateRevision: createRevision,
          maxCreateRevision: createRevision,
          signal,
        };
        for await (const kv of track(this.#client, key, own, true)) if (!kv) return forget();
      });
    const untilGone = () => (gone ??= within({ signal: left.signal }, this.#lease.signal, follow));
    return { leave, forget, untilGone };
  }

  async #create(prefix: string, value: Bytes, options: CallOptions) {
    const key = this.#keyOf(prefix);
    const first = op.get(prefix, { prefix: true, sort: { by: 'create' }, limit: 1 });
    for (;;) {
      const result = await this.#client
        .txn()
        .if(compare.missing(key))
        .thenDo(op.put(key, value, { lease: this.#lease.id }), first)
        .elseDo(op.get(key))
        .commit(options);
      const createRevision = result.header.revision;
      if (result.succeeded)
        return {
          createRevision,
          isFirst: result.results[1].kvs[0]?.createRevision === createRevision,
        };
      await this.#delete(key, result.results[0].kvs[0]?.createRevision ?? 0, options);
    }
  }

  /** Deletes the key that a failed put may have created, now and whenever it may be applied late. */
  async #clearLatePut(key: string): Promise<void> {
    const put = Symbol(key);
    this.#latePuts.set(key, put);
    const failedMs = performance.now();
    for (const heldMs of [0, ...this.#putsHeldMs]) {
      await pause(Math.max(0, failedMs + heldMs - performance.now()), this.#lease.signal);
      await this.#persist(async () => {
        // A task that has the turn may own the key, and deletes it otherwise.
        for (let found = 0; this.#latePuts.get(key) === put && !this.#turns.isTaken(key);) {
          found = await this.#delete(key, found, {});
          if (found === 0) return;
        }
      });
      if (this.#latePuts.get(key) !== put) return;
    }
    this.#latePuts.delete(key);
  }

  /** Repeats `attempt` until it succeeds, fails permanently, or the session ends. */
  async #persist(attempt: () => Promise<unknown>): Promise<void> {
    for (let attempts = 1; ; attempts++) {
      try {
        return void (await attempt());
      } catch (error) {
        if (!mayReopen(error, this.#client.endpoints.length)) throw error;
      }
      await pause(backoffMs(attempts), this.#lease.signal);
    }
  }

  /**
   * This goes through the Raft log even if there is nothing to delete, so it is ordered after any put
   * that the leader has received.
   * @returns the key's createRevision if it has another one, or else 0
   */
  async #delete(key: string, createRevision: number, options: CallOptions): Promise<number> {
    const result = await this.#client
      .txn()
      .if(compare.createRevision(key, '=', createRevision))
      .thenDo(op.delete(key))
      .elseDo(op.get(key))
      .commit(options);
    return result.succeeded ? 0 : (result.results[0].kvs[0]?.createRevision ?? 0);
  }
}

const giveUp = (entry: QueueEntry): Promise<void> =>
  entry.leave({ timeoutMs: GIVE_UP_MS }).catch(() => undefined);

/**
 * A live query for one key of a queue. Yields the selected key, or undefined if there is none, and
 * again whenever the result may have changed. Returns when the watch is canceled.
 * @param noPut ignores new keys and values
 */
export async function* track(
  client: Client,
  prefix: string,
  query: RangeOptions & CallOptions,
  noPut = false,
): AsyncGenerator<KeyValue | undefined, void, void> {
  const { signal } = query;
  select: for (;;) {
    const { kvs, revision } = await client.range(prefix, { ...query, prefix: true, limit: 1 });
    const [selected] = kvs;
    yield selected;
    const watch = client.watch(selected?.key ?? prefix, {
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
 * Resolves when an entry has no predecessor. Tracking the front instead would make every waiter
 * read the queue at each release.
 */
async function waitForTurn(
  client: Client,
  prefix: string,
  { createRevision }: QueueEntry,
  signal: AbortSignal,
): Promise<void> {
  const sort = { by: 'create', order: 'descend' } as const;
  const query = { sort, maxCreateRevision: createRevision - 1, signal };
  for (;;) {
    for await (const ahead of track(client, prefix, query, true)) if (ahead === undefined) return;
    signal.throwIfAborted();
  }
}
