// The StatefulSet's `spec.updateStrategy`. The manifest holds every rollout, and the leader opens
// it for one pod at a time, so applying or replacing the manifest can only close it.
import type { KubernetesApi, ObjectName } from './api.ts';
import { isKubernetesError } from './errors.ts';
import { releaseFieldOwnership } from './field-owners.ts';
import { STATEFUL_SETS } from './resources.ts';
import { HELD_PARTITION } from './rollout-fields.ts';
import type { StatefulSet } from './types.ts';

/**
 * - `hold`: as in the manifest. No pod is replaced, and a deleted pod is recreated from the
 *   previous template.
 * - a number: the partition. The controller replaces outdated pods from the highest ordinal down to
 *   this one.
 * - `replace`: OnDelete. No pod is replaced, and a deleted pod is recreated from the newest
 *   template.
 */
export type Strategy = 'hold' | 'replace' | number;

/**
 * The user's partition, below which no pod is updated. Its presence also marks an OnDelete as set
 * by the members.
 */
const USER_PARTITION = 'binnacle.dev/partition';
/** The partition that a member set. Any other value was set by the user. */
const STEP = 'binnacle.dev/rollout-step';

const FROZEN_PARTITION = 1_001;

/** `manual` means that the user chose OnDelete and replaces pods by hand. */
export function strategyOf({ metadata, spec }: StatefulSet): Strategy | 'manual' {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  if (type === 'OnDelete')
    return metadata.annotations?.[USER_PARTITION] === undefined ? 'manual' : 'replace';
  const partition = rollingUpdate?.partition ?? 0;
  return partition >= HELD_PARTITION ? 'hold' : partition;
}

/** Whether the partition was lowered by a member or by the reconciler. */
function isOwnStep(set: StatefulSet): boolean {
  return set.metadata.annotations?.[STEP] === String(strategyOf(set));
}

/** The lowest ordinal to update. */
export function userPartition(set: StatefulSet): number {
  const strategy = strategyOf(set);
  if (typeof strategy === 'number' && !isOwnStep(set)) return strategy;
  const kept = Number(set.metadata.annotations?.[USER_PARTITION]);
  return Number.isSafeInteger(kept) && kept >= 0 && !isFrozen(set) ? kept : 0;
}

/** The rollout is paused until the volumes are replaced. */
export const isFrozen = ({ metadata }: StatefulSet): boolean =>
  metadata.annotations?.[USER_PARTITION] === `${FROZEN_PARTITION}`;

/**
 * @returns false if the StatefulSet changed after `set` was read, because the decision may be stale
 * @throws KubernetesError
 */
export async function setStrategy(
  api: Pick<KubernetesApi, 'find' | 'patch'>,
  name: ObjectName,
  set: StatefulSet,
  strategy: Strategy | 'freeze',
): Promise<boolean> {
  try {
    const changed = await api.patch(STATEFUL_SETS, name, 'merge', patchFor(set, strategy));
    await releaseFieldOwnership(api, name, changed);
    return true;
  } catch (error) {
    if (isKubernetesError(error, 'Conflict')) return false;
    throw error;
  }
}

function patchFor(set: StatefulSet, strategy: Strategy | 'freeze'): object {
  const kept = userPartition(set) || (strategy === 'freeze' ? FROZEN_PARTITION : 0);
  const annotations = {
    [USER_PARTITION]: kept > 0 || strategy === 'replace' ? `${kept}` : null,
    [STEP]: typeof strategy === 'number' ? `${strategy}` : null,
  };
  const partition = typeof strategy === 'number' ? strategy : HELD_PARTITION;
  return {
    metadata: { resourceVersion: set.metadata.resourceVersion, annotations },
    spec: {
      updateStrategy:
        strategy === 'replace'
          ? { type: 'OnDelete', rollingUpdate: null }
          : { type: 'RollingUpdate', rollingUpdate: { partition } },
    },
  };
}
