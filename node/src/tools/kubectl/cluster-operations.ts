// Status, backup and restore operations on Kubernetes.
import { printableLines } from '../../foundation/base/index.ts';
import { planIn } from '../../operations/kubernetes/plan-line.ts';
import { Problem } from '../terminal/problem.ts';
import { NO_BACKUP_TAKEN, isDoingItsJob } from '../status/index.ts';
import type { RestoreArguments } from './change-flags.ts';
import { gatherStatus } from './cluster-status.ts';
import { runJob } from './job.ts';
import type { Kubectl } from './kubectl.ts';
import { confirmed, type Screen } from './screen.ts';
import type { openSession } from './session/session.ts';
import { statusLines } from './status-text.ts';
import type { Task } from './task.ts';

/** The cluster to operate on. */
export interface Target {
  /** The StatefulSet name, which prefixes all other names. */
  readonly name: string;
  readonly kubectl: Kubectl;
  /** The full command line that runs `command` against this cluster. */
  commandLine(command: string): string;
}

/** @returns the exit code, which is 1 unless the cluster does its job, or is stopped on purpose */
export async function showStatusOf(
  target: Target,
  screen: Screen,
  open?: typeof openSession,
): Promise<number> {
  const { name, kubectl } = target;
  const model = await gatherStatus(kubectl, name, `${name}-server-tls`, open);
  if (model === undefined) {
    screen.line(`Cluster ${name} not found in namespace ${kubectl.namespace}.`);
    return 1;
  }
  for (const line of statusLines(model, new Date(), screen.color)) screen.line(line);
  const ready = model.members.filter(({ state }) => state === 'ready').length;
  // Pods that have not joined yet are unknown to the members.
  if (model.state.code === 'stopped' || (isDoingItsJob(model.state) && ready >= model.desired))
    return 0;
  screen.line(`\nTo diagnose the problem: ${target.commandLine('doctor')}`);
  return 1;
}

const JSON_LINE = /^[[\]{} ]/;

/**
 * Runs `binnacle` in a Job, then prints and returns its log.
 * @throws Problem if the Job fails
 */
export async function runTask(target: Target, task: Task, screen: Screen): Promise<string> {
  const { name, kubectl } = target;
  const { args, isReadOnly, knownWarnings } = task;
  // A pod's log mixes both streams, and standard output may be JSON for a script.
  const isJson = args.includes('--write-out=json');
  const note = (line: string): void => void process.stderr.write(`${printableLines(line)}\n`);
  const job = await runJob(kubectl, name, task, {
    onProblem: note,
    onLog: (line) => {
      const plan = planIn(line);
      const news = knownWarnings && plan?.warnings.filter((one) => !knownWarnings.includes(one));
      if (isJson && !JSON_LINE.test(line)) note(line);
      else for (const one of news ?? plan?.text.trimEnd().split('\n') ?? [line]) screen.line(one);
    },
  });
  if (job.succeeded) return job.log;
  throw new Problem(
    isReadOnly
      ? `Job ${job.name} failed. Nothing was changed.`
      : `Job ${job.name} failed. See the log above and \`${kubectl.command} describe job ${job.name}\`.`,
  );
}

/** @returns the exit code */
export async function makeBackupOf(
  target: Target,
  screen: Screen,
  flags: readonly string[] = [],
): Promise<number> {
  screen.line('Taking a backup and verifying it by restoring it into a temporary member.');
  const log = await runTask(target, { title: 'backup', args: ['backup', 'run', ...flags] }, screen);
  // The Job succeeds for the sake of the schedule, but the user has asked for a backup.
  if (log.includes(NO_BACKUP_TAKEN)) return 1;
  const preview = flags.includes('--secondary') ? 'restore --secondary --plan' : 'restore --plan';
  screen.line(`\nTo preview a restore: ${target.commandLine(preview)}`);
  return 0;
}

/** @returns the exit code */
export async function restoreOf(
  target: Target,
  { choice, options, isPlanOnly, isConfirmed }: RestoreArguments,
  screen: Screen,
): Promise<number> {
  const planArgs = ['restore', '--plan', ...choice, ...options];
  const log = await runTask(target, { title: 'plan', args: planArgs, isReadOnly: true }, screen);
  const plan = log.split('\n').map(planIn).find(Boolean);
  if (plan === undefined) throw new Problem('The Job printed no valid plan. Nothing was changed.');
  if (isPlanOnly) return 0;
  if (!(await confirmed(screen, isConfirmed, target.name))) return 1;
  const args = ['restore', '--in-place', `--yes=${target.name}`, ...plan.selection, ...options];
  await runTask(target, { title: 'restore', args, knownWarnings: plan.warnings }, screen);
  screen.line(`\nNext: ${target.commandLine('status')}`);
  return 0;
}
