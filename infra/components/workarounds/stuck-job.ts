// A Job whose pod cannot start never fails, and only its failure ends the provider's wait. This finds
// the cause with kubectl, prints it, and fails the Job.
import { setTimeout as sleep } from 'node:timers/promises';
import type k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import type { Kubectl } from '../../../node/src/tools/kubectl/kubectl.ts';
import { readable } from '../../../node/src/tools/kubectl/pod-watch.ts';
import {
  isPermanent,
  podProblemLines,
  podProblems,
  type PodProblem,
  type Workload,
  type WorkloadEvent,
} from '../../../node/src/operations/kubernetes/index.ts';
import { realClock } from '../../../node/src/foundation/platform/index.ts';
import type { Metadata } from '../../objects/manifest.ts';
import { withKubectl } from './connection.ts';
import { knownValue } from './known-value.ts';
import { JOB_TIMEOUT_MS } from './provider-options.ts';

const INTERVAL_MS = 3_000;
/** The pod refers to something that does not exist, which the same program may still create. */
const MISSING_REFERENCES = ['FailedMount', 'CreateContainerConfigError', 'NotScheduled'];

/** @returns the problem of the Job, or of one of its pods, that retrying does not resolve */
export function fatalProblem(
  { metadata: { name, creationTimestamp = '' } }: Workload,
  problems: readonly PodProblem[],
  events: readonly WorkloadEvent[],
  graceMs = Infinity,
): PodProblem | undefined {
  const isOverdue = realClock.wallMs() - Date.parse(creationTimestamp) > graceMs;
  return problems
    .filter(({ object }) => object === `job/${name}` || object.startsWith(`pod/${name}-`))
    .find(
      (each) =>
        isPermanent(each, events) || (isOverdue && MISSING_REFERENCES.includes(each.reason)),
    );
}

/** The next update recreates the Job. */
export async function failJob(
  kubectl: Kubectl,
  job: Workload,
  problem: PodProblem,
  resource: pulumi.Resource,
): Promise<void> {
  await pulumi.log.error(podProblemLines(problem).join('\n'), resource);
  const patch = JSON.stringify({ spec: { activeDeadlineSeconds: 1 } });
  await kubectl.try(['patch', `job/${job.metadata.name}`, '--type=merge', '--patch', patch]);
}

/**
 * Never rejects. Without kubectl, the Job runs into its own deadline.
 * @param wanted the Job's arguments, because its outputs resolve only when it has completed
 */
export async function failIfStuck(
  job: k8s.batch.v1.Job,
  wanted: pulumi.Output<{ metadata: Metadata; graceMs: number }>,
  cluster: pulumi.Resource,
): Promise<void> {
  if (pulumi.runtime.getEngine() === undefined || pulumi.runtime.isDryRun()) return;
  let isSettled = false;
  const settle = () => void (isSettled = true);
  knownValue(job.id).then(settle, settle);

  async function watch({ name, namespace }: Metadata, graceMs: number): Promise<void> {
    // An interrupted update can leave a Job that is stuck, which must not fail this one.
    const earlier = await withKubectl(job, namespace, (kubectl) =>
      kubectl.get<Workload>('job', name),
    );
    const check = async (kubectl: Kubectl): Promise<'waiting' | 'failed'> => {
      const live = await kubectl.get<Workload>('job', name).catch(() => undefined);
      if (live === undefined || live.metadata.uid === earlier?.metadata.uid) return 'waiting';
      const pods = await readable<Workload>(kubectl, ['pods', '-l', `job-name=${name}`]);
      const events = await readable<WorkloadEvent>(kubectl, ['events']);
      const problems = podProblems([live, ...pods], events, kubectl.command, realClock.wallMs());
      const problem = fatalProblem(live, problems, events, graceMs);
      if (problem === undefined) return 'waiting';
      await failJob(kubectl, live, problem, cluster);
      return 'failed';
    };
    // The process of an inline program outlives the update, and the timer must not delay its exit.
    for (let waitedMs = 0; waitedMs < JOB_TIMEOUT_MS; waitedMs += INTERVAL_MS) {
      await sleep(INTERVAL_MS, undefined, { ref: false });
      if (isSettled || (await withKubectl(job, namespace, check)) !== 'waiting') return;
    }
  }
  await knownValue(wanted)
    .then((known) => known && watch(known.metadata, known.graceMs))
    .catch(() => undefined);
}
