// An application that keeps writing with the Secret of a declared client. It runs on the host, and
// mirrors the Secret into a directory as a kubelet does.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, optionsFromDirectory } from '../../../node/src/client/index.ts';
import { eventually, sleep } from '../../../node/src/platform/testing/waiting.ts';
import { type Background } from '../../support/process.ts';
import { Kubectl } from '../kit/kubectl.ts';

const PAUSE_MS = 200;
/** Only a new connection checks the certificates. */
const WRITES_PER_CONNECTION = 5;
const TIMEOUT_MS = 30_000;
const PROGRESS_LIMIT_MS = 120_000;

export class Application {
  readonly name: string;
  readonly kubectl: Kubectl;
  readonly #endpoint: string;
  readonly #directory: string;
  readonly #watch: Background;
  readonly #failures: string[] = [];
  #mounted = '';
  #writes = 0;
  #writing: Promise<void> | undefined;
  #isStopped = false;

  /**
   * @param name of the client and of its namespace
   * @param endpoint where the host reaches the Service
   */
  constructor(name: string, endpoint: string, parent: string) {
    this.name = name;
    this.kubectl = new Kubectl(name);
    this.#endpoint = endpoint;
    this.#directory = join(parent, name);
    this.#watch = this.kubectl.watch('secret', this.secretName, '{.data}');
    mkdirSync(this.#directory, { recursive: true });
  }

  get secretName(): string {
    return `binnacle-${this.name}`;
  }

  /** The base64 of an entry in the newest state of the Secret. */
  entry(key: string): string | undefined {
    return this.#mount()[key];
  }

  connect(): Client {
    this.#mount();
    const { endpoints, tls } = optionsFromDirectory(this.#directory);
    const serverName = new URL(endpoints[0] ?? '').hostname;
    const options = { tls: { ...tls, serverName }, timeoutMs: TIMEOUT_MS };
    return new Client({ endpoints: [this.#endpoint], ...options });
  }

  async start(): Promise<void> {
    const isMounted = () => Promise.resolve(this.entry('tls.crt'));
    await eventually(`Secret ${this.secretName}`, isMounted, PROGRESS_LIMIT_MS);
    this.#writing = this.#write();
  }

  /**
   * Waits for writes on a new connection.
   * @throws AssertionError if any request has failed
   */
  async verify(): Promise<string> {
    const wanted = this.#writes + 2 * WRITES_PER_CONNECTION;
    const isDone = () => this.#writes >= wanted || this.#failures.length > 0 || undefined;
    await eventually(`writes of ${this.name}`, () => Promise.resolve(isDone()), PROGRESS_LIMIT_MS);
    assert.deepEqual(this.#failures.slice(0, 5), []);
    return `${this.name}: ${this.#writes} writes, no failed request`;
  }

  async stopWriting(): Promise<void> {
    this.#isStopped = true;
    await this.#writing;
  }

  async stop(): Promise<void> {
    await this.stopWriting();
    await this.#watch.stop();
  }

  async #write(): Promise<void> {
    while (!this.#isStopped) {
      using client = this.connect();
      for (let left = WRITES_PER_CONNECTION; left > 0; left--) {
        await client.put(`/${this.name}/count`, `${this.#writes}`).then(
          () => this.#writes++,
          (error: unknown) => this.#failures.push(`${new Date().toISOString()} ${String(error)}`),
        );
        await sleep(PAUSE_MS);
      }
    }
  }

  #mount(): Record<string, string> {
    const lines = this.#watch.output.split('\n').slice(0, -1);
    const newest = lines.findLast((line) => line.startsWith('{')) ?? '{}';
    const data = JSON.parse(newest) as Record<string, string>; // a Secret's data
    if (newest !== this.#mounted)
      for (const [key, value] of Object.entries(data))
        writeFileSync(join(this.#directory, key), Buffer.from(value, 'base64'));
    this.#mounted = newest;
    return data;
  }
}
