// `status`, `backup` and `restore` of a cluster on Kubernetes, for the kit and for kubectl's plugin.
import { Problem } from '../local/problem.ts';
import type { RestoreArguments } from './arguments.ts';
import { gatherStatus } from './cluster-status.ts';
import { runJob } from './job.ts';
import type { Kubectl } from './kubectl.ts';
import { confirmed, type Screen } from './screen.ts';
import { statusLines } from './status-text.ts';

/** A cluster on Kubernetes that is looked after. */
export interface Target {
  /** Of its StatefulSet, and the beginning of all other names. */
  readonly name: string;
  readonly kubectl: Kubectl;
  /** Where its Secret for servers has another name. */
  readonly serverTls?: string;
  /** What to type for `status`, or another command, to the same cluster. */
  toType(command: string): string;
}

/** @returns the exit code: 1 when members are missing */
export async function showStatusOf(target: Target, screen: Screen): Promise<number> {
  const { name, kubectl, serverTls = `${name}-server-tls`, toType } = target;
  const model = await gatherStatus(kubectl, {
    statefulSet: name,
    policy: `${name}-tls`,
    serverTls,
    backupStatus: `${name}-backup-status`,
    selector: `app.kubernetes.io/name=binnacle,app.kubernetes.io/instance=${name}`,
  });
  if (model === undefined) {
    screen.line(`There is no cluster ${name} in namespace ${kubectl.namespace}: ${toType('up')}`);
    return 1;
  }
  for (const line of statusLines(model, new Date(), screen.color)) screen.line(line);
  const ready = model.members.filter(({ state }) => state === 'ready').length;
  if (ready >= model.desired) return 0;
  screen.line(
    `\nWhat is wrong, and what to do: ${kubectl.command} exec ${name}-0 -- binnacle doctor`,
  );
  return 1;
}

/** @returns the exit code */
export async function makeBackupOf(target: Target, screen: Screen): Promise<number> {
  const { kubectl, toType } = target;
  screen.line('A backup is made, and restored into a throwaway member to see that it can be.');
  const name = `${target.name}-backup-${timeName(new Date())}`;
  const { succeeded, log } = await runJob(
    kubectl,
    `${target.name}-backup`,
    ['backup', 'run'],
    name,
  );
  screen.line(log);
  if (!succeeded)
    throw new Problem(`Job ${name} failed: see \`${kubectl.command} describe job ${name}\`.`);
  screen.line(`\nNext: ${toType('restore --plan')} shows what a restore would do.`);
  return 0;
}

/** @returns the exit code */
export async function restoreOf(
  { name, kubectl, toType }: Target,
  args: RestoreArguments,
  screen: Screen,
): Promise<number> {
  const start = timeName(new Date());
  const run = (what: string, flags: readonly string[]) =>
    runJob(kubectl, `${name}-backup`, ['restore', ...flags], `${name}-${what}-${start}`);
  const plan = await run('plan', ['--plan', ...args.choice]);
  screen.line(plan.log);
  // Chosen anew, it might be one that was made while the question stood.
  const backup = /^ +backup +([^ ,]+),/m.exec(plan.log)?.[1];
  if (!plan.succeeded || backup === undefined) throw new Problem('Nothing was changed.');
  if (args.isPlanOnly) return 0;
  if (!(await confirmed(screen, args.isConfirmed, name))) {
    screen.line('Nothing was changed.');
    return 1;
  }
  const restored = await run('restore', ['--in-place', `--yes=${name}`, `--name=${backup}`]);
  screen.line(restored.log);
  if (!restored.succeeded)
    throw new Problem(
      `The restore failed: see \`${kubectl.command} describe job ${name}-restore-${start}\`.`,
    );
  screen.line(`\nNext: ${toType('status')}`);
  return 0;
}

/** Part of a job's name, which has 63 characters at most, 40 of them the cluster's: 1121-080507. */
const timeName = (now: Date): string =>
  now.toISOString().slice(5, 19).replaceAll(/[-:]/g, '').replace('T', '-');
