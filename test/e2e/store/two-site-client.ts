// An application that knows the endpoints of both sites, and has the credentials of the first. It
// writes, watches and holds a lock.
import assert from 'node:assert/strict';
import { Client, Mutex, type HeldLock } from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Ledger } from '../../support/ledger.ts';
import { until } from '../commands.ts';
import type { Store } from './store.ts';

const PREFIX = 'moving/';
const LOCK = 'moving-lock';
/** The client gives a lock up if it cannot renew it for this long. */
const LOCK_TTL_SECONDS = 180;
const WRITE_INTERVAL_MS = 100;

export class TwoSiteClient implements AsyncDisposable {
  readonly ledger = new Ledger();
  /** Why writes have failed. */
  readonly failures: string[] = [];
  timeoutMs = 2_000;
  readonly #client: Client;
  readonly #events: [key: string, revision: number][] = [];
  #lock: HeldLock | undefined;
  #watchError: unknown;
  #writing: Promise<void> | undefined;
  #isStopped = false;
  #acknowledgedMs = 0;
  #longestPauseMs = 0;

  constructor(first: Store, ...others: Store[]) {
    const endpoints = [first, ...others].map(({ members }) => `https://${members.address}:2379`);
    this.#client = new Client({ endpoints, tls: first.secret.tls });
  }

  async start(): Promise<this> {
    const session = await this.#client.session({ ttl: LOCK_TTL_SECONDS });
    this.#lock = await new Mutex(session, LOCK).lock();
    this.#watch(this.#lock.revision).catch((error: unknown) => (this.#watchError = error));
    this.#writing = this.#write();
    await this.untilProgress();
    return this;
  }

  async #watch(startRevision: number): Promise<void> {
    for await (const { events } of this.#client.watch(PREFIX, { prefix: true, startRevision }))
      for (const { kv } of events) this.#events.push([kv.keyText(), kv.modRevision]);
  }

  /** Each key is sent once, which reveals writes that are lost or repeated. */
  async #write(): Promise<void> {
    this.#acknowledgedMs = performance.now();
    for (let count = 0; !this.#isStopped; count++) {
      const key = `${PREFIX}${count}`;
      this.ledger.unknown.add(key);
      const result = await this.#client
        .put(key, '', { timeoutMs: this.timeoutMs })
        .catch((error) => void this.failures.push(String(error)));
      if (result !== undefined) {
        this.ledger.add({ key, revision: result.revision });
        const nowMs = performance.now();
        this.#longestPauseMs = Math.max(this.#longestPauseMs, nowMs - this.#acknowledgedMs);
        this.#acknowledgedMs = nowMs;
      }
      await sleep(WRITE_INTERVAL_MS);
    }
  }

  async untilProgress(): Promise<void> {
    const wanted = this.ledger.writes.length + 5;
    await until('acknowledged writes', () => this.ledger.writes.length >= wanted);
  }

  /** The longest time without an acknowledged write since the last call. */
  takePauseMs(): number {
    const pauseMs = Math.round(this.#longestPauseMs);
    this.#longestPauseMs = 0;
    return pauseMs;
  }

  /** `primary` has every acknowledged write that was not rolled back, and no other. */
  async assertWrites(primary: Store): Promise<void> {
    await this.untilProgress();
    assert.deepEqual(await primary.members.call((one) => this.ledger.verify(one, PREFIX)), []);
  }

  /** No event was lost or repeated, and the lock has never been free. */
  async assertUninterrupted(primary: Store): Promise<void> {
    const writes = [...this.ledger.writes];
    const last = writes.at(-1)?.revision ?? 0;
    await until('the events', () => this.#watchError ?? (this.#events.at(-1)?.[1] ?? 0) >= last);
    assert.ifError(this.#watchError);
    const acknowledged = new Set(writes.map(({ key }) => key));
    assert.deepEqual(
      this.#events.filter(([key]) => acknowledged.has(key)),
      writes.map(({ key, revision }) => [key, revision]),
    );
    assert.ifError(this.#lock?.signal.reason);
    const { kvs } = await primary.members.call((one) => one.range(LOCK, { prefix: true }));
    assert.deepEqual(
      kvs.map(({ createRevision }) => createRevision),
      [this.#lock?.revision],
    );
  }

  async assertWatchCompacted(): Promise<void> {
    await until('the end of the watch', () => this.#watchError !== undefined);
    assert.match(String(this.#watchError), /compacted/i);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#writing;
    this.#client.close();
  }
}
