// The trial pod: the members' newest template, changed so that it checks its configuration instead
// of starting a member.
import {
  TRIAL_RESOURCES,
  isPermanent,
  memberContainerOf,
  podProblems,
  trialPodName,
  type Container,
  type KubernetesObject,
  type Pod,
  type PodProblem,
  type StatefulSet,
  type WorkloadEvent,
} from '../../kubernetes/index.ts';
import { controlledBy } from '../volumes/own-pods.ts';
import type { Verdict } from './plan.ts';
import { podVerdict } from './pod-verdict.ts';

/** Of the failed check's output. */
const SHOWN_LINES = 3;

export interface TrialResult {
  readonly verdict: Verdict;
  /** Why it has not passed, or ''. */
  readonly cause: string;
  /** It has failed so far, but a Secret or a node may still appear, so the deployment waits. */
  readonly mayResolve?: boolean;
}

export const PASSED: TrialResult = { verdict: 'passed', cause: '' };
export const PENDING: TrialResult = { verdict: 'pending', cause: '' };

/**
 * @param owner the headless Service. `kubectl drain` rejects a pod without a controller, and the
 * StatefulSet would release one that its selector does not match.
 * @param size `member` keeps the member's resources, for a dry run
 */
export function trialPod(set: StatefulSet, owner: KubernetesObject, size: 'member' | 'small'): Pod {
  const { name = '', namespace = '', annotations } = set.metadata;
  const { metadata, spec = {} } = set.spec?.template ?? {};
  // The API server validates it.
  const small = JSON.parse(annotations?.[TRIAL_RESOURCES] ?? '{}') as object;
  const asCheck = (container: Container): Container => ({
    ...container,
    args: ['--check-config', ...(container.args ?? [])],
    ...(size === 'small' && { resources: small }),
  });
  const claims = set.spec?.volumeClaimTemplates ?? [];
  const pod = {
    ...spec,
    restartPolicy: 'OnFailure',
    // Frees its name and its share of a ResourceQuota at once, even on a failed node.
    terminationGracePeriodSeconds: 0,
    // With one member on every node, these would exclude all of them.
    affinity: { ...spec.affinity, podAntiAffinity: undefined },
    topologySpreadConstraints: [],
    initContainers: (spec.initContainers ?? []).map(withoutSleep),
    // A host port would conflict with that of a member.
    containers: (spec.containers ?? []).map((one) => ({
      ...withoutSleep(one.name === 'binnacle' ? asCheck(one) : one),
      ports: (one.ports ?? []).map((port) => ({ ...port, hostPort: undefined })),
    })),
    volumes: [
      ...claims.map((claim) => ({ name: claim.metadata.name, emptyDir: {} })),
      ...(spec.volumes ?? []),
    ],
  };
  // The user's own selectors of the members may use those of `podLabels`.
  const isCommon = ([key]: [string, string]) => key in (set.metadata.labels ?? {});
  const labels = {
    ...Object.fromEntries(Object.entries(metadata?.labels ?? {}).filter(isCommon)),
    // The members' Services, PodDisruptionBudget and placement rules select by this label.
    'app.kubernetes.io/component': 'trial',
    'controller-revision-hash': set.status?.updateRevision ?? '',
  };
  return {
    metadata: {
      namespace,
      name: trialPodName(name),
      labels,
      annotations: metadata?.annotations ?? {},
      ownerReferences: controlledBy('Service', owner),
    },
    spec: pod,
  };
}

/** The API server rejects a sleep that is longer than the grace period. */
function withoutSleep(container: Container): Container {
  if (container.lifecycle === undefined) return container;
  const hooks = Object.entries(container.lifecycle);
  const lifecycle = Object.fromEntries(hooks.filter(([, hook]) => !('sleep' in Object(hook))));
  return { ...container, lifecycle };
}

export function resultOf(
  pod: Pod,
  events: readonly WorkloadEvent[],
  nowMs: number,
  startTimeoutMs: number,
): TrialResult {
  const { state, lastState } = memberContainerOf(pod) ?? {};
  const exit = state?.terminated ?? lastState?.terminated;
  // A sidecar may need a running member, so it only has to start.
  const notStarted = (pod.status?.containerStatuses ?? []).filter(
    (one) => !(one.state?.running ?? one.state?.terminated ?? one.lastState?.terminated),
  );
  if (exit?.exitCode === 0 && notStarted.length === 0) return PASSED;
  const output = (exit?.message ?? '').trim().split('\n').slice(-SHOWN_LINES).join(' ');
  if (exit !== undefined && exit.exitCode !== 0)
    return { verdict: 'failed', cause: output || `its check ended with ${exit.reason}` };
  const kubectl = `kubectl -n ${pod.metadata.namespace}`;
  const [problem] = podProblems([pod], events, kubectl, nowMs);
  if (problem === undefined) return PENDING;
  // It has as much time to start as a member.
  const durationMs = () => nowMs - Date.parse(pod.metadata.creationTimestamp ?? '');
  const context = {
    proofMs: 0,
    startTimeoutMs,
    databaseBytes: undefined,
    events,
    kubectl,
    durationMs,
  };
  const hasTime = podVerdict(pod, 'is not a member', context).kind === 'pending';
  return { ...resultOfProblem(problem), mayResolve: hasTime && !isPermanent(problem, events) };
}

/** A lack of capacity says nothing about the template, and a member would bring its own share. */
export function resultOfProblem({ reason, detail, fix }: PodProblem): TrialResult {
  const lacksCapacity = /Insufficient|Too many pods|exceeded quota/.test(detail);
  return { verdict: lacksCapacity ? 'pending' : 'failed', cause: `${reason}: ${detail} → ${fix}` };
}
