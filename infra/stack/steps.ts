// Describes what an update is doing and what it waits for, from the cluster's workloads and the reconcile job's log.
import type { PodProblem, Workload } from '../../node/src/kubernetes/index.ts';

export interface Observed extends Workload {
  readonly status?: Workload['status'] & {
    readonly updatedReplicas?: number;
    readonly currentRevision?: string;
    readonly updateRevision?: string;
  };
}

const labelOf = ({ metadata }: Workload, key: string) => metadata.labels?.[key];
const componentOf = (workload: Workload) => labelOf(workload, 'app.kubernetes.io/component');
const holds = ({ status }: Workload, type: string): boolean =>
  status?.conditions?.some((each) => each.type === type && each.status === 'True') === true;

/** The unfinished Jobs that an update waits for, which excludes those of CronJobs. */
export const runningJobs = (workloads: readonly Observed[]): Observed[] =>
  workloads.filter(
    (each) =>
      each.kind === 'Job' &&
      !('ownerReferences' in each.metadata) &&
      !holds(each, 'Complete') &&
      !holds(each, 'Failed'),
  );

export const jobOf = (jobs: readonly Observed[], component: string): Observed | undefined =>
  jobs.findLast((job) => componentOf(job) === component);

/** @param log the end of the running reconcile Job's log @returns '' if nothing is in progress */
export function currentStep(workloads: readonly Observed[], log: string): string {
  const jobs = runningJobs(workloads);
  const check = jobOf(jobs, 'image-check');
  if (check !== undefined)
    return `image: waiting for Job ${check.metadata.name} to pull and run it`;
  const reconciling = jobOf(jobs, 'reconcile') && `reconcile job: ${stepInLog(log)}`;
  return [membersStep(workloads), reconciling].filter(Boolean).join(' · ');
}

function membersStep(workloads: readonly Observed[]): string {
  const set = workloads.find(({ kind }) => kind === 'StatefulSet');
  if (set === undefined) return '';
  const wanted = set.spec?.replicas ?? 0;
  const { replicas = 0, updatedReplicas = 0, currentRevision, updateRevision } = set.status ?? {};
  const isReady = (name: string) =>
    workloads.some(
      (each) => each.kind === 'Pod' && each.metadata.name === name && holds(each, 'Ready'),
    );
  const unready = Array.from(
    { length: wanted },
    (_, ordinal) => `${set.metadata.name}-${ordinal}`,
  ).filter((name) => !isReady(name));
  const waiting = unready.length === 0 ? '' : `, waiting for ${unready.join(', ')}`;
  if (currentRevision !== updateRevision)
    return `rolling update: ${updatedReplicas} of ${wanted} members updated${waiting}`;
  if (unready.length > 0) return `members: ${wanted - unready.length} of ${wanted} ready${waiting}`;
  return replicas > wanted ? `members: waiting for ${replicas - wanted} to leave` : '';
}

/** After a timestamp, the job prints each step or wait, and indents what it waits for. */
function stepInLog(log: string): string {
  const lines = log
    .split('\n')
    .map((line) => line.replace(/^\S+Z |\p{Cc}/gu, ''))
    .filter((line) => line !== '');
  const last = lines.findLastIndex((line) => !line.startsWith(' '));
  if (last < 0) return 'waiting for its pod to start';
  const stage = lines.slice(0, last).findLast((line) => line.startsWith('CA rotation'));
  const detail = lines.length > last + 1 ? ` (${lines.at(-1)!.trim()})` : '';
  const prefix = stage && !lines[last]!.startsWith('CA rotation') ? `${stage.split(',')[0]}, ` : '';
  return `${prefix}${lines[last]}${detail}`;
}

const REJECTED_PULL =
  /no basic auth|unauthorized|denied|forbidden|authorization failed|not found|manifest unknown|no match for platform|invalid reference|policy of Never|"localhost\//i;

/** Whether retrying cannot help. A registry that is unreachable, or a quota that is used up, can recover. */
export const isPermanent = ({ reason, detail }: PodProblem): boolean =>
  reason === 'ErrImagePull'
    ? REJECTED_PULL.test(detail)
    : reason === 'FailedCreate' && detail.includes('violates PodSecurity');

/** Whether the problem is that of the Job or of one of its pods, whose names start with the Job's. */
export const concerns = ({ object }: PodProblem, { metadata: { name } }: Workload): boolean =>
  object === `job/${name}` || object.startsWith(`pod/${name}-`);
