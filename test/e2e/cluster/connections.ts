// Records the connections that pods open, from the connection tracking of their nodes.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Endpoint } from '../../../infra/objects/testing/network-policies.ts';
import type { Background } from '../../support/process.ts';
import { cluster, NODES, onNode } from './kind.ts';

/** Entries outlive their connection by at least ten seconds. */
const INTERVAL_MS = 4_000;
/** The second `src` and `sport` are the destination after a Service address was translated. */
const ENTRY = /\b(tcp|udp) .*?src=(\S+) .*?src=(\S+) dst=\S+ sport=(\d+)/;

export class ConnectionLog implements AsyncDisposable {
  readonly #pods: Background;
  readonly #recording: Promise<void>;
  readonly #seen = new Set<string>();
  #isStopped = false;

  constructor() {
    const line = '{.status.podIP} {.metadata.namespace} {.metadata.labels}{"\\n"}';
    this.#pods = cluster.background(
      'get',
      'pods',
      '--all-namespaces',
      '--watch',
      `-o=jsonpath=${line}`,
    );
    this.#recording = this.#record();
    this.#recording.catch(() => undefined); // thrown on disposal
  }

  async #record(): Promise<void> {
    for (; !this.#isStopped; await sleep(INTERVAL_MS)) {
      // Ubuntu's kernel lacks the file.
      const read = 'cat /proc/net/nf_conntrack || conntrack -L';
      const tables = await Promise.all(NODES.map((node) => onNode(node, read)));
      for (const entry of tables.flatMap((table) => table.split('\n'))) {
        const found = ENTRY.exec(entry);
        if (found !== null) this.#seen.add(found.slice(1).join(' '));
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#recording.finally(() => this.#pods.stop());
  }

  /** Addresses are not reused within a test, because nodes assign them in turn. */
  from(namespace: string): Connection[] {
    const pods = new Map<string, Endpoint>();
    for (const [, ip = '', own = '', labels = ''] of this.#pods.output.matchAll(
      /^(\S+) (\S+) (\{.*\})$/gm,
    ))
      pods.set(ip, {
        ip,
        pod: { namespace: own, labels: JSON.parse(labels) as Record<string, string> },
      });
    const at = (ip = ''): Endpoint => pods.get(ip) ?? { ip };
    return [...this.#seen]
      .map((line) => line.split(' '))
      .map(([protocol = '', from, to, port]) => ({
        protocol: protocol.toUpperCase(),
        from: at(from),
        to: at(to),
        port: Number(port),
      }))
      .filter(({ from }) => from.pod?.namespace === namespace);
  }
}
