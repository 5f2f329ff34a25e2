// Places in the queues of locks and elections: a key for each session, served in the order of their creation.
import { assert } from '../base/assert.ts';
import type { Client } from './client.ts';
import { WatchCompactedError } from './errors.ts';
import type { Lease } from './lease.ts';
import type { CallOptions } from './options.ts';
import { backoffMs, mayReopen, pause } from './retry.ts';
import { compare, op } from './txn.ts';

/**
 * A member without a leader keeps a put for five seconds and twice its election timeout, and may propose it at the end of that, long
 * after the call has failed. The timeout is a second where the operator did not set it, and 50 at most.
 */
const PUTS_HELD_MS: readonly number[] = [8_000, 106_000];

/** A session's place in the queue of a prefix: the key it made there, and the revision that gives its turn. */
export interface Place {
  readonly key: string;
  readonly createRevision: number;
  /** False when the session stood there before; the key's value is that of then. */
  readonly isNew: boolean;
  /** createRevision of the first in the queue. */
  readonly firstRevision: number;
}

/** What a session wants of one of its keys. */
interface Claim {
  /** Calls that took the place and neither keep it nor gave it up. */
  calls: number;
  /** createRevision of the key by which it holds a lock or an office; 0 without. */
  heldRevision: number;
}

/**
 * The places of one session. Each `take` that succeeds is followed by `keep` or `giveUp`. When the answer to a `take` is
 * lost, the key may exist all the same, under a lease that is kept alive: it is deleted, or all behind it would wait for
 * a holder that is not there.
 */
export class Places {
  readonly #client: Client;
  readonly #lease: Lease;
  readonly #claims = new Map<string, Claim>();
  /** Keys that no caller wants and that may exist, each with a mark of its own for each time that this comes about. */
  readonly #leftovers = new Map<string, symbol>();
  /** Keys that a put may still make, each with a mark of the last one. */
  readonly #latePuts = new Map<string, symbol>();
  readonly #putsHeldMs: readonly number[];

  /** @param putsHeldMs how long after a failure a put may still come about: each time is looked at */
  constructor(client: Client, lease: Lease, putsHeldMs = PUTS_HELD_MS) {
    this.#client = client;
    this.#lease = lease;
    this.#putsHeldMs = putsHeldMs;
  }

  /** Puts the session at the end of the queue under `prefix`, unless it stands in it already. */
  async take(prefix: string, value: string | Uint8Array, options: CallOptions): Promise<Place> {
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
      // A session that is over takes its keys along.
      void this.#clearLatePut(key).catch(() => undefined);
      throw error;
    }
  }

  /** It is the session's turn, and it keeps the place until `released`. */
  keep({ key, createRevision }: Place): void {
    const claim = this.#claimOf(key);
    claim.calls--;
    claim.heldRevision = createRevision;
  }

  /** The session deletes the key that it kept. */
  released({ key, createRevision }: Place): void {
    const claim = this.#claims.get(key);
    if (claim?.heldRevision !== createRevision) return;
    claim.heldRevision = 0;
    if (claim.calls === 0) this.#claims.delete(key);
  }

  /**
   * Leaves the queue, unless another call of the session wants the place.
   * @param place createRevision is 0 where it is not known
   * @returns after the first try to delete the key; others follow until one succeeds or the session ends
   */
  async giveUp({ key, createRevision }: Pick<Place, 'key' | 'createRevision'>): Promise<void> {
    const claim = this.#claimOf(key);
    claim.calls--;
    if (claim.calls > 0 || claim.heldRevision > 0) return;
    this.#claims.delete(key);
    const leftover = Symbol(key);
    this.#leftovers.set(key, leftover);
    if (await this.#tryToClear(key, createRevision, leftover, {})) return;
    // A session that is over takes its keys along.
    void this.#clearInTheEnd(key, leftover).catch(() => undefined);
  }

  async #enter(
    prefix: string,
    key: string,
    value: string | Uint8Array,
    options: CallOptions,
  ): Promise<Place> {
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

  /** Deletes the key if it appears after it was cleared, unless the session wants it then. */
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

  /** @returns false when another try may succeed */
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
   * Deletes a leftover, or finds that there is none. Each deletion names the very key that no caller wanted: one that comes
   * late does no harm to the next.
   */
  async #clear(
    key: string,
    createRevision: number,
    leftover: symbol,
    options: CallOptions,
  ): Promise<void> {
    let known = createRevision;
    while (this.#leftovers.get(key) === leftover) {
      // Even when there is nothing to delete this goes through the log, and so comes after a put that the leader has.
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
    assert(claim !== undefined, 'a place that was taken');
    return claim;
  }
}

/**
 * Resolves when every key under `prefix` that was created before `createRevision` is gone. Waits for one at a time, the
 * last before, so that the end of one holder does not wake all.
 */
export async function waitForTurn(
  client: Client,
  prefix: string,
  createRevision: number,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const before = await client.range(prefix, {
      prefix: true,
      sort: { by: 'create', order: 'descend' },
      limit: 1,
      maxCreateRevision: createRevision - 1,
      signal,
    });
    const [last] = before.kvs;
    if (last === undefined) return;
    const watch = client.watch(last.key, {
      startRevision: before.revision + 1,
      noPut: true,
      signal,
    });
    try {
      for await (const response of watch) if (response.events.length > 0) break;
    } catch (error) {
      // A watch that resumes after a long silence may find its revision compacted: the next range tells what is left.
      if (!(error instanceof WatchCompactedError)) throw error;
    }
    signal.throwIfAborted();
  }
}
