// The rollout gate: a Deployment that makes Helm, Flux and Argo CD wait for the members' rollout.
// Its pod is never scheduled, so it is not ready until the reconciler scales it to zero
// (node/src/operations/kubernetes/rollout-gate.ts).
import { ROLLOUT_GATE } from '../../node/src/operations/kubernetes/rollout-fields.ts';
import { versionContainer } from './jobs.ts';
import { metadataOf, namesOf, selectorOf } from './names.ts';
import { podSpec, podTemplate } from './pods.ts';
import { rolloutGateName } from './stateful-set.ts';
import type { Manifest, PodSpec } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

export function rolloutGate(setup: ClusterSetup): Manifest<'Deployment'> {
  const name = rolloutGateName(setup);
  const labels = { [ROLLOUT_GATE]: name };
  // The gate's pod never runs, but it must pass admission like any other pod.
  const pod: PodSpec = {
    ...podSpec(setup, namesOf(setup).members, []),
    schedulingGates: [{ name: 'binnacle.dev/rollout' }],
    containers: [versionContainer(setup, 'gate')],
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(setup, name, 'rollout'),
    spec: {
      // The reconciler sets `replicas` and `progressDeadlineSeconds`. They are omitted, so that
      // does not count as drift.
      strategy: { type: 'Recreate' },
      selector: { matchLabels: { ...selectorOf(setup, 'rollout'), ...labels } },
      template: podTemplate(setup, 'rollout', pod, { labels }),
    },
  };
}
