// Lets a follower advance a rollout when there is no leader or the leader runs an older release.
import type { World } from '../../base/index.ts';
import {
  isOwnStep,
  isRolledOut,
  rollForward,
  setStrategy,
  strategyOf,
  userPartition,
  type KubernetesApi,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import type { Member } from '../../server/index.ts';
import type { PeerClient } from '../peer-client.ts';
import type { Pods } from '../pods.ts';

/** How long to wait for the leader to act, or for one to be elected. */
const WAIT_MS = 15_000;

export interface FollowerFallbackDeps {
  readonly world: Pick<World, 'clock'>;
  readonly api: KubernetesApi;
  readonly pods: Pods;
  readonly client: Pick<PeerClient, 'reportsSpace'>;
}

type Follower = Pick<Member, 'membership' | 'leader'>;

export class FollowerFallback {
  private readonly deps: FollowerFallbackDeps;
  /** The state in which the rollout is stalled, and since when. */
  private stalled: { readonly state: string; readonly sinceMs: number } | undefined;

  constructor(deps: FollowerFallbackDeps) {
    this.deps = deps;
  }

  reset(): void {
    this.stalled = undefined;
  }

  /**
   * `member` is undefined while this pod waits to start.
   * @returns the pods that were deleted
   */
  async check(set: StatefulSet, member: Follower | undefined): Promise<string[]> {
    const { api, pods } = this.deps;
    const name = { namespace: pods.namespace, name: pods.statefulSet };
    if (member === undefined || member.leader === 0n)
      return this.hasLasted('no leader') ? rollForward(api, name) : [];
    if (set.status?.readyReplicas !== set.spec?.replicas || isRolledOut(set)) {
      this.reset();
    } else if (this.hasLasted(`generation ${set.metadata.generation}`)) {
      // A 0.2 leader mistakes a rollout step for the user's partition and stops there, but it
      // resumes from a hold.
      if (isOwnStep(set)) await setStrategy(api, name, set, 'hold');
      else if (typeof strategyOf(set) !== 'number' && (await this.ignoresRollouts(member)))
        await setStrategy(api, name, set, userPartition(set));
    }
    return [];
  }

  private hasLasted(state: string): boolean {
    const nowMs = this.deps.world.clock.monotonicMs();
    if (this.stalled?.state !== state) this.stalled = { state, sinceMs: nowMs };
    return nowMs - this.stalled.sinceMs >= WAIT_MS;
  }

  /** A 0.1 leader never lifts a hold. It is detected by its missing /binnacle/space route. */
  private async ignoresRollouts({ membership, leader }: Follower): Promise<boolean> {
    const found = membership.get(leader);
    const ordinal = found && this.deps.pods.ordinalOf(found);
    if (ordinal === undefined) return false;
    return !(await this.deps.client.reportsSpace(ordinal).catch(() => true));
  }
}
