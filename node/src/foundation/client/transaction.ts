// One run of a transaction's function. It reads one revision and buffers its writes, which are
// committed only if nothing that it has read has changed. transaction-runner.ts repeats it.
import { isEtcdError } from '../base/errors.ts';
import type { Compare } from '../wire/gen/rpc.ts';
import { check, checkOptions } from './arguments.ts';
import { json, toBytes, type Bytes } from './keys.ts';
import type { KvClient } from './kv.ts';
import type { CallOptions } from './options.ts';
import { UnknownOutcomeError, newAttempts, wasRefused } from './refusals.ts';
import type { PutOptions } from './requests.ts';
import type { KeyValue } from './results.ts';
import { parseValue, type Schema } from './schema.ts';
import { compare, op, type Op } from './txn.ts';

/** A condition of `Transaction.require` does not hold. Nothing was written. */
export class ConditionFailedError extends Error {
  constructor() {
    super('the transaction was not applied, because a required condition does not hold');
    this.name = 'ConditionFailedError';
  }
}

/**
 * @internal Keys as a failed commit found them, by `idOf`. Undefined means that a key is missing.
 */
export interface Snapshot {
  readonly revision: number;
  readonly kvs: ReadonlyMap<string, KeyValue | undefined>;
}

/**
 * JavaScript programs can pass options to methods whose types have none. A value that is not an
 * object is ignored, because `keys.map(tx.get, tx)` passes an index.
 */
function rejectOptions(method: string, options: unknown): void {
  if (typeof options !== 'object' || options === null) return;
  for (const [name, value] of Object.entries(options))
    if (value)
      throw new TypeError(
        `tx.${method} has no option ${JSON.stringify(name)}, because a transaction reads and deletes single keys. For a range, use client.txn()`,
      );
}

interface Write {
  readonly value: Uint8Array | undefined;
  readonly op: Op<unknown>;
}

const idOf = (key: Bytes): string => Buffer.from(toBytes(key)).toString('latin1');
const keyOf = (id: string): Bytes => Buffer.from(id, 'latin1');
const textOf = (bytes: Bytes): string => Buffer.from(bytes).toString();

/**
 * One run of the function of `Client.transaction`. Reads see one revision, and the run's own
 * writes.
 */
export class Transaction {
  readonly #client: KvClient;
  readonly #callOptions: () => CallOptions;
  readonly #reads = new Map<string, Compare>();
  readonly #writes = new Map<string, Write>();
  readonly #required: Compare[] = [];
  readonly #validations: (() => Promise<unknown>)[] = [];
  readonly #snapshot: Snapshot | undefined;
  #revision: Promise<number> | undefined;
  #isCompacted = false;
  #hasEnded = false;

  /** @internal */
  constructor(client: KvClient, callOptions: () => CallOptions, snapshot?: Snapshot) {
    this.#client = client;
    this.#callOptions = callOptions;
    this.#snapshot = snapshot;
    this.#revision = snapshot && Promise.resolve(snapshot.revision);
  }

  /** @internal Whether a read failed because its revision was compacted. */
  get isCompacted(): boolean {
    return this.#isCompacted;
  }

  /** @internal The keys that the run has both read and written. */
  get updatedKeys(): string[] {
    return [...this.#writes.keys()].filter((id) => this.#reads.has(id));
  }

  /** Returns the value, or undefined if the key does not exist. */
  getBytes(key: Bytes): Promise<Uint8Array | undefined>;
  async getBytes(key: Bytes, options?: unknown): Promise<Uint8Array | undefined> {
    this.#check({ key });
    rejectOptions('getBytes', options);
    const id = idOf(key);
    const written = this.#writes.get(id);
    if (written !== undefined) return written.value;
    const kv = this.#snapshot?.kvs.has(id) ? this.#snapshot.kvs.get(id) : await this.#read(key);
    this.#reads.set(id, compare.modRevision(key, '=', kv?.modRevision ?? 0));
    return kv?.value;
  }

  async #read(key: Bytes): Promise<KeyValue | undefined> {
    const read = async (revision: number) =>
      this.#client.range(key, { ...this.#callOptions(), revision });
    const reading = this.#revision?.then(read) ?? read(0);
    this.#revision ??= reading.then(({ revision }) => revision);
    const [{ kvs }] = await Promise.all([reading, this.#revision]).catch((error: unknown) => {
      // A read that nobody awaited can fail during the commit, which must not be repeated.
      this.#isCompacted ||= !this.#hasEnded && isEtcdError(error, 'Compacted');
      throw error;
    });
    return kvs[0];
  }

  /** Like `getBytes`, decoded as UTF-8. */
  get(key: Bytes): Promise<string | undefined>;
  async get(key: Bytes, options?: unknown): Promise<string | undefined> {
    rejectOptions('get', options);
    const value = await this.getBytes(key);
    return value && textOf(value);
  }

  /** @throws InvalidValueError, after which the transaction can continue */
  getJson<T>(key: Bytes, schema: Schema<T>): Promise<T | undefined>;
  async getJson<T>(key: Bytes, schema: Schema<T>, options?: unknown): Promise<T | undefined> {
    check({ schema });
    rejectOptions('getJson', options);
    const text = await this.get(key);
    return text === undefined ? undefined : parseValue(textOf(key), text, schema);
  }

  put(key: Bytes, value: Bytes, options: Pick<PutOptions, 'lease' | 'ignoreLease'> = {}): void {
    this.#check({ key, value });
    checkOptions(options, ['lease', 'ignoreLease']);
    this.#writes.set(idOf(key), { value: toBytes(value), op: op.put(key, value, options) });
  }

  /**
   * If the schema rejects the value, the transaction fails with InvalidValueError, and writes
   * nothing.
   */
  putJson<T>(
    key: Bytes,
    schema: Schema<unknown, T>,
    value: NoInfer<T>,
    options?: Pick<PutOptions, 'lease' | 'ignoreLease'>,
  ): void {
    check({ schema });
    const text = json(value);
    this.put(key, text, options);
    this.#validations.push(() => parseValue(textOf(key), text, schema));
  }

  delete(key: Bytes): void;
  delete(key: Bytes, options?: unknown): void {
    this.#check({ key });
    rejectOptions('delete', options);
    this.#writes.set(idOf(key), { value: undefined, op: op.delete(key) });
  }

  /**
   * Fails the transaction with ConditionFailedError unless these hold at the commit, such as
   * `lock.isHeld()`.
   */
  require(...conditions: readonly Compare[]): void {
    this.#check({ conditions });
    this.#required.push(...conditions);
  }

  #check(named: object): void {
    if (this.#hasEnded)
      throw new Error('the transaction has ended; await every call in its function');
    check(named);
  }

  /** @internal Further reads and writes fail. */
  end(): void {
    this.#hasEnded = true;
  }

  /**
   * @internal
   * @throws InvalidValueError
   */
  async validate(): Promise<void> {
    for (const validate of this.#validations) await validate();
  }

  /**
   * @internal
   * @param readsOnConflict whether a conflict returns the current values of the keys that were read
   * @returns undefined on success. After a conflict, what the next run can start from
   */
  async commit(readsOnConflict: boolean): Promise<{ snapshot?: Snapshot } | undefined> {
    if (this.#writes.size + this.#required.length === 0) return undefined;
    const ids = readsOnConflict ? [...this.#reads.keys()] : [];
    const rereads = ids.map((id) => op.get(keyOf(id)));
    const required = this.#client.txn().if(...this.#required);
    // The recheck is omitted without conditions, so that 128 reads stay within the limit of
    // operations.
    const recheck = this.#required.length > 0 ? [op.txn(required)] : [];
    const call = { ...this.#callOptions(), attempts: newAttempts() };
    const result = await this.#client
      .txn()
      .if(...this.#reads.values(), ...this.#required)
      .thenDo(...Array.from(this.#writes.values(), (write) => write.op))
      .elseDo(...recheck, ...rereads)
      .commit(call)
      .catch((error: unknown) => {
        throw wasRefused(error, call) ? error : new UnknownOutcomeError(error);
      });
    if (result.succeeded) return undefined;
    if (result.results.some((one) => 'succeeded' in one && !one.succeeded))
      throw new ConditionFailedError();
    if (!readsOnConflict) return {};
    const found = result.results.filter((one) => 'kvs' in one);
    const kvs = new Map(ids.map((id, index) => [id, found[index]?.kvs[0]]));
    return { snapshot: { revision: result.revision, kvs } };
  }
}
