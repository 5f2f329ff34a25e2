// The Deployments of point-in-time recovery: the archiver, and those that act when the cluster
// has no data. None runs in the members' pods, so turning them on or off restarts no member, and
// members never hold the destination's credentials.
import { BOOTSTRAP_MEMBERS } from '../../node/src/operations/kubernetes/bootstrap-deployment.ts';
import { backupPodSpec, claimAt, secretAt } from './backup-pod.ts';
import { identityLabels } from './cloud-credentials.ts';
import {
  BOOTSTRAP_KEY_DIR,
  BOOTSTRAP_VOLUME_PATH,
  bootstrapClaimOf,
  hasSecondaryCheck,
} from '../../node/src/operations/cluster-config/kit-file.ts';
import { jobHash, kitJsonOf } from './kit-json.ts';
import { metadataOf, namesOf, selectorOf } from './names.ts';
import { leavingFailedNodes, podTemplate } from './pods.ts';
import { statefulSet } from './stateful-set.ts';
import type { DeploymentSpec, Manifest, PodSpec } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

/** Restarts the pod when the settings that it reads from kit.json change. */
const SETTINGS_CHECKSUM = 'binnacle.dev/settings-checksum';

/** For a pod that does not depend on the secondary destination. */
const firstBackupOf = (setup: ClusterSetup) => ({
  ...kitJsonOf(setup).backup,
  secondary: undefined,
});

export function archiveDeployment(setup: ClusterSetup): Manifest<'Deployment'> {
  const { interval, recoveryWindow } = setup.config.backup.archive;
  const { stepDownFor } = setup.config.standby;
  const args = [
    'archive',
    `--interval=${interval}`,
    `--window=${recoveryWindow}`,
    ...(stepDownFor === '' ? [] : [`--step-down-for=${stepDownFor}`]),
  ];
  const pod = backupPodSpec(setup, { name: 'archive', args });
  return deployment(setup, 'archive', {
    pod: leavingFailedNodes(pod),
    // Two archivers may overlap, so a rolling update leaves no pause.
    spec: { replicas: setup.config.stopped ? 0 : 1 },
    settings: { backup: firstBackupOf(setup) },
  });
}

export function bootstrapDeployment(setup: ClusterSetup): Manifest<'Deployment'> {
  const { destination, encryption } = setup.config.bootstrap.from;
  const { bootstrap } = kitJsonOf(setup);
  // Its check ends the hold only if there is no second destination to check.
  const backup = hasSecondaryCheck(setup.config) ? kitJsonOf(setup).backup : firstBackupOf(setup);
  const pod = backupPodSpec(setup, {
    name: 'bootstrap',
    args: ['bootstrap'],
    source: destination,
    mounted: [
      ...claimAt(
        'bootstrap',
        bootstrapClaimOf(setup.config.name, setup.config),
        BOOTSTRAP_VOLUME_PATH,
        true,
      ),
      ...secretAt('bootstrap-key', encryption.secret, BOOTSTRAP_KEY_DIR),
    ],
  });
  return deployment(setup, 'bootstrap', {
    pod,
    // No replicas: it starts with one pod and scales itself to zero
    // (node/src/operations/kubernetes/bootstrap-deployment.ts).
    spec: { strategy: { type: 'Recreate' } },
    settings: { backup, bootstrap },
  });
}

/** Like the secondary CronJob, its pod has only the secondary destination's Secrets and claim. */
export function secondaryCheckDeployment(setup: ClusterSetup): Manifest<'Deployment'> {
  const args = ['bootstrap', '--secondary'];
  return deployment(setup, 'bootstrap-secondary', {
    pod: backupPodSpec(setup, { name: 'bootstrap', args, isSecondary: true }),
    spec: { strategy: { type: 'Recreate' } },
    settings: { backup: kitJsonOf(setup).backup },
  });
}

/** Members read the annotation, which is not part of their pod template. */
export function bootstrappedStatefulSet(setup: ClusterSetup): Manifest<'StatefulSet'> {
  const set = statefulSet(setup);
  const annotations = {
    ...set.metadata.annotations,
    [BOOTSTRAP_MEMBERS]: `${setup.config.members}`,
  };
  return { ...set, metadata: { ...set.metadata, annotations } };
}

function deployment(
  setup: ClusterSetup,
  component: 'archive' | 'bootstrap' | 'bootstrap-secondary',
  { pod, spec, settings }: { pod: PodSpec; spec: Partial<DeploymentSpec>; settings: object },
): Manifest<'Deployment'> {
  const annotations = { [SETTINGS_CHECKSUM]: jobHash(settings) };
  const source = component === 'bootstrap' ? setup.config.bootstrap.from.destination : undefined;
  const { backup } = setup.config;
  const { destination } = component === 'bootstrap-secondary' ? backup.secondary : backup;
  const labels = identityLabels({ enabled: backup.enabled, destination }, source);
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(setup, namesOf(setup)[component], component),
    spec: {
      ...spec,
      selector: { matchLabels: selectorOf(setup, component) },
      template: podTemplate(setup, component, pod, { labels, annotations }),
    },
  };
}
