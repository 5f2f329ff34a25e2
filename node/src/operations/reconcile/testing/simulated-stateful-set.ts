// The StatefulSet controller, and a scheduler that respects node pools and where volumes are.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  CONFIG_MAPS,
  PERSISTENT_VOLUME_CLAIMS as CLAIMS,
  PODS,
  SERVICES,
  SPARE_ORDINAL,
  STATEFUL_SETS,
  STORAGE_GENERATION,
  TRIAL_RESOURCES,
  isOutdated,
  isReady,
  type PersistentVolumeClaim as Claim,
  type Pod,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { START_MS, kitJson, testKit } from '../../cluster-config/testing/kit.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';

/** No volume of this class is ever provisioned. */
export const MISSING_CLASS = 'missing';
const PROTECTION = 'kubernetes.io/pvc-protection';
const TEMPLATE = { storageClassName: 'first', resources: { requests: { storage: '8Gi' } } };
const CONFLICT =
  "1 node(s) didn't match PersistentVolume's node affinity, 1 node(s) didn't match Pod's node affinity/selector.";

export interface Settings {
  readonly members: number;
  readonly stopped: boolean;
  readonly image: string;
  readonly pool: string;
  readonly class: string;
  readonly size: string;
  readonly generation: number;
}

/** A revision is named after its template. */
const specOf = (revision = '') => ({ nodeSelector: { pool: revision.split(' ')[1] ?? '' } });

export class SimulatedStatefulSet {
  readonly api = new MemoryApi();
  /** The node pool of each volume, by the claim's UID. */
  readonly pools = new Map<string | undefined, string | undefined>();
  kit: KitFile = testKit();
  nowMs = START_MS;
  private revision = '';
  /** By ordinal: how many of its steps the controller skips. */
  private readonly backoff = new Map<number, number>();

  constructor() {
    this.api.put(SERVICES, { metadata: { name: 'binnacle-headless' } });
    this.api.put(CONFIG_MAPS, { metadata: { name: 'binnacle-tls' } });
    this.api.finalizers = { persistentvolumeclaims: [PROTECTION], pods: ['kubelet'] };
  }

  /** Deployment tools write the ConfigMap before the StatefulSet. */
  deployConfigMap({ members, stopped, size, generation, class: name }: Settings): void {
    const storage = { ...testKit().storage, size, class: name ?? '', generation };
    this.kit = { ...testKit({}, members), stopped, storage };
    const data = { 'kit.json': kitJson(this.kit) };
    this.api.put(CONFIG_MAPS, { metadata: { name: 'binnacle-config' }, data });
  }

  deploy(settings: Settings): void {
    this.deployConfigMap(settings);
    this.revision = `${settings.image} ${settings.pool}`;
    const { metadata, status = {} } = this.api.peek(STATEFUL_SETS, 'binnacle') ?? {};
    const annotations = {
      ...metadata?.annotations,
      [STORAGE_GENERATION]: `${settings.generation}`,
      [TRIAL_RESOURCES]: '{}',
    };
    this.api.put(STATEFUL_SETS, {
      metadata: { name: 'binnacle', annotations, generation: (metadata?.generation ?? 0) + 1 },
      spec: {
        replicas: settings.stopped ? 0 : settings.members,
        serviceName: 'binnacle-headless',
        updateStrategy: { rollingUpdate: { partition: 1000 } },
        template: { spec: specOf(this.revision) },
        volumeClaimTemplates: [{ metadata: {}, spec: TEMPLATE }],
      },
      status,
    });
  }

  get set(): StatefulSet {
    return this.api.peek(STATEFUL_SETS, 'binnacle')!;
  }

  get ordinals(): number[] {
    return Array.from({ length: this.set.spec?.replicas ?? 0 }, (_, ordinal) => ordinal);
  }

  claim(ordinal: number): Claim | undefined {
    return this.api.peek(CLAIMS, `data-binnacle-${ordinal}`);
  }

  pod(ordinal: number): Pod | undefined {
    return this.api.peek(PODS, `binnacle-${ordinal}`);
  }

  deletePod(ordinal: number): void {
    const pod = this.pod(ordinal);
    if (pod)
      this.api.put(PODS, { ...pod, metadata: { ...pod.metadata, deletionTimestamp: 'now' } });
  }

  protected runController(ordinal: number): void {
    if (ordinal === SPARE_ORDINAL) return;
    const { set, ordinals, revision: updateRevision } = this;
    const isUpdated = (pod?: Pod) =>
      pod && !pod.metadata.deletionTimestamp && !isOutdated(pod, updateRevision) && isReady(pod);
    const next = ordinals.findLast((one) => !isUpdated(this.pod(one)));
    const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
    const isUpdating = next !== undefined || type === 'OnDelete';
    const currentRevision = (isUpdating && set.status?.currentRevision) || updateRevision;
    const observedGeneration = set.metadata.generation ?? 0;
    const pods = ordinals.flatMap((one) => this.pod(one) ?? []);
    const status = {
      observedGeneration,
      currentRevision,
      updateRevision,
      replicas: pods.length,
      readyReplicas: pods.filter(isReady).length,
      updatedReplicas: pods.filter((one) => !isOutdated(one, updateRevision)).length,
    };
    if (JSON.stringify(status) !== JSON.stringify(set.status))
      this.api.put(STATEFUL_SETS, { ...set, status });
    const isOpen = ordinal >= (rollingUpdate?.partition ?? Infinity);
    const pod = this.pod(ordinal);
    // The controller does not see the deletion of another owner's pod, and backs off meanwhile.
    if (pod?.metadata.ownerReferences?.[0]?.['kind'] === 'Service')
      return void this.backoff.set(ordinal, 2);
    const backoff = this.backoff.get(ordinal) ?? 0;
    if (backoff > 0) return void this.backoff.set(ordinal, backoff - 1);
    const isDue = pod && isOpen && ordinal === next && isOutdated(pod, updateRevision);
    if (isDue || ordinal >= ordinals.length) return this.deletePod(ordinal);
    const name = `binnacle-${ordinal}`;
    const claim =
      this.claim(ordinal) ??
      this.api.add(CLAIMS, { metadata: { name: `data-${name}` }, spec: TEMPLATE });
    if (claim.metadata.deletionTimestamp !== undefined || pod !== undefined) return;
    const revision = isOpen || type === 'OnDelete' ? updateRevision : currentRevision;
    const labels = { 'controller-revision-hash': revision };
    const metadata = { name, labels, creationTimestamp: new Date(this.nowMs).toISOString() };
    this.createPod({ metadata, spec: specOf(revision) });
  }

  protected createPod(pod: Pod): void {
    this.api.add(PODS, pod);
  }

  /** A volume is created in the pool of its first pod, and stays there. */
  protected schedule(ordinal: number): void {
    const claim = this.claim(ordinal);
    const pod = this.pod(ordinal);
    if (claim === undefined || pod === undefined || pod.spec?.nodeName !== undefined) return;
    if (pod.metadata.deletionTimestamp !== undefined) return;
    const failure = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable' };
    if (claim.metadata.deletionTimestamp || claim.spec?.storageClassName === MISSING_CLASS)
      return this.updatePod({ ...pod, status: { conditions: [failure] } });
    const pool = pod.spec?.nodeSelector?.['pool'] ?? '';
    if (claim.status?.phase !== 'Bound') {
      this.pools.set(claim.metadata.uid, pool);
      this.api.put(CLAIMS, { ...claim, status: { phase: 'Bound' } });
    }
    const result =
      this.pools.get(claim.metadata.uid) === pool
        ? { spec: { ...pod.spec, nodeName: pool }, status: {} }
        : { status: { conditions: [{ ...failure, message: CONFLICT }] } };
    this.updatePod({ ...pod, ...result });
  }

  /** As in the API server, a write that changes nothing keeps the resource version. */
  protected updatePod(pod: Pod): void {
    const before = this.api.peek(PODS, pod.metadata.name ?? '');
    if (JSON.stringify(pod) !== JSON.stringify(before)) this.api.put(PODS, pod);
  }

  protected releaseClaim(ordinal: number): void {
    const claim = this.claim(ordinal);
    if (claim?.metadata.deletionTimestamp === undefined || this.pod(ordinal)?.spec?.nodeName)
      return;
    const finalizers = claim.metadata.finalizers?.filter((one) => one !== PROTECTION) ?? [];
    if (finalizers.length !== claim.metadata.finalizers?.length)
      this.api.put(CLAIMS, { ...claim, metadata: { ...claim.metadata, finalizers } });
  }
}
