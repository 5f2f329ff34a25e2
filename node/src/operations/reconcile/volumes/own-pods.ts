// The member pods that the reconciler creates instead of the StatefulSet controller.
import {
  SPARE_LABEL,
  SPARE_ORDINAL,
  fits,
  lastPodOf,
  type KubernetesObject,
  type Pod,
  type PodPlacement,
  type PodTemplate,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { claimName, podName } from '../../kubernetes/object-names.ts';
import type { ClusterState, Slot } from '../observation/observe.ts';

const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name';

type Release = Pick<ClusterState, 'kit' | 'set'>;

export interface PodSource {
  readonly revision: string;
  readonly template: PodTemplate;
}

/** @param placement that of the pod's volume, which applies if the template's may exclude it */
export function newestSource(set: StatefulSet, placement?: PodPlacement): PodSource {
  const { template = {} } = set.spec ?? {};
  const spec = { ...template.spec, ...(placement && !fits(placement, template.spec) && placement) };
  return { revision: set.status?.updateRevision ?? '', template: { ...template, spec } };
}

/** `ownerReferences` with one controller. */
export function controlledBy(kind: 'Service' | 'StatefulSet', { metadata }: KubernetesObject) {
  const apiVersion = kind === 'Service' ? 'v1' : 'apps/v1';
  return [{ apiVersion, kind, name: metadata.name, uid: metadata.uid, controller: true }];
}

/** The pod that the controller would create from this source. */
export function replicaPod(state: ClusterState, slot: Slot, source: PodSource): Pod {
  const labels = { [POD_NAME_LABEL]: slot.name, 'apps.kubernetes.io/pod-index': `${slot.ordinal}` };
  return podOf(state, slot.ordinal, source, {
    labels,
    ownerReferences: controlledBy('StatefulSet', state.set),
  });
}

/**
 * The temporary member is not a replica, because a deployment tool would reset a changed replica
 * count, and the claim template cannot be changed.
 * @param owner the headless Service. The StatefulSet would adopt and delete a pod without an owner,
 * and the pod must not outlive the release.
 */
export function sparePod(
  state: Release & { spare?: Slot },
  owner: KubernetesObject,
  standsInFor: number,
): Pod {
  const { kit, set, spare } = state;
  const { revision, template } = newestSource(set, lastPodOf(spare?.claim)?.placement);
  const spec = inPlaceOf(podName(kit, standsInFor), template.spec ?? {});
  const own = {
    labels: { [SPARE_LABEL]: 'true' },
    ownerReferences: controlledBy('Service', owner),
  };
  return podOf(state, SPARE_ORDINAL, { revision, template: { ...template, spec } }, own);
}

function podOf(
  { kit, set }: Release,
  ordinal: number,
  { revision, template }: PodSource,
  own: Pod['metadata'],
): Pod {
  const name = podName(kit, ordinal);
  const { labels, annotations = {} } = template.metadata ?? {};
  const data = { name: 'data', persistentVolumeClaim: { claimName: claimName(kit, ordinal) } };
  const volumes = [data, ...(template.spec?.volumes ?? [])];
  const spec = { ...template.spec, hostname: name, subdomain: set.spec?.serviceName, volumes };
  return {
    metadata: {
      ...own,
      namespace: kit.namespace,
      name,
      labels: { ...labels, ...own.labels, 'controller-revision-hash': revision },
      annotations,
    },
    spec,
  };
}

/**
 * The members' placement rules ignore the temporary member. Its own rules ignore the member that it
 * stands in for, so it is scheduled where that one's new volume will be.
 */
function inPlaceOf(member: string, spec: object): object {
  const other = { key: POD_NAME_LABEL, operator: 'NotIn', values: [member] };
  const swap = (_: string, value: { key?: unknown } | null) =>
    value?.key === SPARE_LABEL ? other : value;
  return JSON.parse(JSON.stringify(spec), swap) as object; // an object stays an object
}
