// The pod of the temporary member. It is not part of the StatefulSet, because a deployment tool would
// reset a changed replica count, and the claim template cannot be changed.
import {
  SPARE_LABEL,
  SPARE_ORDINAL,
  type KitFile,
  type KubernetesObject,
  fits,
  type Pod,
  type PodPlacement,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { claimName, podName } from '../names.ts';

/**
 * @param owner the headless Service. The StatefulSet would adopt and delete a pod without an owner, and
 * the pod must not outlive the release.
 * @param placement that of its volume, which applies if the template's has changed since
 */
export function sparePod(
  kit: KitFile,
  set: StatefulSet,
  owner: KubernetesObject,
  standsInFor: number,
  placement?: PodPlacement,
): Pod {
  const { metadata, spec } = set.spec?.template ?? {};
  const name = podName(kit, SPARE_ORDINAL);
  const data = {
    name: 'data',
    persistentVolumeClaim: { claimName: claimName(kit, SPARE_ORDINAL) },
  };
  const { name: service, uid } = owner.metadata;
  const ownSpec = {
    ...inPlaceOf(podName(kit, standsInFor), spec ?? {}),
    ...(placement !== undefined && !fits(placement, spec) && placement),
    hostname: name,
    subdomain: service,
    volumes: [data, ...(spec?.volumes ?? [])],
  };
  return {
    metadata: {
      namespace: kit.namespace,
      name,
      labels: {
        ...metadata?.labels,
        [SPARE_LABEL]: 'true',
        'controller-revision-hash': set.status?.updateRevision ?? '',
      },
      annotations: metadata?.annotations ?? {},
      ownerReferences: [
        { apiVersion: 'v1', kind: 'Service', name: service, uid, controller: true },
      ],
    },
    spec: ownSpec as NonNullable<Pod['spec']>, // Pod lists only the fields that are read
  };
}

/**
 * The members' placement rules ignore the temporary member. Its own rules ignore the member that it
 * stands in for, so it is scheduled where that one's new volume will be.
 */
function inPlaceOf(member: string, spec: object): object {
  const other = { key: 'statefulset.kubernetes.io/pod-name', operator: 'NotIn', values: [member] };
  const swap = (_: string, value: { key?: unknown } | null) =>
    value?.key === SPARE_LABEL ? other : value;
  return JSON.parse(JSON.stringify(spec), swap) as object; // an object stays an object
}
