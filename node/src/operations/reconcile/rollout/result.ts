// Reports the result of a rollout to the deployment tools. Pulumi reads an annotation of the gate.
// Helm 4, Flux and Argo CD know only one failure of a Deployment, an exceeded progress deadline.
import {
  DEPLOYMENTS,
  ROLLOUT_RESULT,
  gateOf,
  releaseFieldOwnership,
  rolloutResultOf,
  type Deployment,
} from '../../kubernetes/index.ts';
import type { TaskDeps } from '../task.ts';
import type { Observed } from '../observation/observe.ts';

/** After this time, the tools give up on a rollout that has neither finished nor failed. */
const GATE_DEADLINE_SECONDS = 2_400;
/**
 * An exceeded deadline stays in the status, so this value is set only until then. It would
 * otherwise fail the next deployment too.
 */
const EXPIRED_SECONDS = 1;
/** Kubernetes' default. Any other deadline is the manifest's, and changing it would be drift. */
const DEFAULT_SECONDS = 600;
const RESTARTED_AT = 'binnacle.dev/restarted-at';

type Deps = Pick<TaskDeps, 'api' | 'now'>;
type State = Pick<Observed, 'kit' | 'set'>;

export type Progress = 'unfinished' | 'succeeded' | { readonly failure: string };

/**
 * @param state must be what `progress` was derived from, so that a newer gate gets no older result
 * @throws KubernetesError
 */
export async function reportResult(deps: Deps, state: State, progress: Progress): Promise<void> {
  const { namespace, name } = state.kit;
  const update = async (named: string, changeOf: (found: Deployment) => object | undefined) => {
    const place = { namespace, name: named };
    const found = await deps.api.find(DEPLOYMENTS, place);
    const change = found && changeOf(found);
    if (change === undefined) return;
    const patched = await deps.api.patch(DEPLOYMENTS, place, 'merge', change);
    await releaseFieldOwnership(deps.api, place, patched, DEPLOYMENTS);
  };
  const gate = gateOf(state.set);
  if (gate === undefined) return;
  await update(gate, (found) => gateChange(found, state, progress, deps.now()));
  // Helm 4 waits until each object is ready or has failed, and these share the members' settings.
  for (const other of [`${name}-reconciler`, `${name}-archive`])
    await update(other, (found) => deadlineChange(found, typeof progress === 'object'));
}

function stageOf({ status }: Deployment): 'progressing' | 'complete' | 'expired' {
  const { reason } = status?.conditions?.find(({ type }) => type === 'Progressing') ?? {};
  if (reason === 'ProgressDeadlineExceeded') return 'expired';
  return reason === 'NewReplicaSetAvailable' ? 'complete' : 'progressing';
}

function gateChange(gate: Deployment, { set }: State, progress: Progress, now: Date) {
  const isClosed = (gate.spec?.replicas ?? 0) > 0;
  const hasFailed = typeof progress === 'object';
  const hadFailed = rolloutResultOf(gate.metadata)?.failure !== undefined;
  const stored = gate.metadata.annotations?.[ROLLOUT_RESULT] ?? null;
  const revision = set.status?.updateRevision ?? '';
  // A member that goes down later does not undo the success.
  const kept = isClosed || hadFailed ? null : stored;
  const result =
    progress === 'unfinished' ? kept : JSON.stringify({ revision, ...(hasFailed && progress) });

  const stage = stageOf(gate);
  const mustExpire = hasFailed && isClosed && stage !== 'expired';
  const progressDeadlineSeconds = mustExpire ? EXPIRED_SECONDS : GATE_DEADLINE_SECONDS;
  const isSet = gate.spec?.progressDeadlineSeconds === progressDeadlineSeconds;
  if (isSet && result === stored) return undefined;
  // The controller keeps both final stages until the pod template changes.
  const mustRestart = mustExpire
    ? stage === 'complete' && !isSet
    : stage === 'expired' && hadFailed && progress === 'unfinished';
  const template = { metadata: { annotations: { [RESTARTED_AT]: now.toISOString() } } };
  return {
    metadata: { annotations: { [ROLLOUT_RESULT]: result } },
    spec: { progressDeadlineSeconds, ...(mustRestart && { template }) },
  };
}

function deadlineChange(deployment: Deployment, hasFailed: boolean) {
  const current = deployment.spec?.progressDeadlineSeconds;
  const mustExpire = hasFailed && stageOf(deployment) === 'progressing';
  if (current !== (mustExpire ? DEFAULT_SECONDS : EXPIRED_SECONDS)) return undefined;
  return { spec: { progressDeadlineSeconds: mustExpire ? EXPIRED_SECONDS : DEFAULT_SECONDS } };
}
