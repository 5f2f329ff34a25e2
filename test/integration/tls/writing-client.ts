// A client that writes continuously, a few writes at a time, and counts failures during a change.
import { Client, type ClientOptions } from '../../../node/src/client/index.ts';
import { sleep } from '../../../node/src/platform/testing/waiting.ts';

const PAUSE_MS = 5;
const AT_ONCE = 4;

export class WritingClient {
  readonly failures: string[] = [];
  written = 0;
  readonly client: Client;
  private readonly done: Promise<unknown>;
  private stopped = false;

  constructor(options: ClientOptions) {
    this.client = new Client(options);
    this.done = Promise.all(Array.from({ length: AT_ONCE }, (_, place) => this.write(place)));
  }

  /** Resolves once `count` more writes are acknowledged. */
  async untilWritten(count: number): Promise<void> {
    const target = this.written + count;
    while (this.written < target && this.failures.length === 0) await sleep(PAUSE_MS);
  }

  /** Stops writing but leaves the client open. */
  async finish(): Promise<void> {
    this.stopped = true;
    await this.done;
  }

  async stop(): Promise<void> {
    await this.finish();
    this.client.close();
  }

  private async write(place: number): Promise<void> {
    for (let count = 0; !this.stopped; count++) {
      try {
        await this.client.put(`writes/${place}`, String(count));
        this.written++;
      } catch (error) {
        this.failures.push(`${place}, ${count}: ${String(error)}`);
      }
      await sleep(PAUSE_MS);
    }
  }
}
