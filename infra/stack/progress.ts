// Shows the current step of an update, where the provider would only show "Waiting for Job". It
// uses kubectl, because the provider cannot list objects. Without kubectl, it shows nothing.
import { setTimeout as sleep } from 'node:timers/promises';
import * as pulumi from '@pulumi/pulumi';
import {
  isRolledOut,
  podProblems,
  type StatefulSet,
  type Workload,
  type WorkloadEvent,
} from '../../node/src/operations/kubernetes/index.ts';
import { realClock } from '../../node/src/foundation/platform/index.ts';
import type { BinnacleCluster } from '../components/index.ts';
import { isNodeProject } from '../components/workarounds/host.ts';
import { failJob, fatalProblem } from '../components/workarounds/stuck-job.ts';
import { Kubectl } from '../../node/src/tools/kubectl/kubectl.ts';
import { selectorOf } from '../../node/src/tools/kubectl/member-pod.ts';
import { podProblemPrinter, readable } from '../../node/src/tools/kubectl/pod-watch.ts';
import { gatherReconcilerState } from '../../node/src/tools/kubectl/reconciler-state.ts';
import type { StackSettings } from './keys.ts';
import { componentOf, currentStep, membersLine, runningJobs } from './steps.ts';

const INTERVAL_MS = 3_000;

/**
 * Call it before the cluster is declared.
 * @returns a function that reports on that resource until the program exits
 */
export async function progressReporter({
  context,
  namespace,
  config,
}: StackSettings): Promise<(cluster: BinnacleCluster) => void> {
  // The process of an inline program outlives the update.
  if (pulumi.runtime.isDryRun() || !isNodeProject()) return () => undefined;
  const kubectl = new Kubectl(context, namespace);
  const observe = () =>
    readable<Workload>(kubectl, ['pods,statefulsets,jobs', '-l', selectorOf(config.name)]);
  // An interrupted update can leave a Job that is stuck, which must not fail this one.
  const earlier = new Set((await observe().catch(() => [])).map(({ metadata }) => metadata.uid));

  let shown = '';
  let isDone = false;
  const show = (line: string, resource: pulumi.Resource) =>
    line !== shown && pulumi.log.info((shown = line), resource, undefined, true);

  /** The last line stays on the screen, and the reconciler's status is a few seconds behind. */
  async function finish(resource: pulumi.Resource): Promise<void> {
    if (shown === '') return;
    const set = await kubectl.get<StatefulSet>('statefulset', config.name);
    isDone = set !== undefined && isRolledOut(set);
    const count = set?.spec?.replicas;
    if (isDone) await show(`${count} of ${count} members ready`, resource);
  }

  async function report(resource: pulumi.Resource): Promise<void> {
    const warn = podProblemPrinter((line) => void pulumi.log.warn(line, resource));
    // The timer does not keep the program running.
    while (await sleep(INTERVAL_MS, true, { ref: false })) {
      const workloads = (await observe()).filter(
        ({ kind, metadata }) =>
          !earlier.has(metadata.uid) || (kind !== 'Job' && !metadata.labels?.['job-name']),
      );
      const jobs = runningJobs(workloads);
      const state = await gatherReconcilerState(kubectl, config.name);
      const step = currentStep(jobs, state);
      if (!isDone) await show(step || (shown && membersLine(state)), resource);
      if (step === '' && jobs.length === 0) continue;
      const events = await readable<WorkloadEvent>(kubectl, ['events']);
      const problems = podProblems(workloads, events, kubectl.command, realClock.wallMs());
      const fatalTo = (job: Workload) => fatalProblem(job, problems, events);
      const stuck = jobs.find(fatalTo);
      if (stuck === undefined) warn(problems);
      // The component fails the image check.
      else if (componentOf(stuck) !== 'image-check')
        await failJob(kubectl, stuck, fatalTo(stuck)!, resource);
    }
  }
  // Diagnostics must not fail the update.
  return (cluster) => {
    void report(cluster).catch(() => undefined);
    pulumi
      .all([cluster.endpoint, cluster.jobName])
      .apply(() => finish(cluster).catch(() => undefined));
  };
}
