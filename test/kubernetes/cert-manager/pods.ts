// Stands in for the kubelet: runs the members as processes, and delivers Secrets to them and to
// clients, each with a delay of its own.
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CONFIG_MAPS,
  PODS,
  SECRETS,
  STATEFUL_SETS,
  type KubernetesApi,
} from '../../../node/src/kubernetes/index.ts';
import { eventually, sleep } from '../../../node/src/platform/testing/waiting.ts';
import { textsOf } from '../../../node/src/reconcile/objects.ts';
import { Background } from '../../support/process.ts';
import { MountedDirectory, type Side } from '../../integration/tls/mounted-directory.ts';

export const NAMESPACE = 'db';
export const ORDINALS = [0, 1, 2];
export const addressOf = (ordinal: number): string => `127.0.0.${11 + ordinal}`;
export const hostOf = (ordinal: number): string =>
  `binnacle-${ordinal}.binnacle-headless.${NAMESPACE}.svc.cluster.local`;

export async function entriesOf(api: KubernetesApi, name: string): Promise<Record<string, string>> {
  const secret = await api.find(SECRETS, { namespace: NAMESPACE, name });
  return secret === undefined ? {} : textsOf(secret);
}

export async function sideIn(api: KubernetesApi, name: string): Promise<Side | undefined> {
  const entries = await entriesOf(api, name);
  const { 'tls.crt': certificate, 'tls.key': key = '', 'ca.crt': trust = '' } = entries;
  return certificate === undefined ? undefined : { pair: { certificate, key }, trust };
}

export class MemberPod {
  readonly ordinal: number;
  /** Clients use a member only while it is ready. */
  isReady = false;
  /** The peer certificate that it has mounted. */
  peer: Side | undefined;
  private readonly api: KubernetesApi;
  private readonly directory: string;
  private readonly mount: MountedDirectory;
  private process: Background | undefined;
  private secrets: readonly string[] = [];
  private mounted = '';
  private isDeleted = false;

  constructor(api: KubernetesApi, directory: string, ordinal: number) {
    this.api = api;
    this.ordinal = ordinal;
    this.directory = join(directory, `binnacle-${ordinal}`);
    mkdirSync(this.directory);
    this.mount = new MountedDirectory(join(this.directory, 'tls'));
    void this.keepMounting();
  }

  /** Starts or restarts it with the Secrets that the StatefulSet names now. */
  async start(binary: string): Promise<void> {
    const { api, ordinal, directory } = this;
    const [name, address] = [`binnacle-${ordinal}`, addressOf(ordinal)];
    await this.stop();
    const statefulSet = await api.get(STATEFUL_SETS, { namespace: NAMESPACE, name: 'binnacle' });
    const sources = JSON.stringify(statefulSet.spec).matchAll(/"secret":\{"name":"([^"]+)"/g);
    this.secrets = [...sources].map(([, secret = '']) => secret);
    await this.remount();
    await this.register(name, address);
    const peers = ORDINALS.map((each) => `binnacle-${each}=https://${hostOf(each)}:2380`);
    const flags = {
      name,
      'data-dir': join(directory, 'data'),
      'tls-dir': this.mount.path,
      'initial-cluster': peers.join(),
      'listen-client-urls': `https://${address}:2379`,
      'listen-peer-urls': `https://${address}:2380`,
      'listen-metrics-urls': `http://${address}:2381`,
      'advertise-client-urls': `https://${hostOf(ordinal)}:2379`,
      'initial-advertise-peer-urls': `https://${hostOf(ordinal)}:2380`,
      'peer-cert-allowed-cn': 'binnacle-peer',
      'peer-skip-client-san-verification': true,
      'unsafe-no-fsync': true,
      'bcrypt-cost': 4,
    };
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    const logFile = join(directory, 'log');
    const log = () => (existsSync(logFile) ? readFileSync(logFile, 'utf8') : '');
    const logged = log().length;
    this.process = new Background(binary, args, { logFile });
    // /readyz can succeed before the client port is served.
    const isReady = () => log().includes('ready to serve client requests', logged);
    this.isReady = await eventually(`${name} (see ${directory})`, isReady, 300_000);
  }

  async delete(): Promise<void> {
    this.isDeleted = true;
    await this.stop();
  }

  private async stop(): Promise<void> {
    // Requests that are under way complete, as they do while a Service drops a terminating pod.
    const wasReady = this.isReady;
    this.isReady = false;
    if (wasReady) await sleep(3000);
    await this.process?.stop('SIGTERM', 30_000);
  }

  private async register(name: string, podIP: string): Promise<void> {
    const place = { namespace: NAMESPACE, name };
    if ((await this.api.find(PODS, place)) !== undefined) return;
    const pod = { metadata: place, spec: { containers: [{ name: 'binnacle', image: 'none' }] } };
    await this.api.create(PODS, pod);
    const status = { phase: 'Running', podIP };
    await this.api.patch({ ...PODS, subresource: 'status' }, place, 'merge', { status });
  }

  private async keepMounting(): Promise<void> {
    while (!this.isDeleted) {
      await sleep(1000 + 2000 * this.ordinal);
      // The API server is stopped first if a test fails.
      if (this.secrets.length > 0) await this.remount().catch(() => undefined);
    }
  }

  private async remount(): Promise<void> {
    const { api } = this;
    const [server, peer, client] = await Promise.all(this.secrets.map((name) => sideIn(api, name)));
    const [map, copy] = await Promise.all(
      ['binnacle-tls', 'binnacle-tls-copy'].map(
        async (name) => (await api.find(CONFIG_MAPS, { namespace: NAMESPACE, name }))?.data,
      ),
    );
    const content = {
      server,
      peer,
      client,
      policy: map?.['policy.json'],
      policyCopy: copy?.['policy.json'],
      clientState: map?.['clients.json'],
    };
    if (JSON.stringify(content) === this.mounted) return;
    this.mounted = JSON.stringify(content);
    this.mount.update(content);
    this.peer = peer;
  }
}
