// The wait queues of locks and elections. Each session has one key per queue, and keys are served
// in order of creation.
import { GrpcStatus, isEtcdError } from '../../base/errors.ts';
import { check, checkOptions } from '../arguments.ts';
import { deadlineExceeded, within } from '../abort.ts';
import { statusOf } from '../errors.ts';
import type { Bytes } from '../keys.ts';
import type { Lease } from '../lease.ts';
import { LocalTurns } from '../local-turns.ts';
import type { CallOptions } from '../options.ts';
import { QueueAudit } from './queue-audit.ts';
import { QueueEntry } from './queue-entry.ts';
import { backoffMs, mayReopen, pause } from '../retry.ts';
import { compare, op } from '../txn.ts';
import type { QueueStore } from './queue-store.ts';
import { warn } from './warn.ts';

/**
 * A member without a leader holds a put for five seconds plus twice its election timeout, and may
 * still propose it long after the call has failed. The election timeout is 1 second by default and
 * at most 50.
 */
const PUTS_HELD_MS: readonly number[] = [8_000, 106_000];
/** Most locks are released sooner, and then need no watch. */
const WATCH_HOLDER_AFTER_MS = 250;
const WARN_AFTER_MS = 60_000;

/**
 * One session's queue entries. A key that nobody uses must be deleted, or all later waiters would
 * block for as long as the session lives. An entry never adopts an existing key, and every deletion
 * names a createRevision, so a delayed or repeated one cannot remove a later entry.
 */
export class WaitQueues {
  readonly #store: QueueStore;
  readonly #lease: Lease;
  readonly #turns = new LocalTurns();
  /** By key: the entry of the task that has the turn. */
  readonly #entries = new Map<string, QueueEntry>();
  /** Keys that a delayed put may still create, with a token for the latest put. */
  readonly #latePuts = new Map<string, symbol>();
  readonly #putsHeldMs: readonly number[];
  readonly #audit: QueueAudit;

  /** @param putsHeldMs delays after a failure at which to check whether the put was applied late */
  constructor(store: QueueStore, lease: Lease, putsHeldMs = PUTS_HELD_MS) {
    this.#store = store;
    this.#lease = lease;
    this.#putsHeldMs = putsHeldMs;
    this.#audit = new QueueAudit(store, lease, {
      entries: this.#entries,
      deleteUnused: async (key, createRevision) => {
        if (!this.#turns.isTaken(key)) await this.#release(key, createRevision, {});
      },
    });
  }

  /** Joins the queue under `prefix`, and waits until the entry is its head. */
  acquire(prefix: string, value: Bytes, options: CallOptions): Promise<QueueEntry> {
    check({ value });
    checkOptions(options, []);
    return within(options, this.#lease.signal, async (signal) => {
      const entry = await this.#join(prefix, value, { ...options, signal });
      try {
        await entry.untilFirst(signal);
        return entry;
      } catch (error) {
        await entry.giveUp();
        throw error;
      }
    });
  }

  /** Joins the queue only if it is empty. */
  async tryAcquire(prefix: string, options: CallOptions): Promise<QueueEntry | undefined> {
    checkOptions(options, []);
    const held = this.#entries.get(this.#keyOf(prefix));
    if (held && (await this.#store.get(held.key, options))?.createRevision !== held.createRevision)
      held.lose();
    if (this.#turns.isTaken(this.#keyOf(prefix))) return undefined;
    const entry = await within(options, this.#lease.signal, (signal) =>
      this.#join(prefix, '', { ...options, signal }),
    );
    if (entry.isFirst) return entry;
    await entry.giveUp();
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
    const forget = this.#audit.remember(key);
    try {
      const created = await this.#create(prefix, value, options);
      const entry: QueueEntry = new QueueEntry(
        { prefix, key, ...created },
        {
          store: this.#store,
          sessionEnded: this.#lease.signal,
          persist: (attempt) => this.#persist(attempt),
          deleteKey: (route) => this.#release(key, created.createRevision, route),
          onEnd: () => {
            if (this.#entries.get(key) === entry) this.#entries.delete(key);
            passTurn();
          },
        },
      );
      this.#entries.set(key, entry);
      return entry;
    } catch (error) {
      passTurn();
      if (isEtcdError(error, 'PermissionDenied')) forget();
      // If the session has ended, its keys are deleted with its lease.
      else void this.#clearLatePut(key).catch(() => undefined);
      throw error;
    }
  }

  /** The task that has the turn may have lost its key, and never release it. */
  async #takeTurn(key: string, signal: AbortSignal): Promise<() => void> {
    if (!this.#turns.isTaken(key)) return this.#turns.take(key, signal);
    const cause = `the same session holds or awaits ${key}, and locks and elections are not reentrant`;
    const watch = setInterval(
      () => void this.#entries.get(key)?.untilGone(),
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

  async #create(prefix: string, value: Bytes, options: CallOptions) {
    const key = this.#keyOf(prefix);
    const first = op.get(prefix, { prefix: true, sort: { by: 'create' }, limit: 1 });
    for (;;) {
      const result = await this.#store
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

  /**
   * Deletes the key that a failed put may have created, now and whenever it may be applied late.
   */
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
        if (!mayReopen(error, this.#store.endpoints.length)) throw error;
      }
      await pause(backoffMs(attempts), this.#lease.signal);
    }
  }

  /** Servers exempt this request from rate limits, but only if it reads nothing. */
  async #release(key: string, createRevision: number, options: CallOptions): Promise<void> {
    const isSame = compare.createRevision(key, '=', createRevision);
    await this.#store.txn().if(isSame).thenDo(op.delete(key)).commit(options);
  }

  /**
   * This goes through the Raft log even if there is nothing to delete, so it is ordered after any
   * put that the leader has received.
   * @returns the key's createRevision if it has another one, or else 0
   */
  async #delete(key: string, createRevision: number, options: CallOptions): Promise<number> {
    const result = await this.#store
      .txn()
      .if(compare.createRevision(key, '=', createRevision))
      .thenDo(op.delete(key))
      .elseDo(op.get(key))
      .commit(options);
    return result.succeeded ? 0 : (result.results[0].kvs[0]?.createRevision ?? 0);
  }
}
