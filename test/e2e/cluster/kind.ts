// The kind cluster that the scenarios share. The first scenario creates it.
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import { succeed } from '../commands.ts';
import { Kubectl, SCENARIO_LABEL } from './kubectl.ts';
import { CLUSTER_POLICIES } from './policies.ts';

/** The default run needs only one node. --all adds three workers, each in a zone of its own. */
export const KIND_CLUSTER = isFullRun ? 'binnacle-e2e-all' : 'binnacle-e2e';
export const WORKERS = isFullRun ? ['', '2', '3'].map((n) => `${KIND_CLUSTER}-worker${n}`) : [];
const CONTROL_PLANE = `${KIND_CLUSTER}-control-plane`;
export const NODES = [CONTROL_PLANE, ...WORKERS];
export const REGISTRY_HOSTS = '/etc/containerd/certs.d';
export const keepsClusters = Boolean(process.env['E2E_KEEP']);

/** kind's defaults for pods and Services. */
const NETWORKS = ['10.244.0.0/16', '10.96.0.0/16'];
/** An unassigned protocol number, which marks the routes of the tests. */
const OWN_ROUTES = ['proto', '177'];

export const cluster = new Kubectl('default');
/** By tag. */
export const loadedImages = new Map<string, Promise<unknown>>();
let started: Promise<void> | undefined;

const kind = (...args: string[]) => [
  ...args,
  `--name=${KIND_CLUSTER}`,
  `--kubeconfig=${cluster.kubeconfig}`,
];
const ipRoute = (...args: string[]) =>
  succeed('env', [
    ...(process.getuid?.() === 0 ? [] : ['sudo', '-n']),
    'ip',
    'route',
    ...args,
    ...OWN_ROUTES,
  ]);
const networkField = (field: string, node = CONTROL_PLANE) =>
  succeed('docker', ['inspect', `--format={{.NetworkSettings.Networks.kind.${field}}}`, node]);

/** The address of this machine, as pods see it. */
export const hostAddress = (): Promise<string> => networkField('Gateway');

const exists = async (name: string): Promise<boolean> =>
  (await succeed('kind', ['get', 'clusters'])).split('\n').includes(name);

/** Also deletes the namespaces that a failed scenario has left. */
export async function prepareCluster(): Promise<void> {
  await (started ??= start());
  await cluster.run('delete', 'namespaces', `--selector=${SCENARIO_LABEL}=failed`, '--wait=false');
}

async function start(): Promise<void> {
  const input = JSON.stringify({
    kind: 'Cluster',
    apiVersion: 'kind.x-k8s.io/v1alpha4',
    nodes: NODES.map((node) => ({ role: node === CONTROL_PLANE ? 'control-plane' : 'worker' })),
    containerdConfigPatches: [
      `[plugins."io.containerd.grpc.v1.cri".registry]\nconfig_path = "${REGISTRY_HOSTS}"`,
    ],
  });
  if (await exists(KIND_CLUSTER)) await succeed('kind', kind('export', 'kubeconfig'));
  else await succeed('kind', kind('create', 'cluster', '--config=-'), { input });
  await cluster.run('delete', 'namespaces', `--selector=${SCENARIO_LABEL}`, '--wait=false');
  await cluster.apply(...CLUSTER_POLICIES);
  await cluster.wait('condition=Ready', 'nodes', '--all');
  for (const [index, node] of WORKERS.entries())
    await cluster.run('label', `node/${node}`, `topology.kubernetes.io/zone=zone-${index + 1}`);
  await routeThrough(CONTROL_PLANE);
}

/** The clients run on this machine, and connect to the addresses of pods and Services. */
export async function routeThrough(node: string): Promise<void> {
  await ipRoute('flush');
  for (const network of NETWORKS)
    await ipRoute('add', network, 'via', await networkField('IPAddress', node));
  for (const [route] of (await onNode(node, 'ip -4 route')).matchAll(/^\S+\/24 via \S+/gm))
    await ipRoute('add', ...route.split(' '));
}

export const onNode = (node: string, script: string): Promise<string> =>
  succeed('docker', ['exec', node, 'sh', '-ec', script]);

/** Vitest calls it after the last test. */
export async function teardown(): Promise<void> {
  if (keepsClusters || !(await exists(KIND_CLUSTER))) return;
  await ipRoute('flush');
  await succeed('kind', kind('delete', 'cluster'));
}

/** For a test whose commands create the cluster `binnacle`, which is deleted afterwards. */
export async function ownKindCluster(): Promise<AsyncDisposable> {
  if (await exists('binnacle'))
    throw new Error(
      'a kind cluster named binnacle exists, and this test would destroy it. If you do not need it, run: kind delete cluster --name binnacle',
    );
  // Both clusters use the same networks, and eight nodes would overload a small machine.
  await teardown();
  started = undefined;
  loadedImages.clear();
  return {
    async [Symbol.asyncDispose]() {
      await ipRoute('flush');
      await succeed('kind', ['delete', 'cluster', '--name=binnacle']);
    },
  };
}
