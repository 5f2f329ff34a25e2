// A real API server with cert-manager's controllers and the garbage collector, in a network namespace of its own. There, pods can
// have their real ports and DNS names.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KubernetesApi } from '../../../node/src/kubernetes/index.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { cacheDirectory, oracle } from '../../support/paths.ts';
import { Background, run } from '../../support/process.ts';
import { ApiServer, kubernetesProgram } from '../../support/api-server.ts';

const UNSHARE = ['--map-root-user', '--net', '--mount'];

/** Runs this program again in new namespaces, and returns only there. */
export function isolate(): void {
  if (process.env['BINNACLE_ISOLATED'] !== undefined)
    return void spawnSync('ip', ['link', 'set', 'lo', 'up']);
  if (spawnSync('unshare', [...UNSHARE, 'true']).status !== 0) {
    console.log('skipped: this user cannot create network and mount namespaces with unshare');
    process.exit(0);
  }
  const env = { ...process.env, BINNACLE_ISOLATED: '1' };
  const { status } = spawnSync('unshare', [...UNSHARE, ...process.argv], { env, stdio: 'inherit' });
  process.exit(status ?? 1);
}

/** Replaces /etc/hosts in the mount namespace. */
export function resolveNames(directory: string, lines: readonly string[]): void {
  const file = join(directory, 'hosts');
  writeFileSync(file, ['127.0.0.1 localhost', ...lines, ''].join('\n'));
  const { status, stderr } = spawnSync('mount', ['--bind', file, '/etc/hosts']);
  if (status !== 0) throw new Error(`cannot mount ${file}: ${String(stderr)}`);
}

export class ControlPlane {
  readonly directory: string;
  readonly server: ApiServer;
  /** Has all permissions. */
  readonly api: KubernetesApi;
  private readonly kubeconfig: string;

  private constructor(directory: string, server: ApiServer, url: string) {
    this.directory = directory;
    this.server = server;
    this.api = KubernetesApi.fromOptions({ server: url });
    this.kubeconfig = join(directory, 'kubeconfig');
    const kubeconfig = {
      clusters: [{ name: 'test', cluster: { server: url } }],
      contexts: [{ name: 'test', context: { cluster: 'test' } }],
      'current-context': 'test',
    };
    writeFileSync(this.kubeconfig, JSON.stringify(kubeconfig), { mode: 0o600 });
  }

  /** Its processes are killed when this one exits. */
  static async start(directory: string): Promise<ControlPlane> {
    const store = 'http://127.0.0.1:12379';
    void new Background(
      oracle('etcd'),
      [
        ...[`--listen-client-urls=${store}`, `--advertise-client-urls=${store}`],
        ...['--listen-peer-urls=http://127.0.0.1:12380', '--unsafe-no-fsync'],
      ],
      { cwd: directory, logFile: join(directory, 'etcd.log') },
    );
    const server = await ApiServer.start(join(directory, 'api'), [
      `--etcd-servers=${store}`,
      // No controller creates the default ServiceAccount of the members' Pod objects.
      '--disable-admission-plugins=ServiceAccount',
    ]);
    const plane = new ControlPlane(directory, server, await server.proxy());
    const crds = join(cacheDirectory, 'cert-manager-crds');
    await server.kubectl(['create', '-f', crds]);
    await server.kubectl(['wait', '--for=condition=Established', '-f', crds]);
    void new Background(oracle('cert-manager'), [plane.kubeconfig], {
      logFile: join(directory, 'cert-manager.log'),
    });
    // cert-manager cannot reuse a Certificate's name while the requests of the deleted one exist.
    const collector = ['--controllers=garbagecollector', '--leader-elect=false', '--secure-port=0'];
    void new Background(
      kubernetesProgram('kube-controller-manager'),
      [`--kubeconfig=${plane.kubeconfig}`, ...collector],
      { logFile: join(directory, 'kube-controller-manager.log') },
    );
    return plane;
  }

  async apply(namespace: string, ...items: readonly object[]): Promise<void> {
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    await this.server.kubectl(['-n', namespace, 'apply', '-f', '-'], list);
  }

  /** @throws Error unless it succeeds */
  async helm(args: readonly string[], input = ''): Promise<void> {
    const env = { KUBECONFIG: this.kubeconfig, HOME: this.directory };
    const { code, stderr } = await run(oracle('helm'), args, { env, input, timeoutMs: 300_000 });
    if (code !== 0) throw new Error(`helm ${args.join(' ')}: ${stderr}`);
  }

  /** Waits until cert-manager has caught up with the Certificates in a namespace. */
  async untilIssued(namespace: string): Promise<void> {
    const state =
      '{range .items[*]}{.metadata.generation} {.status.conditions[*].observedGeneration} {.status.conditions[*].status}{"\\n"}{end}';
    const get = ['-n', namespace, 'get', 'certificates', '-o', `jsonpath=${state}`];
    const isReady = (line: string) => /^(\d+) \1 True$/.test(line);
    await eventually(
      'the Certificates',
      async () => (await this.server.kubectl(get)).split('\n').filter(Boolean).every(isReady),
      300_000,
    );
  }
}

/** An Issuer that signs with the CA in the Secret of the same name. */
export const caIssuer = (name: string) => ({
  apiVersion: 'cert-manager.io/v1',
  kind: 'Issuer',
  metadata: { name },
  spec: { ca: { secretName: name } },
});
