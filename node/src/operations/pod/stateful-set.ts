// Reads the desired member count from the StatefulSet.
import {
  BOOTSTRAP_MEMBERS,
  CHECKS_BACKUPS,
  STATEFUL_SETS,
  storageGenerationOf,
  type KubernetesApi,
  type ObjectReference,
} from '../kubernetes/index.ts';
import type { Pods } from './pods.ts';

export interface Scale {
  readonly replicas: number;
  /** The StatefulSet is deleted or being deleted, so `replicas` is meaningless. */
  readonly isTerminating: boolean;
  /** The object that Events refer to. */
  readonly reference: ObjectReference;
  /** While bootstrap.from is set: the configured number of members. */
  readonly bootstrapMembers?: number;
  readonly checksBackups?: boolean;
  readonly storageGeneration?: number;
}

/** @throws KubernetesError if the API server is unreachable or rejects the request */
export async function wantedMembers(api: KubernetesApi, pods: Pods): Promise<Scale> {
  const { namespace, statefulSet: name } = pods;
  const reference = { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace, name };
  const found = await api.find(STATEFUL_SETS, { namespace, name });
  if (found === undefined) return { replicas: 0, isTerminating: true, reference };
  const { uid, deletionTimestamp, annotations } = found.metadata;
  const bootstrap = annotations?.[BOOTSTRAP_MEMBERS];
  return {
    replicas: found.spec?.replicas ?? 1,
    isTerminating: deletionTimestamp !== undefined,
    reference: uid === undefined ? reference : { ...reference, uid },
    storageGeneration: storageGenerationOf(found),
    ...(bootstrap !== undefined && { bootstrapMembers: Number(bootstrap) || 1 }),
    ...(annotations?.[CHECKS_BACKUPS] !== undefined && { checksBackups: true }),
  };
}

/**
 * Whether the member with this ordinal should leave the cluster. Scaling to zero is a pause: the
 * volumes remain and all members resume later. Deleting the StatefulSet also keeps the membership,
 * because a new one with the same name can reuse it.
 */
export function isScaledBelow({ replicas, isTerminating }: Scale, ordinal: number): boolean {
  return !isTerminating && replicas > 0 && ordinal >= replicas;
}
