// Copies keys, and then their changes, from one cluster to another.
import { setTimeout as sleep } from 'node:timers/promises';
import { isEtcdError, keyAfter, latin1FromBytes, messageOf } from '../../base/index.ts';
import { op, prefixEnd, type Client, type KeyValue, type WatchEvent } from '../../client/index.ts';
import { LIMITS_PREFIX, retryDelayMs } from '../../policy/limits/limit.ts';

/** Number of keys per batch in the initial copy. */
const PAGE_KEYS = 100;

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
  readonly #options: MirrorOptions;
  #skipsLimits = false;

  constructor(options: MirrorOptions) {
    this.#options = options;
  }

  /** Copies the existing keys. Returns the revision at which it read them. */
  async copy(prefix: string): Promise<number> {
    const { source, signal } = this.#options;
    const { revision } = await this.#withinRate(() =>
      source.range(prefix, { prefix: true, countOnly: true }),
    );
    const options = { prefix: true, revision, pageSize: PAGE_KEYS, signal };
    let last: Uint8Array | undefined;
    await this.#withinRate(async () => {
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
    for await (const { events } of source.watch(prefix, { prefix: true, startRevision, signal })) {
      let together: WatchEvent[] = [];
      for (const event of events) {
        const isNext = together[0] && together[0].kv.modRevision !== event.kv.modRevision;
        if (isNext || together.length === maxOps) {
          await this.#copyEvents(together);
          together = [];
        }
        together.push(event);
      }
      if (together.length > 0) await this.#copyEvents(together);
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
    const { destination, warn } = this.#options;
    try {
      await this.#withinRate(() =>
        destination
          .txn()
          .thenDo(...operations)
          .commit(),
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

  /** A rate-limited request was not executed, so it is safe to retry. */
  async #withinRate<Result>(request: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        return await request();
      } catch (error) {
        const delayMs = retryDelayMs(messageOf(error));
        if (delayMs === undefined) throw error;
        await sleep(delayMs, undefined, { signal: this.#options.signal });
      }
    }
  }
}

const isLimit = ({ key }: Change): boolean => latin1FromBytes(key).startsWith(LIMITS_PREFIX);
