// Copies keys, and then their changes, from one cluster to another.
import { setTimeout as sleep } from 'node:timers/promises';
import {
  GrpcStatus,
  isEtcdError,
  keyAfter,
  latin1FromBytes,
  messageOf,
} from '../../../foundation/base/index.ts';
import { statusOf } from '../../../foundation/client/errors.ts';
import {
  op,
  prefixEnd,
  type Client,
  type KeyValue,
  type WatchEvent,
} from '../../../foundation/client/index.ts';
import { LIMITS_PREFIX, retryDelayMs } from '../../../store/accounting/limits/limit.ts';

/** Number of keys per batch in the initial copy. */
const PAGE_KEYS = 100;
const OUTAGE_PAUSE_MS = 500;

/** Returns the name of a key at the destination. */
export type Rename = (key: Uint8Array) => Uint8Array;

interface MirrorOptions {
  readonly source: Client;
  readonly destination: Client;
  readonly rename: Rename;
  readonly maxOps: number;
  readonly signal: AbortSignal;
  readonly warn: (text: string) => void;
}

interface Change {
  /** The key at the destination. */
  readonly key: Uint8Array;
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
}

export class Mirror {
  /** Number of keys and changes copied so far. */
  copied = 0;
  /** Everything before this revision is at the destination. Undefined during the first copy. */
  nextRevision: number | undefined;
  readonly #options: MirrorOptions;
  #skipsLimits = false;
  #isWaiting = false;

  constructor(options: MirrorOptions) {
    this.#options = options;
  }

  /** Copies the existing keys. Returns the revision at which it read them. */
  async copy(prefix: string): Promise<number> {
    const { source, signal } = this.#options;
    const { revision } = await this.#persist(() =>
      source.range(prefix, { prefix: true, countOnly: true, signal, timeoutMs: Infinity }),
    );
    const options = { prefix: true, revision, pageSize: PAGE_KEYS, signal, timeoutMs: Infinity };
    let last: Uint8Array | undefined;
    await this.#persist(async () => {
      const remaining =
        last === undefined
          ? source.getAll(prefix, options)
          : source.getAll(keyAfter(last), {
              ...options,
              prefix: false,
              rangeEnd: prefixEnd(Buffer.from(prefix)),
            });
      let page: KeyValue[] = [];
      for await (const pair of remaining) {
        if (page.push(pair) < PAGE_KEYS) continue;
        await this.#copyPage(page);
        last = pair.key;
        page = [];
      }
      await this.#copyPage(page);
    });
    return revision;
  }

  /** Copies changes until interrupted, with one transaction per revision. */
  async follow(prefix: string, startRevision: number): Promise<void> {
    const { source, signal, maxOps } = this.#options;
    this.nextRevision = startRevision;
    for await (const { events } of source.watch(prefix, { prefix: true, startRevision, signal })) {
      let together: WatchEvent[] = [];
      for (const event of events) {
        const isNext = together[0] && together[0].kv.modRevision !== event.kv.modRevision;
        if (isNext || together.length === maxOps) {
          await this.#copyEvents(together);
          this.nextRevision = event.kv.modRevision;
          together = [];
        }
        together.push(event);
      }
      if (together.length === 0) continue;
      await this.#copyEvents(together);
      this.nextRevision = together[0]!.kv.modRevision + 1;
    }
  }

  async #copyPage(page: readonly KeyValue[]): Promise<void> {
    const { rename } = this.#options;
    await Promise.all(page.map(({ key, value }) => this.#write([{ key: rename(key), value }])));
  }

  #copyEvents(events: readonly WatchEvent[]): Promise<void> {
    const changes = events.map(({ type, kv }) => ({
      key: this.#options.rename(kv.key),
      value: type === 'put' ? kv.value : undefined,
    }));
    return this.#write(changes);
  }

  /** Only root may write limits. If that is denied, the other keys are still copied. */
  async #write(all: readonly Change[]): Promise<void> {
    const changes = this.#skipsLimits ? all.filter((change) => !isLimit(change)) : all;
    if (changes.length === 0) return;
    const operations = changes.map(({ key, value }) =>
      value === undefined ? op.delete(key) : op.put(key, value),
    );
    const { destination, warn, signal } = this.#options;
    try {
      await this.#persist(() =>
        destination
          .txn()
          .thenDo(...operations)
          .commit({ signal }),
      );
      this.copied += changes.length;
    } catch (error) {
      if (!isEtcdError(error, 'PermissionDenied') || !changes.some(isLimit)) throw error;
      if (!this.#skipsLimits)
        warn(
          `not copying the limits in ${LIMITS_PREFIX}: only root may write them at the destination`,
        );
      this.#skipsLimits = true;
      await this.#write(changes);
    }
  }

  /**
   * Waits out rate limits and outages. A write with an unknown outcome is repeated before any
   * later one is sent, which gives the same values.
   */
  async #persist<Result>(request: () => Promise<Result>): Promise<Result> {
    const { signal, warn } = this.#options;
    for (;;) {
      try {
        const result = await request();
        this.#isWaiting = false;
        return result;
      } catch (error) {
        const delayMs = retryDelayMs(messageOf(error));
        if (delayMs === undefined) {
          if (signal.aborted || !isOutage(error)) throw error;
          if (!this.#isWaiting) warn(`retrying until the cluster responds: ${messageOf(error)}`);
          this.#isWaiting = true;
        }
        await sleep(delayMs ?? OUTAGE_PAUSE_MS, undefined, { signal });
      }
    }
  }
}

const isOutage = (error: unknown): boolean =>
  statusOf(error) === GrpcStatus.Unavailable ||
  statusOf(error) === GrpcStatus.DeadlineExceeded ||
  isEtcdError(error, 'RequestTooManyRequests');

const isLimit = ({ key }: Change): boolean => latin1FromBytes(key).startsWith(LIMITS_PREFIX);
