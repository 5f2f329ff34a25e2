// The rollout gate: a Deployment that makes Helm, Flux and Argo CD wait for the members' rollout. Its pod is never scheduled, so it is
// not ready until the leader scales it to zero (node/src/pod/rollout/gate.ts).
import { imageOf, metadataOf, podLabels, selectorOf } from './names.ts';
import { CONTAINER_SECURITY, podSecurity } from './pods.ts';
import { rolloutGateName } from './stateful-set.ts';
import type { Container, Manifest } from './manifest.ts';
import type { Kit } from './types.ts';
import { ROLLOUT_GATE } from '../../node/src/kubernetes/rollout-fields.ts';

/** After this time kstatus and Argo CD report the rollout as failed. */
const DEADLINE_SECONDS = 2_400;
/** Set in case a ResourceQuota requires requests and limits. */
const AMOUNTS = { cpu: '10m', memory: '16Mi' };

export function rolloutGate(kit: Kit): Manifest<'Deployment'> {
  const name = rolloutGateName(kit);
  const own = { [ROLLOUT_GATE]: name };
  const container: Container = {
    name: 'gate',
    image: imageOf(kit),
    imagePullPolicy: kit.config.image.pullPolicy,
    securityContext: CONTAINER_SECURITY,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: { requests: AMOUNTS, limits: AMOUNTS },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(kit, name, 'rollout'),
    spec: {
      // `replicas` is omitted, so it defaults to 1 and scaling to zero does not count as drift.
      progressDeadlineSeconds: DEADLINE_SECONDS,
      strategy: { type: 'Recreate' },
      selector: { matchLabels: { ...selectorOf(kit, 'rollout'), ...own } },
      template: {
        metadata: { labels: { ...podLabels(kit, 'rollout'), ...own } },
        spec: {
          schedulingGates: [{ name: 'binnacle.dev/rollout' }],
          automountServiceAccountToken: false,
          securityContext: podSecurity(kit),
          containers: [container],
        },
      },
    },
  };
}
