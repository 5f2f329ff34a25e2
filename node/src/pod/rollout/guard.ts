// Rolls out pod template changes, regardless of which tool made them. A running member is replaced
// only while all others can vote.
import type { Logger, Timer, World } from '../../base/index.ts';
import {
  PODS,
  STATEFUL_SETS,
  gateOf,
  isOutdated,
  isReady,
  isRolledOut,
  isStranded,
  nextChange,
  schedulingFailure,
  setGate,
  withClaims,
  podsOf,
  releaseFieldOwnership,
  setStrategy,
  strategyOf,
  userPartition,
  type KubernetesApi,
  type ObjectName,
  type Pod,
  type StatefulSet,
  type Strategy,
} from '../../kubernetes/index.ts';
import type { StatusReporter } from '../status-reporter.ts';
import type { PeerClient } from '../peer-client.ts';
import type { Member } from '../../server/index.ts';
import { UnavailableMembers, type AvailabilityDeps } from './availability.ts';
import { planRollout, type RolloutPod } from './plan.ts';
import { FollowerFallback } from './follower-fallback.ts';

/** How often the leader checks the StatefulSet during a rollout, or while a member is down. */
const TICK_MS = 500;
/** The interval at other times, and so the longest delay before a rollout starts. */
const LEADER_INTERVAL_MS = 2_000;
const FOLLOWER_INTERVAL_MS = 10_000;
/** An open gate is rechecked, because replacing the Deployment closes it. */
const GATE_INTERVAL_MS = 10_000;
/** How long pod deletion may take beyond the grace period. */
const TERMINATION_SLACK_MS = 15_000;

export interface RolloutDeps extends AvailabilityDeps {
  readonly world: World;
  readonly logger: Logger;
  readonly api: KubernetesApi;
  readonly client: Pick<PeerClient, 'appliedIndex'>;
  readonly reporter: Pick<StatusReporter, 'info'>;
  /** Undefined while this pod waits to start. */
  readonly member: () => GuardedMember | undefined;
  /** Receives the StatefulSet whenever the guard has read it. */
  readonly onStatefulSet?: (set: StatefulSet) => Promise<void>;
}

export type GuardedMember = Pick<
  Member,
  'membership' | 'localId' | 'leader' | 'isLeader' | 'progress' | 'raft' | 'replica'
>;

export class RolloutGuard {
  private readonly deps: RolloutDeps;
  private readonly unavailable: UnavailableMembers;
  private timer: Timer | undefined;
  private stopped = false;
  private checkedMs = -Infinity;
  private readonly fallback: FollowerFallback;
  /** A rollout was under way at the last check. */
  private isRolling = false;
  private openedGate: { readonly name: string; readonly atMs: number } | undefined;
  /** The desired member count. Undefined until the StatefulSet has been read. */
  replicas: number | undefined;
  private problem = '';
  /** Whether a RolloutHeld Event is outstanding. */
  private isHoldReported = false;

  constructor(deps: RolloutDeps) {
    this.deps = deps;
    this.unavailable = new UnavailableMembers(deps);
    this.fallback = new FollowerFallback(deps);
  }

  start(): void {
    const { clock } = this.deps.world;
    this.timer = clock.after(TICK_MS, () => {
      this.tick()
        .then(
          () => (this.problem = ''),
          (error: unknown) => this.report(String(error)),
        )
        .finally(() => {
          if (!this.stopped) this.start();
        });
    });
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
  }

  /**
   * Logs each error once. The API server may be down, or the previous release's Role may lack a
   * permission.
   */
  private report(problem: string): void {
    if (!this.stopped && problem !== this.problem)
      this.deps.logger.warn('failed to check the rollout', { error: problem });
    this.problem = problem;
  }

  private async tick(): Promise<void> {
    const nowMs = this.deps.world.clock.monotonicMs();
    const member = this.deps.member();
    const leader = member?.isLeader === true ? member : undefined;
    await this.unavailable.update(leader, this.replicas ?? 0);
    if (nowMs - this.checkedMs < this.intervalMs(leader !== undefined)) return;
    this.checkedMs = nowMs;
    const set = await this.find();
    if (set === undefined) return;
    await this.deps.onStatefulSet?.(set);
    const replicas = set.spec?.replicas ?? 1;
    if (replicas !== this.replicas) await this.unavailable.update(leader, replicas);
    this.replicas = replicas;
    // The revisions in the status still describe the previous template.
    if (set.status?.observedGeneration !== set.metadata.generation) return;
    const strategy = strategyOf(set);
    if (leader === undefined) {
      if (strategy === 'manual') return;
      for (const name of await this.fallback.check(member)) await this.reportReplaced(name);
      return;
    }
    this.fallback.reset();
    this.isRolling = false;
    if (strategy !== 'manual') await this.lead(set, strategy, leader);
    await releaseFieldOwnership(this.deps.api, this.place, set);
    if (isRolledOut(set) && !this.unavailable.hasAny) await this.openGate(gateOf(set));
  }

  private intervalMs(leads: boolean): number {
    if (!leads) return FOLLOWER_INTERVAL_MS;
    return this.isRolling || this.unavailable.hasAny ? 0 : LEADER_INTERVAL_MS;
  }

  private get place(): ObjectName {
    const { namespace, statefulSet: name } = this.deps.pods;
    return { namespace, name };
  }

  private async find(): Promise<StatefulSet | undefined> {
    const set = await this.deps.api.find(STATEFUL_SETS, this.place);
    return set?.metadata.deletionTimestamp === undefined ? set : undefined;
  }

  private async lead(set: StatefulSet, strategy: Strategy, leader: GuardedMember): Promise<void> {
    const { api, pods, logger } = this.deps;
    if (strategy === 'hold' && isRolledOut(set)) return this.reportHold(false);
    const replicas = set.spec?.replicas ?? 1;
    const newest = set.status?.updateRevision;
    const all = await podsOf(api, this.place, replicas);
    const hasSurplus = leader.membership
      .voters()
      .some((one) => (pods.ordinalOf(one) ?? 0) >= replicas);
    const plan = planRollout({
      pods: all.map((pod, ordinal): RolloutPod => ({
        ordinal,
        downMs: this.unavailable.timeOf(ordinal),
        pod: pod === undefined ? undefined : this.stateOf(pod, newest),
      })),
      strategy,
      hasNewTemplate: set.status?.currentRevision !== newest,
      userPartition: userPartition(set),
      change: nextChange({ set, members: await withClaims(api, this.place, all) }, hasSurplus),
    });
    this.isRolling = true;
    if (plan.strategy === strategy) {
      // The controller has now observed the strategy, so it will recreate these pods from the
      // newest template.
      for (const ordinal of plan.replace) await this.replace(all[ordinal]);
    } else if (await setStrategy(api, this.place, set, plan.strategy)) {
      const unavailable = this.unavailable.names.join(' ');
      logger.info('changed the update strategy', {
        from: strategy,
        to: plan.strategy,
        away: unavailable,
      });
    }
    await this.reportHold(plan.isBlocked);
  }

  private async openGate(name: string | undefined): Promise<void> {
    const { api, pods, world } = this.deps;
    const atMs = world.clock.monotonicMs();
    const { openedGate: last } = this;
    if (name === undefined || (last?.name === name && atMs - last.atMs < GATE_INTERVAL_MS)) return;
    if (await setGate(api, { namespace: pods.namespace, name }, 'open'))
      this.openedGate = { name, atMs };
  }

  private async reportHold(isHeld: boolean): Promise<void> {
    if (isHeld === this.isHoldReported || (!isHeld && this.unavailable.hasAny)) return;
    this.isHoldReported = isHeld;
    const { reporter } = this.deps;
    if (!isHeld)
      return reporter.info(
        'RolloutContinues',
        'all members can vote again; the rollout is resuming',
      );
    await reporter.info(
      'RolloutHeld',
      `the rollout is paused: running members are not replaced while ${this.unavailable.names.join(' and ')} cannot vote or cannot reach every peer`,
    );
  }

  private async replace(pod: Pod | undefined): Promise<void> {
    const { name = '', uid } = pod?.metadata ?? {};
    if (uid === undefined) return;
    const { namespace } = this.place;
    if (await this.deps.api.delete(PODS, { namespace, name }, { uid }))
      await this.reportReplaced(name);
  }

  private reportReplaced(name: string): Promise<void> {
    return this.deps.reporter.info(
      'OutdatedPodReplaced',
      `${name} was down, so it is being recreated from the newest template`,
    );
  }

  private stateOf(pod: Pod, newest: string | undefined): NonNullable<RolloutPod['pod']> {
    const { deletionTimestamp } = pod.metadata;
    const nowMs = this.deps.api.serverMs ?? this.deps.world.clock.wallMs();
    const isDeleted = deletionTimestamp !== undefined;
    const isStuck = isDeleted && nowMs > Date.parse(deletionTimestamp) + TERMINATION_SLACK_MS;
    return {
      isOutdated: isOutdated(pod, newest),
      isTerminating: isDeleted && !isStuck,
      isStuck,
      isReady: isReady(pod),
      isStranded: isStranded(schedulingFailure(pod)),
    };
  }
}
