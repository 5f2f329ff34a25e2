// The Deployments of point-in-time recovery: the archiver, and the one that restores bootstrap.from. Neither runs in the members'
// pods, so turning them on or off restarts no member, and members never hold the destination's credentials.
import { BOOTSTRAP_MEMBERS } from '../../node/src/kubernetes/bootstrap-deployment.ts';
import { backupPodSpec, claimAt, secretAt } from './backup-pod.ts';
import { identityLabels } from './cloud-credentials.ts';
import {
  BOOTSTRAP_KEY_DIR,
  BOOTSTRAP_VOLUME_PATH,
  bootstrapClaimOf,
  jobHash,
  kitFileOf,
} from './kit-json.ts';
import { metadataOf, namesOf, selectorOf } from './names.ts';
import { leavingFailedNodes, podTemplate } from './pods.ts';
import { statefulSet } from './stateful-set.ts';
import type { DeploymentSpec, Manifest, PodSpec } from './manifest.ts';
import type { Kit } from './types.ts';

/** Restarts the pod when the settings that it reads from kit.json change. */
const SETTINGS_CHECKSUM = 'binnacle.dev/settings-checksum';

export function archiveDeployment(kit: Kit): Manifest<'Deployment'> {
  const { interval, recoveryWindow } = kit.config.backup.archive;
  const args = ['archive', `--interval=${interval}`, `--window=${recoveryWindow}`];
  const pod = backupPodSpec(kit, { name: 'archive', args });
  return deployment(kit, 'archive', {
    pod: leavingFailedNodes(pod),
    // Two archivers may overlap, so a rolling update leaves no pause.
    spec: { replicas: kit.config.stopped ? 0 : 1 },
    settings: { backup: kitFileOf(kit).backup },
  });
}

export function bootstrapDeployment(kit: Kit): Manifest<'Deployment'> {
  const { destination, encryption } = kit.config.bootstrap.from;
  const { backup, bootstrap } = kitFileOf(kit);
  const pod = backupPodSpec(kit, {
    name: 'bootstrap',
    args: ['bootstrap'],
    source: destination,
    mounted: [
      ...claimAt('bootstrap', bootstrapClaimOf(kit), BOOTSTRAP_VOLUME_PATH, true),
      ...secretAt('bootstrap-key', encryption.secret, BOOTSTRAP_KEY_DIR),
    ],
  });
  return deployment(kit, 'bootstrap', {
    pod,
    // No replicas: it starts with one pod and scales itself to zero (node/src/kubernetes/bootstrap-deployment.ts).
    spec: { strategy: { type: 'Recreate' } },
    settings: { backup, bootstrap },
  });
}

/** Members read the annotation, which is not part of their pod template. */
export function bootstrappedStatefulSet(kit: Kit): Manifest<'StatefulSet'> {
  const set = statefulSet(kit);
  const annotations = { ...set.metadata.annotations, [BOOTSTRAP_MEMBERS]: `${kit.config.members}` };
  return { ...set, metadata: { ...set.metadata, annotations } };
}

function deployment(
  kit: Kit,
  component: 'archive' | 'bootstrap',
  { pod, spec, settings }: { pod: PodSpec; spec: Partial<DeploymentSpec>; settings: object },
): Manifest<'Deployment'> {
  const annotations = { [SETTINGS_CHECKSUM]: jobHash(settings) };
  const source = component === 'bootstrap' ? kit.config.bootstrap.from.destination : undefined;
  const labels = identityLabels(kit.config.backup, source);
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(kit, namesOf(kit)[component], component),
    spec: {
      ...spec,
      selector: { matchLabels: selectorOf(kit, component) },
      template: podTemplate(kit, component, pod, { labels, annotations }),
    },
  };
}
