// Waits for the cluster to reach the desired state, and prints progress.
import { setTimeout as sleep } from 'node:timers/promises';
import { quotaSteps } from '../../node/src/cluster-config/sizing.ts';
import { selectorOf } from '../../node/src/kubectl/member-pod.ts';
import { jobState, type Job, type PrintedSet } from '../../node/src/kubectl/objects.ts';
import { gatherReconcilerState } from '../../node/src/kubectl/reconciler-state.ts';
import { noticeLines } from '../../node/src/kubernetes/reconciler-status.ts';
import { Problem } from '../../node/src/terminal/problem.ts';
import { hasController } from '../objects/types.ts';
import type { Deployment } from './engine.ts';
import { findPodProblems, podProblemPrinter } from '../../node/src/kubectl/pod-watch.ts';

const INTERVAL_MS = 1_500;
const PROBLEMS_INTERVAL_MS = 3_000;
const LIMIT_PER_QUOTA_STEP_MS = 20 * 60_000;

/**
 * Follows a deployment, and prints why pods are not starting.
 * @throws Problem if the Job fails or the time limit passes
 */
export async function follow(deployment: Deployment): Promise<void> {
  const { kubectl, settings, print } = deployment;
  const selector = selectorOf(settings.config.name);
  const printProblems = podProblemPrinter(print);
  const done = new AbortController();
  const { signal } = done;
  const watching = (async () => {
    while (await sleep(PROBLEMS_INTERVAL_MS, true, { signal }).catch(() => false))
      printProblems(await findPodProblems(kubectl, selector).catch(() => []));
  })();
  try {
    await untilReady(deployment);
    const { status } = (await gatherReconcilerState(kubectl, settings.config.name)) ?? {};
    for (const line of status?.conditions.flatMap(noticeLines) ?? []) print(line);
  } finally {
    done.abort();
    await watching;
  }
}

async function untilReady({ kubectl, settings: { config }, print }: Deployment): Promise<void> {
  const members = config.stopped ? 0 : config.members;
  const job = await reconcileJobName(kubectl, config.name);
  const limitMs = quotaSteps(config) * LIMIT_PER_QUOTA_STEP_MS;
  const deadline = Date.now() + limitMs;
  let last = '';
  for (;;) {
    const [set, work] = await Promise.all([
      kubectl.get<PrintedSet>('statefulset', config.name),
      kubectl.get<Job>('job', job),
    ]);
    const { state, message } = work === undefined ? { state: 'pending' } : jobState(work);
    const ready = Math.min(set?.status?.readyReplicas ?? 0, members);
    const text = `members: ${ready} of ${members} ready · certificates and volumes: ${state}`;
    if (text !== last) print(text);
    last = text;
    if (state === 'failed')
      throw new Problem(
        `Job ${job} failed: ${message}. See \`${kubectl.command} logs job/${job}\`.`,
      );
    if (state === 'done' && isSettled(set, members)) return;
    if (Date.now() > deadline)
      throw new Problem(
        `The cluster is not ready after ${limitMs / 60_000} minutes: ${text}. Kubernetes keeps trying; see the problems above and \`${kubectl.command} get events\`.`,
      );
    await sleep(INTERVAL_MS);
  }
}

/** Looks the Job up, because its name depends on the image that the engine built. */
async function reconcileJobName(kubectl: Deployment['kubectl'], name: string): Promise<string> {
  const selector = `${selectorOf(name)},app.kubernetes.io/managed-by=Pulumi`;
  const newest = (await kubectl.list<Job>('jobs', selector))
    .map(({ metadata }) => metadata)
    .filter((job) => job.name.startsWith(`${name}-reconcile-`) && !hasController(job))
    .sort((a, b) => (a.creationTimestamp < b.creationTimestamp ? 1 : -1))[0];
  return newest?.name ?? `${name}-reconcile`;
}

function isSettled(set: PrintedSet | undefined, members: number): boolean {
  if (set?.status === undefined) return false;
  const { observedGeneration = 0, replicas = 0, readyReplicas = 0 } = set.status;
  return (
    observedGeneration >= (set.metadata.generation ?? 0) &&
    [set.spec.replicas, replicas, readyReplicas].every((count) => count === members) &&
    set.status.currentRevision === set.status.updateRevision
  );
}
