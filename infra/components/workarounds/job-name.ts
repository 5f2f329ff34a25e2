// A failed update leaves the previous reconcile Job in place, so reverting to its name would fail
// with "already exists". The Job cannot be deleted first: in older stacks, Pulumi would also
// delete everything that uses clientSecretName. Each Job therefore gets a name that no earlier one
// had.
import type k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import type { Manifest } from '../../objects/index.ts';
import { withJobName } from '../../objects/jobs.ts';
import { jobHash } from '../../objects/kit-json.ts';
import { knownValue } from './known-value.ts';
import type { ArgsOf, Mutable } from '../settings/index.ts';

export const JOB_ANNOTATION = 'binnacle.dev/reconcile-job';

/** Puts the Job's name into the CronJob's spec, so that its generation counts the Jobs. */
export function countingJobs(
  cronJob: ArgsOf<Manifest<'CronJob'>>,
  job: ArgsOf<Manifest<'Job'>>,
): k8s.batch.v1.CronJobArgs {
  // The SDK serializes this marker as an unknown value of any type.
  const name = knownValue(job.metadata).then(
    (known) => known?.name ?? (pulumi.unknown as unknown as string),
  );
  const spec = cronJob.spec.apply(async (known) => {
    const metadata = { annotations: { [JOB_ANNOTATION]: await name } };
    return { ...known, jobTemplate: { ...known.jobTemplate, metadata } };
  });
  return { ...cronJob, spec };
}

/**
 * Mixes the CronJob's generation, which a preview also reports, into the hash in the Job's name.
 */
export function withUniqueName(
  job: ArgsOf<Manifest<'Job'>>,
  cronJob: k8s.batch.v1.CronJob,
): k8s.batch.v1.JobArgs {
  const renamed = pulumi.all([job.metadata, job.spec]).apply(async ([metadata, spec]) => {
    const generation = (await knownValue(cronJob.metadata))?.generation ?? 1;
    const name = metadata.name.replace(/[0-9a-f]{8}$/, (hash) =>
      generation === 1 ? hash : jobHash({ hash, generation }),
    );
    return withJobName({ apiVersion: 'batch/v1', kind: 'Job', metadata, spec }, name) as Mutable<
      Manifest<'Job'>
    >;
  });
  return { metadata: renamed.metadata, spec: renamed.spec };
}
