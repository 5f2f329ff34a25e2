// Finds what prevents a cluster's pods from running, including pods that its CronJobs have yet to
// create.
import { rejectedPod, type PodProblem } from '../../operations/kubernetes/index.ts';
import type { CronJob } from './job-template.ts';
import type { Kubectl } from './kubectl.ts';
import { selectorOf } from './member-pod.ts';
import { findPodProblems } from './pod-watch.ts';

export async function kubernetesProblems(kubectl: Kubectl, cluster: string): Promise<PodProblem[]> {
  const selector = selectorOf(cluster);
  const cronJobs = await kubectl.list<CronJob>('cronjobs', selector).catch(() => []);
  const found = await Promise.all([
    findPodProblems(kubectl, selector),
    ...cronJobs.map((cronJob) => admissionProblems(kubectl, cronJob)),
  ]);
  return found.flat();
}

/**
 * A server-side dry run detects a rejected pod before the next scheduled run, and after its Events
 * have expired.
 */
async function admissionProblems(
  kubectl: Kubectl,
  { metadata: { name }, spec }: CronJob,
): Promise<PodProblem[]> {
  const { template } = spec.jobTemplate.spec;
  const metadata = { ...template.metadata, name: `${name}-dry-run` };
  const pod = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec: template.spec });
  const { code, stderr } = await kubectl.try(['create', '--dry-run=server', '-f', '-'], pod);
  const isRejected = /is invalid|is forbidden|denied the request/.test(stderr);
  const mayNotAsk = stderr.includes('cannot create resource');
  if (code === 0 || !isRejected || mayNotAsk) return [];
  const message = stderr.replace(/^.*error when creating "STDIN": /s, '');
  return [rejectedPod(`cronjob/${name}`, message, kubectl.command)];
}
