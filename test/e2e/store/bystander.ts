// An application that writes, reads and watches with etcd's Go client, through the client Service.
import assert from 'node:assert/strict';
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, createWriteStream } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import type { Client } from '../../../node/src/foundation/client/index.ts';
import { Ledger, type Write } from '../../support/ledger.ts';
import { oracle } from '../../support/paths.ts';
import { until } from '../commands.ts';
import type { MountedSecret } from './mounted-secret.ts';

const PROGRESS_MS = 120_000;

export class Bystander implements Disposable {
  readonly ledger = new Ledger();
  readonly prefix: string;
  /** Since they were last taken. */
  readonly failures: string[] = [];
  longestPauseMs = 0;
  readonly #secret: MountedSecret;
  readonly #reloads: boolean;
  readonly #events = new Map<string, number>();
  readonly #staleReads: Write[] = [];
  readonly #misordered: string[] = [];
  #process: ChildProcessByStdio<Writable, Readable, Readable> | undefined;
  #watchedRevision = 0;
  #compactedRevision = 0;
  #wasCompacted = false;
  #acknowledgedMs = 0;

  /** @param reloads otherwise it reads its certificates only when it starts */
  constructor(prefix: string, secret: MountedSecret, reloads = true) {
    this.prefix = prefix;
    this.#secret = secret;
    this.#reloads = reloads;
  }

  /** After a restart, its watch continues where it ended. */
  async start(address: string, hasTls: boolean, ROOT_PASSWORD = ''): Promise<void> {
    if (hasTls) await this.#secret.untilIssued();
    if (this.#process?.kill() === true) await once(this.#process, 'close');
    const mounted = this.#secret.directory;
    const files = this.#reloads ? mounted : `${mounted}-copy`;
    if (files !== mounted) cpSync(mounted, files, { recursive: true });
    const args = [`${address}:2379`, this.prefix, `${this.#watchedRevision + 1}`];
    this.#process = spawn(oracle('writer'), hasTls ? [...args, files] : args, {
      env: { ROOT_PASSWORD },
    });
    this.#process.stderr.pipe(createWriteStream(`${files}.log`, { flags: 'a' }));
    this.#acknowledgedMs = performance.now();
    createInterface(this.#process.stdout).on('line', (line) => this.#record(line));
  }

  #record(line: string): void {
    const [what, key = '', number] = line.split(' ');
    const revision = Number(number);
    if (what === 'sent') this.ledger.unknown.add(key);
    else if (what === 'stale') this.#staleReads.push({ key, revision });
    else if (what === 'compacted') {
      this.#compactedRevision = revision;
      this.#wasCompacted = true;
    } else if (what === 'ok') {
      this.ledger.add({ key, revision });
      this.longestPauseMs = Math.max(this.longestPauseMs, performance.now() - this.#acknowledgedMs);
      this.#acknowledgedMs = performance.now();
    } else if (what === 'event') {
      if (revision <= this.#watchedRevision || this.#events.has(key)) this.#misordered.push(line);
      this.#events.set(key, (this.#watchedRevision = revision));
    } else this.failures.push(`${this.prefix} ${line}`);
  }

  /** Waits for enough writes to include a read on a new connection. */
  async untilProgress(): Promise<void> {
    const wanted = this.ledger.writes.length + 9;
    const check = () => assert.ok(this.ledger.writes.length >= wanted, `${this.failures.at(-1)}`);
    await until(`writes to ${this.prefix}`, check, PROGRESS_MS);
  }

  /**
   * Checks that no acknowledged write or event was lost or repeated, and that no read was stale.
   */
  async verify(client: Client, wasRestored: boolean): Promise<void> {
    const isKept = ({ revision }: Write) => !this.ledger.isRolledBack(revision);
    await this.untilProgress();
    assert.deepEqual(await this.ledger.verify(client, this.prefix, () => this.untilProgress()), []);
    assert.deepEqual(this.#staleReads.filter(isKept), [], 'a read missed an acknowledged write');
    const writes = this.ledger.writes.filter(isKept);
    const isUnseen = ({ key, revision }: Write) =>
      revision >= this.#compactedRevision && this.#events.get(key) !== revision;
    await until('the events', () => assert.deepEqual(writes.filter(isUnseen), []), PROGRESS_MS);
    assert.deepEqual(this.#misordered, []);
    assert.equal(this.#wasCompacted, wasRestored, 'only a restore or a recovery must end a watch');
    this.#wasCompacted = false;
  }

  [Symbol.dispose](): void {
    this.#process?.kill();
  }
}
