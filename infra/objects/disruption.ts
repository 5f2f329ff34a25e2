// A PodDisruptionBudget that preserves quorum during node drains.
import { metadataOf, namesOf, selectorOf } from './names.ts';
import { withoutEmpty } from '../../node/src/operations/kubernetes/without-empty.ts';
import type { Manifest } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

export function disruptionBudget(setup: ClusterSetup): Manifest<'PodDisruptionBudget'> {
  const { maxUnavailable, unhealthyPodEvictionPolicy } = setup.config.disruptionBudget;
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: metadataOf(setup, namesOf(setup).members),
    spec: {
      maxUnavailable,
      ...withoutEmpty({ unhealthyPodEvictionPolicy }),
      selector: { matchLabels: selectorOf(setup, 'member') },
    },
  };
}
