// Polls the StatefulSet for the settings that a member applies without a restart.
import { pause, type Logger, type World } from '../../foundation/base/index.ts';
import { PROMOTE, STATEFUL_SETS, type KubernetesApi } from '../kubernetes/index.ts';
import type { Member } from '../../store/server/index.ts';
import { LeaderZone } from './leader-zone.ts';
import type { Pods } from './pods.ts';

const TICK_MS = 1_000;
const LEADER_INTERVAL_MS = 2_000;
const FOLLOWER_INTERVAL_MS = 10_000;

export interface FollowerDeps {
  readonly world: World;
  readonly logger: Logger;
  readonly api: Pick<KubernetesApi, 'find' | 'list'>;
  readonly pods: Pods;
  /** Undefined while this pod waits to start. */
  readonly member: () => Pick<Member, 'isLeader' | 'preferredLeader'> | undefined;
  /** Called after each read. */
  readonly onRead?: () => void;
}

export class StatefulSetFollower {
  /** The desired member count. Undefined until the StatefulSet has been read. */
  replicas: number | undefined;
  readyReplicas: number | undefined;
  isPromoteSet = false;
  private readonly deps: FollowerDeps;
  private readonly leaderZone: LeaderZone;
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
    this.readyReplicas = set.status?.readyReplicas ?? 0;
    this.isPromoteSet = set.metadata.annotations?.[PROMOTE] !== undefined;
    this.deps.onRead?.();
    if (member) member.preferredLeader.isInLeaderZone = await this.leaderZone.isListedIn(set);
  }
}
