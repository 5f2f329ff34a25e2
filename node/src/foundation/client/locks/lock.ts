// Mutual exclusion between tasks and sessions, compatible with etcd's client and its Lock service.
import { check } from '../arguments.ts';
import type { CallOptions } from '../options.ts';
import type { QueueEntry } from './queue-entry.ts';
import type { Session } from './session.ts';
import { compare } from '../txn.ts';
import type { Compare } from '../../wire/gen/rpc.ts';

/** A lock held by a session. */
export interface HeldLock extends AsyncDisposable {
  /** The key that represents the lock. */
  readonly key: string;
  /**
   * The key's createRevision. It increases with each holder, so it can be used as a fencing token.
   */
  readonly revision: number;
  /**
   * Aborted when the lock is lost: with LeaseLostError when the session ends, or with LockLostError
   * within a third of the session's TTL after the key was deleted. If you save this signal, it
   * stops following the session when the lock is released.
   */
  readonly signal: AbortSignal;
  /** Returns a transaction condition that holds only while the lock is held. */
  isHeld(): Compare;
  /**
   * Releases the lock to the next waiter, retrying after connection errors. If the call times out
   * (by default after 10 seconds) or is canceled, the retries continue until the session ends.
   */
  release(options?: CallOptions): Promise<void>;
}

/** What the function of `Client.withLock` knows about its lock. */
export type LockGuard = Pick<HeldLock, 'key' | 'revision' | 'signal' | 'isHeld'>;

/**
 * A named lock. Sessions acquire it in the order in which they requested it, and the tasks of one
 * session take turns. It is not reentrant.
 */
export class Mutex {
  readonly #session: Session;
  readonly #prefix: string;

  /** @param name the same name as in etcdctl lock and etcd's concurrency.NewMutex */
  constructor(session: Session, name: string) {
    check({ session });
    this.#session = session;
    this.#prefix = `${name}/`;
  }

  /**
   * Waits until the lock is acquired, without a limit unless `timeoutMs` is passed here.
   * @throws the signal's reason if `signal` is aborted, StatusError with the status
   * DeadlineExceeded after `timeoutMs`, LeaseLostError if the session ends, or LockLostError
   */
  async lock(options: CallOptions = {}): Promise<HeldLock> {
    return this.#held(await this.#session.queues.acquire(this.#prefix, '', options));
  }

  /** Acquires the lock if it is free. Otherwise returns undefined immediately. */
  async tryLock(options: CallOptions = {}): Promise<HeldLock | undefined> {
    const entry = await this.#session.queues.tryAcquire(this.#prefix, options);
    return entry && this.#held(entry);
  }

  #held(entry: QueueEntry): HeldLock {
    const { key, createRevision } = entry;
    const session = this.#session;
    return {
      key,
      revision: createRevision,
      get signal() {
        // An entry stops following the session when it is released.
        return entry.lost.aborted || !entry.hasEnded ? entry.lost : session.signal;
      },
      isHeld: () => compare.createRevision(key, '=', createRevision),
      release: (options) => entry.leave(options),
      [Symbol.asyncDispose]: () => entry.leave(),
    };
  }
}
