// The reconciler, and the Jobs that request a check from it and wait for the result.
import { resourcesOf } from '../../node/src/cluster-config/sizing.ts';
import { job } from './jobs.ts';
import { kitFileOf } from './kit-json.ts';
import { metadataOf, namesOf, selectorOf } from './names.ts';
import {
  container,
  cronSpec,
  KIT_DIR,
  KIT_ENV,
  kitVolume,
  leavingFailedNodes,
  mount,
  podSpec,
  podTemplate,
} from './pods.ts';
import { memberTemplate } from './stateful-set.ts';
import type { JobSpec, Manifest, PodSpec } from './manifest.ts';
import type { Kit } from './types.ts';

function reconcilePodSpec(kit: Kit, args: readonly string[]): PodSpec {
  const options = { args, variables: [KIT_ENV], mounts: [mount('kit', KIT_DIR)] };
  const resources = resourcesOf(kit.config.reconcile.resources);
  return {
    ...podSpec(kit, namesOf(kit).reconcile, [kitVolume(kit)]),
    containers: [{ ...container(kit, 'reconcile', options), ...resources }],
  };
}

export function reconcilerDeployment(kit: Kit): Manifest<'Deployment'> {
  const pod = leavingFailedNodes(reconcilePodSpec(kit, ['reconcile', '--watch']));
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(kit, namesOf(kit).reconciler, 'reconciler'),
    spec: {
      replicas: 1,
      // A second pod may not fit a ResourceQuota, and Recreate would wait for a pod on a failed node.
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
      selector: { matchLabels: selectorOf(kit, 'reconciler') },
      template: podTemplate(kit, 'reconciler', pod),
    },
  };
}

const jobSpec = (kit: Kit): JobSpec => ({
  backoffLimit: 20,
  template: podTemplate(kit, 'reconcile', {
    ...reconcilePodSpec(kit, ['reconcile']),
    restartPolicy: 'OnFailure',
  }),
});

/** Completes when the configuration is applied. Each change gives it a new name. */
export function reconcileJob(kit: Kit): Manifest<'Job'> {
  const metadata = metadataOf(kit, namesOf(kit).reconcile, 'reconcile');
  return job(metadata, jobSpec(kit), kitFileOf(kit), memberTemplate(kit));
}

/** It is safe to interrupt, so `Replace` keeps a stuck run from blocking later ones. */
export function reconcileCronJob(kit: Kit): Manifest<'CronJob'> {
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: metadataOf(kit, namesOf(kit).reconcile, 'reconcile'),
    spec: cronSpec(kit.config.tls.renewal.schedule, 1, 'Replace', jobSpec(kit)),
  };
}
