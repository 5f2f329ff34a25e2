// The claims that the reconciler creates for members, and how an existing one compares with the
// configuration.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  LAST_POD,
  MOVING,
  STORAGE_GENERATION,
  placementOf,
  type LastPod,
  parseQuantity,
  runTimeMetadata,
  storageGenerationOf,
  type PersistentVolumeClaim as Claim,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { claimName } from '../../kubernetes/object-names.ts';
import type { ClusterState } from '../observation/observe.ts';

/** storage.class when the claim was created. The API server replaces an empty one in the spec. */
const REQUESTED_CLASS = 'binnacle.dev/storage-class';

/** On the temporary member's claim: the ordinal of the member that it stands in for. */
export const STANDS_IN_FOR = 'binnacle.dev/stands-in-for';

/**
 * Keeps a deleted claim until the reconciler is ready to create its successor. Otherwise the
 * StatefulSet controller would create one first, from its immutable template.
 */
export const HANDOVER = 'binnacle.dev/handover';
/** On a claim: the epoch up to which it is known to hold nothing but the cluster's own history. */
export const DATA_EPOCH = 'binnacle.dev/data-epoch';

export const isOutdated = (claim: Claim, { storage }: KitFile): boolean =>
  storageGenerationOf(claim) < storage.generation;

export const isCreatedByReconciler = ({ metadata }: Claim): boolean =>
  metadata.annotations?.[REQUESTED_CLASS] !== undefined;

export const sizeOf = ({ spec }: Claim): string => spec?.resources?.requests?.['storage'] ?? '';

/** Whether the claim has the configured class and size. */
export function isAsConfigured(claim: Claim, { storage }: KitFile, set: StatefulSet): boolean {
  const [template] = set.spec?.volumeClaimTemplates ?? [];
  const requested =
    claim.metadata.annotations?.[REQUESTED_CLASS] ?? template?.spec?.storageClassName ?? '';
  const hasClass =
    storage.class === '' ? requested === '' : claim.spec?.storageClassName === storage.class;
  return hasClass && parseQuantity(sizeOf(claim)) === parseQuantity(storage.size);
}

/** Whether the claim has no volume yet, and will not get one that has data. */
export function isUnused({ spec, status }: Claim): boolean {
  const source = spec?.volumeName ?? spec?.selector ?? spec?.dataSource ?? spec?.dataSourceRef;
  return status?.phase === 'Pending' && source === undefined;
}

/** The annotations of a claim that belongs to the configured generation. */
export const generationMarks = ({ storage }: KitFile): Record<string, string> => ({
  [STORAGE_GENERATION]: `${storage.generation}`,
  [REQUESTED_CLASS]: storage.class,
});

export function newClaim(
  { kit, set, epoch }: ClusterState,
  ordinal: number,
  standsInFor?: number,
): Claim {
  const placement = placementOf(set.spec?.template?.spec);
  const expected: LastPod = {
    revision: set.status?.updateRevision ?? '',
    placement,
    template: set.spec?.template,
  };
  const { name, storage } = kit;
  const common = {
    labels: { ...kit.common?.labels, ...storage.labels },
    annotations: { ...kit.common?.annotations, ...storage.annotations },
  };
  const { labels, annotations } = runTimeMetadata({ name, common });
  return {
    metadata: {
      namespace: kit.namespace,
      name: claimName(kit, ordinal),
      labels: { ...labels, 'app.kubernetes.io/component': 'member' },
      annotations: {
        ...annotations,
        ...generationMarks(kit),
        [MOVING]: 'true',
        [LAST_POD]: JSON.stringify(expected),
        ...(epoch !== undefined && { [DATA_EPOCH]: epoch }),
        ...(standsInFor !== undefined && { [STANDS_IN_FOR]: `${standsInFor}` }),
      },
    },
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...(storage.class !== '' && { storageClassName: storage.class }),
      resources: { requests: { storage: storage.size } },
    },
  };
}
