// Describes what an update is doing and what it waits for, from the cluster's workloads and the
// reconciler's status.
import type { ReconcilerState } from '../../node/src/kubectl/reconciler-state.ts';
import {
  conditionLine,
  noticeLines,
  type PodProblem,
  type Workload,
  type WorkloadEvent,
} from '../../node/src/kubernetes/index.ts';
import { hasController } from '../objects/types.ts';

const labelOf = ({ metadata }: Workload, key: string) => metadata.labels?.[key];
const componentOf = (workload: Workload) => labelOf(workload, 'app.kubernetes.io/component');
const holds = ({ status }: Workload, type: string): boolean =>
  status?.conditions?.some((each) => each.type === type && each.status === 'True') === true;

/** The unfinished Jobs that an update waits for, which excludes those of CronJobs. */
export const runningJobs = (workloads: readonly Workload[]): Workload[] =>
  workloads.filter(
    (each) =>
      each.kind === 'Job' &&
      !hasController(each.metadata) &&
      !holds(each, 'Complete') &&
      !holds(each, 'Failed'),
  );

/** @returns '' if nothing is in progress */
export function currentStep(jobs: readonly Workload[], state: ReconcilerState | undefined): string {
  const check = jobs.findLast((job) => componentOf(job) === 'image-check');
  if (check !== undefined)
    return `image: waiting for Job ${check.metadata.name} to pull and run it`;
  if (state?.stale !== undefined) return `waiting: ${state.stale}`;
  if (state?.status?.conditions.every(({ reason }) => reason === 'Pending'))
    return 'waiting for the reconciler';
  return (state?.status?.conditions ?? [])
    .filter(({ reason }) => reason !== 'UpToDate' && reason !== 'Deferred')
    .flatMap((one) => [conditionLine(one), ...noticeLines(one)])
    .join(' · ');
}

/** For the time between steps. It claims only what the reconciler has checked. */
export function membersLine(state: ReconcilerState | undefined): string {
  const members = state?.status?.conditions.find(({ type }) => type === 'Members');
  return members === undefined ? 'waiting for the reconciler' : conditionLine(members);
}

const REJECTED_PULL = new RegExp(
  [
    'no basic auth',
    'unauthorized',
    'denied',
    'forbidden',
    'authorization failed',
    'not found',
    'manifest unknown',
    'no match for platform',
    'invalid reference',
    'policy of Never',
    '"localhost/',
  ].join('|'),
  'i',
);

/** A kubelet waits only a second for a pull Secret, and then tries without it. */
function hasPulledOnceWithoutSecret(object: string, events: readonly WorkloadEvent[]): boolean {
  const own = events.filter(({ involvedObject }) => object === `pod/${involvedObject.name}`);
  const pulls = own.filter(({ message }) => message?.startsWith('Failed to pull image'));
  return (
    own.some(({ reason }) => reason === 'FailedToRetrieveImagePullSecret') &&
    pulls.reduce((sum, { count = 1 }) => sum + count, 0) < 2
  );
}

/**
 * Whether retrying cannot help. A registry that is unreachable, or a quota that is used up, can
 * recover.
 */
export const isPermanent = (
  { object, reason, detail }: PodProblem,
  events: readonly WorkloadEvent[],
): boolean =>
  reason === 'ErrImagePull'
    ? REJECTED_PULL.test(detail) && !hasPulledOnceWithoutSecret(object, events)
    : reason === 'FailedCreate' && detail.includes('violates PodSecurity');

/**
 * Whether the problem is that of the Job or of one of its pods, whose names start with the Job's.
 */
export const concerns = ({ object }: PodProblem, { metadata: { name } }: Workload): boolean =>
  object === `job/${name}` || object.startsWith(`pod/${name}-`);
