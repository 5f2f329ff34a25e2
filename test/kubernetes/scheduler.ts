// An API server with the real scheduler, and nodes without kubelets for it to place member pods on.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  clusterSchema,
  type ClusterConfigInput,
} from '../../node/src/operations/cluster-config/index.ts';
import { statefulSet } from '../../infra/objects/stateful-set.ts';
import {
  KubernetesApi,
  NODE_LABEL,
  PODS,
  ZONE_LABEL,
  type Pod,
  type StatefulSet,
} from '../../node/src/operations/kubernetes/index.ts';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { testKit } from '../../node/src/operations/cluster-config/testing/kit.ts';
import { sparePod } from '../../node/src/operations/reconcile/volumes/own-pods.ts';
import { oracle } from '../support/paths.ts';
import { Background } from '../support/process.ts';
import { ApiServer, kubernetesProgram } from '../support/api-server.ts';

const namespace = 'default';
const CORES = 64;
const MEMORY_GIB = 256;
let counter = 0;

export interface NodeSpec {
  /** '' for a node without the label. */
  readonly zone: string;
  readonly busy: number;
}

interface Scheduler {
  readonly server: ApiServer;
  readonly api: KubernetesApi;
}

export async function startScheduler(directory: string): Promise<Scheduler> {
  const [store, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const urls = [`--listen-client-urls=${store}`, `--advertise-client-urls=${store}`];
  void new Background(
    oracle('etcd'),
    [...urls, `--listen-peer-urls=${peer}`, '--unsafe-no-fsync'],
    {
      cwd: directory,
      logFile: join(directory, 'etcd.log'),
    },
  );
  const server = await ApiServer.start(join(directory, 'api'), [
    `--etcd-servers=${store}`,
    '--disable-admission-plugins=ServiceAccount,TaintNodesByCondition',
  ]);
  const url = await server.proxy();
  const kubeconfig = join(directory, 'kubeconfig');
  const contexts = [{ name: 'test', context: { cluster: 'test' } }];
  const clusters = [{ name: 'test', cluster: { server: url } }];
  writeFileSync(kubeconfig, JSON.stringify({ clusters, contexts, 'current-context': 'test' }));
  void new Background(
    kubernetesProgram('kube-scheduler'),
    [`--kubeconfig=${kubeconfig}`, '--leader-elect=false', '--secure-port=0'],
    { logFile: join(directory, 'kube-scheduler.log') },
  );
  return { server, api: KubernetesApi.fromOptions({ server: url, timeoutMs: 60_000 }) };
}

/** A group of nodes that only its own installations select. A node is named GROUP.ZONE.NUMBER. */
export class TestNodes {
  private readonly api: KubernetesApi;
  private readonly group = `g${counter++}`;

  private constructor(api: KubernetesApi) {
    this.api = api;
  }

  static async create({ server, api }: Scheduler, specs: readonly NodeSpec[]): Promise<TestNodes> {
    const nodes = new TestNodes(api);
    const { group } = nodes;
    const share = (part: number) => ({
      cpu: `${Math.round(CORES * part)}`,
      memory: `${Math.round(MEMORY_GIB * part)}Gi`,
    });
    const allocatable = { ...share(1), pods: '110', 'ephemeral-storage': '1Ti' };
    const items = specs.flatMap(({ zone, busy }, index) => {
      const name = `${group}.${zone || 'none'}.${index}`;
      const labels = {
        group,
        [NODE_LABEL]: name,
        ...(zone && { [ZONE_LABEL]: `${group}-${zone}` }),
      };
      const containers = [{ name: 'other', image: 'other', resources: { requests: share(busy) } }];
      return [
        {
          apiVersion: 'v1',
          kind: 'Node',
          metadata: { name, labels },
          status: { allocatable, capacity: allocatable },
        },
        {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name, namespace },
          spec: { nodeName: name, containers },
        },
      ];
    });
    await server.kubectl(
      ['create', '--validate=false', '-f', '-'],
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    );
    return nodes;
  }

  install(input: ClusterConfigInput): TestCluster {
    const placement = { ...input.placement, nodeSelector: { group: this.group } };
    const config = { ...input, name: `c${counter++}`, placement, storage: { ephemeral: true } };
    return new TestCluster(this.api, this.group, config);
  }
}

class TestCluster {
  private readonly api: KubernetesApi;
  private readonly group: string;
  private readonly set: ReturnType<typeof statefulSet>;
  private readonly name: string;

  constructor(api: KubernetesApi, group: string, input: ClusterConfigInput) {
    this.api = api;
    this.group = group;
    this.set = statefulSet({ config: clusterSchema.parse(input), namespace, managedBy: 'Helm' });
    this.name = this.set.metadata.name;
  }

  /** Creates pods as the StatefulSet controller does, and waits for the scheduler's decision. */
  async add(...ordinals: number[]): Promise<void> {
    await Promise.all(ordinals.map((ordinal) => this.create(this.podOf(ordinal))));
  }

  /** As if their volumes were there. */
  async addInZone(zone: string, ...ordinals: number[]): Promise<void> {
    for (const ordinal of ordinals) {
      const pod = this.podOf(ordinal);
      const nodeSelector = { group: this.group, [ZONE_LABEL]: `${this.group}-${zone}` };
      await this.create({ ...pod, spec: { ...pod.spec, nodeSelector } } as Pod);
    }
  }

  async remove(ordinal: number): Promise<void> {
    const place = { namespace, name: `${this.name}-${ordinal}` };
    // Without a kubelet, only a pod that has ended is removed.
    await this.api.patch({ ...PODS, subresource: 'status' }, place, 'merge', {
      status: { phase: 'Failed' },
    });
    await this.api.delete(PODS, place);
  }

  /** The pods that the reconcile job creates and deletes for one member. */
  async replaceVolume(ordinal: number): Promise<void> {
    const kit = { ...testKit(), name: this.name, namespace };
    const owner = { metadata: { name: 'headless', uid: 'none' } };
    const { metadata, spec } = sparePod({ kit, set: this.set as StatefulSet }, owner, ordinal);
    await this.create({
      metadata,
      spec: { ...spec, volumes: this.set.spec.template.spec?.volumes },
    } as Pod);
    await this.remove(ordinal);
    await this.add(ordinal);
    await this.remove(9);
  }

  /** The members per zone and per node, largest first, such as `zones 21, nodes 111`. */
  async summary(): Promise<string> {
    const labelSelector = `app.kubernetes.io/instance=${this.name}`;
    const pods = await this.api.list(PODS, { namespace, labelSelector });
    const nodes = pods.flatMap(({ spec }) => spec?.nodeName ?? []);
    const counts = (places: string[]) =>
      [...Map.groupBy(places, String).values()]
        .map(({ length }) => length)
        .sort((a, b) => b - a)
        .join('');
    const pending = pods.length - nodes.length;
    const zones = nodes.map((node) => node.split('.')[1] ?? '');
    return `zones ${counts(zones)}, nodes ${counts(nodes)}${pending > 0 ? `, ${pending} Pending` : ''}`;
  }

  private podOf(ordinal: number): Pod {
    const { metadata, spec } = this.set.spec.template;
    const name = `${this.name}-${ordinal}`;
    const labels = { ...metadata?.labels, 'statefulset.kubernetes.io/pod-name': name };
    return { metadata: { namespace, name, labels }, spec } as Pod;
  }

  private async create(pod: Pod): Promise<void> {
    const { name = '' } = (await this.api.create(PODS, pod)).metadata;
    const isDecided = async () =>
      (await this.api.get(PODS, { namespace, name })).status?.conditions?.[0];
    await eventually(`the scheduling of ${name}`, isDecided, 120_000);
  }
}
