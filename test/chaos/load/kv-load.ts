// Concurrent clients that read and write a few keys through all members.
import { compare, op } from '../../../node/src/foundation/client/index.ts';
import type { RecordedClient } from '../record/recorded-client.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';

const KEYS = 12;
/** The pause between one client's requests, which bounds the length of the history. */
const PAUSE_MS = 5;
/** Unknown outcomes slow down the linearizability search. */
const FAILURE_PAUSE_MS = 100;

export class KvLoad {
  responded = 0;
  failed = 0;
  readonly #lastValues = new Map<string, string>();
  readonly #prefix: string;
  #written = 0;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  async run(client: RecordedClient, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const key = `${this.#prefix}${Math.floor(Math.random() * KEYS)}`;
      try {
        await this.#operate(client, key);
        this.responded++;
        await sleep(PAUSE_MS);
      } catch {
        this.failed++;
        await sleep(FAILURE_PAUSE_MS);
      }
    }
  }

  async #operate(client: RecordedClient, key: string): Promise<void> {
    const dice = Math.random();
    if (dice < 0.4) {
      const kv = await client.get(key);
      if (kv !== undefined) this.#lastValues.set(key, kv.text());
      return;
    }
    // Values are unique, so that a read identifies the write that it saw.
    const value = `v${this.#written++}`;
    if (dice < 0.7) await client.put(key, value);
    else if (dice < 0.8) await client.delete(key);
    else {
      const expected = this.#lastValues.get(key);
      const condition =
        expected === undefined
          ? compare.createRevision(key, '=', 0)
          : compare.value(key, '=', expected);
      await client.txn().if(condition).thenDo(op.put(key, value)).commit();
    }
  }
}
