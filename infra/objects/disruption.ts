// A PodDisruptionBudget that preserves quorum during node drains.
import { metadataOf, namesOf, selectorOf } from './names.ts';
import { withoutEmpty } from '../../node/src/kubernetes/without-empty.ts';
import type { Manifest } from './manifest.ts';
import type { Kit } from './types.ts';

export function disruptionBudget(kit: Kit): Manifest<'PodDisruptionBudget'> {
  const { maxUnavailable, unhealthyPodEvictionPolicy } = kit.config.disruptionBudget;
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: metadataOf(kit, namesOf(kit).members),
    spec: {
      maxUnavailable,
      ...withoutEmpty({ unhealthyPodEvictionPolicy }),
      selector: { matchLabels: selectorOf(kit, 'member') },
    },
  };
}
