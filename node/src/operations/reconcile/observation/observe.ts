// Reads the state of the members and their volumes. The reconciler keeps no state of its own.
import { z } from 'zod';
import { formatId } from '../../../foundation/base/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import { claimName, podName, recordConfigMap } from '../../kubernetes/object-names.ts';
import {
  CONFIG_MAPS,
  PERSISTENT_VOLUME_CLAIMS,
  PODS,
  SPARE_ORDINAL,
  STATEFUL_SETS,
  needsRestore,
  isStandby,
  newestGeneration,
  nextChange,
  parseRecord,
  type Change,
  type ClusterRecord,
  type ObjectName,
  type PersistentVolumeClaim,
  type Pod,
  type PodReport,
  type StatefulSet,
  type ObjectApi,
} from '../../kubernetes/index.ts';
import { getProbe, queryPod } from '../pods.ts';
import { PROBE_ROUTES } from '../../../foundation/wire/probe-routes.ts';

/** The objects of one ordinal. */
export interface Slot {
  readonly ordinal: number;
  /** The pod's name. */
  readonly name: string;
  readonly claim: PersistentVolumeClaim | undefined;
  readonly pod: Pod | undefined;
  /** The pod's report, or the reason why there is none. */
  readonly report: PodReport | string;
}

export interface Observed<Kit extends ObjectName = ObjectName> {
  readonly kit: Kit;
  readonly set: StatefulSet;
  /** One for each replica. */
  readonly members: readonly Slot[];
  /** The temporary member. */
  readonly spare: Slot;
  /** Pod 0, even if the cluster is stopped. */
  readonly first: Slot;
  readonly change: Change;
  /**
   * Undefined if the cluster state ConfigMap is unusable, or changed while the pods were queried.
   */
  readonly epoch: string | undefined;
  readonly awaitsRestore: boolean;
  /** The members follow another cluster, each on its own. */
  readonly isStandby?: boolean;
}

export type ClusterState = Observed<KitFile>;

/**
 * Queries the pod at an IP address.
 * @throws Error if there is no valid response
 */
export type QueryPod = (address: string) => Promise<PodReport>;

const ordinals = z.array(z.number());
const podReport = z.object({
  problem: z.string().nullable(),
  blankClaim: z.object({ uid: z.string(), isRetiring: z.boolean() }).nullable(),
  cluster: z
    .object({
      voters: ordinals,
      learners: ordinals,
      impaired: ordinals,
      databaseBytes: z.number(),
      leader: z.number().optional(),
      lagging: ordinals.optional(),
    })
    .nullable(),
  hasOldData: z.boolean().optional(),
});

export const queryPodOverHttp: QueryPod = async (address) =>
  podReport.parse(JSON.parse(await getProbe(address, PROBE_ROUTES.member)));

/**
 * Claims are read before pods are queried. A write that is conditional on a claim's version is
 * therefore based on reports that are newer than that version.
 * @returns undefined if there is no StatefulSet
 */
export async function observeCluster<Kit extends ObjectName>(
  api: ObjectApi,
  kit: Kit,
  query: QueryPod,
): Promise<Observed<Kit> | undefined> {
  const { namespace, name } = kit;
  const set = await api.find(STATEFUL_SETS, { namespace, name });
  const { replicas = 0 } = set?.spec ?? {};
  if (set === undefined || set.metadata.deletionTimestamp !== undefined) return undefined;
  const record = await readRecord(api, kit);
  const all = [SPARE_ORDINAL, ...Array.from({ length: replicas || 1 }, (_, ordinal) => ordinal)];
  const claims = await Promise.all(
    all.map((one) => api.find(PERSISTENT_VOLUME_CLAIMS, { namespace, name: claimName(kit, one) })),
  );
  const pods = await Promise.all(
    all.map((one) => api.find(PODS, { namespace, name: podName(kit, one) })),
  );
  const [spare, ...slots] = await Promise.all(
    all.map(async (ordinal, index): Promise<Slot> => {
      const claim = claims[index];
      const pod = pods[index];
      const report = await queryPod(pod, query);
      return { ordinal, name: podName(kit, ordinal), claim, pod, report };
    }),
  );
  const members = slots.slice(0, replicas);
  const [before, after] = [record, await readRecord(api, kit)].map((one) => one && epochOf(one));
  return {
    kit,
    set,
    members,
    spare: spare!,
    first: slots[0]!,
    change: nextChange({ set, members }),
    epoch: before === after ? before : undefined,
    awaitsRestore: record !== undefined && needsRestore(record),
    isStandby: record !== undefined && isStandby(record),
  };
}

/** Changes with each restore and recovery, including canceled ones. */
const epochOf = (record: ClusterRecord): string =>
  `${formatId(record.clusterId)}/${newestGeneration(record)}`;

export async function readRecord(
  api: ObjectApi,
  kit: ObjectName,
): Promise<ClusterRecord | undefined> {
  const place = { namespace: kit.namespace, name: recordConfigMap(kit) };
  const found = await api.find(CONFIG_MAPS, place);
  try {
    return found && parseRecord(found, '');
  } catch {
    return undefined; // the members report it
  }
}
