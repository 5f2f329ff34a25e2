// Leader election between sessions, compatible with etcd's client and its Election service.
import type { Compare } from '../../wire/gen/rpc.ts';
import { onAbort } from '../abort.ts';
import { check } from '../arguments.ts';
import type { Bytes } from '../keys.ts';
import type { CallOptions } from '../options.ts';
import type { KeyValue } from '../results.ts';
import type { QueueEntry } from './queue-entry.ts';
import { track } from './queue-tracking.ts';
import type { Session } from './session.ts';
import { compare, op } from '../txn.ts';

const OLDEST_FIRST = { by: 'create' } as const;

/** The session is not the leader, or is no longer the leader. */
export class NotLeaderError extends Error {
  constructor() {
    super('election: not leader');
    this.name = 'NotLeaderError';
  }
}

/** The leadership that a session has won. */
export interface Leadership {
  readonly key: string;
  /** The key's createRevision, which increases with each new leader. */
  readonly revision: number;
  /** Aborted when the session ends and leadership is lost. */
  readonly signal: AbortSignal;
  /**
   * Aborted when this leadership ends for any reason: the session ends, it resigns, or its key is
   * deleted. From the first time that you read this property, the leadership uses a watcher.
   * Until then, a deletion is noticed only by the check that runs three times per TTL.
   */
  readonly ended: AbortSignal;
  /** Returns a transaction condition that holds only while this is the leader. */
  isHeld(): Compare;
  /**
   * Updates the leader's value without a new election.
   * @throws NotLeaderError
   */
  proclaim(value: Bytes, options?: CallOptions): Promise<void>;
  /** Gives up leadership to the next candidate. It retries like `HeldLock.release`. */
  resign(options?: CallOptions): Promise<void>;
}

/** A named election. Candidates become leader in the order in which they joined. */
export class Election {
  readonly #session: Session;
  readonly #prefix: string;

  /** @param name the same name as in etcdctl elect and etcd's concurrency.NewElection */
  constructor(session: Session, name: string) {
    check({ session });
    this.#session = session;
    this.#prefix = `${name}/`;
  }

  /**
   * Joins the election with a value and waits until this call is the leader. Another campaign of
   * the same session waits until this one resigns. A call that fails withdraws its candidacy.
   * @throws the signal's reason if `signal` is aborted, StatusError with the status
   * DeadlineExceeded after `timeoutMs`, LeaseLostError if the session ends, or LockLostError
   */
  async campaign(value: Bytes, options: CallOptions = {}): Promise<Leadership> {
    return this.#leadership(await this.#session.queues.acquire(this.#prefix, value, options));
  }

  /** Returns the current leader's key and proclaimed value, or undefined if there is no leader. */
  async leader(options: CallOptions = {}): Promise<KeyValue | undefined> {
    const query = { ...options, prefix: true, sort: OLDEST_FIRST, limit: 1 };
    return (await this.#session.client.range(this.#prefix, query)).kvs[0];
  }

  /**
   * Yields the current leader, then each new leader or proclaimed value. Intermediate values may be
   * skipped, but the latest never is.
   */
  async *observe(options: CallOptions = {}): AsyncGenerator<KeyValue, void, void> {
    const query = { ...options, sort: OLDEST_FIRST };
    let seenRevision = 0;
    for await (const leader of track(this.#session.client, this.#prefix, query)) {
      // After a compaction, this may be the leader that was already yielded.
      if (leader !== undefined && leader.modRevision !== seenRevision) yield leader;
      seenRevision = leader?.modRevision ?? 0;
    }
  }

  #leadership(entry: QueueEntry): Leadership {
    const { client, lease, signal } = this.#session;
    const { key, createRevision } = entry;
    const isMine = compare.createRevision(key, '=', createRevision);
    const ended = new AbortController();
    const end = () => ended.abort(signal.reason ?? new NotLeaderError());
    onAbort(entry.lost, end);
    if (entry.lost.aborted) end();
    let isWatched = false;
    return {
      key,
      revision: createRevision,
      signal,
      get ended() {
        if (!isWatched && !ended.signal.aborted) void entry.untilGone().then(end);
        isWatched = true;
        return ended.signal;
      },
      isHeld: () => isMine,
      async proclaim(value, options) {
        const put = op.put(key, value, { lease: lease.id });
        const result = await client.txn().if(isMine).thenDo(put).commit(options);
        if (result.succeeded) return;
        end();
        entry.lose();
        throw new NotLeaderError();
      },
      resign(options) {
        end();
        return entry.leave(options);
      },
    };
  }
}
