// The wait queues of locks and elections. Each session has one key per queue, and keys are served
// in order of creation.
import { assert } from '../base/assert.ts';
import type { Client } from './client.ts';
import { WatchCompactedError } from './errors.ts';
import type { Lease } from './lease.ts';
import type { CallOptions } from './options.ts';
import type { RangeOptions } from './requests.ts';
import type { KeyValue } from './results.ts';
import { backoffMs, mayReopen, pause } from './retry.ts';
import { compare, op } from './txn.ts';

/**
 * A member without a leader holds a put for five seconds plus twice its election timeout, and may
 * still propose it long after the call has failed. The election timeout is 1 second by default and
 * at most 50.
 */
const PUTS_HELD_MS: readonly number[] = [8_000, 106_000];

/** A session's entry in a queue: its key, and the revision that determines its position. */
export interface QueueEntry {
  readonly key: string;
  readonly createRevision: number;
  /** False if the session was already queued, in which case the key keeps its earlier value. */
  readonly isNew: boolean;
  /** The createRevision of the head of the queue. */
  readonly firstRevision: number;
}

/** Tracks how a session is using one of its keys. */
interface Claim {
  /** Number of calls that have called `take`, but not yet `keep` or `giveUp`. */
  calls: number;
  /** The key's createRevision while it holds a lock or leadership, otherwise 0. */
  heldRevision: number;
}

/**
 * One session's queue entries. Every successful `take` is followed by `keep` or `giveUp`. If the
 * response to `take` is lost, the key may still exist under a live lease. It must be deleted, or
 * all later waiters would block on a holder that does not exist.
 */
export class WaitQueues {
  readonly #client: Client;
  readonly #lease: Lease;
  readonly #claims = new Map<string, Claim>();
  /** Unwanted keys that may exist. Each occurrence has a unique token. */
  readonly #leftovers = new Map<string, symbol>();
  /** Keys that a delayed put may still create, with a token for the latest put. */
  readonly #latePuts = new Map<string, symbol>();
  readonly #putsHeldMs: readonly number[];

  /** @param putsHeldMs delays after a failure at which to check whether the put was applied late */
  constructor(client: Client, lease: Lease, putsHeldMs = PUTS_HELD_MS) {
    this.#client = client;
    this.#lease = lease;
    this.#putsHeldMs = putsHeldMs;
  }

  /**
   * Queues the session and lets `decide` wait for its turn. The entry is kept only if `decide`
   * returns true. Its signal is aborted when the call is canceled or the session ends.
   */
  async contend(
    prefix: string,
    value: string | Uint8Array,
    options: CallOptions,
    decide: (entry: QueueEntry, signal: AbortSignal) => Promise<boolean> | boolean,
  ): Promise<QueueEntry & { readonly isKept: boolean }> {
    const entry = await this.take(prefix, value, options);
    const { signal } = this.#lease;
    let isKept = false;
    try {
      isKept = await decide(
        entry,
        options.signal ? AbortSignal.any([signal, options.signal]) : signal,
      );
    } finally {
      if (isKept) this.keep(entry);
      else await this.giveUp(entry);
    }
    return { ...entry, isKept };
  }

  /** Appends the session to the queue under `prefix`, unless it is already queued. */
  async take(
    prefix: string,
    value: string | Uint8Array,
    options: CallOptions,
  ): Promise<QueueEntry> {
    const key = `${prefix}${this.#lease.id.toString(16)}`;
    const claim = this.#claims.get(key) ?? { calls: 0, heldRevision: 0 };
    claim.calls++;
    this.#claims.set(key, claim);
    try {
      const leftover = this.#leftovers.get(key);
      if (leftover !== undefined) await this.#clear(key, 0, leftover, options);
      return await this.#enter(prefix, key, value, options);
    } catch (error) {
      void this.giveUp({ key, createRevision: 0 });
      // If the session has ended, its keys are deleted with its lease.
      void this.#clearLatePut(key).catch(() => undefined);
      throw error;
    }
  }

  /** The session has reached the head of the queue, and keeps its entry until `released`. */
  keep({ key, createRevision }: QueueEntry): void {
    const claim = this.#claimOf(key);
    claim.calls--;
    claim.heldRevision = createRevision;
  }

  /** Called when the session deletes the key that it held. */
  released({ key, createRevision }: QueueEntry): void {
    const claim = this.#claims.get(key);
    if (claim?.heldRevision !== createRevision) return;
    claim.heldRevision = 0;
    if (claim.calls === 0) this.#claims.delete(key);
  }

  /**
   * Leaves the queue, unless another call on this session still needs the entry.
   * @param entry createRevision is 0 if unknown
   * @returns after the first attempt to delete the key; retries continue until one succeeds or the
   * session ends
   */
  async giveUp({ key, createRevision }: Pick<QueueEntry, 'key' | 'createRevision'>): Promise<void> {
    const claim = this.#claimOf(key);
    claim.calls--;
    if (claim.calls > 0 || claim.heldRevision > 0) return;
    this.#claims.delete(key);
    const leftover = Symbol(key);
    this.#leftovers.set(key, leftover);
    if (await this.#tryToClear(key, createRevision, leftover, {})) return;
    // If the session has ended, its keys are deleted with its lease.
    void this.#clearInTheEnd(key, leftover).catch(() => undefined);
  }

  async #enter(
    prefix: string,
    key: string,
    value: string | Uint8Array,
    options: CallOptions,
  ): Promise<QueueEntry> {
    const first = op.get(prefix, { prefix: true, sort: { by: 'create' }, limit: 1 });
    const transaction = this.#client
      .txn()
      .if(compare.missing(key))
      .thenDo(op.put(key, value, { lease: this.#lease.id }), first)
      .elseDo(op.get(key), first);
    const result = await transaction.commit(options);
    const [own, queue] = result.results;
    const createRevision =
      'kvs' in own ? (own.kvs[0]?.createRevision ?? 0) : result.header.revision;
    const firstRevision = queue.kvs[0]?.createRevision ?? createRevision;
    return { key, createRevision, isNew: result.succeeded, firstRevision };
  }

  /** Deletes the key if a delayed put recreates it, unless the session needs it by then. */
  async #clearLatePut(key: string): Promise<void> {
    const put = Symbol(key);
    this.#latePuts.set(key, put);
    const failedMs = performance.now();
    for (const heldMs of this.#putsHeldMs) {
      await pause(failedMs + heldMs - performance.now(), this.#lease.signal);
      if (this.#latePuts.get(key) !== put) return;
      if (this.#claims.has(key)) continue;
      const leftover = Symbol(key);
      this.#leftovers.set(key, leftover);
      await this.#clearInTheEnd(key, leftover);
    }
    this.#latePuts.delete(key);
  }

  async #clearInTheEnd(key: string, leftover: symbol): Promise<void> {
    const { signal } = this.#lease;
    for (let attempt = 1; ; attempt++) {
      await pause(backoffMs(attempt), signal);
      if (await this.#tryToClear(key, 0, leftover, { signal })) return;
    }
  }

  /** @returns false if the deletion should be retried */
  async #tryToClear(
    key: string,
    createRevision: number,
    leftover: symbol,
    options: CallOptions,
  ): Promise<boolean> {
    try {
      await this.#clear(key, createRevision, leftover, options);
      return true;
    } catch (error) {
      if (mayReopen(error, this.#client.endpoints.length)) return false;
      if (this.#leftovers.get(key) === leftover) this.#leftovers.delete(key);
      return true;
    }
  }

  /**
   * Deletes a leftover key if it exists. The deletion is conditional on createRevision, so a
   * delayed one cannot remove a newer key.
   */
  async #clear(
    key: string,
    createRevision: number,
    leftover: symbol,
    options: CallOptions,
  ): Promise<void> {
    let known = createRevision;
    while (this.#leftovers.get(key) === leftover) {
      // This goes through the Raft log even if there is nothing to delete, so it is ordered after
      // any put that the leader has received.
      const result = await this.#client
        .txn()
        .if(compare.createRevision(key, '=', known))
        .thenDo(op.delete(key))
        .elseDo(op.get(key))
        .commit(options);
      if (!result.succeeded) known = result.results[0].kvs[0]?.createRevision ?? 0;
      else if (this.#leftovers.get(key) === leftover) this.#leftovers.delete(key);
    }
  }

  #claimOf(key: string): Claim {
    const claim = this.#claims.get(key);
    assert(claim !== undefined, 'the entry was taken');
    return claim;
  }
}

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
export async function waitForTurn(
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
