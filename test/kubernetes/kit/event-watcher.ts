// Watches the workload's keys, and checks that every write is seen once and in order.
import {
  WatchCompactedError,
  type Client,
  type Watch,
  type WatchResponse,
} from '../../../node/src/client/index.ts';
import { eventually, sleep } from '../../../node/src/platform/testing/waiting.ts';
import type { ApplicationAccess } from './access.ts';
import { KEY_PREFIX, type Ledger } from '../../support/ledger.ts';

const RETRY_MS = 200;

export class EventWatcher {
  readonly #access: ApplicationAccess;
  readonly #ledger: Ledger;
  /** Revision at which a key was seen. */
  readonly #seen = new Map<string, number>();
  readonly #wrong: string[] = [];
  #client: Client | undefined;
  #watch: Watch | undefined;
  #lastRevision = 0;
  #stopped = false;
  /** How often a restore made it read everything again. */
  relists = 0;

  constructor(access: ApplicationAccess, ledger: Ledger) {
    this.#access = access;
    this.#ledger = ledger;
  }

  start(): void {
    void this.#run();
  }

  stop(): void {
    this.#stopped = true;
    this.#watch?.cancel();
    this.#client?.close();
  }

  /** Switches to a new connection, as an application does after a scheme change. */
  reconnect(): void {
    this.#watch?.cancel();
  }

  /** Waits for all acknowledged writes, and returns the violations since the last call. */
  async verify(): Promise<string[]> {
    const missing = (): string[] =>
      this.#ledger.writes
        .filter(({ key, revision }) => this.#seen.get(key) !== revision)
        .filter(({ revision }) => !this.#ledger.isRolledBack(revision))
        .map(({ key, revision }) => `the watcher has not seen ${key} of revision ${revision}`);
    await eventually(
      'the watcher',
      async () => Promise.resolve(missing().length === 0 || undefined),
      5_000,
    ).catch(() => undefined);
    return [...this.#wrong.splice(0), ...missing()];
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      this.#access.refresh();
      this.#client = this.#access.client();
      await this.#follow(this.#client).catch((error: unknown) => this.#ended(error));
      this.#client.close();
      if (!this.#stopped) await sleep(RETRY_MS);
    }
  }

  async #follow(client: Client): Promise<void> {
    const startRevision = this.#lastRevision + 1;
    this.#watch = client.watch(KEY_PREFIX, { prefix: true, startRevision });
    for await (const response of this.#watch) this.#receive(response);
  }

  #receive({ events }: WatchResponse): void {
    for (const { type, kv } of events) {
      const key = kv.keyText();
      if (type === 'delete') this.#wrong.push(`a deletion of ${key}, which nobody asked for`);
      if (kv.modRevision <= this.#lastRevision) {
        this.#wrong.push(`revision ${kv.modRevision} after ${this.#lastRevision}`);
      }
      if (this.#seen.has(key)) this.#wrong.push(`the watcher saw ${key} twice`);
      this.#seen.set(key, kv.modRevision);
      this.#lastRevision = kv.modRevision;
    }
  }

  /** A restore marks the history as compacted, so the watcher lists all keys and resumes. */
  async #ended(error: unknown): Promise<void> {
    if (this.#stopped) return;
    if (!(error instanceof WatchCompactedError)) {
      this.#wrong.push(`the watch ended: ${String(error)}`);
      return;
    }
    this.relists++;
    const client = this.#access.client();
    try {
      const { revision } = await client.range(KEY_PREFIX);
      const all = { prefix: true, keysOnly: true, revision };
      for await (const kv of client.getAll(KEY_PREFIX, all)) {
        this.#seen.set(kv.keyText(), kv.modRevision);
      }
      this.#lastRevision = revision;
    } catch {
      // The next round of the loop meets the compaction again.
    } finally {
      client.close();
    }
  }
}
