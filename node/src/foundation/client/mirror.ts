// A live copy of a prefix. It lists again after every interruption, because a watch that resumes
// cannot tell whether the store was restored from a snapshot in the meantime.
import { EventEmitter } from 'node:events';
import { equalBytes } from '../base/bytes.ts';
import { GrpcStatus, isEtcdError, StatusError } from '../base/errors.ts';
import { onAbort, within } from './abort.ts';
import { checkOptions } from './arguments.ts';
import type { Bytes } from './keys.ts';
import type { KvClient } from './kv.ts';
import type { Namespace } from './namespace.ts';
import type { CallOptions } from './options.ts';
import type { KeyValue } from './results.ts';
import { backoffMs, pause, unlessAborted } from './retry.ts';
import { parseValue, type InvalidValueError, type Schema } from './schema.ts';
import type { Transport } from './transport.ts';
import { WatchHub } from './watch-hub.ts';
import type { Watch } from './watch.ts';

export interface MirrorOptions<T> {
  /** Parses the values as JSON, and validates them. Without it, they are strings. */
  readonly schema?: Schema<T>;
  /** Closes the mirror. */
  readonly signal?: AbortSignal;
  /** Limits the opening, which reads the prefix. By default, each page has the client's timeout. */
  readonly timeoutMs?: number;
}

export interface MirrorChange<T> {
  readonly key: string;
  /** Undefined if the key was deleted, or its value is invalid. */
  readonly value: T | undefined;
  readonly previous: T | undefined;
  readonly error: InvalidValueError | undefined;
}

export interface MirrorEvents<T> {
  /** The mirror has moved to a new revision. The changes of one transaction arrive together. */
  change: [changes: MirrorChange<T>[]];
  /** The mirror has lost its watch. It keeps its values, and reconnects. */
  stale: [error: unknown];
  /** The mirror has caught up again. */
  current: [];
}

interface Source {
  readonly client: KvClient;
  readonly transport: Transport;
  readonly namespace: Namespace | undefined;
}

/**
 * The keys with a prefix, as the store had them at `revision`. Keys include the prefix, and must be
 * UTF-8. It emits [MirrorEvents](#mirrorevents).
 */
export class Mirror<T = string> extends EventEmitter<MirrorEvents<T>> implements Disposable {
  readonly #source: Source;
  readonly #prefix: Bytes;
  readonly #schema: Schema<T> | undefined;
  /**
   * The mirror has a stream of its own, because a progress request reaches every watch of a stream.
   */
  readonly #hub: WatchHub;
  readonly #closed = new AbortController();
  readonly #stored = new Map<string, Uint8Array>();
  readonly #values = new Map<string, T>();
  readonly #invalid = new Map<string, InvalidValueError>();
  #revision = 0;
  #isCurrent = false;

  private constructor(source: Source, prefix: Bytes, schema: Schema<T> | undefined) {
    super();
    this.#source = source;
    this.#prefix = prefix;
    this.#schema = schema;
    this.#hub = new WatchHub(source.transport, { resumes: false });
  }

  /** @internal */
  static async open<T>(
    source: Source,
    prefix: Bytes,
    { schema, signal, timeoutMs }: MirrorOptions<T>,
  ): Promise<Mirror<T>> {
    signal?.throwIfAborted();
    const mirror = new Mirror(source, prefix, schema);
    for (const each of [signal, source.transport.closed])
      onAbort(
        mirror.#closed.signal,
        onAbort(each, () => mirror.close()),
      );
    try {
      const watch = await within({ timeoutMs: timeoutMs ?? Infinity }, undefined, (expired) =>
        unlessAborted(mirror.#load(timeoutMs), expired),
      );
      void mirror.#follow(watch);
      return mirror;
    } catch (error) {
      mirror.close();
      throw error;
    }
  }

  /** The valid values, by key. */
  get values(): ReadonlyMap<string, T> {
    return this.#values;
  }

  /** The keys that are missing from `values`, each with the reason. */
  get invalid(): ReadonlyMap<string, InvalidValueError> {
    return this.#invalid;
  }

  get revision(): number {
    return this.#revision;
  }

  /**
   * Whether the mirror is receiving the store's changes. They arrive after a moment; see `sync`.
   */
  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /** Waits until the mirror includes every write that had completed before this call. */
  async sync(options: CallOptions = {}): Promise<void> {
    checkOptions(options, []);
    const { client, transport } = this.#source;
    const limits = { ...options, timeoutMs: options.timeoutMs ?? transport.timeoutMs };
    await within(limits, this.#closed.signal, async (signal) => {
      const { revision } = await client.range(this.#prefix, {
        ...limits,
        signal,
        prefix: true,
        countOnly: true,
      });
      for (let attempt = -2; !this.#isCurrent || this.#revision < revision; attempt++) {
        this.#hub.requestProgress();
        await pause(backoffMs(attempt), signal);
      }
    });
  }

  /** Stops following the store. Closing the client does so too. */
  close(): void {
    this.#isCurrent = false;
    this.#closed.abort(new StatusError(GrpcStatus.Canceled, 'the mirror is closed'));
    this.#hub.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #follow(first: Watch): Promise<void> {
    const { signal } = this.#closed;
    for (
      let [watch, failures]: [Watch | undefined, number] = [first, 0];
      !signal.aborted;
      watch = undefined
    ) {
      try {
        for await (const { events, revision } of watch ?? (await this.#load())) {
          failures = 0;
          const updates = events.map(
            ({ type, kv }) => [kv.keyText(), type === 'put' ? kv : undefined] as const,
          );
          await this.#apply(new Map(updates), Math.max(revision, this.#revision));
        }
      } catch (error) {
        if (this.#isCurrent) queueMicrotask(() => this.emit('stale', error));
        this.#isCurrent = false;
        await pause(backoffMs(++failures), signal).catch(() => undefined);
      }
    }
  }

  /** @param limitMs for each request */
  async #load(limitMs?: number): Promise<Watch> {
    const { client, namespace, transport } = this.#source;
    const { signal } = this.#closed;
    const timeoutMs = limitMs ?? transport.timeoutMs;
    const listed = new Map<string, KeyValue | undefined>();
    for (const key of this.#stored.keys()) listed.set(key, undefined);
    let revision = 0;
    try {
      for await (const page of client.pages(this.#prefix, { prefix: true, signal, timeoutMs })) {
        revision = page.revision;
        for (const kv of page.kvs) listed.set(kv.keyText(), kv);
      }
    } catch (error) {
      if (!isEtcdError(error, 'Compacted')) throw error;
      return this.#load(limitMs);
    }
    await this.#apply(listed, revision);
    const options = { prefix: true, startRevision: revision + 1, timeoutMs };
    const watch = this.#hub.watch(this.#prefix, options, undefined, namespace);
    await watch.created;
    this.#isCurrent = !signal.aborted;
    queueMicrotask(() => this.emit('current'));
    return watch;
  }

  /** Validates first, which can take time, so that nobody sees a part of a revision. */
  async #apply(updates: Map<string, KeyValue | undefined>, revision: number): Promise<void> {
    const changes: MirrorChange<T>[] = [];
    for (const [key, kv] of updates) {
      const before = this.#stored.get(key);
      if (kv && before ? equalBytes(kv.value, before) : !kv && !before) continue;
      changes.push({
        key,
        previous: this.#values.get(key),
        value: undefined,
        error: undefined,
        ...(kv && (await this.#parse(key, kv.text()))),
      });
    }
    this.#closed.signal.throwIfAborted();
    for (const { key, value, error } of changes) {
      const kv = updates.get(key);
      // The value is copied, because it is a view that would keep the whole response in memory.
      update(this.#stored, key, kv && new Uint8Array(kv.value));
      update(this.#values, key, value);
      update(this.#invalid, key, error);
    }
    this.#revision = revision;
    // Listeners run in a task of their own. Otherwise a listener's exception would look like a lost
    // watch.
    if (changes.length > 0) queueMicrotask(() => this.emit('change', changes));
  }

  async #parse(key: string, text: string): Promise<Partial<MirrorChange<T>>> {
    if (!this.#schema) return { value: text as T }; // T defaults to string
    return parseValue(key, text, this.#schema).then(
      (value) => ({ value }),
      (error: InvalidValueError) => ({ error }),
    );
  }
}

function update<V>(map: Map<string, V>, key: string, value: V | undefined): void {
  if (value === undefined) map.delete(key);
  else map.set(key, value);
}
