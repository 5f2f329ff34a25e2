// The StatefulSet's `spec.updateStrategy`, which decides the template of a recreated pod. Neither
// strategy that Binnacle uses lets the controller stop a pod.
import type { KubernetesApi, ObjectName } from './api.ts';
import { releaseFieldOwnership } from './field-owners.ts';
import { STATEFUL_SETS } from './resources.ts';
import { HELD_PARTITION, USER_PARTITION } from './rollout-fields.ts';
import type { StatefulSet } from './types.ts';

/**
 * - `hold`: the manifest's partition. A deleted pod is recreated from the previous template.
 * - `open`: OnDelete, for one replacement. A deleted pod is recreated from the newest template.
 */
export type Strategy = 'hold' | 'open';

/** The revision that the strategy was opened for. Without it, OnDelete is the user's choice. */
const STEP = 'binnacle.dev/rollout-step';
/** In `USER_PARTITION` of an older StatefulSet that was stopped while its volumes moved. */
const NOT_A_PARTITION = 1_001;

/**
 * `manual` means that the user replaces pods. `other` must be reset: it is a partition that the
 * user has set, or a step that a deployment or a newer template has overtaken.
 */
export function strategyOf(set: StatefulSet): Strategy | 'manual' | 'other' {
  const { annotations = {} } = set.metadata;
  const step = annotations[STEP];
  if (set.spec?.updateStrategy?.type !== 'OnDelete')
    return partitionOf(set) >= HELD_PARTITION && step === undefined ? 'hold' : 'other';
  if (step !== undefined) return step === set.status?.updateRevision ? 'open' : 'other';
  return 'manual';
}

function partitionOf({ spec }: StatefulSet): number {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  return type === 'OnDelete' ? HELD_PARTITION : (rollingUpdate?.partition ?? 0);
}

/** The lowest ordinal to update. */
export function userPartition(set: StatefulSet): number {
  const { annotations = {} } = set.metadata;
  const partition = partitionOf(set);
  if (partition < HELD_PARTITION) return partition;
  const kept = Number(annotations[USER_PARTITION]);
  return Number.isSafeInteger(kept) && kept >= 0 && kept !== NOT_A_PARTITION ? kept : 0;
}

/** @throws KubernetesError (Conflict) if the StatefulSet has changed since `set` was read */
export async function setStrategy(
  api: Pick<KubernetesApi, 'find' | 'patch'>,
  name: ObjectName,
  set: StatefulSet,
  strategy: Strategy,
): Promise<void> {
  const isOpen = strategy === 'open';
  const kept = userPartition(set);
  const annotations = {
    [USER_PARTITION]: kept > 0 ? `${kept}` : null,
    [STEP]: isOpen ? set.status?.updateRevision : null,
  };
  const updateStrategy = isOpen
    ? { type: 'OnDelete', rollingUpdate: null }
    : { type: 'RollingUpdate', rollingUpdate: { partition: HELD_PARTITION } };
  const changed = await api.patch(STATEFUL_SETS, name, 'merge', {
    metadata: { resourceVersion: set.metadata.resourceVersion, annotations },
    spec: { updateStrategy },
  });
  await releaseFieldOwnership(api, name, changed);
}
