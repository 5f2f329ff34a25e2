// Runs a transaction's function until it commits.
//
// Calls of one client that both read and write the same key take turns, because racing would cost a
// run for each pair of them. Calls that only read a key, or only write it, cannot make each other
// conflict on it, so they stay concurrent. The turns only save work: the commit's comparisons make
// a transaction serializable.
import { GrpcStatus, StatusError } from '../base/errors.ts';
import { MAX_TIMER_MS, onAbort } from './abort.ts';
import type { KvClient } from './kv.ts';
import type { LocalTurns } from './local-turns.ts';
import type { CallOptions } from './options.ts';
import { backoffMs, pause, unlessAborted } from './retry.ts';
import { Transaction, type Snapshot } from './transaction.ts';

/**
 * A function may wait for anything, even for a transaction that is queued after it. Its turn
 * therefore expires, and the function then races. A slow one gets longer turns until it commits.
 */
const FIRST_TURN_MS = 250;
const LONGEST_TURN_MS = 2_000;

/**
 * Other processes have no turns, so a call that keeps losing to them pauses, and leaves fewer calls
 * to race. It pauses only once: a call that paused after every conflict would starve.
 */
const CONFLICTS_BEFORE_PAUSE = 4;
const LONGEST_PAUSE_MS = 300;

interface Deps {
  readonly client: KvClient;
  /** Shared by all namespaces of the client. */
  readonly turns: LocalTurns;
  /** The client's namespace. */
  readonly prefix: Uint8Array;
}

export class TransactionRunner {
  readonly #deps: Deps;
  readonly #options: CallOptions;
  /** On the performance.now() clock. */
  readonly #deadlineMs: number;
  /** Aborted at the deadline, or along with the caller's signal. */
  readonly #ended = new AbortController();
  /** For each key whose turn this call has, the function that passes it on. */
  readonly #held = new Map<string, () => void>();
  #turnTimer: NodeJS.Timeout | undefined;
  #turnMs = FIRST_TURN_MS;
  #conflicts = 0;

  constructor(deps: Deps, options: CallOptions, defaultTimeoutMs: number) {
    this.#deps = deps;
    this.#options = options;
    this.#deadlineMs = performance.now() + Number(options.timeoutMs ?? defaultTimeoutMs);
  }

  async run<T>(work: (tx: Transaction) => T | Promise<T>): Promise<T> {
    const { signal } = this.#options;
    signal?.throwIfAborted();
    const unsubscribe = onAbort(signal, () => this.#ended.abort(signal?.reason));
    const remainingMs = Math.max(0, this.#deadlineMs - performance.now());
    const expire = () => this.#ended.abort(this.#deadlineExceeded());
    const timer = remainingMs <= MAX_TIMER_MS ? setTimeout(expire, remainingMs) : undefined;
    try {
      return await this.#repeat(work);
    } finally {
      clearTimeout(timer);
      unsubscribe();
      this.#passTurns();
    }
  }

  async #repeat<T>(work: (tx: Transaction) => T | Promise<T>): Promise<T> {
    let snapshot: Snapshot | undefined;
    let hasQueued = false;
    for (;;) {
      const tx = new Transaction(this.#deps.client, () => this.#callOptions(), snapshot);
      snapshot = undefined;
      const run = await this.#runOnce(tx, work);
      if (run === undefined) {
        await pause(Math.random() * backoffMs(this.#conflicts++), this.#ended.signal);
        continue;
      }

      // A call whose turn has expired must not queue again, or slow functions would never commit.
      if (!hasQueued) {
        hasQueued = true;
        // The calls that were ahead have most likely changed what this run has read.
        if (await this.#takeTurns(tx.updatedKeys)) continue;
      }

      // A conflict that returns the new values saves a round trip. So a call that has lost is
      // faster than a new one, and does not starve behind a process that keeps winning.
      const conflict = await tx.commit(this.#conflicts > 0);
      if (conflict === undefined) return run.result;
      this.#conflicts++;
      const backsOff = this.#conflicts === CONFLICTS_BEFORE_PAUSE;
      if (backsOff) await pause(Math.random() * LONGEST_PAUSE_MS, this.#ended.signal);
      const hasWaited = await this.#takeTurns(tx.updatedKeys);
      if (!hasWaited && !backsOff) snapshot = conflict.snapshot;
    }
  }

  /** @returns undefined if the revision that the function was reading has been compacted */
  async #runOnce<T>(
    tx: Transaction,
    work: (tx: Transaction) => T | Promise<T>,
  ): Promise<{ result: T } | undefined> {
    // The client's default timeout limits requests and turns, but not what the function waits for.
    const { timeoutMs, signal } = this.#options;
    const interruption = (timeoutMs ?? undefined) === undefined ? signal : this.#ended.signal;
    const run = async () => {
      const result = await work(tx);
      tx.end();
      await tx.validate();
      return { result };
    };
    try {
      const done = await unlessAborted(run(), interruption);
      return tx.isCompacted ? undefined : done;
    } catch (error) {
      if (tx.isCompacted) return undefined;
      throw error;
    } finally {
      tx.end();
    }
  }

  /** @returns whether it had to wait for another call */
  async #takeTurns(keys: readonly string[]): Promise<boolean> {
    if (keys.every((key) => this.#held.has(key))) return false;
    this.#passTurns();
    const { turns, prefix } = this.#deps;
    const namespace = Buffer.from(prefix).toString('latin1');
    let hasWaited = false;
    // All calls take their keys in the same order, so none waits for a call that waits for it.
    for (const key of keys.toSorted()) {
      hasWaited ||= turns.isTaken(namespace + key);
      this.#held.set(key, await turns.take(namespace + key, this.#ended.signal));
    }
    this.#turnTimer = setTimeout(() => {
      this.#passTurns();
      this.#turnMs = Math.min(2 * this.#turnMs, LONGEST_TURN_MS);
    }, this.#turnMs);
    return hasWaited;
  }

  #passTurns(): void {
    clearTimeout(this.#turnTimer);
    for (const pass of this.#held.values()) pass();
    this.#held.clear();
  }

  /** @throws once the call has ended, so that no further request starts */
  #callOptions(): CallOptions {
    this.#ended.signal.throwIfAborted();
    const timeoutMs = this.#deadlineMs - performance.now();
    if (timeoutMs <= 0) throw this.#deadlineExceeded();
    return { ...this.#options, timeoutMs };
  }

  #deadlineExceeded(): StatusError {
    const message = `context deadline exceeded after ${this.#conflicts} conflicts; the transaction was not applied`;
    return new StatusError(GrpcStatus.DeadlineExceeded, message);
  }
}
