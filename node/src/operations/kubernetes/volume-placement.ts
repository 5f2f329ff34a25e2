// Where a volume can be used. Reading nodes or PersistentVolumes would need a ClusterRole, so the
// evidence is the last pod that was scheduled with it.
import { isDeepStrictEqual } from 'node:util';
import type { PersistentVolumeClaim, Pod, PodPlacement, PodTemplate } from './types.ts';

type Toleration = NonNullable<PodPlacement['tolerations']>[number];

/** On a claim: a `LastPod`, as JSON. */
export const LAST_POD = 'binnacle.dev/last-pod';

export interface LastPod {
  /** The StatefulSet revision that it was created from. */
  readonly revision: string;
  readonly placement: PodPlacement;
  /** Known only if the revision was the newest when it was recorded. */
  readonly template?: PodTemplate | undefined;
}

export function lastPodOf(claim: PersistentVolumeClaim | undefined): LastPod | undefined {
  try {
    // Checked below.
    const last = JSON.parse(claim?.metadata.annotations?.[LAST_POD] ?? '') as LastPod;
    return { ...last, revision: String(last.revision), placement: placementOf(last.placement) };
  } catch {
    return undefined;
  }
}

/** The rules of a pod spec that exclude nodes, without the tolerations that Kubernetes adds. */
export function placementOf(spec: PodPlacement = {}): PodPlacement {
  const required = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  return {
    nodeSelector: spec.nodeSelector ?? {},
    affinity: {
      nodeAffinity: required ? { requiredDuringSchedulingIgnoredDuringExecution: required } : {},
    },
    tolerations: (spec.tolerations ?? []).filter(
      ({ key = '' }) => !/^(node\.)?kubernetes\.io\//.test(key),
    ),
  };
}

/**
 * The placement of a claim's pod, without the tolerations that admission added to it. Admission
 * adds them to the next pod too, so a template that lacks them excludes no node. They can be
 * recognized only if the claim records a template.
 * @param pod defaults to the recorded pod
 */
export function requestedPlacement(
  last: LastPod | undefined,
  pod: Pick<LastPod, 'revision' | 'placement'> | undefined = last,
): PodPlacement {
  const placement = placementOf(pod?.placement);
  const template = last?.template?.spec;
  if (last === undefined || template === undefined) return placement;
  const isAdded = (toleration: Toleration): boolean => {
    if (hasToleration(template, toleration)) return false;
    // A pod of another revision may have a new toleration from its own template.
    return pod?.revision === last.revision || hasToleration(last.placement, toleration);
  };
  return { ...placement, tolerations: placement.tolerations?.filter((one) => !isAdded(one)) ?? [] };
}

const hasToleration = ({ tolerations = [] }: PodPlacement, wanted: Toleration): boolean =>
  tolerations.some((one) => isDeepStrictEqual(one, wanted));

/** Whether `wanted` certainly allows every node that `known` does. */
export function fits(known: PodPlacement, wanted: PodPlacement | undefined): boolean {
  const from = placementOf(known);
  const to = placementOf(wanted);
  const hasAffinity = Object.keys(to.affinity?.nodeAffinity ?? {}).length > 0;
  return (
    Object.entries(to.nodeSelector ?? {}).every(([key, is]) => from.nodeSelector?.[key] === is) &&
    (!hasAffinity || isDeepStrictEqual(from.affinity, to.affinity)) &&
    (from.tolerations ?? []).every((one) => hasToleration(to, one))
  );
}

/** The scheduler's reason for leaving the pod Pending, if it has. */
export function schedulingFailure(pod: Pod | undefined): string | undefined {
  const found = pod?.status?.conditions?.find(({ reason }) => reason === 'Unschedulable');
  return found && (found.message ?? '');
}

/** Whether the pod's placement excludes some nodes, and its volume excludes the others. */
export function isStranded(schedulerMessage = ''): boolean {
  return (
    /Pod's node affinity\/selector/.test(schedulerMessage) &&
    /volume node affinity|PersistentVolume's node affinity|VolumeBinding/.test(schedulerMessage)
  );
}
