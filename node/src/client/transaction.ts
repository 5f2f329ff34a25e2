// A transaction as a function. It reads one revision and buffers its writes, which are committed only if
// nothing that it has read has changed.
import { GrpcStatus, isEtcdError, StatusError } from '../base/errors.ts';
import { messageOf } from '../base/index.ts';
import type { Compare } from '../wire/gen/rpc.ts';
import { check, checkOptions } from './arguments.ts';
import { statusOf } from './errors.ts';
import { json, toBytes, type Bytes } from './keys.ts';
import type { KvClient } from './kv.ts';
import type { CallOptions } from './options.ts';
import type { PutOptions } from './requests.ts';
import { backoffMs, pause, wasNotExecuted } from './retry.ts';
import { parseValue, type Schema } from './schema.ts';
import { compare, op, type Op } from './txn.ts';

/** A commit failed in a way that leaves open whether it was applied. Read the keys to find out. */
export class UnknownOutcomeError extends Error {
  constructor(cause: unknown) {
    super(`the transaction may or may not have been applied: ${messageOf(cause)}`, { cause });
    this.name = 'UnknownOutcomeError';
  }
}

/** A condition of `Transaction.require` does not hold. Nothing was written. */
export class ConditionFailedError extends Error {
  constructor() {
    super('the transaction was not applied, because a required condition does not hold');
    this.name = 'ConditionFailedError';
  }
}

/** etcd can report a full database for a write that it has applied, so ResourceExhausted is not listed. */
const REJECTED: readonly unknown[] = [
  GrpcStatus.InvalidArgument,
  GrpcStatus.NotFound,
  GrpcStatus.PermissionDenied,
  GrpcStatus.Unauthenticated,
];

interface Write {
  readonly value: Uint8Array | undefined;
  readonly op: Op<unknown>;
}

const idOf = (key: Bytes): string => Buffer.from(toBytes(key)).toString('latin1');
const textOf = (bytes: Bytes): string => Buffer.from(bytes).toString();

/** One run of the function of `Client.transaction`. Reads see one revision, and the run's own writes. */
export class Transaction {
  readonly #client: KvClient;
  readonly #callOptions: () => CallOptions;
  readonly #reads = new Map<string, Compare>();
  readonly #writes = new Map<string, Write>();
  readonly #required: Compare[] = [];
  readonly #validations: (() => Promise<unknown>)[] = [];
  #revision: Promise<number> | undefined;
  #isCompacted = false;
  #hasEnded = false;

  private constructor(client: KvClient, callOptions: () => CallOptions) {
    this.#client = client;
    this.#callOptions = callOptions;
  }

  /** @internal */
  static async run<T>(
    client: KvClient,
    work: (tx: Transaction) => T | Promise<T>,
    options: CallOptions & { timeoutMs: number },
  ): Promise<T> {
    const deadlineMs = performance.now() + Number(options.timeoutMs);
    for (let conflicts = 0; ; conflicts++) {
      const tx = new Transaction(client, () => {
        options.signal?.throwIfAborted();
        const timeoutMs = deadlineMs - performance.now();
        if (timeoutMs > 0) return { ...options, timeoutMs };
        const message = `context deadline exceeded after ${conflicts} conflicts; the transaction was not applied`;
        throw new StatusError(GrpcStatus.DeadlineExceeded, message);
      });
      try {
        const result = await work(tx);
        tx.#hasEnded = true;
        if (!tx.#isCompacted && (await tx.#commit())) return result;
      } catch (error) {
        if (!tx.#isCompacted) throw error;
      }
      await pause(Math.random() * backoffMs(conflicts), options.signal);
    }
  }

  /** Returns the value, or undefined if the key does not exist. */
  async getBytes(key: Bytes): Promise<Uint8Array | undefined> {
    this.#check({ key });
    const written = this.#writes.get(idOf(key));
    if (written !== undefined) return written.value;
    const read = async (revision: number) =>
      this.#client.range(key, { ...this.#callOptions(), revision });
    const reading = this.#revision?.then(read) ?? read(0);
    this.#revision ??= reading.then(({ revision }) => revision);
    const [{ kvs }] = await Promise.all([reading, this.#revision]).catch((error: unknown) => {
      // A read that nobody awaited can fail during the commit, which must not be repeated.
      this.#isCompacted ||= !this.#hasEnded && isEtcdError(error, 'Compacted');
      throw error;
    });
    this.#reads.set(idOf(key), compare.modRevision(key, '=', kvs[0]?.modRevision ?? 0));
    return kvs[0]?.value;
  }

  /** Like `getBytes`, decoded as UTF-8. */
  async get(key: Bytes): Promise<string | undefined> {
    const value = await this.getBytes(key);
    return value && textOf(value);
  }

  /** @throws InvalidValueError, after which the transaction can continue */
  async getJson<T>(key: Bytes, schema: Schema<T>): Promise<T | undefined> {
    check({ schema });
    const text = await this.get(key);
    return text === undefined ? undefined : parseValue(textOf(key), text, schema);
  }

  put(key: Bytes, value: Bytes, options: Pick<PutOptions, 'lease' | 'ignoreLease'> = {}): void {
    this.#check({ key, value });
    checkOptions(options, ['lease', 'ignoreLease']);
    this.#writes.set(idOf(key), { value: toBytes(value), op: op.put(key, value, options) });
  }

  /** If the schema rejects the value, the transaction fails with InvalidValueError, and writes nothing. */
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

  delete(key: Bytes): void {
    this.#check({ key });
    this.#writes.set(idOf(key), { value: undefined, op: op.delete(key) });
  }

  /** Fails the transaction with ConditionFailedError unless these hold at the commit, such as `lock.isHeld()`. */
  require(...conditions: readonly Compare[]): void {
    this.#check({ conditions });
    this.#required.push(...conditions);
  }

  #check(named: object): void {
    if (this.#hasEnded)
      throw new Error('the transaction has ended; await every call in its function');
    check(named);
  }

  /** @returns false after a conflict */
  async #commit(): Promise<boolean> {
    if (this.#writes.size + this.#required.length === 0) return true;
    for (const validate of this.#validations) await validate();
    const unchanged = this.#client.txn().if(...this.#reads.values());
    const required = this.#client.txn().if(...this.#required);
    const result = await unchanged
      .if(...this.#required)
      .thenDo(...Array.from(this.#writes.values(), (write) => write.op))
      .elseDo(op.txn(required))
      .commit(this.#callOptions())
      .catch((error: unknown) => {
        const isCertain = wasNotExecuted(error) || REJECTED.includes(statusOf(error));
        throw isCertain ? error : new UnknownOutcomeError(error);
      });
    if (!result.succeeded && !result.results[0].succeeded) throw new ConditionFailedError();
    return result.succeeded;
  }
}
