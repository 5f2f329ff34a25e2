// Lets a follower advance a rollout when there is no leader.
import type { World } from '../../base/index.ts';
import { rollForward, type KubernetesApi } from '../../kubernetes/index.ts';
import type { Member } from '../../server/index.ts';
import type { Pods } from '../pods.ts';

/** How long to wait for a leader to be elected. */
const WAIT_MS = 15_000;

export interface FollowerFallbackDeps {
  readonly world: Pick<World, 'clock'>;
  readonly api: KubernetesApi;
  readonly pods: Pods;
}

export class FollowerFallback {
  private readonly deps: FollowerFallbackDeps;
  private leaderlessSinceMs: number | undefined;

  constructor(deps: FollowerFallbackDeps) {
    this.deps = deps;
  }

  reset(): void {
    this.leaderlessSinceMs = undefined;
  }

  /**
   * `member` is undefined while this pod waits to start.
   * @returns the pods that were deleted
   */
  async check(member: Pick<Member, 'leader'> | undefined): Promise<string[]> {
    const { api, pods, world } = this.deps;
    if (member !== undefined && member.leader !== 0n) {
      this.reset();
      return [];
    }
    const nowMs = world.clock.monotonicMs();
    this.leaderlessSinceMs ??= nowMs;
    if (nowMs - this.leaderlessSinceMs < WAIT_MS) return [];
    return rollForward(api, { namespace: pods.namespace, name: pods.statefulSet });
  }
}
