// Recovery from quorum loss on Kubernetes. It queries the pods instead of reading their disks, and
// writes a recovery request to the cluster state ConfigMap. The selected member then restarts as a
// single-member cluster, and the others join it.
import { isIPv6 } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { KEEP_VOLUME, parseId, present } from '../../../foundation/base/index.ts';
import { PeerPort, type Survey } from '../peer-port.ts';
import type { ClusterAccess } from '../../cluster-access/index.ts';
import {
  PEER_PORT,
  PODS,
  RecordStore,
  STATEFUL_SETS,
  isAbandoned,
  isSameData,
  isSurvivor,
  newestGeneration,
  probeUrl,
  withRequest,
  type ClusterRecord,
  type KubernetesApi,
} from '../../kubernetes/index.ts';
import type { DiskSurvey } from '../../../store/integrity/index.ts';
import { callUrl, successText } from '../../../store/peer/index.ts';
import { PROBE_ROUTES } from '../../../foundation/wire/probe-routes.ts';
import { planRecovery, type RecoveryPlan } from './plan.ts';

const ALIVE_TIMEOUT_MS = 2_000;
/**
 * How long to retry an unreachable pod. Missing the newest disk would mean recovering from an older
 * one.
 */
const RETRY_TIMEOUT_MS = 6_000;
const PAUSE_MS = 500;
/** The pod has to read its log and database to respond. */
const VOLUME_TIMEOUT_MS = 60_000;

export interface PodContext {
  readonly namespace: string;
  readonly statefulSet: string;
  /** For the peer ports. */
  access(): ClusterAccess;
  hostOf(ordinal: number): string;
}

/** `dataDir` is the pod name. */
export interface PodDisk extends DiskSurvey {
  readonly generation: number;
  /**
   * The cluster that the data was copied from. The member does not start until the copy is adopted.
   */
  readonly copiedFrom?: string | undefined;
}

export interface PodSurvey {
  readonly disks: readonly PodDisk[];
  /** One message for each pod that cannot be recovered from. */
  readonly others: readonly string[];
  /** Pods that have a leader, which implies quorum. */
  readonly led: readonly string[];
  readonly record: ClusterRecord | undefined;
}

/**
 * Queries every replica of the StatefulSet.
 * @throws KubernetesError
 */
export async function surveyPods(api: KubernetesApi, place: PodContext): Promise<PodSurvey> {
  const { namespace, statefulSet } = place;
  const found = await api.get(STATEFUL_SETS, { namespace, name: statefulSet });
  const access = place.access();
  const ordinals = Array.from({ length: found.spec?.replicas ?? 1 }, (_, i) => i);
  const [record, ...responses] = await Promise.all([
    new RecordStore(api, place).read(),
    ...ordinals.map((ordinal) => surveyPod(api, place, access, ordinal)),
  ]);
  return {
    disks: responses.flatMap((response) => (typeof response === 'string' ? [] : [response.disk])),
    others: responses.filter((response) => typeof response === 'string'),
    led: responses.flatMap((response) =>
      typeof response !== 'string' && response.hasLeader ? [response.disk.dataDir] : [],
    ),
    record,
  };
}

type PodResponse = { readonly disk: PodDisk; readonly hasLeader: boolean } | string;

async function surveyPod(
  api: KubernetesApi,
  place: PodContext,
  access: ClusterAccess,
  ordinal: number,
): Promise<PodResponse> {
  const endMs = performance.now() + RETRY_TIMEOUT_MS;
  for (;;) {
    const host = await hostOf(api, place, ordinal);
    const response = await askPod(`${place.statefulSet}-${ordinal}`, host, access);
    if (typeof response !== 'string' || performance.now() >= endMs) return response;
    await setTimeout(PAUSE_MS);
  }
}

/** Prefers the pod IP, because DNS can return a stale address for longer than the retry period. */
async function hostOf(api: KubernetesApi, place: PodContext, ordinal: number): Promise<string> {
  const { namespace, statefulSet } = place;
  const name = { namespace, name: `${statefulSet}-${ordinal}` };
  const pod = await api.find(PODS, name).catch(() => undefined);
  const address = pod?.status?.podIP ?? '';
  if (address === '') return place.hostOf(ordinal);
  return isIPv6(address) ? `[${address}]` : address;
}

/**
 * Returns the state of the pod's running member or of its volume, or the reason why neither is
 * available.
 */
async function askPod(name: string, host: string, access: ClusterAccess): Promise<PodResponse> {
  const scheme = access.tls === undefined ? 'http' : 'https';
  const volume = surveyVolume(host);
  try {
    const survey = await new PeerPort(`${scheme}://${host}:${PEER_PORT}`, name, access).survey();
    return { disk: diskOf(name, survey), hasLeader: survey.hasLeader };
  } catch (error) {
    const waiting = await volume;
    // PeerPort rejects only with Errors.
    if (waiting === undefined) return `unreachable: ${(error as Error).message}`;
    if (waiting.hasLeft)
      return `unusable: ${name} was removed from the cluster by a scale-down, so its volume is missing all later writes`;
    return { disk: { ...diskOf(name, waiting), copiedFrom: waiting.copiedFrom }, hasLeader: false };
  }
}

type VolumeSurvey = Survey & { readonly hasLeft: boolean; readonly copiedFrom?: string };

/** Returns undefined unless the pod responds and is waiting with data. */
async function surveyVolume(host: string): Promise<VolumeSurvey | undefined> {
  const url = probeUrl(host);
  try {
    // Check liveness first, so that a missing pod fails fast instead of using the long volume
    // timeout.
    await callUrl(PROBE_ROUTES.live, url, { timeoutMs: ALIVE_TIMEOUT_MS });
    const response = await callUrl(PROBE_ROUTES.survey, url, { timeoutMs: VOLUME_TIMEOUT_MS });
    // The format that the probe port serves.
    return JSON.parse(successText(response)) as VolumeSurvey;
  } catch {
    return undefined;
  }
}

export interface PodPlan extends RecoveryPlan {
  readonly survivor: PodDisk;
  /** Recover even if the members could elect a leader. */
  readonly isForced: boolean;
}

/** @throws Error if recovery is unnecessary or impossible */
export function planForPods({ disks, led, record }: PodSurvey, force: boolean): PodPlan {
  if (led.length > 0) {
    throw new Error(
      `nothing to recover: ${led.join(', ')} has a leader, so the cluster has quorum, and returning members rejoin automatically`,
    );
  }
  const order = record?.order ?? null;
  if (order !== null && !force && isAboutToBegin(record, disks)) {
    throw new Error(
      `another ${order.kind === 'recover' ? 'recovery' : 'restore'} was requested (generation ${order.generation}) and is about to start. Check again in 30 seconds; if it has not started by then, use --force to replace it`,
    );
  }
  const counting = eligibleDisks(disks, record, force);
  // Data of an older generation belongs to an abandoned history, however long its log is.
  const newest = Math.max(...counting.map(({ generation }) => generation));
  const candidates = counting.filter(({ generation }) => generation === newest);
  // Members of an older generation no longer start, even if they would form a quorum.
  const isLeftBehind = record !== undefined && newest < record.generation;
  const isForced = force || isLeftBehind;
  const plan = planRecovery(candidates, isForced);
  const survivor = present(
    candidates.find(({ dataDir }) => dataDir === plan.survivor.dataDir),
    'the survivor is one of the disks',
  );
  return { ...plan, survivor, isForced, others: disks.filter((disk) => disk !== survivor) };
}

/**
 * As `planForPods`, for `--adopt`: the copies cannot form a quorum, however many there are.
 * @throws Error unless all data is copied
 */
export function planAdoption(survey: PodSurvey): PodPlan {
  const own = survey.disks.filter(({ copiedFrom }) => copiedFrom === undefined);
  if (own.length > 0) {
    throw new Error(
      `cannot adopt: the data of ${own.map(({ dataDir }) => dataDir).join(', ')} already belongs to this cluster, and nothing was changed. If another pod has a copied volume, ${KEEP_VOLUME}. Then delete its PersistentVolumeClaim and the pod`,
    );
  }
  return planForPods(survey, true);
}

/**
 * As `planForPods`, without `--adopt`. Copied volumes are ignored.
 * @throws Error if all volumes are copies
 */
export function planOwnRecovery(survey: PodSurvey, force: boolean): PodPlan {
  const own = survey.disks.filter(({ copiedFrom }) => copiedFrom === undefined);
  const [copy] = survey.disks;
  if (own.length === 0 && copy !== undefined) {
    throw new Error(
      `cannot recover: the data was copied from ${copy.copiedFrom}. To run it as an independent cluster, add --adopt`,
    );
  }
  return planForPods({ ...survey, disks: own }, force);
}

/** Whether the pod that the pending request needs is available. */
function isAboutToBegin(record: ClusterRecord | undefined, disks: readonly PodDisk[]): boolean {
  if (record?.order?.kind === 'restore') return true;
  return disks.some((disk) => record !== undefined && isSurvivor(record, disk.dataDir, disk));
}

/**
 * Data that never served clients is a last resort, because better data may still come back.
 * @throws Error
 */
function eligibleDisks(
  disks: readonly PodDisk[],
  record: ClusterRecord | undefined,
  force: boolean,
): readonly PodDisk[] {
  const counting = disks.filter(
    (disk) =>
      record === undefined || (!isAbandoned(record, disk) && !isSameData(record.order, disk)),
  );
  if (counting.length > 0) return counting;
  if (disks.length === 0) {
    throw new Error(
      'no pod has data to recover from. Start a pod that has data, or restore a backup (see "Back up and restore" in the manual)',
    );
  }
  if (force) return disks;
  throw new Error(
    `${disks.map(({ dataDir }) => dataDir).join(', ')} only has data from a restore or recovery that the cluster never switched to. Start the pods that the cluster last ran on; if their data is permanently lost, use --force to recover from this data`,
  );
}

/**
 * Members act on the request within 30 seconds.
 * @throws KubernetesError, or Error if another operator made a request first
 */
export async function requestRecovery(
  api: KubernetesApi,
  place: PodContext,
  { disks, record: seen }: PodSurvey,
  { survivor, isForced: force }: PodPlan,
): Promise<void> {
  const records = new RecordStore(api, place);
  const { clusterId, dataDir, generation: from } = survivor;
  const at = new Date().toISOString();
  const newest = Math.max(...disks.map(({ generation }) => generation));
  const order = (record: ClusterRecord): ClusterRecord =>
    withRequest(record, {
      kind: 'recover',
      survivor: dataDir,
      from,
      force,
      at,
      clusterId,
      generation: 1 + Math.max(newestGeneration(record), newest),
    });
  const wasFaster = new Error(
    `${records.title} changed in the meantime: another recovery or restore is in progress`,
  );
  if (seen === undefined) {
    const lost: ClusterRecord = {
      version: 1,
      state: 'founded',
      token: '',
      generation: from,
      clusterId,
      founder: `${place.statefulSet}-0`,
      foundedAt: at,
      order: null,
      givenUp: [],
    };
    if (!(await records.create(order(lost)))) throw wasFaster;
    return;
  }
  await records.update((record) => {
    if (!isSameData(record, seen) || newestGeneration(record) !== newestGeneration(seen))
      throw wasFaster;
    return order(record);
  });
}

function diskOf(pod: string, survey: Survey): PodDisk {
  const { lastTerm, lastIndex, commitIndex, appliedIndex, revision, sizeBytes, name } = survey;
  return {
    dataDir: pod,
    memberId: idOf(survey.memberId),
    clusterId: idOf(survey.clusterId),
    name,
    lastTerm,
    lastIndex,
    commitIndex,
    appliedIndex,
    revision,
    sizeBytes,
    members: survey.members.map((member) => ({
      ...member,
      id: idOf(member.id),
      peerUrls: [],
      clientUrls: [],
    })),
    generation: survey.generation,
    hasLostState: survey.hasLostState,
  };
}

const idOf = (text: string): bigint => present(parseId(text), 'members report their IDs in hex');

/**
 * Requests the recovery that the operator confirmed. The prompt may have been open for a long time,
 * during which members may have returned and regained quorum, so the pods are surveyed again.
 * @throws KubernetesError, Error
 */
export async function recoverPods(
  api: KubernetesApi,
  place: PodContext,
  confirmed: PodPlan,
  planFor: (survey: PodSurvey) => PodPlan,
): Promise<void> {
  const survey = await surveyPods(api, place);
  const plan = planFor(survey);
  if (plan.survivor.dataDir !== confirmed.survivor.dataDir)
    throw new Error(
      `${plan.survivor.dataDir} has become available and has newer data. Nothing was changed; run the command again`,
    );
  await requestRecovery(api, place, survey, plan);
}
