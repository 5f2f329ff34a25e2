// Records the connections that pods open, from the connection tracking of the shared scripts' nodes.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Connection, Endpoint } from '../../../infra/objects/testing/network-policies.ts';
import type { Background } from '../../support/process.ts';
import type { Kubectl } from './kubectl.ts';
import { clusterDirectory } from './nodes.ts';

const NODES = ['node-1', 'node-2', 'node-3'];
/** Entries outlive their connection by at least ten seconds. */
const INTERVAL_MS = 2_000;
/** The second `src` and `sport` are the destination after a Service address was translated. */
const ENTRY = / (tcp|udp) .*?src=(\S+) .*?src=(\S+) dst=\S+ sport=(\d+)/;

export class ConnectionLog {
  readonly #pods: Background;
  readonly #timer: NodeJS.Timeout;
  readonly #seen = new Set<string>();

  constructor(kubectl: Kubectl) {
    const line = '{.status.podIP} {.metadata.namespace} {.metadata.labels}{"\\n"}';
    this.#pods = kubectl.background(
      'get',
      'pods',
      '--all-namespaces',
      '--watch',
      `-o=jsonpath=${line}`,
    );
    const tables = NODES.map((node) => `/proc/${processIn(node)}/net/nf_conntrack`);
    this.#timer = setInterval(() => {
      for (const entry of tables.flatMap((table) => readFileSync(table, 'latin1').split('\n'))) {
        const found = ENTRY.exec(entry);
        if (found !== null) this.#seen.add(found.slice(1).join(' '));
      }
    }, INTERVAL_MS).unref();
  }

  /** Stops recording. Addresses are not reused within a test, because nodes assign them in turn. */
  async from(namespace: string): Promise<Connection[]> {
    clearInterval(this.#timer);
    await this.#pods.stop();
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

function processIn(node: string): string {
  const [parent = ''] = readFileSync(join(clusterDirectory(), 'pids', node), 'utf8').split(/\s/);
  return execFileSync('pgrep', ['-P', parent], { encoding: 'utf8' }).split('\n')[0] ?? '';
}
