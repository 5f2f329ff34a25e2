// A session's place in the queue of a lock or an election, from the creation of its key until the
// key is deleted or lost.
import { GrpcStatus } from '../../base/errors.ts';
import { onAbort, within } from '../abort.ts';
import { LockLostError, statusOf } from '../errors.ts';
import { DEFAULT_TIMEOUT_MS, type CallOptions } from '../options.ts';
import { track, waitForTurn } from './queue-tracking.ts';
import { backoffMs, mayReopen, pause, unlessAborted } from '../retry.ts';
import type { QueueStore } from './queue-store.ts';

/** A call that gives up waits this long for its key to be deleted. The deletion then continues. */
const GIVE_UP_MS = 1_000;
/** The delay before a rejected watch is opened again. */
const REWATCH_MS = 5_000;

interface Created {
  readonly prefix: string;
  readonly key: string;
  readonly createRevision: number;
  /** Whether the queue was empty. */
  readonly isFirst: boolean;
}

interface Deps {
  readonly store: QueueStore;
  readonly sessionEnded: AbortSignal;
  /** Repeats `attempt` until it succeeds, fails permanently, or the session ends. */
  readonly persist: (attempt: () => Promise<unknown>) => Promise<void>;
  /** Deletes the key if it still has this entry's createRevision. */
  readonly deleteKey: (options: CallOptions) => Promise<unknown>;
  /** Lets the session's next task use the key. */
  readonly onEnd: () => void;
}

export class QueueEntry {
  readonly prefix: string;
  readonly key: string;
  /** Determines the position in the queue. */
  readonly createRevision: number;
  readonly #deps: Deps;
  readonly #lost = new AbortController();
  readonly #ended = new AbortController();
  readonly #woken = new AbortController();
  #isFirst: boolean;
  #isLeaving = false;
  #gone: Promise<void> | undefined;

  constructor({ prefix, key, createRevision, isFirst }: Created, deps: Deps) {
    this.prefix = prefix;
    this.key = key;
    this.createRevision = createRevision;
    this.#isFirst = isFirst;
    this.#deps = deps;
    const { sessionEnded } = deps;
    const loseWithSession = () => this.#lost.abort(sessionEnded.reason);
    if (sessionEnded.aborted) loseWithSession();
    onAbort(this.#ended.signal, onAbort(sessionEnded, loseWithSession));
  }

  /** Whether the entry's task has been told that it is at the head of the queue. */
  get isFirst(): boolean {
    return this.#isFirst;
  }

  /** Whether the key has been released or lost. */
  get hasEnded(): boolean {
    return this.#ended.signal.aborted;
  }

  /** Aborted if the session ends or the key is lost before the task leaves the queue. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** @throws the reason of `signal` or of `lost` */
  async untilFirst(signal: AbortSignal): Promise<void> {
    if (this.#isFirst) return;
    const { store } = this.#deps;
    const woken = this.#woken.signal;
    await within({ signal }, woken, (either) =>
      waitForTurn(store, this.prefix, this.createRevision, either),
    ).catch((error: unknown) => {
      if (!woken.aborted || signal.aborted) throw error;
    });
    // Nothing is ahead of a deleted key either.
    const own = await store.get(this.key, { signal });
    if (own?.createRevision !== this.createRevision) this.lose();
    this.lost.throwIfAborted();
    this.#isFirst = true;
  }

  /** Ends the wait of `untilFirst`, because no key is ahead of this one. */
  wake(): void {
    this.#woken.abort();
  }

  /**
   * Tells the entry's task that it no longer has its place, and passes the key to the next task.
   */
  lose(reason?: string): void {
    if (!this.#isLeaving) this.#lost.abort(new LockLostError(this.key, reason));
    this.#woken.abort();
    this.#end();
  }

  /** Deletes the key. If the call times out or is canceled, that continues in the background. */
  leave({ timeoutMs = DEFAULT_TIMEOUT_MS, signal, ...route }: CallOptions = {}): Promise<void> {
    this.#isLeaving = true;
    const deleted = this.#deps.persist(() => this.#deps.deleteKey(route));
    const wait = (ended: AbortSignal) => unlessAborted(deleted, ended);
    return within({ timeoutMs }, signal, wait).finally(() => this.#end());
  }

  /** Like `leave`, for a call that has failed. Never rejects. */
  giveUp(): Promise<void> {
    return this.leave({ timeoutMs: GIVE_UP_MS }).catch(() => undefined);
  }

  /**
   * Watches the key, and resolves once it is deleted or left, or the session has ended. A watch
   * that is denied or exceeds a limit proves no loss, and the audit still covers the key.
   */
  untilGone(): Promise<void> {
    const { store, sessionEnded } = this.#deps;
    const { key, createRevision } = this;
    const own = { minCreateRevision: createRevision, maxCreateRevision: createRevision };
    const follow = async (signal: AbortSignal) => {
      for await (const kv of track(store, key, { ...own, signal }, true))
        if (kv === undefined) return this.lose();
    };
    this.#gone ??= within({ signal: this.#ended.signal }, sessionEnded, async (signal) => {
      for (let attempts = 1; !signal.aborted; attempts++) {
        const error: unknown = await follow(signal).catch((failure: unknown) => failure);
        if (error === undefined) return;
        // A rate limit would only be exhausted further by quick retries.
        const isOutage =
          mayReopen(error, store.endpoints.length) &&
          statusOf(error) !== GrpcStatus.ResourceExhausted;
        await pause(isOutage ? backoffMs(attempts) : REWATCH_MS, signal).catch(() => undefined);
      }
    });
    return this.#gone;
  }

  #end(): void {
    this.#ended.abort();
    this.#deps.onEnd();
  }
}
