// Reads the state of the members' volumes. The job keeps no state of its own.
import { z } from 'zod';
import {
  PERSISTENT_VOLUME_CLAIMS,
  PODS,
  SPARE_ORDINAL,
  STATEFUL_SETS,
  isRetiring,
  type KitFile,
  type PersistentVolumeClaim,
  type Pod,
  type PodReport,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { claimName, podName } from '../names.ts';
import type { Api } from '../objects.ts';
import { getProbe, queryPod } from '../pods.ts';
import { PROBE_ROUTES } from '../../wire/probe-routes.ts';
import { isCreatedByJob, isOutdated, isUnused } from './claims.ts';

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

export interface VolumeState {
  readonly kit: KitFile;
  readonly set: StatefulSet;
  /** One for each replica. */
  readonly members: readonly Slot[];
  /** The temporary member. */
  readonly spare: Slot;
}

/** Queries the pod at an IP address. @throws Error if there is no valid response */
export type QueryPod = (address: string) => Promise<PodReport>;

const ordinals = z.array(z.number());
const podReport = z.object({
  problem: z.string().nullable(),
  blankClaim: z.object({ uid: z.string(), isRetiring: z.boolean() }).nullable(),
  cluster: z
    .object({ voters: ordinals, learners: ordinals, impaired: ordinals, databaseBytes: z.number() })
    .nullable(),
});

export const queryPodOverHttp: QueryPod = async (address) =>
  podReport.parse(JSON.parse(await getProbe(address, PROBE_ROUTES.member)));

/**
 * Claims are read before pods are queried. A write that is conditional on a claim's version is
 * therefore based on reports that are newer than that version.
 * @returns undefined if no volume can need anything
 */
export async function observeVolumes(
  api: Api,
  kit: KitFile,
  query: QueryPod,
): Promise<VolumeState | undefined> {
  const { namespace, name } = kit;
  const set = await api.find(STATEFUL_SETS, { namespace, name });
  const { replicas = 0, volumeClaimTemplates = [] } = set?.spec ?? {};
  if (set === undefined || set.metadata.deletionTimestamp !== undefined) return undefined;
  if (replicas === 0 || volumeClaimTemplates.length === 0) return undefined;
  const all = [SPARE_ORDINAL, ...Array.from({ length: replicas }, (_, ordinal) => ordinal)];
  const claims = await Promise.all(
    all.map((one) => api.find(PERSISTENT_VOLUME_CLAIMS, { namespace, name: claimName(kit, one) })),
  );
  const pods = await Promise.all(
    all.map((one) => api.find(PODS, { namespace, name: podName(kit, one) })),
  );
  const hasSpare = (claims[0] ?? pods[0]) !== undefined;
  if (!hasSpare && claims.slice(1).every((claim) => isSettled(claim, kit))) return undefined;
  const [spare, ...members] = await Promise.all(
    all.map(async (ordinal, index): Promise<Slot> => {
      const [claim, pod] = [claims[index], pods[index]];
      const report = await queryPod(pod, query);
      return { ordinal, name: podName(kit, ordinal), claim, pod, report };
    }),
  );
  return { kit, set, members, spare: spare! };
}

function isSettled(claim: PersistentVolumeClaim | undefined, kit: KitFile): boolean {
  if (claim === undefined) return kit.storage.generation === undefined;
  return (
    !isOutdated(claim, kit) && !isRetiring(claim) && !(isCreatedByJob(claim) && isUnused(claim))
  );
}
