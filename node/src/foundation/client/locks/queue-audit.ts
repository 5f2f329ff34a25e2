// Compares a session's queue entries with the store, three times per TTL.
//
// A restore that keeps the cluster ID does not end the session. It can delete the key of a holder,
// bring back a key that the session has released, and leave a watch at a revision that never comes.
import { concatBytes } from '../../base/bytes.ts';
import { isEtcdError } from '../../base/errors.ts';
import { messageOf } from '../../base/index.ts';
import { toBytes } from '../keys.ts';
import type { Lease } from '../lease.ts';
import { op } from '../txn.ts';
import type { KeyCheck } from './audit-reads.ts';
import { auditIntervalMs, type Audited } from './audit-schedule.ts';
import type { QueueEntry } from './queue-entry.ts';
import type { QueueStore } from './queue-store.ts';

/** For more released keys than this, the session asks its lease which of them exist. */
const MAX_RELEASED_READS = 32;
/** How many released keys are read in one round if the lease's keys may not be listed. */
const MAX_UNLISTED_READS = 1_024;
/** Bounds the memory of a session that locks a new name for each request, at about 15 MB. */
const MAX_REMEMBERED_KEYS = 100_000;

interface Queues {
  /** The entries that tasks are using, by key. */
  readonly entries: ReadonlyMap<string, QueueEntry>;
  /** Deletes the key if it has this createRevision, and no task is using it. */
  deleteUnused(key: string, createRevision: number): Promise<void>;
}

/** Times are on the performance.now() clock. */
interface KeyState {
  checkedMs: number;
  /** The first of an unbroken series of denials. */
  deniedSinceMs: number | undefined;
}

export class QueueAudit implements Audited {
  readonly #store: QueueStore;
  readonly #lease: Lease;
  readonly #queues: Queues;
  /**
   * The queue keys that this session has used, least recently used first. The lease's other keys
   * belong to the program.
   */
  readonly #used = new Map<string, KeyState>();

  constructor(store: QueueStore, lease: Lease, queues: Queues) {
    this.#store = store;
    this.#lease = lease;
    this.#queues = queues;
    store.audits.schedule.add(lease, this);
  }

  /**
   * Call this before the key is created.
   * @returns a function to call if the server rejected the creation
   */
  remember(key: string): () => void {
    const wasUsed = this.#used.delete(key);
    this.#used.set(key, { checkedMs: performance.now(), deniedSinceMs: undefined });
    for (const oldest of this.#used.size > MAX_REMEMBERED_KEYS ? this.#used.keys() : []) {
      if (this.#queues.entries.has(oldest)) continue;
      if (oldest !== key) this.#used.delete(oldest);
      break;
    }
    return () => void (wasUsed || this.#used.delete(key));
  }

  checks(): KeyCheck[] {
    const keys = this.#hasManyReleased ? this.#queues.entries.keys() : this.#used.keys();
    return this.#checksOf([...keys]);
  }

  async furtherChecks(): Promise<KeyCheck[]> {
    if (!this.#hasManyReleased) return [];
    const keys = await this.#mayExist();
    return this.#checksOf(keys.filter((key) => !this.#queues.entries.has(key)));
  }

  get #hasManyReleased(): boolean {
    return this.#used.size - this.#queues.entries.size > MAX_RELEASED_READS;
  }

  async #mayExist(): Promise<string[]> {
    const lease = this.#lease;
    const options = { keys: true, signal: lease.signal, timeoutMs: auditIntervalMs(lease) };
    try {
      const { keys } = await this.#store.leases.timeToLive(lease, options);
      return keys.map((key) => Buffer.from(key).toString());
    } catch (error) {
      if (!isEtcdError(error, 'PermissionDenied')) return [];
      // One unreadable key denies the whole list. Successive rounds read all the keys instead.
      const oldestFirst = [...this.#used].sort(([, a], [, b]) => a.checkedMs - b.checkedMs);
      return oldestFirst.slice(0, MAX_UNLISTED_READS).map(([key]) => key);
    }
  }

  #checksOf(keys: readonly string[]): KeyCheck[] {
    return keys.flatMap((key) => {
      const state = this.#used.get(key);
      return state === undefined ? [] : this.#checkOf(key, state);
    });
  }

  #checkOf(key: string, state: KeyState): KeyCheck {
    // The response says nothing about an entry that is created or becomes first after the request.
    const entry = this.#queues.entries.get(key);
    const wasFirst = entry?.isFirst === true;
    const fullKey = this.#withNamespace(key);
    const hasLastedTtl = (sinceMs: number) => performance.now() - sinceMs >= this.#lease.ttl * 1000;
    return {
      key: fullKey,
      reads: [op.get(fullKey, { keysOnly: true }), ...(entry ? [this.#olderThan(entry)] : [])],
      timeoutMs: auditIntervalMs(this.#lease),
      checkedMs: state.checkedMs,
      wasDenied: state.deniedSinceMs !== undefined,
      onRead: async ([own, ahead]) => {
        state.checkedMs = performance.now();
        state.deniedSinceMs = undefined;
        const isOvertaken = wasFirst && ahead !== undefined;
        if (own?.createRevision !== entry?.createRevision || isOvertaken) entry?.lose();
        else if (ahead === undefined) entry?.wake();
        // A deletion that fails is repeated in the next round.
        if (own) await this.#queues.deleteUnused(key, own.createRevision).catch(() => undefined);
      },
      onDenied: () => {
        state.checkedMs = performance.now();
        state.deniedSinceMs ??= state.checkedMs;
        if (hasLastedTtl(state.deniedSinceMs))
          entry?.lose("permission to read it was denied for the session's whole TTL");
      },
      onFailed: (error) => {
        state.deniedSinceMs = undefined;
        if (entry?.hasEnded !== false || entry.lost.aborted) return;
        if (hasLastedTtl(state.checkedMs)) this.#warnUnverified(key, error);
      },
    };
  }

  #warnUnverified(key: string, error: unknown): void {
    this.#store.audits.schedule.warnOnce(
      `could not check the lock or election key ${JSON.stringify(key)} for a whole TTL: ` +
        `${messageOf(error)}. The key is kept, but its loss may go unnoticed until a check ` +
        'succeeds. Fix the cause, and guard writes with isHeld()',
    );
  }

  #olderThan({ prefix, createRevision }: QueueEntry) {
    const older = { prefix: true, maxCreateRevision: createRevision - 1 };
    return op.get(this.#withNamespace(prefix), { ...older, limit: 1, keysOnly: true });
  }

  #withNamespace(key: string): Uint8Array {
    return concatBytes([this.#store.audits.namespace, toBytes(key)]);
  }
}
