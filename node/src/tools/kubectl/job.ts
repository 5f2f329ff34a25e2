// Runs a CronJob's pod once with different arguments, for backups, restores and certificate
// rotation.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PodProblem } from '../../operations/kubernetes/index.ts';
import { PLAN_FORMAT_VARIABLE } from '../../operations/kubernetes/plan-line.ts';
import { Problem } from '../terminal/problem.ts';
import { followLog } from './job-log.ts';
import {
  createSecret,
  deleteSecret,
  secretReferences,
  type SecretVariables,
} from './job-secret.ts';
import { podTemplateOf, type PodTemplate } from './job-template.ts';
import type { Kubectl } from './kubectl.ts';
import { findPodProblems, podProblemPrinter } from './pod-watch.ts';
import { jobState, type Job, type PrintedPod } from './objects.ts';
import { cronJobOf, type Task } from './task.ts';

const INTERVAL_MS = 1_000;
const RUN_LIMIT_MS = 6 * 3_600_000;
const START_LIMIT_MS = 10 * 60_000;
/**
 * How long to tolerate a problem. An autoscaler needs minutes to add a node; other problems rarely
 * resolve.
 */
const toleratedMs = ({ reason }: PodProblem): number =>
  reason === 'Unschedulable' ? 5 * 60_000 : reason === 'FailedCreate' ? 5_000 : 30_000;
const JOB_NAME_LABEL = 'batch.kubernetes.io/job-name';

export interface JobOutcome {
  readonly name: string;
  readonly succeeded: boolean;
  readonly log: string;
}

export interface JobListener {
  /** Why the pod does not start, or its Secret cannot be deleted. */
  readonly onProblem: (line: string) => void;
  /** Each line of the pod's log, as it is written. */
  readonly onLog: (line: string) => void;
}

/**
 * Creates a uniquely named Job and waits for it.
 * @throws Problem if the CronJob does not exist or the pod does not start
 */
export async function runJob(
  kubectl: Kubectl,
  cluster: string,
  task: Task,
  { onProblem, onLog }: JobListener,
): Promise<JobOutcome> {
  const { title, args, secrets, isReadOnly = false } = task;
  const template = await podTemplateOf(kubectl, cluster, cronJobOf(task), onProblem);
  const job = jobOf(template, args, `${cluster}-${title}`, secrets);
  const name = await startJob(kubectl, job, onProblem, secrets);
  const follower = followLog(kubectl, name, onLog);
  const succeeded = await waitForEnd(kubectl, name).finally(async () => {
    await follower.stop();
    if (secrets !== undefined) await deleteSecret(kubectl, name, onProblem);
  });
  const log = follower.complete(await logOf(kubectl, name));
  if (isReadOnly) await kubectl.try(['delete', 'job', name, '--wait=false']);
  return { name, succeeded, log };
}

/**
 * Returns the Job's name once its pod has started.
 * @throws Problem if it does not start
 */
export async function startJob(
  kubectl: Kubectl,
  job: NewJob,
  onProblem: JobListener['onProblem'],
  secrets?: SecretVariables,
): Promise<string> {
  const { name } = job.metadata;
  const create = ['create', '-f', '-', '-o', 'jsonpath={.metadata.uid}'];
  const uid = (await kubectl.run(create, JSON.stringify(job))).trim();
  const remove = ['delete', 'job', name, '--cascade=foreground', '--wait=false'];
  try {
    // The Secret needs the UID of its owner. The kubelet waits for it before it starts the container.
    if (secrets !== undefined) await createSecret(kubectl, { name, uid }, secrets);
  } catch (error) {
    await kubectl.try(remove);
    throw error;
  }
  const obstacle = await waitForStart(kubectl, name, onProblem);
  if (obstacle === undefined) return name;
  // Otherwise a restore could start unattended when the problem resolves.
  await kubectl.run(remove);
  throw new Problem(`Job ${name} was deleted before its pod started: ${obstacle}.`);
}

/** `1121-0805-3fa9` */
function uniqueSuffix(now: Date): string {
  const time = now.toISOString().slice(5, 16).replaceAll(/[-:]/g, '').replace('T', '-');
  return `${time}-${randomBytes(2).toString('hex')}`;
}

export type NewJob = ReturnType<typeof jobOf>;

export function jobOf(
  { owner, ...template }: PodTemplate,
  args: readonly string[],
  prefix: string,
  secrets: SecretVariables = {},
) {
  const name = `${prefix}-${uniqueSuffix(new Date())}`;
  const [container, ...others] = template.spec.containers;
  // Kubernetes expands $(VARIABLE) in arguments and unescapes $$ to $.
  const literal = args.map((one) => one.replaceAll('$', () => '$$'));
  const env = [
    ...(container?.env ?? []).filter((variable) => !(variable.name in secrets)),
    { name: PLAN_FORMAT_VARIABLE, value: 'json' },
    ...secretReferences(name, secrets),
  ];
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name,
      labels: { ...template.metadata?.labels, [JOB_NAME_LABEL]: name },
      // Not as a controller, so the CronJob neither counts nor replaces it.
      ...(owner && { ownerReferences: [owner] }),
    },
    spec: {
      // No automatic retries: the operator decides whether to repeat a restore.
      backoffLimit: 0,
      ttlSecondsAfterFinished: 24 * 3600,
      template: {
        ...template,
        spec: {
          ...template.spec,
          restartPolicy: 'Never',
          containers: [{ ...container, args: literal, env }, ...others],
        },
      },
    },
  };
}

/** @returns undefined once the pod has started, or the reason for giving up */
async function waitForStart(
  kubectl: Kubectl,
  job: string,
  print: (line: string) => void,
): Promise<string | undefined> {
  const printProblems = podProblemPrinter(print);
  const interrupt = new AbortController();
  const onSignal = (): void => interrupt.abort();
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal);
  try {
    const startMs = performance.now();
    let problemFreeMs = startMs;
    while (!interrupt.signal.aborted) {
      if ((await podsOf(kubectl, job)).some(({ status }) => status.phase !== 'Pending'))
        return undefined;
      const problems = await findPodProblems(kubectl, `${JOB_NAME_LABEL}=${job}`);
      printProblems(problems);
      const nowMs = performance.now();
      if (problems.length === 0) problemFreeMs = nowMs;
      const lasting = problems.find((one) => nowMs - problemFreeMs > toleratedMs(one));
      if (lasting !== undefined)
        return `${lasting.reason}. Fix the problem and run the command again`;
      if (nowMs - startMs > START_LIMIT_MS)
        return `it was pending for ${START_LIMIT_MS / 60_000} minutes; see \`${kubectl.command} get events\``;
      await sleep(INTERVAL_MS);
    }
  } catch (error) {
    // Ctrl-C also reaches kubectl.
    if (!interrupt.signal.aborted) throw error;
  } finally {
    process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
  }
  return 'the command was interrupted';
}

async function waitForEnd(kubectl: Kubectl, name: string): Promise<boolean> {
  const deadline = Date.now() + RUN_LIMIT_MS;
  while (Date.now() < deadline) {
    const job = await kubectl.get<Job>('job', name);
    const state = job && jobState(job).state;
    if (state !== 'running') return state === 'done';
    await sleep(INTERVAL_MS);
  }
  throw new Problem(`Job ${name} is still running: see \`${kubectl.command} logs job/${name}\`.`);
}

const podsOf = (kubectl: Kubectl, job: string): Promise<PrintedPod[]> =>
  kubectl.list<PrintedPod>('pods', `${JOB_NAME_LABEL}=${job}`);

/** Includes the status message, which is where an evicted pod reports the reason. */
async function logOf(kubectl: Kubectl, job: string): Promise<string> {
  const last = (await podsOf(kubectl, job)).at(-1);
  if (last === undefined) return '';
  const { stdout, stderr } = await kubectl.try(['logs', last.metadata.name]);
  return `${stdout || stderr}${last.status.message ?? ''}`.trimEnd();
}
