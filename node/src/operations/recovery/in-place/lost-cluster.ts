// A restore on Kubernetes when all volumes are empty. One pod bootstraps an empty placeholder that
// never opens its client port, the backup is restored over it through the peer port, and the other
// pods join afterwards. No client ever sees an empty cluster.
import { setTimeout as sleep } from 'node:timers/promises';
import { PeerPort } from '../peer-port.ts';
import { isOwnedBy, type Manifest } from '../../backup/index.ts';
import type { ClusterAccess } from '../../cluster-access/index.ts';
import type { RestorePlan } from './plan.ts';
import { KEEP_VOLUME, messageOf } from '../../../foundation/base/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  PEER_PORT,
  RecordStore,
  STATEFUL_SETS,
  awaitsRestore,
  newestGeneration,
  placeholderRecord,
  podHost,
  probeUrl,
  type ClusterRecord,
  type KubernetesApi,
} from '../../kubernetes/index.ts';
import { callUrl, textOf } from '../../../store/peer/index.ts';
import { PROBE_ROUTES } from '../../../foundation/wire/probe-routes.ts';

const PROBE_TIMEOUT_MS = 2_000;
/** Cluster DNS can return a pod's stale address for up to 30 seconds. */
const DNS_WAIT_MS = 40_000;
const BOOTSTRAP_WAIT_MS = 90_000;
const RETRY_MS = 500;

export interface PodState {
  readonly name: string;
  /**
   * `empty` and `holding`: the pod is waiting, without or with data. `decided`: its member is
   * running.
   */
  readonly state: 'empty' | 'holding' | 'decided' | 'unreachable';
}

export interface LostCluster {
  readonly record: ClusterRecord;
  /** The pod that the backup is restored on. */
  readonly firstPod: string;
  /** False when that pod already runs a placeholder. */
  readonly needsBootstrap: boolean;
  /** Pods whose volumes could not be checked. */
  readonly unreachable: readonly string[];
}

/**
 * Undefined when this is an ordinary restore over running members.
 * @throws Error when no member runs, but a volume still has data
 */
export function lostClusterOf(
  record: ClusterRecord,
  pods: readonly PodState[],
): LostCluster | undefined {
  if (record.state === 'founding' && !awaitsRestore(record) && !record.hold) return undefined;
  const named = (wanted: PodState['state']): string[] =>
    pods.filter(({ state }) => state === wanted).map(({ name }) => name);
  const hasPlaceholder = awaitsRestore(record) && named('decided').includes(record.founder);
  if (!hasPlaceholder && named('decided').length > 0) return undefined;
  const firstPod = hasPlaceholder ? record.founder : named('empty')[0];
  if (firstPod === undefined) return undefined;
  const holding = named('holding').join(', ');
  if (holding !== '')
    throw new Error(
      `nothing was restored: no member serves, but there is still data on ${holding}, which may be newer than the backup. Continue from it with \`kubectl binnacle recover\`. To discard it, ${KEEP_VOLUME}. Then delete the PersistentVolumeClaim and the pod, and restore again`,
    );
  return { record, firstPod, needsBootstrap: !hasPlaceholder, unreachable: named('unreachable') };
}

/**
 * Returns the revision bump. No member can report the last revision that clients saw, but it is
 * below the newest backup's revision plus one bump per generation, because every earlier restore
 * added one.
 */
export function bumpAfterLoss(
  { record }: Pick<LostCluster, 'record'>,
  revisions: { readonly restored: number; readonly newest: number },
  bump: number,
): number {
  return bump === 0 ? 0 : revisions.newest - revisions.restored + bump * newestGeneration(record);
}

export class LostClusterRestore {
  private readonly api: KubernetesApi;
  private readonly kit: KitFile;
  private readonly records: RecordStore;

  constructor(api: KubernetesApi, kit: KitFile) {
    this.api = api;
    this.kit = kit;
    this.records = new RecordStore(api, { namespace: kit.namespace, statefulSet: kit.name });
  }

  /**
   * Read-only. Returns undefined if members are running.
   * @throws Error if a volume may still have data
   */
  async detect(allowAbsent: boolean): Promise<LostCluster | undefined> {
    const deadlineMs = performance.now() + DNS_WAIT_MS;
    for (;;) {
      const record = await this.records.read();
      const lost = record && lostClusterOf(record, await this.podStates());
      if (lost === undefined || lost.unreachable.length === 0) return lost;
      if (performance.now() < deadlineMs) await sleep(RETRY_MS);
      else if (allowAbsent) return lost;
      else
        throw new Error(
          `nothing was restored: the volumes of the running pods are empty, but ${lost.unreachable.join(', ')} cannot be reached and may still have data. Start the missing pods, or add --allow-absent to discard their data`,
        );
    }
  }

  /**
   * Starts the placeholder, and plans the restore over it.
   * @throws Error
   */
  async prepare(
    { record: seen, firstPod, needsBootstrap }: LostCluster,
    { access, backup, bump }: { access: ClusterAccess; backup: Manifest; bump: number },
    isConfirmed: boolean,
  ): Promise<RestorePlan> {
    const record = needsBootstrap ? placeholderRecord(seen, firstPod, new Date()) : seen;
    if (needsBootstrap)
      await this.records.update((newest) => {
        if (newestGeneration(newest) === newestGeneration(seen))
          return { ...record, ...(isConfirmed && { isRestoreConfirmed: true }) };
        throw new Error('nothing was restored: another restore or recovery has started meanwhile');
      });
    const ordinal = firstPod.slice(this.kit.name.length + 1);
    const scheme = access.tls === undefined ? 'http' : 'https';
    const url = `${scheme}://${podHost(this.kit, ordinal)}:${PEER_PORT}`;
    const port = new PeerPort(url, firstPod, access);
    const survey = await this.waitForPlaceholder(port, record);
    return {
      cluster: access.name,
      clusterId: survey.clusterId,
      backup,
      isOwnBackup: isOwnedBy(backup, access),
      participants: [{ name: firstPod, peerUrls: [url], port, survey }],
      absent: [],
      now: { revision: survey.revision, keys: 0 },
      revisionAfter: backup.content.revision + bump,
      revisionBump: bump,
      generation: newestGeneration(record) + 1,
    };
  }

  private async waitForPlaceholder(port: PeerPort, record: ClusterRecord) {
    const deadlineMs = performance.now() + BOOTSTRAP_WAIT_MS;
    let problem = 'it has not finished bootstrapping';
    while (performance.now() < deadlineMs) {
      try {
        const survey = await port.survey();
        const isRecorded = (await this.records.read())?.state === 'founded';
        if (survey.generation === record.generation && isRecorded) return survey;
      } catch (error) {
        problem = messageOf(error);
      }
      await sleep(RETRY_MS);
    }
    throw new Error(
      `nothing was restored: ${record.founder} did not start (${problem}). Check its log, and restore again`,
    );
  }

  private async podStates(): Promise<PodState[]> {
    const { namespace, name, members } = this.kit;
    const found = await this.api.find(STATEFUL_SETS, { namespace, name });
    return Promise.all(
      Array.from({ length: found?.spec?.replicas ?? members }, async (_, ordinal) => ({
        name: `${name}-${ordinal}`,
        state: await stateAt(podHost(this.kit, ordinal)),
      })),
    );
  }
}

async function stateAt(host: string): Promise<PodState['state']> {
  try {
    const response = await callUrl(PROBE_ROUTES.discovery, probeUrl(host), {
      timeoutMs: PROBE_TIMEOUT_MS,
    });
    const { state } = JSON.parse(textOf(response)) as { state?: string }; // pod/probe-port.ts
    return state === 'empty' || state === 'holding' ? state : 'decided';
  } catch {
    return 'unreachable';
  }
}
