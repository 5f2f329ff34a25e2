// Finds pod problems with kubectl and prints each one once while a command waits.
import {
  podProblemLines,
  podProblems,
  type PodProblem,
  type Workload,
  type WorkloadEvent,
} from '../../operations/kubernetes/index.ts';
import type { Kubectl } from './kubectl.ts';

/** @param selector labels of the Pods, StatefulSets, ReplicaSets and Jobs to check */
export async function findPodProblems(kubectl: Kubectl, selector: string): Promise<PodProblem[]> {
  const [workloads, events] = await Promise.all([
    readable<Workload>(kubectl, ['pods,statefulsets,replicasets,jobs', '-l', selector]),
    readable<WorkloadEvent>(kubectl, ['events']),
  ]);
  return podProblems(workloads, events, kubectl.command, Date.now());
}

/** Returns a function that prints only new problems. */
export function podProblemPrinter(
  print: (line: string) => void,
): (problems: readonly PodProblem[]) => void {
  const printed = new Set<string>();
  return (problems) => {
    for (const problem of problems) {
      const key = `${problem.object} ${problem.reason} ${problem.fix}`;
      if (printed.has(key)) continue;
      printed.add(key);
      for (const line of podProblemLines(problem)) print(line);
    }
  };
}

/**
 * Diagnostics must not fail the command. kubectl prints the kinds that the user may list even if
 * others are denied.
 */
export async function readable<T>(kubectl: Kubectl, what: readonly string[]): Promise<T[]> {
  const { stdout } = await kubectl.try(['get', ...what, '-o', 'json', '--request-timeout=10s']);
  try {
    return (JSON.parse(stdout) as { items: T[] }).items;
  } catch {
    return [];
  }
}
