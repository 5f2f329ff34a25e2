// The task for the membership. Members join and leave on their own, so it mostly reports.
import { messageOf } from '../../../foundation/base/index.ts';
import type { KitFile } from '../../cluster-config/index.ts';
import {
  MAX_MEMBERS,
  PERSISTENT_VOLUME_CLAIMS,
  createProgressSecret,
} from '../../kubernetes/index.ts';
import { claimName } from '../../kubernetes/object-names.ts';
import {
  WaitTimer,
  deferred,
  failed,
  progressing,
  upToDate,
  waitingText,
  type Outcome,
  type Task,
  type TaskDeps,
  type TaskOptions,
} from '../task.ts';
import { obstaclesAmong, surplusMembers, viewsOf, type Obstacle } from '../observation/health.ts';
import { observeCluster, type ClusterState } from '../observation/observe.ts';
import { admitPinnedMembers } from './pinned-members.ts';

/**
 * A deployment writes the configuration and the StatefulSet one at a time, within about this long.
 */
const DEPLOYMENT_MS = 120_000;
const SECRET_CHECK_MS = 120_000;

export function membersTask(deps: TaskDeps, { gateTimeoutMs }: TaskOptions): Task {
  const timer = new WaitTimer(deps.now);
  const replicasTimer = new WaitTimer(deps.now);
  const createSecret = progressSecretCreator(deps);
  return {
    async step({ kit, isNew }) {
      if (isNew) timer.reset();
      const state = await observeCluster(deps.api, kit, deps.queryPod);
      if (state === undefined) return deferred(`waiting until StatefulSet ${kit.name} exists`);
      await createSecret(kit, isNew);
      const pods = state.members.map(({ pod }) => pod);
      await admitPinnedMembers(deps, kit, state.set, pods);
      const unchangedMs = replicasTimer.elapsedMs(`${pods.length} of ${replicasOf(kit)}`);
      const outcome =
        pods.length === replicasOf(kit)
          ? assess(state, await quorumRemedy(deps, state))
          : replicasDiffer(state, unchangedMs);
      const isCopying = obstaclesAmong(state.members, state).some((one) => one.isCopying);
      if (outcome.reason !== 'Progressing' || isCopying) timer.reset();
      return timer.elapsedMs(outcome.reason) > gateTimeoutMs ? failed(outcome.message) : outcome;
    },
  };
}

/**
 * The Secret is not read first, because each of its frequent changes would then wake this task. A
 * cluster also works without it, so a failure is only logged.
 */
function progressSecretCreator({ api, now, print }: TaskDeps) {
  let dueMs = 0;
  return async (kit: KitFile, isNew: boolean): Promise<void> => {
    if (!isNew && now().getTime() < dueMs) return;
    dueMs = now().getTime() + SECRET_CHECK_MS;
    await createProgressSecret(api, kit).catch((error: unknown) => print(messageOf(error)));
  };
}

/**
 * Members need a quorum to leave. A member that was scaled away without a quorum therefore still
 * counts as a voter.
 */
async function quorumRemedy({ api }: TaskDeps, { kit, members }: ClusterState): Promise<string> {
  if (viewsOf(members).length > 0 || members.some(({ report }) => typeof report === 'string'))
    return '';
  const hasClaim = (ordinal: number) =>
    api.find(PERSISTENT_VOLUME_CLAIMS, { namespace: kit.namespace, name: claimName(kit, ordinal) });
  let before = members.length;
  while (before < MAX_MEMBERS && (await hasClaim(before))) before++;
  if (before === members.length) return '';
  return `. There is no quorum. If members was lowered while the cluster was stopped, set it back to ${before}, and lower it once the cluster is healthy`;
}

const replicasOf = (kit: KitFile): number => (kit.stopped ? 0 : kit.members);

const textOf = (obstacles: readonly Obstacle[]): string =>
  obstacles.map(({ text }) => text).join('; ');

function replicasDiffer({ kit, members }: ClusterState, forMs: number): Outcome {
  const difference = `the StatefulSet has ${members.length} replicas instead of ${replicasOf(kit)}`;
  if (forMs < DEPLOYMENT_MS) return progressing(difference);
  return progressing(
    `${difference}; if no deployment is in progress, apply the configuration again`,
  );
}

function assess(state: ClusterState, remedy: string): Outcome {
  const { kit, set, members } = state;
  const wanted = replicasOf(kit);
  if (wanted > 0 && state.awaitsRestore) return deferred('waiting until a backup is restored');
  const obstacles = obstaclesAmong(members, state);
  const unhealthy = obstacles.filter(({ isServing }) => !isServing);
  const working = `${wanted - unhealthy.length} of ${wanted} healthy`;
  if (unhealthy.length > 0) return progressing(`${working}: ${textOf(unhealthy)}${remedy}`);
  if (obstacles.length > 0) return progressing(`${working}, but ${textOf(obstacles)}`);
  if (surplusMembers(members) > 0 || (set.status?.replicas ?? 0) > wanted)
    return progressing(waitingText('the surplus members have stopped', []));
  return upToDate(wanted === 0 ? 'stopped' : `${working}${state.isStandby ? ', standby' : ''}`);
}
