// Polls the StatefulSet for the settings that a member applies without a restart.
import { pause, type Logger, type World } from '../base/index.ts';
import {
  PROMOTE,
  STATEFUL_SETS,
  gateOf,
  isRolledByMembers,
  type KubernetesApi,
} from '../kubernetes/index.ts';
import type { RolloutTask } from '../reconcile/rollout/index.ts';
import type { Member } from '../server/index.ts';
import { LeaderZone } from './leader-zone.ts';
import type { Pods } from './pods.ts';
import type { StatusReporter } from './status-reporter.ts';

const TICK_MS = 1_000;
const LEADER_INTERVAL_MS = 2_000;
const FOLLOWER_INTERVAL_MS = 10_000;

export interface FollowerDeps {
  readonly world: World;
  readonly logger: Logger;
  readonly api: KubernetesApi;
  readonly pods: Pods;
  readonly reporter: Pick<StatusReporter, 'info'>;
  /** Undefined while this pod waits to start. */
  readonly member: () => Pick<Member, 'leader' | 'isLeader' | 'preferredLeader'> | undefined;
  /** Called after each read. */
  readonly onRead?: () => void;
}

export class StatefulSetFollower {
  /** The desired member count. Undefined until the StatefulSet has been read. */
  replicas: number | undefined;
  isPromoteSet = false;
  private readonly deps: FollowerDeps;
  private readonly leaderZone: LeaderZone;
  private rollback: RolloutTask | undefined;
  private checkedMs = -Infinity;

  constructor(deps: FollowerDeps) {
    this.deps = deps;
    this.leaderZone = new LeaderZone(deps);
  }

  /** Never rejects. Logs each error once, because the API server may be down for long. */
  async run(stopped: AbortSignal): Promise<void> {
    const { world, logger } = this.deps;
    let logged = '';
    while (!stopped.aborted) {
      const problem = await this.check().then(() => '', String);
      if (problem !== '' && problem !== logged && !stopped.aborted)
        logger.warn('failed to check the StatefulSet', { error: problem });
      logged = problem;
      await pause(world.clock, TICK_MS);
    }
  }

  private async check(): Promise<void> {
    const { api, pods, world } = this.deps;
    const member = this.deps.member();
    const nowMs = world.clock.monotonicMs();
    const intervalMs = member?.isLeader ? LEADER_INTERVAL_MS : FOLLOWER_INTERVAL_MS;
    if (nowMs - this.checkedMs < intervalMs) return;
    this.checkedMs = nowMs;
    const place = { namespace: pods.namespace, name: pods.statefulSet };
    const set = await api.find(STATEFUL_SETS, place);
    if (set === undefined || set.metadata.deletionTimestamp !== undefined) return;
    this.replicas = set.spec?.replicas ?? 1;
    this.isPromoteSet = set.metadata.annotations?.[PROMOTE] !== undefined;
    this.deps.onRead?.();
    if (member) member.preferredLeader.isInLeaderZone = await this.leaderZone.isListedIn(set);
    const hasOtherLeader = member !== undefined && !member.isLeader && member.leader !== 0n;
    if (!isRolledByMembers(set) || hasOtherLeader || gateOf(set) === undefined) return;
    const { reason } = await (this.rollback ??= await this.loadRollback()).step({ kit: place });
    if (reason === 'Progressing') this.checkedMs = -Infinity;
  }

  /**
   * A rollback to 0.9.0 installs a reconciler that replaces no running pod, and a Role that lets
   * members do so. The leader, or any member while there is none, then runs the reconciler's task.
   */
  private async loadRollback(): Promise<RolloutTask> {
    const { api, world, reporter } = this.deps;
    const { RolloutTask, queryPodOverHttp } = await import('../reconcile/rollout/index.ts');
    return new RolloutTask({
      api,
      queryPod: queryPodOverHttp,
      now: () => new Date(api.serverMs ?? world.clock.wallMs()),
      emitEvent: ({ reason, message }) => reporter.info(reason, message),
    });
  }
}
