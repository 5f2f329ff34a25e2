// The console's reads. Each response uses a single revision, and falls back to serializable reads
// when there is no quorum.
import { keyAfter } from '../../foundation/base/bytes.ts';
import { GrpcStatus, StatusError, isEtcdError } from '../../foundation/base/errors.ts';
import { statusOf } from '../../foundation/client/errors.ts';
import type { Client, KeyValue, RangeOptions, RangeResult } from '../../foundation/client/index.ts';

/** Long enough for a busy cluster to reach quorum. */
const QUORUM_TIMEOUT_MS = 3_000;
/** etcd counts all keys in the range for every page. */
const PAGE_TIMEOUT_MS = 20_000;
const PAGE_KEYS = 1_000;
const PAGE_BYTES = 1_000_000;
/** The first page is small, because value sizes are not known yet. */
const FIRST_VALUES = 50;

/**
 * The snapshot that a response is based on. The first read sets the revision, and later reads reuse
 * it.
 */
export interface View {
  revision: number;
  /** The data was not confirmed by a quorum. */
  readonly isStale: boolean;
}

export interface SliceOptions {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly keysOnly: boolean;
  readonly view: View;
  readonly signal: AbortSignal;
}

export class ClusterReads {
  readonly client: Client;
  #isLost = false;
  /** Set while no member responds at all. */
  #failure: unknown;
  #probe: Promise<void> | undefined;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(client: Client) {
    this.client = client;
  }

  /**
   * Returns a view of the latest revision. While quorum is lost, it is probed in the background so
   * that reads do not wait.
   * @throws if no member responds
   */
  async view(): Promise<View> {
    this.#probe ??= this.#probeQuorum().finally(() => (this.#probe = undefined));
    if (!this.#isLost) await this.#probe;
    if (this.#failure !== undefined) throw this.#failure;
    return { revision: 0, isStale: this.#isLost };
  }

  /**
   * Listing members requires no key permissions. Other errors are left for the actual read to
   * report.
   */
  async #probeQuorum(): Promise<void> {
    const { cluster, endpoints } = this.client;
    // One member that hangs proves nothing about the others.
    const failureOf = (serializable: boolean): Promise<unknown> => {
      const ask = (endpoint: string) =>
        cluster
          .list({ endpoint, serializable, timeoutMs: QUORUM_TIMEOUT_MS })
          .catch((error: unknown) => {
            if (isWithoutQuorum(error)) throw error;
          });
      return Promise.any(endpoints.map(ask)).then(
        () => undefined,
        ({ errors }: AggregateError): unknown => errors[0],
      );
    };
    const isLost = (await failureOf(false)) !== undefined;
    this.#failure = isLost ? await failureOf(true) : undefined;
    this.#isLost = isLost;
  }

  async range(
    key: Uint8Array,
    options: RangeOptions & { readonly signal: AbortSignal },
    view: View,
  ): Promise<RangeResult> {
    const call = { timeoutMs: PAGE_TIMEOUT_MS, serializable: view.isStale, ...options };
    const { revision } = view;
    const result = await this.client.range(key, { ...call, revision }).catch((error: unknown) => {
      // The next member to respond may lag behind the previous one.
      if (!view.isStale || !isEtcdError(error, 'FutureRev')) throw error;
      return this.client.range(key, call);
    });
    if (revision === 0) view.revision = result.revision;
    return result;
  }

  /**
   * Yields a range in pages of at most 1,000 keys and about 1 MB. All scans share one request in
   * flight, so that they do not slow down other clients. If the revision is compacted during the
   * scan, the rest is read at the latest revision.
   */
  async *slices(options: SliceOptions): AsyncGenerator<readonly KeyValue[], void, void> {
    const { rangeEnd, keysOnly, signal } = options;
    let { key, view } = options;
    let limit = keysOnly ? PAGE_KEYS : FIRST_VALUES;
    for (;;) {
      const asked = { rangeEnd, keysOnly, limit, signal };
      const page = await this.#enqueue(() => this.range(key, asked, view)).catch(
        (error: unknown) => {
          if (!isEtcdError(error, 'Compacted')) throw error;
        },
      );
      if (page === undefined) {
        view = await this.view();
        continue;
      }
      yield page.kvs;
      const last = page.kvs.at(-1);
      if (!page.more || last === undefined) return;
      key = keyAfter(last.key);
      if (!keysOnly) limit = nextLimit(limit, page.kvs);
    }
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(work);
    this.#queue = done.catch(() => undefined);
    return done;
  }
}

/** Sizes the next page from this one, with limited growth because later values may be larger. */
function nextLimit(limit: number, kvs: readonly KeyValue[]): number {
  const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  const fitting = Math.floor((kvs.length * PAGE_BYTES) / Math.max(bytes, 1));
  return Math.max(1, Math.min(fitting, limit * 4, PAGE_KEYS));
}

export function isWithoutQuorum(error: unknown): boolean {
  if (isAuditFailure(error)) return false;
  const status = statusOf(error);
  return status === GrpcStatus.Unavailable || status === GrpcStatus.DeadlineExceeded;
}

/**
 * In blocking mode, a member that cannot write its audit log responds with UNAVAILABLE although it
 * has a quorum.
 */
export const isAuditFailure = (error: unknown): boolean =>
  error instanceof StatusError && error.message.includes('the audit log');
