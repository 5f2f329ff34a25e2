// Mutual exclusion between sessions, compatible with etcd's client and its Lock service.
import type { CallOptions } from './options.ts';
import { waitForTurn, type QueueEntry } from './wait-queues.ts';
import type { Session } from './session.ts';
import { compare, op } from './txn.ts';
import type { Compare } from '../wire/gen/rpc.ts';

/** A lock held by a session. */
export interface HeldLock extends AsyncDisposable {
  /** The key that represents the lock. */
  readonly key: string;
  /**
   * The key's createRevision. It increases with each holder, so it can be used as a fencing token.
   */
  readonly revision: number;
  /** Aborted when the session ends and the lock is lost. */
  readonly signal: AbortSignal;
  /** Returns a transaction condition that holds only while the lock is held. */
  isHeld(): Compare;
  /** Releases the lock to the next waiter. */
  release(options?: CallOptions): Promise<void>;
}

const isFirst = (entry: QueueEntry): boolean => entry.firstRevision === entry.createRevision;

/** A named lock. Waiters acquire it in the order in which they requested it. */
export class Mutex {
  readonly #session: Session;
  readonly #prefix: string;

  /** @param name the same name as in etcdctl lock and etcd's concurrency.NewMutex */
  constructor(session: Session, name: string) {
    this.#session = session;
    this.#prefix = `${name}/`;
  }

  /**
   * Waits until the lock is acquired.
   * @throws the signal's reason if `signal` is aborted, or LeaseLostError if the session ends
   */
  async lock(options: CallOptions = {}): Promise<HeldLock> {
    const { client, queues } = this.#session;
    const entry = await queues.contend(this.#prefix, '', options, async (queued, signal) => {
      if (isFirst(queued)) return true;
      await waitForTurn(client, this.#prefix, queued, signal);
      // Nothing is ahead of a deleted key either.
      const own = await client.get(queued.key, { signal });
      if (own?.createRevision !== queued.createRevision) throw new Error('the session has ended');
      return true;
    });
    return this.#held(entry);
  }

  /** Acquires the lock if it is free. Otherwise returns undefined immediately. */
  async tryLock(options: CallOptions = {}): Promise<HeldLock | undefined> {
    const entry = await this.#session.queues.contend(this.#prefix, '', options, isFirst);
    return entry.isKept ? this.#held(entry) : undefined;
  }

  #held(entry: QueueEntry): HeldLock {
    const { client, queues, signal } = this.#session;
    const { key, createRevision } = entry;
    const isHeld = () => compare.createRevision(key, '=', createRevision);
    const release = async (options?: CallOptions): Promise<void> => {
      queues.released(entry);
      await client.txn().if(isHeld()).thenDo(op.delete(key)).commit(options);
    };
    return {
      key,
      revision: createRevision,
      signal,
      isHeld,
      release,
      [Symbol.asyncDispose]: () => release(),
    };
  }
}
