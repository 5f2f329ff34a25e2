// Tells deployment tools when a rollout has finished. Helm and kstatus consider a StatefulSet with
// a high partition to be rolled out, so the release includes one Deployment per pod template that
// never becomes ready. Scaling it to zero makes it count as ready.
import type { KubernetesApi, ObjectName } from './api.ts';
import { releaseFieldOwnership } from './field-owners.ts';
import { DEPLOYMENTS } from './resources.ts';
import { ROLLOUT_GATE, ROLLOUT_RESULT } from './rollout-fields.ts';
import { userPartition } from './rollout-strategy.ts';
import type { ObjectMeta, StatefulSet } from './types.ts';

/** Whether all pods are ready and every pod due for an update has the newest template. */
export function isRolledOut(set: StatefulSet): boolean {
  const wanted = set.spec?.replicas ?? 1;
  const { replicas = 0, readyReplicas = 0, updatedReplicas = 0 } = set.status ?? {};
  return (
    replicas === wanted &&
    readyReplicas === wanted &&
    updatedReplicas >= wanted - userPartition(set)
  );
}

/** The gate for the StatefulSet's current template, or undefined if the manifest has none. */
export function gateOf({ metadata }: StatefulSet): string | undefined {
  return metadata.annotations?.[ROLLOUT_GATE];
}

export interface RolloutResult {
  /** The StatefulSet's revision that it refers to. */
  readonly revision: string;
  /** Absent if the rollout has succeeded. */
  readonly failure?: string;
}

export function rolloutResultOf(gate: Pick<ObjectMeta, 'annotations'>): RolloutResult | undefined {
  try {
    const result = JSON.parse(gate.annotations?.[ROLLOUT_RESULT] ?? '') as RolloutResult; // checked below
    const isValid = [result.revision, result.failure ?? ''].every((one) => typeof one === 'string');
    return isValid ? result : undefined;
  } catch {
    return undefined;
  }
}

/** @throws KubernetesError */
export async function isGateClosed(
  api: Pick<KubernetesApi, 'find'>,
  gate: ObjectName,
): Promise<boolean> {
  return ((await api.find(DEPLOYMENTS, gate))?.spec?.replicas ?? 0) > 0;
}

/**
 * Does nothing if the gate does not exist yet.
 * @throws KubernetesError
 */
export async function setGate(
  api: Pick<KubernetesApi, 'find' | 'patch'>,
  gate: ObjectName,
  state: 'open' | 'closed',
): Promise<void> {
  const found = await api.find(DEPLOYMENTS, gate);
  if (found === undefined) return;
  const replicas = state === 'open' ? 0 : 1;
  const gated =
    found.spec?.replicas === replicas
      ? found
      : await api.patch(DEPLOYMENTS, gate, 'merge', { spec: { replicas } });
  // The next upgrade scales a closed gate to zero, which server-side apply must not see as a
  // conflict.
  if (state === 'closed') await releaseFieldOwnership(api, gate, gated, DEPLOYMENTS);
}

/**
 * Frees the share of a ResourceQuota that the gate's pod takes, without opening the gate. Admission
 * rejects a pod whose overhead is not that of its RuntimeClass, and no manifest sets that field.
 * @throws KubernetesError
 */
export async function removeGatePod(
  api: Pick<KubernetesApi, 'find' | 'patch'>,
  gate: ObjectName,
): Promise<void> {
  const { replicas = 0, template } = (await api.find(DEPLOYMENTS, gate))?.spec ?? {};
  if (replicas === 0 || template?.spec?.overhead !== undefined) return;
  const spec = { template: { spec: { overhead: { cpu: '1m' } } } };
  const patched = await api.patch(DEPLOYMENTS, gate, 'merge', { spec });
  await releaseFieldOwnership(api, gate, patched, DEPLOYMENTS);
}
