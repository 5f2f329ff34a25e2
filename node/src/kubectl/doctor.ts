// `kubectl binnacle doctor`: runs `binnacle doctor` in a member pod and adds the problems that are
// visible only through the API server.
import { podFinding } from '../status/member-pods.ts';
import { NO_PROBLEMS, findingLines } from '../status/report.ts';
import { gatherArchiveState } from './archive-state.ts';
import type { Target } from './cluster-operations.ts';
import { kubernetesProblems } from './kubernetes-problems.ts';
import { reachablePod, selectorOf } from './member-pod.ts';
import type { PrintedSet } from './objects.ts';
import { gatherReconcilerState } from './reconciler-state.ts';
import { reconcilerFindings } from '../status/reconciler.ts';
import { execIn } from './exec.ts';
import { withoutSecrets } from './secret-arguments.ts';
import type { Screen } from './screen.ts';
import type { Finding } from '../status/finding.ts';

/** @returns the exit code */
export async function runDoctor(
  { name, kubectl }: Target,
  args: readonly string[],
  screen: Screen,
): Promise<number> {
  const [pod, problems] = await Promise.all([
    reachablePod(kubectl, name),
    kubernetesProblems(kubectl, name),
  ]);
  const findings = problems.map(podFinding);
  // Members report the lag themselves, but do not know that an archiver should exist.
  if ((await gatherArchiveState(kubectl, name, pod))?.isStarted === false)
    findings.push({
      severity: 'warning',
      what: 'backup.continuous is set, but the archiver has not started archiving',
      advice: `\`${kubectl.command} logs deployment/${name}-archive\``,
    });
  if (pod !== undefined && findings.length === 0) return execIn(kubectl, pod, ['doctor', ...args]);
  let report = args.some((one) => /^(-[wo]=?|--write-out=)?json$/.test(one)) ? '[]' : '';
  if (pod === undefined) {
    const reconciler = await gatherReconcilerState(kubectl, name);
    const about = { cluster: name, kubectl: kubectl.command, nowMs: Date.now() };
    if (reconciler !== undefined) findings.push(...reconcilerFindings(reconciler.status, about));
    const isStopped = (await kubectl.get<PrintedSet>('statefulset', name))?.spec.replicas === 0;
    findings.unshift({
      severity: 'critical',
      what: `no member pod of ${name} is running on a reachable node`,
      advice: isStopped
        ? 'the cluster is stopped; set `stopped` to false, and apply the configuration'
        : `\`${kubectl.command} describe pods -l ${selectorOf(name)}\``,
    });
  } else {
    const command = await withoutSecrets(kubectl, pod, ['doctor', ...args]);
    const { code, stdout, stderr } = await kubectl.tryInPod(pod, command);
    process.stderr.write(stderr.replace(/^command terminated with exit code \d+\n/m, ''));
    // A usage error.
    if (code > 1) return code;
    report = stdout || report;
  }
  screen.line(withFindings(report, findings));
  return 1;
}

/**
 * Appends findings to the output of `binnacle doctor`, in the same format. It may have found the
 * same problems of member pods.
 */
function withFindings(report: string, findings: readonly Finding[]): string {
  if (report.startsWith('[')) {
    const own = JSON.parse(report) as Finding[];
    const added = findings.filter(({ what }) => own.every((one) => one.what !== what));
    return JSON.stringify([...own, ...added], undefined, 2);
  }
  const own = report.replace(NO_PROBLEMS, '').trimEnd();
  const added = findings.filter(({ what }) => !own.includes(what));
  return [own, ...added.flatMap(findingLines)].join('\n').trimStart();
}
