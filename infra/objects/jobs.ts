// The backup CronJobs, and the Jobs that bind the backup volume and check the image.
import { OUTLIVES_RELEASE } from '../../node/src/operations/kubernetes/run-time-objects.ts';
import { backupPodSpec } from './backup-pod.ts';
import { identityLabels } from './cloud-credentials.ts';
import { BACKUP_VOLUME_PATH } from '../../node/src/operations/cluster-config/kit-file.ts';
import { jobHash } from './kit-json.ts';
import { metadataOf, namesOf } from './names.ts';
import { container, cronSpec, podTemplate, mount, podSpec } from './pods.ts';
import { withoutEmpty } from '../../node/src/operations/kubernetes/without-empty.ts';
import { quotaSteps, resourcesOf } from '../../node/src/operations/cluster-config/sizing.ts';
import type { JobSpec, Manifest, Metadata, PodSpec, VolumeMount } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

const FAILED_BACKUPS_KEPT = 3;
/** A backup that runs longer than this for each step of the quota is considered stuck. */
const BACKUP_DEADLINE_SECONDS = 6 * 3600;
const BACKUP_STEP_GIB = 16;
/** A pod that cannot pull its image never fails. This leaves an autoscaler time to add a node. */
const IMAGE_CHECK_DEADLINE_SECONDS = 600;

/**
 * A Job with its own selector: `helm upgrade --force` and `kubectl replace` would remove a
 * generated one, which is immutable.
 * @param inputs what the name's hash covers besides the spec
 */
export function job(
  metadata: Metadata,
  settings: JobSpec,
  ...inputs: readonly object[]
): Manifest<'Job'> {
  const spec = { ...settings, manualSelector: true };
  const unnamed: Manifest<'Job'> = { apiVersion: 'batch/v1', kind: 'Job', metadata, spec };
  return withJobName(unnamed, `${metadata.name}-${jobHash(spec, ...inputs)}`);
}

export function withJobName(unnamed: Manifest<'Job'>, name: string): Manifest<'Job'> {
  const { spec } = unnamed;
  const own = { 'batch.kubernetes.io/job-name': name, 'job-name': name };
  const { metadata } = spec.template;
  const labels = { ...metadata?.labels, ...own };
  const template = { ...spec.template, metadata: { ...metadata, labels } };
  return {
    ...unnamed,
    metadata: { ...unnamed.metadata, name },
    spec: { ...spec, selector: { matchLabels: own }, template },
  };
}

export const backupCronJob = (setup: ClusterSetup) => cronJobOf(setup, 'backup');

export const secondaryCronJob = (setup: ClusterSetup) => cronJobOf(setup, 'secondary');

/** Both have the component label `backup`, by which the NetworkPolicies select their pods. */
function cronJobOf(setup: ClusterSetup, which: 'backup' | 'secondary'): Manifest<'CronJob'> {
  const { backup } = setup.config;
  const isSecondary = which === 'secondary';
  const { schedule, destination } = isSecondary ? backup.secondary : backup;
  const args = ['backup', 'run', ...(isSecondary ? ['--secondary'] : [])];
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: metadataOf(setup, namesOf(setup)[which], 'backup'),
    spec: {
      ...(setup.config.stopped && { suspend: true }),
      ...cronSpec(schedule, FAILED_BACKUPS_KEPT, 'Forbid', {
        backoffLimit: 3,
        activeDeadlineSeconds: BACKUP_DEADLINE_SECONDS * quotaSteps(setup.config, BACKUP_STEP_GIB),
        template: podTemplate(
          setup,
          'backup',
          {
            ...backupPodSpec(setup, { name: 'backup', args, isSecondary }),
            restartPolicy: 'OnFailure',
          },
          { labels: identityLabels({ enabled: backup.enabled, destination }) },
        ),
      }),
    },
  };
}

/** The backup volume, unless existingClaim is set. It is retained when the cluster is deleted. */
export function backupClaim(setup: ClusterSetup): Manifest<'PersistentVolumeClaim'> {
  const { size, class: storageClassName } = setup.config.backup.destination.volume;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: metadataOf(setup, namesOf(setup).backup, 'backup', OUTLIVES_RELEASE),
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...withoutEmpty({ storageClassName }),
      resources: { requests: { storage: size } },
    },
  };
}

/**
 * Mounts the backup claim and exits. Most StorageClasses bind a volume only for its first consumer,
 * which would otherwise be the first backup, hours later. `helm --wait`, Flux and Argo CD would
 * time out waiting for it.
 */
export function backupBindingJob(setup: ClusterSetup): Manifest<'Job'> {
  const { backup } = namesOf(setup);
  const volume = { name: 'backup', persistentVolumeClaim: { claimName: backup } };
  const template = podTemplate(setup, 'backup', {
    ...podSpec(setup, backup, [volume]),
    restartPolicy: 'OnFailure',
    containers: [versionContainer(setup, 'bind', [mount('backup', BACKUP_VOLUME_PATH)])],
  });
  return job(metadataOf(setup, `${backup}-bind`, 'backup'), { template });
}

/** Runs the image once. It fails if the members' nodes cannot pull or execute it. */
export function imageCheckJob(setup: ClusterSetup): Manifest<'Job'> {
  const { name, placement } = setup.config;
  const { nodeAffinity } = placement.affinity as NonNullable<PodSpec['affinity']>;
  const template = podTemplate(setup, 'image-check', {
    ...podSpec(setup, namesOf(setup).members, []),
    ...(nodeAffinity && { affinity: { nodeAffinity } }),
    automountServiceAccountToken: false,
    restartPolicy: 'Never',
    containers: [versionContainer(setup, 'check')],
  });
  const spec = { backoffLimit: 1, activeDeadlineSeconds: IMAGE_CHECK_DEADLINE_SECONDS, template };
  return job(metadataOf(setup, `${name}-image`, 'image-check'), spec);
}

/** Prints the version and exits. */
export const versionContainer = (
  setup: ClusterSetup,
  name: string,
  mounts: VolumeMount[] = [],
) => ({
  ...container(setup, name, { args: ['--version'], variables: [], mounts }),
  ...resourcesOf(setup.config.reconcile.resources),
});
