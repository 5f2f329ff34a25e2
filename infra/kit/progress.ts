// Reads the current progress of a deployment.
import type { Kubectl } from '../../node/src/kubectl/kubectl.ts';
import { jobState, type Job, type PrintedSet } from '../../node/src/kubectl/objects.ts';

export interface Progress {
  readonly text: string;
  readonly isDone: boolean;
  /** Why the deployment cannot proceed. */
  readonly failure: string | undefined;
}

export async function gatherProgress({
  kubectl,
  statefulSet,
  job,
  members,
}: Followed): Promise<Progress> {
  const [set, work] = await Promise.all([
    kubectl.get<PrintedSet>('statefulset', statefulSet),
    kubectl.get<Job>('job', job),
  ]);
  const { state, message } = work === undefined ? { state: 'pending' } : jobState(work);
  const { ready, isSettled } = stateOf(set, members);
  return {
    text: `members: ${ready} of ${members} ready · certificates and volumes: ${state}`,
    isDone: isSettled && state === 'done',
    failure:
      state !== 'failed'
        ? undefined
        : `Job ${job} failed: ${message}. See \`${kubectl.command} logs job/${job}\`.`,
  };
}

function stateOf(
  set: PrintedSet | undefined,
  members: number,
): { ready: number; isSettled: boolean } {
  const status = set?.status;
  if (set === undefined || status === undefined) return { ready: 0, isSettled: false };
  const { replicas = 0, readyReplicas = 0, currentRevision, updateRevision } = status;
  return {
    ready: Math.min(readyReplicas, members),
    isSettled:
      (status.observedGeneration ?? 0) >= (set.metadata.generation ?? 0) &&
      set.spec.replicas === members &&
      replicas === members &&
      readyReplicas === members &&
      currentRevision === updateRevision,
  };
}

export interface Followed {
  readonly kubectl: Kubectl;
  readonly statefulSet: string;
  /** The reconcile Job for this configuration. */
  readonly job: string;
  readonly members: number;
  readonly quotaSteps: number;
  readonly print: (line: string) => void;
}
