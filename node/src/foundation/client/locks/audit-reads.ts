// Reads the queue keys of many sessions in few transactions. A transaction fails as a whole, so
// keys that cause a failure are separated from the others.
import { isEtcdError } from '../../base/errors.ts';
import { messageOf } from '../../base/index.ts';
import type { KvClient } from '../kv.ts';
import type { KeyValue, RangeResult } from '../results.ts';
import type { Op } from '../txn.ts';

/** The default of `--max-txn-ops`. */
const OPS_PER_REQUEST = 128;

/** The check of one queue key. Exactly one of its methods is called. */
export interface KeyCheck {
  /** Includes the session's namespace, as do the keys of `reads`. */
  readonly key: Uint8Array;
  readonly reads: readonly Op<RangeResult>[];
  readonly timeoutMs: number;
  /** When the key was last read, denied or created, on the performance.now() clock. */
  readonly checkedMs: number;
  readonly wasDenied: boolean;
  /** Receives the first key that each read found. Never rejects. */
  onRead(found: readonly (KeyValue | undefined)[]): Promise<void>;
  /** The server denied a request for this key alone. */
  onDenied(): void;
  onFailed(error: unknown): void;
}

export class AuditReader {
  readonly #store: Pick<KvClient, 'txn'>;
  #opsPerRequest = OPS_PER_REQUEST;

  /** @param store has no namespace */
  constructor(store: Pick<KvClient, 'txn'>) {
    this.#store = store;
  }

  /** Never rejects. */
  async read(checks: readonly KeyCheck[]): Promise<void> {
    // If a rate limit admits only some requests, the next round starts with the other keys.
    const sorted = [...checks].sort((a, b) => a.checkedMs - b.checkedMs);
    await this.#readInBatches(sorted.filter(({ wasDenied }) => !wasDenied));
    await this.#readInBatches(sorted.filter(({ wasDenied }) => wasDenied));
  }

  async #readInBatches(checks: readonly KeyCheck[]): Promise<void> {
    let batch: KeyCheck[] = [];
    let ops = 0;
    for (const check of checks) {
      if (batch.length > 0 && ops + check.reads.length > this.#opsPerRequest) {
        await this.#readBatch(batch);
        [batch, ops] = [[], 0];
      }
      batch.push(check);
      ops += check.reads.length;
    }
    if (batch.length > 0) await this.#readBatch(batch);
  }

  async #readBatch(batch: readonly KeyCheck[]): Promise<void> {
    const reads = batch.flatMap((check) => check.reads);
    const timeoutMs = Math.min(...batch.map((check) => check.timeoutMs));
    let found: (KeyValue | undefined)[];
    try {
      const txn = this.#store.txn().thenDo(...reads);
      found = (await txn.commit({ timeoutMs })).results.map(({ kvs }) => kvs[0]);
    } catch (error) {
      if (isEtcdError(error, 'TooManyOps'))
        this.#opsPerRequest = Math.min(this.#opsPerRequest, Math.floor(reads.length / 2));
      return this.#isolate(batch, error);
    }
    await Promise.all(batch.map((check) => check.onRead(found.splice(0, check.reads.length))));
  }

  /** Reports a failure to the keys that it concerns, and reads the others again. */
  async #isolate(batch: readonly KeyCheck[], error: unknown): Promise<void> {
    const isDenied = isEtcdError(error, 'PermissionDenied');
    if (batch.length > 1 && (isDenied || isEtcdError(error, 'TooManyOps'))) {
      const half = Math.ceil(batch.length / 2);
      await this.#readInBatches(batch.slice(0, half));
      return this.#readInBatches(batch.slice(half));
    }
    if (isDenied) return batch[0]?.onDenied();
    const prefix = limitedPrefixOf(error);
    const outside = batch.filter(({ key }) => !prefix.every((byte, i) => key[i] === byte));
    const others = outside.length < batch.length ? outside : [];
    for (const check of batch) if (!others.includes(check)) check.onFailed(error);
    await this.#readInBatches(others);
  }
}

/** The prefix whose rate limit rejected a request. Empty for any other error. */
function limitedPrefixOf(error: unknown): Uint8Array {
  const limit = /^etcdserver: limit \S+ of prefix ("(?:[^"\\]|\\["\\bfnrt]|\\u[\da-f]{4})*") /;
  const [, quoted = '""'] = limit.exec(messageOf(error)) ?? [];
  return Buffer.from(String(JSON.parse(quoted)));
}
