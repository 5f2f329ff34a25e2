// The Backup component.
import k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { hasSecondary } from '../../node/src/operations/cluster-config/secondary.ts';
import { backupAccess } from '../objects/access.ts';
import { backupBindingJob, backupClaim, backupCronJob, secondaryCronJob } from '../objects/jobs.ts';
import {
  hasBootstrapPod,
  hasOwnBackupClaim,
  hasSecondaryCheck,
} from '../../node/src/operations/cluster-config/kit-file.ts';
import { namesOf } from '../objects/names.ts';
import { destinationPolicy, hasEgressPolicies } from '../objects/network-policy.ts';
import {
  archiveDeployment,
  bootstrapDeployment,
  secondaryCheckDeployment,
} from '../objects/recovery.ts';
import { declareAccess } from './access.ts';
import type { ClusterArgs } from './args.ts';
import { withClearNamespace } from './workarounds/connection.ts';
import { knownValue } from './workarounds/known-value.ts';
import { warnOfClass } from './workarounds/existing.ts';
import {
  DELETE_FIRST,
  DISPOSABLE,
  JOB_TIMEOUT,
  RETRY_FAILED,
  SKIP_AWAIT,
  TEMPORARY,
} from './workarounds/provider-options.ts';
import { settingsOf, type Settings } from './settings/index.ts';

/** Arguments for the Backup component. */
export interface ClusterBackupArgs {
  /** An existing namespace. Default: default. Required if the provider has another namespace. */
  namespace?: pulumi.Input<string>;
  /** The cluster's settings. The `backup` section sets the schedule and destination. */
  cluster?: ClusterArgs;
}

/**
 * Scheduled backups: a CronJob, its RBAC objects and, unless another destination is set, a backup
 * volume. The volume is retained when the stack is destroyed.
 */
export class Backup extends pulumi.ComponentResource {
  /** The backup CronJob. To take a backup now, run `kubectl create job --from=cronjob/<name>`. */
  readonly cronJobName: pulumi.Output<string>;
  /** The ConfigMap that records the latest backup and its verification. */
  readonly statusConfigMapName: pulumi.Output<string>;

  constructor(name: string, args: ClusterBackupArgs, opts?: pulumi.ComponentResourceOptions) {
    const given = settingsOf(args.cluster, args.namespace);
    super('binnacle:index:Backup', name, {}, opts);
    const settings = withClearNamespace(this, given, args.namespace);
    const { config, derive } = settings;
    if (hasBootstrapPod(config)) declareBackups(name, settings, this);
    this.cronJobName = derive((setup) => namesOf(setup).backup);
    this.statusConfigMapName = derive((setup) => namesOf(setup).backupStatus);
    this.registerOutputs({
      cronJobName: this.cronJobName,
      statusConfigMapName: this.statusConfigMapName,
    });
  }
}

function declareBackups(name: string, settings: Settings, parent: pulumi.Resource): void {
  const { config, derive, from } = settings;
  const needed = declareAccess(name, 'backup', settings, backupAccess, parent);
  // Waits for the check of the namespace, without depending on any resource.
  const checked = { parent, dependsOn: knownValue(settings.sources).then(() => []) };
  if (hasEgressPolicies(config))
    needed.push(
      new k8s.networking.v1.NetworkPolicy(
        `${name}-network-policy-backup`,
        from(destinationPolicy),
        { ...checked, ...DISPOSABLE },
      ),
    );

  if (config.backup.enabled && hasOwnBackupClaim(config.backup)) {
    // Many StorageClasses bind a volume only when its first pod starts, which is the Job's.
    const claim = new k8s.core.v1.PersistentVolumeClaim(
      `${name}-persistent-volume-claim-backup`,
      from(backupClaim, SKIP_AWAIT),
      { ...checked, ...CLAIM },
    );
    warnOfClass(
      claim,
      'backup.destination.volume.class',
      derive((setup) => setup.config.backup.destination.volume.class),
      claim.spec,
    );
    needed.push(claim);
    new k8s.batch.v1.Job(`${name}-job-backup-bind`, from(backupBindingJob, RETRY_FAILED), {
      parent,
      dependsOn: needed,
      ...JOB_TIMEOUT,
      ...DELETE_FIRST,
      ...TEMPORARY,
    });
  }

  const opts = { parent, dependsOn: needed, ...DELETE_FIRST };
  if (config.backup.enabled)
    new k8s.batch.v1.CronJob(`${name}-cron-job-backup`, from(backupCronJob), opts);
  if (hasSecondary(config.backup))
    new k8s.batch.v1.CronJob(`${name}-cron-job-secondary`, from(secondaryCronJob), opts);
  // These pods wait for the members, and the bootstrap Deployments scale themselves to zero.
  if (config.backup.enabled && config.backup.continuous)
    new k8s.apps.v1.Deployment(
      `${name}-deployment-archive`,
      from(archiveDeployment, SKIP_AWAIT),
      opts,
    );
  new k8s.apps.v1.Deployment(
    `${name}-deployment-bootstrap`,
    from(bootstrapDeployment, SKIP_AWAIT),
    { ...opts, ...DISPOSABLE },
  );
  if (hasSecondaryCheck(config))
    new k8s.apps.v1.Deployment(
      `${name}-deployment-bootstrap-secondary`,
      from(secondaryCheckDeployment, SKIP_AWAIT),
      { ...opts, ...DISPOSABLE },
    );
}

/** Backups outlive the cluster, and a claim must never be replaced by an empty one. */
const CLAIM = {
  retainOnDelete: true,
  ignoreChanges: ['spec.storageClassName', 'spec.accessModes', 'spec.volumeName'],
};
