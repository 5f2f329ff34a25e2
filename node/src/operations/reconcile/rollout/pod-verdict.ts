// Judges a member's pod by its status alone: it has run long enough, has failed, or needs more time.
import { z } from 'zod';
import {
  isReady,
  memberContainerOf,
  podProblems,
  type ContainerStatus,
  type Pod,
  type WorkloadEvent,
} from '../../kubernetes/index.ts';
import { jsonRecordIn } from '../../../foundation/platform/json-record.ts';
import type { Slot } from '../observation/observe.ts';
import type { Duration } from './durations.ts';

/** For what has no deadline of its own: a new node, an image pull, or a volume that is attached. */
const SLOW_START_MS = 15 * 60_000;
/** A member on a slow disk or network still opens or receives its database faster than this. */
const SLOWEST_BYTES_PER_MS = 10_000;
/** A sidecar may exit while it waits for the member. */
const CRASH_LOOP_RESTARTS = { member: 2, sidecar: 4 };
/** The Events with which Cluster Autoscaler and Karpenter announce a node for a pod. */
const NODE_ANNOUNCEMENTS = ['TriggeredScaleUp', 'Nominated'];

const logRecord = z.object({ error: z.string() });

export interface PodContext {
  readonly proofMs: number;
  readonly startTimeoutMs: number;
  /** Undefined if no member reports it. */
  readonly databaseBytes: number | undefined;
  readonly events: readonly WorkloadEvent[];
  /** The command prefix for hints. */
  readonly kubectl: string;
  readonly durationMs: Duration;
}

export type PodVerdict =
  | { readonly kind: 'stable' }
  /** The cause is '' while nothing is wrong. */
  | { readonly kind: 'pending' | 'failed'; readonly cause: string };

export function podVerdict(pod: Pod, report: Slot['report'], context: PodContext): PodVerdict {
  const { proofMs, durationMs } = context;
  const { uid } = pod.metadata;
  const restarts = containersOf(pod).map(({ restartCount = 0 }) => restartCount);
  const isRunning = memberContainerOf(pod)?.state?.running !== undefined;
  const runningMs = isRunning ? durationMs(`${uid} running after ${restarts.join()}`) : 0;
  if (isReady(pod) && runningMs >= proofMs) return { kind: 'stable' };

  const crash = crashOf(pod, context);
  if (crash !== undefined) return { kind: 'failed', cause: crash };
  if (isReady(pod)) return { kind: 'pending', cause: '' };
  const { phase, cause, limitMs } = delayOf(pod, report, context);
  return { kind: durationMs(`${uid} ${phase}`) >= limitMs ? 'failed' : 'pending', cause };
}

export const hasRestarted = (pod: Pod): boolean =>
  containersOf(pod).some(({ restartCount = 0 }) => restartCount > 0);

const containersOf = ({ status }: Pod): ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
];

/** One restart may be a reboot of the node, and so may the end of a long run. */
function crashOf(pod: Pod, { startTimeoutMs }: PodContext): string | undefined {
  for (const { name, state, lastState, restartCount = 0 } of containersOf(pod)) {
    const exit = state?.terminated ?? lastState?.terminated;
    const isMember = name === 'binnacle';
    if (exit === undefined || (exit.exitCode === 0 && !isMember)) continue;
    if (exit.reason === 'OOMKilled' && isMember)
      return 'the member ran out of memory. Raise resources.limits.memory';
    const wasLongRun =
      Date.parse(exit.finishedAt ?? '') - Date.parse(exit.startedAt ?? '') > startTimeoutMs;
    if (wasLongRun || restartCount < CRASH_LOOP_RESTARTS[isMember ? 'member' : 'sidecar']) continue;
    const lastLine = exit.message?.trim().split('\n').at(-1) || exit.reason;
    const why = jsonRecordIn(logRecord, lastLine)?.error ?? lastLine;
    return `container ${name} keeps exiting with status ${exit.exitCode} (${why})`;
  }
  return undefined;
}

interface Delay {
  /** Each has its own time limit. */
  readonly phase: 'scheduling' | 'creating' | 'unreachable' | 'opening' | 'unready';
  readonly cause: string;
  readonly limitMs: number;
}

function delayOf(pod: Pod, report: Slot['report'], context: PodContext): Delay {
  const { startTimeoutMs, databaseBytes, events, kubectl } = context;
  const slowMs = Math.max(startTimeoutMs, SLOW_START_MS);
  const [problem] = podProblems([pod], events, kubectl, Infinity);
  const cause = problem ? `${problem.reason}: ${problem.detail} → ${problem.fix}` : '';
  if (pod.spec?.nodeName === undefined) {
    const awaitsNode = events.some(
      ({ involvedObject, reason = '' }) =>
        involvedObject.uid === pod.metadata.uid && NODE_ANNOUNCEMENTS.includes(reason),
    );
    const limitMs = awaitsNode ? slowMs : startTimeoutMs;
    return { phase: 'scheduling', cause: cause || 'the pod is not scheduled', limitMs };
  }
  if (memberContainerOf(pod)?.state?.running === undefined) {
    const limitMs = problem ? startTimeoutMs : slowMs;
    return { phase: 'creating', cause: cause || 'the member has not started', limitMs };
  }
  // The node may be down. If the process hangs instead, its liveness probe restarts it.
  if (typeof report === 'string')
    return { phase: 'unreachable', cause: `the member ${report}`, limitMs: Infinity };
  if (report.problem !== null) {
    const copyMs = databaseBytes === undefined ? slowMs : databaseBytes / SLOWEST_BYTES_PER_MS;
    return { phase: 'opening', cause: report.problem, limitMs: startTimeoutMs + copyMs };
  }
  const unready = containersOf(pod).filter(({ ready }) => ready === false);
  const names = unready.map(({ name }) => `container ${name}`).join(' and ') || 'the pod';
  return { phase: 'unready', cause: cause || `${names} is not ready`, limitMs: startTimeoutMs };
}
