// The reconciler, and the Jobs that request a check from it and wait for the result.
import { resourcesOf } from '../../node/src/operations/cluster-config/sizing.ts';
import { job } from './jobs.ts';
import { kitJsonOf } from './kit-json.ts';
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
import type { ClusterSetup } from './types.ts';

function reconcilePodSpec(setup: ClusterSetup, args: readonly string[]): PodSpec {
  const options = { args, variables: [KIT_ENV], mounts: [mount('kit', KIT_DIR)] };
  const resources = resourcesOf(setup.config.reconcile.resources);
  return {
    ...podSpec(setup, namesOf(setup).reconcile, [kitVolume(setup)]),
    containers: [{ ...container(setup, 'reconcile', options), ...resources }],
  };
}

export function reconcilerDeployment(setup: ClusterSetup): Manifest<'Deployment'> {
  const pod = leavingFailedNodes(reconcilePodSpec(setup, ['reconcile', '--watch']));
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(setup, namesOf(setup).reconciler, 'reconciler'),
    spec: {
      replicas: 1,
      // A template that cannot run must not take away the working pod.
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      selector: { matchLabels: selectorOf(setup, 'reconciler') },
      template: podTemplate(setup, 'reconciler', pod),
    },
  };
}

const jobSpec = (setup: ClusterSetup): JobSpec => ({
  backoffLimit: 20,
  template: podTemplate(setup, 'reconcile', {
    ...reconcilePodSpec(setup, ['reconcile']),
    restartPolicy: 'OnFailure',
  }),
});

/** Completes when the configuration is applied. Each change gives it a new name. */
export function reconcileJob(setup: ClusterSetup): Manifest<'Job'> {
  const metadata = metadataOf(setup, namesOf(setup).reconcile, 'reconcile');
  return job(metadata, jobSpec(setup), kitJsonOf(setup), memberTemplate(setup));
}

/** It is safe to interrupt, so `Replace` keeps a stuck run from blocking later ones. */
export function reconcileCronJob(setup: ClusterSetup): Manifest<'CronJob'> {
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: metadataOf(setup, namesOf(setup).reconcile, 'reconcile'),
    spec: cronSpec(setup.config.tls.renewal.schedule, 1, 'Replace', jobSpec(setup)),
  };
}
