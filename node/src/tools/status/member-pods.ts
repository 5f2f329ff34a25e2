// Explains an unreachable member by its pod. Members may not list Events, so only the kubectl
// plugin can tell why a mount fails or a pod is rejected.
import { podProblems, type PodProblem, type Workload } from '../../operations/kubernetes/index.ts';
import { DEGRADED, type Finding } from './finding.ts';
import type { Observation } from './observation.ts';
import { isReachable } from './rejections.ts';

const MEMBER_CONTAINER = 'binnacle';
const OF_MEMBERS = /^statefulset\/|^pod\/.*-\d$/;
const UNREADY_SIDECAR = 'ContainerNotReady';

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
  const sidecar = unreadySidecar(name, pod, kubectl);
  if (sidecar !== undefined) return sidecar;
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

function unreadySidecar(name: string, { status }: Workload, kubectl: string) {
  const all = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  const runs = all.some((one) => one.name === MEMBER_CONTAINER && one.state?.running);
  const sidecar = all.find((one) => one.name !== MEMBER_CONTAINER && one.ready === false);
  if (!runs || sidecar === undefined) return undefined;
  return {
    object: `pod/${name}`,
    reason: UNREADY_SIDECAR,
    detail: `container ${sidecar.name} is not ready, so the pod gets no clients, and a rolling update waits for it`,
    fix: `Check \`${kubectl} logs ${name} -c ${sidecar.name}\` and its readiness probe, or correct sidecars in the configuration.`,
  };
}

/** Why the member does not run. */
export const podProblemOf = (name: string, seen: Observation): PodProblem | undefined =>
  seen.podProblems?.find((one) => one.object === `pod/${name}` && one.reason !== UNREADY_SIDECAR);

/** Objects with the same cause share one finding. */
export function podFindings(seen: Observation): Finding[] {
  const { reportedProblems = [], podProblems: ofMembers = [] } = seen;
  const down = seen.members.filter((member) => !isReachable(seen, member));
  const own = [
    ...down.flatMap(({ name }) => podProblemOf(name, seen) ?? []),
    ...ofMembers.filter(({ reason }) => reason === UNREADY_SIDECAR),
  ].filter(({ object }) => reportedProblems.every((one) => one.object !== object));
  // The kubelet words a failed pull differently from one attempt to the next.
  const causes = Map.groupBy([...own, ...reportedProblems], ({ reason, detail, fix }) =>
    [reason, fix, reason === 'ErrImagePull' ? '' : detail].join(),
  );
  return [...causes.values()].map((same) => {
    const { reason, detail, fix } = same[0]!;
    const objects = same.map(({ object }) => object);
    const what = `${objects.join(', ')}: ${reason}: ${detail}`;
    const isOfMember = same.some((one) => own.includes(one) || OF_MEMBERS.test(one.object));
    return { severity: 'warning', what, advice: fix, objects, ...(isOfMember && DEGRADED) };
  });
}
