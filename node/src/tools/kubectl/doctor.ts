// `kubectl binnacle doctor`: gives `binnacle doctor` the problems that only the user's permissions
// reveal, so that there is one report and one state.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../foundation/base/index.ts';
import {
  NOTHING_SEEN,
  clusterState,
  findingLines,
  podFindings,
  stateLine,
  stateNote,
  type Additions,
  type Finding,
} from '../status/index.ts';
import { reconcilerFindings } from '../status/reconciler.ts';
import { gatherArchiveState } from './archive-state.ts';
import type { Kubectl } from './kubectl.ts';
import { kubernetesProblems } from './kubernetes-problems.ts';
import { selectorOf } from './member-pod.ts';
import type { PrintedSet } from './objects.ts';
import { gatherReconcilerState } from './reconciler-state.ts';
import type { Screen } from './screen.ts';
import { openSession, type Session } from './session/session.ts';

interface Cluster {
  readonly name: string;
  readonly kubectl: Kubectl;
}

/** Everything that precedes a run of `binnacle doctor`. */
export async function prepareDoctor(cluster: Cluster, open = openSession) {
  const { name, kubectl } = cluster;
  const [opened, podProblems] = await Promise.all([
    open(cluster).then(
      (session) => ({ session, error: '' }),
      (error: unknown) => ({ session: undefined, error: messageOf(error) }),
    ),
    kubernetesProblems(kubectl, name),
  ]);
  const { session, error } = opened;
  return {
    session,
    /** The command, to which flags can be appended. */
    commandIn({ directory, backupStatusFlag }: Session, findings: readonly Finding[] = []) {
      const file = join(directory, 'additions.json');
      writeFileSync(file, JSON.stringify({ podProblems, findings } satisfies Additions));
      return ['doctor', `--additions-file=${file}`, backupStatusFlag];
    },
    /** What is known without a session. */
    async findingsAlone(): Promise<Finding[]> {
      const pods = podFindings({ ...NOTHING_SEEN, reportedProblems: podProblems });
      return [error === '' ? await noPodRuns(cluster) : notChecked(error), ...pods];
    },
    [Symbol.asyncDispose]: async () => session?.[Symbol.asyncDispose](),
  };
}

const notChecked = (error: string): Finding => ({
  severity: 'warning',
  what: `the members were not checked. ${error}`,
  advice: 'see docs/reference/kubectl-plugin.md for what the plugin needs',
});

async function noPodRuns({ name, kubectl }: Cluster): Promise<Finding> {
  const isStopped = (await kubectl.get<PrintedSet>('statefulset', name))?.spec.replicas === 0;
  return {
    severity: 'critical',
    what: `no member pod of ${name} is running on a reachable node`,
    advice: isStopped
      ? 'the cluster is stopped; set `stopped` to false, and apply the configuration'
      : `\`${kubectl.command} describe pods -l ${selectorOf(name)}\``,
    ...(isStopped && { effect: 'stopped' }),
  };
}

/** @returns the exit code */
export async function runDoctor(
  cluster: Cluster,
  args: readonly string[],
  screen: Screen,
  open = openSession,
): Promise<number> {
  const { name, kubectl } = cluster;
  await using doctor = await prepareDoctor(cluster, open);
  const { session } = doctor;
  const findings: Finding[] = [];
  // Members report the lag themselves, but do not know that an archiver should exist.
  if ((await gatherArchiveState(kubectl, name, session))?.isStarted === false)
    findings.push({
      severity: 'warning',
      what: 'backup.continuous is set, but the archiver has not started archiving',
      advice: `\`${kubectl.command} logs deployment/${name}-archive\``,
    });
  if (session) return await session.attach([...doctor.commandIn(session, findings), ...args]);
  findings.push(...(await doctor.findingsAlone()));
  const reconciler = await gatherReconcilerState(kubectl, name);
  const about = { cluster: name, kubectl: kubectl.command, nowMs: Date.now() };
  if (reconciler !== undefined) findings.push(...reconcilerFindings(reconciler.status, about));
  const state = clusterState(NOTHING_SEEN, findings);
  if (args.some((one) => /^(--|-[wo]=?|--write-out=)?json$/.test(one)))
    screen.line(JSON.stringify([...findings, stateNote(state)], undefined, 2));
  else screen.line([stateLine(state), ...findings.flatMap(findingLines)].join('\n'));
  return 1;
}
