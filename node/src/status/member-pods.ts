// Explains an unreachable member by its pod. Members may not list Events, so only the kubectl
// plugin can tell why a mount fails or a pod is rejected.
import { podProblems, type PodProblem, type Workload } from '../kubernetes/index.ts';
import type { Finding } from './finding.ts';
import type { Observation } from './observation.ts';
import { isReachable } from './rejections.ts';

/**
 * @param pod undefined if it does not exist
 * @param kubectl the command prefix for hints, such as `kubectl -n db`
 */
export function memberPodProblem(
  name: string,
  pod: Workload | undefined,
  kubectl: string,
): PodProblem | undefined {
  const object = `pod/${name}`;
  if (pod === undefined)
    return {
      object,
      reason: 'NotFound',
      detail: 'the pod has not been created',
      fix: `If this persists, a quota or an admission policy may reject it: see the Events in \`${kubectl} describe statefulset ${name.replace(/-\d+$/, '')}\`.`,
    };
  // The member is unreachable in any case, so a new pod needs no grace period.
  const [problem] = podProblems([pod], [], kubectl, Infinity);
  if (problem !== undefined || pod.status?.phase !== 'Pending') return problem;
  return {
    object,
    reason: 'Pending',
    detail:
      pod.spec?.nodeName || pod.status.containerStatuses
        ? 'its containers have not started'
        : 'the pod is not scheduled yet',
    fix: `If this persists, see the Events in \`${kubectl} describe pod ${name}\`. They name the scheduler, volume, Secret or image that it waits for.`,
  };
}

export const podProblemOf = (name: string, seen: Observation): PodProblem | undefined =>
  seen.podProblems?.find(({ object }) => object === `pod/${name}`);

export const podFinding = ({ object, reason, detail, fix }: PodProblem): Finding => ({
  severity: 'warning',
  what: `${object}: ${reason}: ${detail}`,
  advice: fix,
});

export const podFindings = (seen: Observation): Finding[] =>
  seen.members
    .filter((member) => !isReachable(seen, member))
    .flatMap(({ name }) => podProblemOf(name, seen) ?? [])
    .map(podFinding);
