// Gives each reconcile Job a name that no earlier one had. A failed update leaves the previous Job
// in place, so reverting to its name would fail with "already exists". The Job cannot be deleted
// first: in stacks from 0.2.0, Pulumi would also delete everything that uses clientSecretName.
import type kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { withJobName } from '../objects/jobs.ts';
import { jobHash } from '../objects/kit-json.ts';
import type { PendingObject } from './resolve.ts';
import { knownValue } from './sdk-workarounds.ts';

export const JOB_ANNOTATION = 'binnacle.dev/reconcile-job';

/** Puts the Job's name into the CronJob's spec, so that its generation counts the Jobs. */
export function countingJobs(
  cronJob: PendingObject<'CronJob'>,
  job: PendingObject<'Job'>,
): PendingObject {
  const object = cronJob.object.apply(async (known) => {
    // The SDK serializes this marker as an unknown value of any type.
    const name =
      (await knownValue(job.object))?.metadata.name ?? (pulumi.unknown as unknown as string);
    const { spec } = known;
    const metadata = { annotations: { [JOB_ANNOTATION]: name } };
    return { ...known, spec: { ...spec, jobTemplate: { ...spec.jobTemplate, metadata } } };
  });
  return { ...cronJob, object };
}

/** Mixes the CronJob's generation, which a preview also reports, into the hash in the Job's name. */
export function withUniqueName(
  job: PendingObject<'Job'>,
  cronJob: pulumi.CustomResource,
): PendingObject {
  const object = job.object.apply(async (known) => {
    const metadata = await knownValue((cronJob as kubernetes.batch.v1.CronJob).metadata);
    const generation = metadata?.generation ?? 1;
    if (generation === 1) return known;
    const name = known.metadata.name.replace(/[0-9a-f]{8}$/, (hash) =>
      jobHash({ hash, generation }),
    );
    return withJobName(known, name);
  });
  return { ...job, object };
}
