// Imports a file of keys in two steps: a preview of the changes, then the changes.
import { equalBytes } from '../../foundation/base/bytes.ts';
import { isEtcdError } from '../../foundation/base/errors.ts';
import { escapedFromBytes } from '../../foundation/base/escaped-bytes.ts';
import { sizeText } from '../../foundation/base/humanize.ts';
import { printable } from '../../foundation/base/printable.ts';
import { compare, op, type Client, type KeyValue } from '../../foundation/client/index.ts';
import { ImportError, invalidAt, isTooLarge, placeText } from './errors.ts';
import { itemsOf, type FileOptions } from './file.ts';
import type { Item } from './item.ts';
import type { Chunks } from './json-objects.ts';
import type { ImportLine, ImportedKey } from './report.ts';

/**
 * By default, etcd accepts 128 operations and 1.5 MiB per transaction. Batches are split where it
 * accepts less.
 */
const BATCH_KEYS = 100;
const BATCH_BYTES = 1_000_000;
const DEFAULT_MAX_REQUEST_BYTES = 1.5 * 1024 * 1024;
/** For each outcome, so that many new keys do not hide a replaced one. */
const MAX_NAMED = 200;

export interface ImportOptions extends FileOptions {
  /**
   * The preview's revision; keys written or deleted since then are left unchanged. 0 runs the preview, which
   * writes nothing.
   */
  readonly revision: number;
  /** Import keys whose lease has expired as permanent keys, instead of skipping them. */
  readonly keepsExpired?: boolean;
  /** Leave existing keys unchanged, instead of replacing their values. */
  readonly keepsExisting?: boolean;
  /**
   * A read-only console must not send the trial transactions with which the preview tests sizes and
   * permissions.
   */
  readonly isReadOnly?: boolean;
  /** Is given the values that the next transaction replaces, except those that the import wrote. */
  readonly beforeReplacing?: ((values: readonly KeyValue[]) => Promise<void>) | undefined;
  /** Replaces the cluster's error, which does not name the keys of a denied transaction. */
  readonly deniedError?: (access: 'read' | 'write', keys: readonly Uint8Array[]) => Error;
}

interface Change {
  readonly item: Item;
  readonly before: KeyValue | undefined;
  readonly outcome: ImportedKey['outcome'] | 'same' | 'changed';
}

/**
 * Reports after each batch. No write is in flight while the caller holds a report.
 * @throws ImportError naming the line that cannot be imported
 */
export function runImport(
  client: Client,
  file: Chunks,
  options: ImportOptions,
  signal?: AbortSignal,
): AsyncGenerator<ImportLine, void, void> {
  return new Import(client, options, signal).run(file);
}

class Import {
  readonly #client: Client;
  readonly #options: ImportOptions;
  readonly #call: { readonly signal?: AbortSignal };
  readonly #totals = { read: 0, added: 0, replaced: 0, kept: 0, same: 0, leased: 0, expired: 0 };
  readonly #named = { new: 0, replaced: 0, kept: 0, leased: 0, expired: 0 };
  /** Keeps a key that appears twice in the file from looking like another client's change. */
  readonly #ownRevisions = new Set<number>();
  #revision: number;
  #largest: Item | undefined;

  constructor(client: Client, options: ImportOptions, signal: AbortSignal | undefined) {
    this.#client = client;
    this.#options = options;
    this.#call = signal === undefined ? {} : { signal };
    this.#revision = options.revision;
  }

  async *run(file: Chunks): AsyncGenerator<ImportLine, void, void> {
    for await (const items of batches(itemsOf(file, this.#options))) yield* this.#batch(items);
    if (this.#largest !== undefined) await this.#checkSize(this.#largest);
  }

  async *#batch(items: readonly Item[], attempts = 3): AsyncGenerator<ImportLine, void, void> {
    let changes: Change[];
    let writes: Change[] | undefined;
    try {
      changes = await this.#plan(items);
      writes = changes.filter((change) => this.#isWritten(change));
      if (writes.length > 0)
        await (this.#options.revision === 0 ? this.#check(writes) : this.#write(writes));
    } catch (error) {
      // A lease has expired since it was looked up.
      if (isEtcdError(error, 'LeaseNotFound') && attempts > 1)
        return yield* this.#batch(items, attempts - 1);
      if (isEtcdError(error, 'PermissionDenied')) {
        const keys = (writes?.map(({ item }) => item) ?? items).map(({ key }) => key);
        throw this.#options.deniedError?.(writes === undefined ? 'read' : 'write', keys) ?? error;
      }
      if (!isTooLarge(error) && !isEtcdError(error, 'TooManyOps')) throw error;
      if (items.length === 1) throw tooLarge(items[0]!);
      yield* this.#batch(items.slice(0, items.length >> 1));
      return yield* this.#batch(items.slice(items.length >> 1));
    }
    yield this.#count(changes);
  }

  async #plan(items: readonly Item[]): Promise<Change[]> {
    const { revision, keepsExisting } = this.#options;
    const gets = items.map(({ key }) => op.get(key));
    const current = await this.#client
      .txn()
      .thenDo(...gets)
      .commit(this.#call);
    this.#revision ||= current.revision;
    const found = current.results.map((result) => ('kvs' in result ? result.kvs[0] : undefined));
    const absent = items.filter((_, i) => found[i] === undefined);
    const deleted = await this.#deletedSincePreview(absent, current.revision);
    const live = await this.#liveLeases(absent);
    const outcomeOf = (item: Item, before: KeyValue | undefined): Change['outcome'] => {
      const { value, lease } = item;
      if (deleted.has(item)) return 'changed';
      if (before === undefined)
        return lease === undefined ? 'new' : live.has(lease) ? 'leased' : 'expired';
      if (equalBytes(before.value, value)) return 'same';
      if (this.#ownRevisions.has(before.modRevision)) return 'replaced';
      if (keepsExisting === true) return 'kept';
      return revision > 0 && before.modRevision > revision ? 'changed' : 'replaced';
    };
    return items.map((item, i) => ({ item, before: found[i], outcome: outcomeOf(item, found[i]) }));
  }

  async #deletedSincePreview(absent: readonly Item[], nowRevision: number): Promise<Set<Item>> {
    const { revision } = this.#options;
    const isOnlyWriter = nowRevision - revision === this.#ownRevisions.size;
    if (revision === 0 || absent.length === 0 || isOnlyWriter) return new Set();
    const gets = absent.map(({ key }) => op.get(key, { revision, keysOnly: true }));
    const { results } = await this.#client
      .txn()
      .thenDo(...gets)
      .commit(this.#call)
      .catch((error: unknown) => {
        if (!isEtcdError(error, 'Compacted')) throw error;
        throw new ImportError(
          'conflict',
          'The revision of the preview has been compacted, so it is unknown which keys have been deleted since.',
          `The keys before ${placeText(absent[0]!.place)} may have been imported. Import the file again for the rest.`,
        );
      });
    return new Set(absent.filter((_, i) => results[i]!.kvs.length > 0));
  }

  async #liveLeases(items: readonly Item[]): Promise<Set<bigint>> {
    const live = new Set(items.flatMap(({ lease }) => lease ?? []));
    const ask = async (id: bigint): Promise<void> => {
      if ((await this.#client.leases.timeToLive(id, this.#call)).ttl < 0) live.delete(id);
    };
    await Promise.all([...live].map(ask));
    return live;
  }

  #isWritten({ outcome }: Change): boolean {
    if (outcome === 'expired') return this.#options.keepsExpired === true;
    return outcome === 'new' || outcome === 'leased' || outcome === 'replaced';
  }

  /** Existing keys keep their leases. */
  async #write(changes: readonly Change[]): Promise<void> {
    const replaced = changes
      .flatMap(({ before }) => before ?? [])
      .filter(({ modRevision }) => !this.#ownRevisions.has(modRevision));
    if (replaced.length > 0) await this.#options.beforeReplacing?.(replaced);
    const unchanged = changes.map(({ item, before }) =>
      compare.modRevision(item.key, '=', before?.modRevision ?? 0),
    );
    const puts = changes.map(({ item: { key, value, lease }, before, outcome }) =>
      outcome === 'leased' && lease !== undefined
        ? op.put(key, value, { lease })
        : op.put(key, value, { ignoreLease: before !== undefined }),
    );
    const result = await this.#client
      .txn()
      .if(...unchanged)
      .thenDo(...puts)
      .commit(this.#call);
    if (!result.succeeded) throw await this.#conflictIn(changes);
    this.#ownRevisions.add(result.revision);
  }

  /** Reads the keys again, because an else branch would make each write request larger. */
  async #conflictIn(changes: readonly Change[]): Promise<ImportError> {
    const { results } = await this.#client
      .txn()
      .thenDo(...changes.map(({ item }) => op.get(item.key, { keysOnly: true })))
      .commit(this.#call);
    const written = changes.find(
      ({ before }, i) => results[i]!.kvs[0]?.modRevision !== before?.modRevision,
    );
    return new ImportError(
      'conflict',
      `Another client is writing ${written === undefined ? 'the same keys' : labelOf(written.item.key)}.`,
      `The keys before ${placeText(changes[0]!.item.place)} were imported. Import the file again for the rest.`,
    );
  }

  /** Fails if the write would be denied. Only the largest value is size-checked, at the end. */
  async #check(changes: readonly Change[]): Promise<void> {
    const items = changes.map(({ item }) => item);
    for (const item of items)
      if (this.#largest === undefined || sizeOf(item) > sizeOf(this.#largest)) this.#largest = item;
    if (this.#options.isReadOnly !== true)
      await this.#try(items.map(({ key }) => ({ key, value: '' })));
  }

  /** The API does not report --max-request-bytes, so this sends a trial request of that size. */
  async #checkSize(item: Item): Promise<void> {
    if (this.#options.isReadOnly === true) {
      if (sizeOf(item) > DEFAULT_MAX_REQUEST_BYTES) throw tooLarge(item);
      return;
    }
    await this.#try([item]).catch((error: unknown) => {
      throw isTooLarge(error) ? tooLarge(item) : error;
    });
  }

  /**
   * The condition is never true, so nothing is written. It makes the request at least as large as
   * the real one.
   */
  async #try(items: readonly { key: Uint8Array; value: Uint8Array | string }[]): Promise<void> {
    await this.#client
      .txn()
      .if(compare.modRevision(items[0]!.key, '<', Number.MIN_SAFE_INTEGER))
      .thenDo(...items.map(({ key, value }) => op.put(key, value, { lease: -1n })))
      .commit(this.#call);
  }

  #count(changes: readonly Change[]): ImportLine {
    const totals = this.#totals;
    const keys: ImportedKey[] = [];
    const changed: string[] = [];
    totals.read += changes.length;
    for (const change of changes) {
      const { item, before, outcome } = change;
      if (outcome === 'changed') changed.push(escapedFromBytes(item.key));
      else if (outcome !== 'new') totals[outcome]++;
      if (before === undefined && this.#isWritten(change)) totals.added++;
      if (outcome !== 'changed' && outcome !== 'same' && this.#named[outcome]++ < MAX_NAMED)
        keys.push({ key: escapedFromBytes(item.key), outcome });
    }
    return { ...totals, revision: this.#revision, changed, keys };
  }
}

/** The key is sent twice: in the condition, and in the put. */
const sizeOf = ({ key, value }: Item): number => 2 * key.length + value.length;

const labelOf = (key: Uint8Array): string =>
  printable(Buffer.from(key.subarray(0, 200)).toString());

function tooLarge({ place, key, value }: Item): ImportError {
  return invalidAt(
    place,
    `is too large for the cluster: ${labelOf(key)} is ${sizeText(key.length + value.length)}`,
    'Remove the key from the file, or raise --max-request-bytes on the members (1.5 MiB by default).',
  );
}

async function* batches(all: AsyncIterable<Item>): AsyncGenerator<Item[], void, void> {
  let items = new Map<string, Item>();
  let bytes = 0;
  for await (const item of all) {
    const name = escapedFromBytes(item.key);
    // A transaction may put each key only once.
    if (items.size >= BATCH_KEYS || bytes + sizeOf(item) > BATCH_BYTES || items.has(name)) {
      if (items.size > 0) yield [...items.values()];
      items = new Map();
      bytes = 0;
    }
    items.set(name, item);
    bytes += sizeOf(item);
  }
  if (items.size > 0) yield [...items.values()];
}
