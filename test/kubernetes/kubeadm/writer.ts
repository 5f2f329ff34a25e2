// A client that keeps writing unique keys to all members, and records which writes were acknowledged.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../node/src/client/index.ts';
import { scratchDirectory } from '../../conformance/lib/paths.ts';
import { eventually, sleep } from '../../../node/src/platform/testing/waiting.ts';
import { KEY_PREFIX, Ledger } from '../kit/ledger.ts';
import { LIMIT_MS, type Node } from './node.ts';

const PAUSE_MS = 50;

export class Writer {
  readonly #ledger = new Ledger();
  readonly #client: Client;
  readonly #writing: Promise<void>;
  #isStopped = false;

  private constructor(client: Client) {
    this.#client = client;
    this.#writing = this.#write();
  }

  static async start(members: readonly Node[]): Promise<Writer> {
    const directory = scratchDirectory('kubeadm');
    const copy = async (name: string): Promise<string> => {
      const path = join(directory, name);
      writeFileSync(path, await members[0]!.run(`cat /etc/kubernetes/pki/etcd/${name}`));
      return path;
    };
    const tls = {
      caFile: await copy('ca.crt'),
      certFile: await copy('healthcheck-client.crt'),
      keyFile: await copy('healthcheck-client.key'),
    };
    const endpoints = await Promise.all(members.map((member) => member.clientUrl()));
    return new Writer(new Client({ endpoints, tls }));
  }

  /** Waits for new acknowledged writes, then compares all writes so far with the store. Returns the counts. */
  async verify(): Promise<string> {
    const { writes, unknown } = this.#ledger;
    const wanted = writes.length + 5;
    const hasProgressed = () => Promise.resolve(writes.length >= wanted || undefined);
    await eventually('acknowledged writes', hasProgressed, LIMIT_MS);
    const read = () => this.#ledger.verify(this.#client, KEY_PREFIX);
    assert.deepEqual((await eventually('a read of all keys', read, LIMIT_MS)).slice(0, 5), []);
    return `${writes.length} acknowledged writes, ${unknown.size} failed requests`;
  }

  /** Verifies the writes a last time. */
  async stop(): Promise<void> {
    await this.verify();
    this.#isStopped = true;
    await this.#writing;
    this.#client.close();
  }

  async #write(): Promise<void> {
    for (let number = 0; !this.#isStopped; number++) {
      const key = `${this.#ledger.prefix}${number}`;
      this.#ledger.unknown.add(key);
      const response = await this.#client.put(key, 'x').catch(() => undefined);
      if (response !== undefined) {
        this.#ledger.add({ key, revision: response.revision });
        this.#ledger.unknown.delete(key);
      }
      await sleep(PAUSE_MS);
    }
  }
}
