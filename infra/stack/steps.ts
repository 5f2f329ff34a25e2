// Describes what an update is doing and what it waits for, from the cluster's workloads and the
// reconciler's status.
import type { ReconcilerState } from '../../node/src/tools/kubectl/reconciler-state.ts';
import {
  conditionLine,
  noticeLines,
  type Workload,
} from '../../node/src/operations/kubernetes/index.ts';
import { hasController } from '../objects/types.ts';

const labelOf = ({ metadata }: Workload, key: string) => metadata.labels?.[key];
export const componentOf = (workload: Workload) => labelOf(workload, 'app.kubernetes.io/component');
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
