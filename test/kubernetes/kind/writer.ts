// A client that keeps writing unique keys through a Service, and records which writes were acknowledged.
import assert from 'node:assert/strict';
import type { Client } from '../../../node/src/client/index.ts';
import { eventually, sleep } from '../../../node/src/platform/testing/waiting.ts';
import { ApplicationAccess } from '../kit/access.ts';
import type { Kubectl } from '../kit/kubectl.ts';
import { KEY_PREFIX, Ledger } from '../kit/ledger.ts';

const PAUSE_MS = 50;
const REQUEST_TIMEOUT_MS = 4_000;
const PROGRESS_LIMIT_MS = 120_000;
const NODE_PORT = 32_379;

/** Cluster IPs are unreachable from the host, and a port-forward ends with its pod. */
async function exposeOnNodes(kubectl: Kubectl): Promise<void> {
  const service = await kubectl.get<{ spec: { selector: unknown } }>('service', 'binnacle');
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'test-writer' },
    spec: {
      type: 'NodePort',
      selector: service?.spec.selector,
      ports: [{ port: 2379, nodePort: NODE_PORT }],
    },
  });
}

export class Writer {
  readonly ledger = new Ledger();
  /** Where the host reaches the client Service. */
  readonly endpoint: string;
  failures = 0;
  #isStopped = false;
  readonly #client: Client;
  readonly #access: ApplicationAccess;
  readonly #writing: Promise<void>;

  private constructor(access: ApplicationAccess, node: string) {
    this.endpoint = access.urlOf(node);
    this.#access = access;
    this.#client = access.client();
    this.#writing = this.#write();
  }

  /** @param directory for the client certificates */
  static async start(kubectl: Kubectl, directory: string): Promise<Writer> {
    const address = 'jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}';
    const node = await kubectl.run(
      'get',
      'nodes',
      '-l',
      'node-role.kubernetes.io/control-plane',
      '-o',
      address,
    );
    await exposeOnNodes(kubectl);
    const access = new ApplicationAccess(kubectl, 'binnacle', directory, true);
    await access.start({ host: node, port: NODE_PORT });
    return new Writer(access, node);
  }

  /** Waits for new acknowledged writes, then compares all writes so far with the store. Returns the counts. */
  async verify(): Promise<string> {
    const { writes } = this.ledger;
    const wanted = writes.length + 5;
    const hasProgressed = () => Promise.resolve(writes.length >= wanted || undefined);
    await eventually('acknowledged writes', hasProgressed, PROGRESS_LIMIT_MS);
    const read = () => this.ledger.verify(this.#client, KEY_PREFIX);
    const wrong = await eventually('a read of all keys', read, PROGRESS_LIMIT_MS);
    assert.deepEqual(wrong.slice(0, 5), []);
    return `${writes.length} acknowledged writes, ${this.failures} failed requests`;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#writing;
    this.#client.close();
    await this.#access.stop();
  }

  async #write(): Promise<void> {
    for (let number = 0; !this.#isStopped; number++) {
      const key = `${this.ledger.prefix}${number}`;
      this.#access.refresh();
      this.ledger.unknown.add(key);
      try {
        const { revision } = await this.#client.put(key, 'x', { timeoutMs: REQUEST_TIMEOUT_MS });
        this.ledger.add({ key, revision });
        this.ledger.unknown.delete(key);
      } catch {
        this.failures++;
      }
      await sleep(PAUSE_MS);
    }
  }
}
