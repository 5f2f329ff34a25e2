// Manages the local kind cluster and its node containers.
import { Problem } from '../../node/src/terminal/problem.ts';
import { finish, isInstalled, runVisibly } from '../../node/src/kubectl/kubectl.ts';

export const HOW_TO_GET_KIND =
  'kind is not on PATH; see kind.sigs.k8s.io/docs/user/quick-start to install it. It requires Docker or Podman.';

export interface KindNode {
  readonly name: string;
  /** The container state: `running`, `exited` or `paused`. */
  readonly state: string;
  /** The container runtime's command. */
  readonly runtime: string;
}

export const hasKind = (): boolean => isInstalled('kind');

/** Empty if the cluster does not exist. */
export async function kindNodes(cluster: string): Promise<KindNode[]> {
  const { code, stdout, stderr } = await finish('kind', ['get', 'nodes', '--name', cluster]);
  if (code !== 0)
    throw new Problem(
      `kind cannot list its nodes: ${stderr.trim()}\nStart Docker or Podman, and check that \`docker ps\` works for this user.`,
    );
  const names = stdout.split('\n').filter((name) => name !== '');
  if (names.length === 0) return [];
  // The same order of preference as kind.
  const runtime =
    process.env['KIND_EXPERIMENTAL_PROVIDER'] ||
    (['docker', 'nerdctl'].find((program) => isInstalled(program)) ?? 'podman');
  const format = '{{.State.Status}}';
  const inspected = await finish(runtime, ['inspect', '--format', format, ...names.sort()]);
  if (inspected.code !== 0)
    throw new Problem(`${runtime} cannot inspect the kind nodes: ${inspected.stderr.trim()}`);
  const states = inspected.stdout.split('\n');
  return names.map((name, index) => ({ name, state: states[index] ?? '', runtime }));
}

/** Lists the stopped nodes and the command to start them. Undefined if all are running. */
export function stoppedNodesText(nodes: readonly KindNode[]): string | undefined {
  const stopped = nodes.filter(({ state }) => state !== 'running');
  const [first] = stopped;
  if (first === undefined) return undefined;
  const commands = [
    ...Map.groupBy(stopped, ({ state }) => (state === 'paused' ? 'unpause' : 'start')),
  ].map(([verb, some]) => `${first.runtime} ${verb} ${some.map(({ name }) => name).join(' ')}`);
  const names = stopped.map(({ name }) => name).join(', ');
  const subject = stopped.length === 1 ? `node ${names} is` : `nodes ${names} are`;
  return `kind ${subject} not running. Run \`${commands.join(' && ')}\`, wait a minute, and try again.`;
}

export function createKindCluster(name: string, workers: number): Promise<void> {
  const nodes = ['control-plane', ...Array<string>(workers).fill('worker')].map((role) => ({
    role,
  }));
  const input = JSON.stringify({ kind: 'Cluster', apiVersion: 'kind.x-k8s.io/v1alpha4', nodes });
  const args = ['create', 'cluster', '--name', name, '--config', '-', '--wait', '120s'];
  return runVisibly('kind', args, { input });
}

/** Whether there are running nodes, and all of them have the image. */
export async function hasImage(nodes: readonly KindNode[], image: string): Promise<boolean> {
  const found = await Promise.all(
    nodes
      .filter(({ state }) => state === 'running')
      .map(({ name, runtime }) => finish(runtime, ['exec', name, 'crictl', 'inspecti', image])),
  );
  return found.length > 0 && found.every(({ code }) => code === 0);
}

export const loadArchive = (cluster: string, archive: string): Promise<void> =>
  runVisibly('kind', ['load', 'image-archive', archive, '--name', cluster]);
