// Keeps writing unique keys while the cluster changes, and records which writes were acknowledged.
import assert from 'node:assert/strict';
import type { Client } from '../../node/src/foundation/client/index.ts';
import { eventually, sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { KEY_PREFIX, Ledger } from './ledger.ts';

const LIMIT_MS = 120_000;

export interface WriterOptions {
  /** Between two writes. Defaults to 5. */
  readonly pauseMs?: number;
  /** The number of writes in flight. Defaults to 1. */
  readonly concurrency?: number;
  /** Of one write. Defaults to the client's. */
  readonly timeoutMs?: number;
}

export class Writer {
  readonly ledger = new Ledger();
  readonly failures: string[] = [];
  /** The longest gap between two acknowledgements. */
  longestPauseMs = 0;
  readonly #client: Client;
  readonly #options: WriterOptions;
  readonly #writing: Promise<unknown>;
  #nextKey = 0;
  #acknowledgedMs = performance.now();
  #isStopped = false;

  /** Starts writing. The caller closes the client. */
  constructor(client: Client, options: WriterOptions = {}) {
    this.#client = client;
    this.#options = options;
    const length = options.concurrency ?? 1;
    this.#writing = Promise.all(Array.from({ length }, () => this.#keepWriting()));
  }

  /** The number of acknowledged writes. */
  get written(): number {
    return this.ledger.writes.length;
  }

  /** Resolves once `count` more writes are acknowledged. */
  async untilWritten(count: number, limitMs = LIMIT_MS): Promise<void> {
    const wanted = this.written + count;
    await eventually('acknowledged writes', () => this.written >= wanted, limitMs).catch(
      (cause: unknown) => {
        throw new Error(`too few writes; the last failure: ${this.failures.at(-1)}`, { cause });
      },
    );
  }

  /** Describes each write that the store has lost or repeated. */
  violations(): Promise<string[]> {
    return this.ledger.verify(this.#client, KEY_PREFIX);
  }

  /**
   * Waits for new acknowledged writes, then compares all writes so far with the store. Returns the
   * counts.
   */
  async verify(limitMs = LIMIT_MS): Promise<string> {
    await this.untilWritten(5, limitMs);
    const violations = await eventually('a read of all keys', () => this.violations(), limitMs);
    assert.deepEqual(violations.slice(0, 5), []);
    return `${this.written} acknowledged writes, ${this.failures.length} failed requests`;
  }

  /** Waits for the writes in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#writing;
  }

  async #keepWriting(): Promise<void> {
    while (!this.#isStopped) {
      await this.#write(`${KEY_PREFIX}${this.#nextKey++}`);
      await sleep(this.#options.pauseMs ?? 5);
    }
  }

  async #write(key: string): Promise<void> {
    const { timeoutMs } = this.#options;
    this.ledger.unknown.add(key);
    try {
      const options = timeoutMs === undefined ? {} : { timeoutMs };
      const { revision } = await this.#client.put(key, 'x', options);
      this.ledger.add({ key, revision });
      this.ledger.unknown.delete(key);
      const nowMs = performance.now();
      this.longestPauseMs = Math.max(this.longestPauseMs, nowMs - this.#acknowledgedMs);
      this.#acknowledgedMs = nowMs;
    } catch (error) {
      this.failures.push(`${key}: ${String(error)}`);
    }
  }
}
