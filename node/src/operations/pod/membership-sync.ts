// Every ten seconds, the leader reconciles the membership with the StatefulSet. It removes
// unreachable members after a scale-down, promotes learners that have caught up, removes dead
// learners, and updates the cluster state ConfigMap.
import { NO_MEMBER, formatId, type MemberId, type Timer } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../../store/apply/index.ts';
import { SPARE_ORDINAL, type KubernetesApi } from '../kubernetes/index.ts';
import type { Member } from '../../store/server/index.ts';
import type { PeerClient } from './peer-client.ts';
import type { Pods } from './pods.ts';
import { ClusterStateSync, type ClusterStateSyncDeps } from './cluster-state-sync.ts';
import { isScaledBelow, wantedMembers, type Scale } from './stateful-set.ts';

const INTERVAL_MS = 10_000;
/**
 * The temporary member must cancel a restore that overlooked it before that restore serves clients.
 */
const SPARE_INTERVAL_MS = 500;
/** A learner within this many entries is promoted, because the rest is already in flight. */
const MAX_LAG_ENTRIES = 1_000;
/**
 * How long a learner may be unreachable. A pod that is starting still responds on its probe port.
 */
const LEARNER_TIMEOUT_MS = 60_000;

export interface MembershipSyncDeps extends ClusterStateSyncDeps {
  readonly member: SyncedMember;
  readonly api: KubernetesApi;
  readonly pods: Pods;
  readonly client: Pick<PeerClient, 'survey' | 'membership' | 'stateOf'>;
}

type SyncedMember = Pick<
  Member,
  | 'membership'
  | 'world'
  | 'installation'
  | 'localId'
  | 'leader'
  | 'isLeader'
  | 'confirmLeadership'
  | 'activeSinceMs'
  | 'raft'
  | 'removeMember'
  | 'promoteMember'
>;

export class MembershipSync {
  private readonly deps: MembershipSyncDeps;
  private readonly record: ClusterStateSync;
  /** When each unreachable learner was first noticed. */
  private readonly unreachableLearners = new Map<MemberId, number>();
  private timer: Timer | undefined;
  private stopped = false;

  constructor(deps: MembershipSyncDeps) {
    this.deps = deps;
    const onRestart = (reason: string): void => {
      if (!this.stopped) deps.onRestart(reason);
    };
    this.record = new ClusterStateSync({ ...deps, onRestart });
  }

  start(): void {
    const { member, logger, pods } = this.deps;
    const intervalMs = pods.ordinal === SPARE_ORDINAL ? SPARE_INTERVAL_MS : INTERVAL_MS;
    this.timer = member.world.clock.after(intervalMs, () => {
      this.reconcile()
        .catch((error: unknown) => {
          if (!this.stopped)
            logger.warn('failed to reconcile membership', { error: String(error) });
        })
        .finally(() => {
          if (!this.stopped) this.start();
        });
    });
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
  }

  private async reconcile(): Promise<void> {
    const { member, api, pods } = this.deps;
    await this.record.dropAbandonedRestore();
    if (member.leader === NO_MEMBER) await this.record.checkForRequest();
    if (!member.isLeader || !(await member.confirmLeadership())) return;
    await this.record.sync();
    const wanted = await wantedMembers(api, pods);
    for (const other of member.membership.list()) {
      if (other.id === member.localId || this.stopped) continue;
      if (await this.removeIfGone(other, wanted)) continue;
      if (other.isLearner) await this.promoteIfClose(other);
    }
  }

  /**
   * Returns whether the member was removed. A removal that would break quorum throws and is retried
   * later.
   */
  private async removeIfGone(other: ClusterMember, wanted: Scale): Promise<boolean> {
    const { member, pods, client, logger } = this.deps;
    const ordinal = pods.ordinalOf(other);
    if (ordinal === undefined) return false;
    const isJoiningSpare = ordinal === SPARE_ORDINAL && other.isLearner;
    if (isJoiningSpare || !isScaledBelow(wanted, ordinal))
      return this.removeDeadLearner(other, ordinal);
    if (member.activeSinceMs(other.id) !== 0) return false;
    // Raft's connections can be slow to find a pod's new address, so check with a fresh request.
    const responses = await client.membership(ordinal).then(
      () => true,
      () => false,
    );
    if (responses) return false;
    logger.info('removing an unreachable member after a scale-down', {
      name: pods.nameOf(ordinal),
      'member-id': formatId(other.id),
      replicas: wanted.replicas,
    });
    const reason = `the StatefulSet has ${wanted.replicas} replicas and the member is unreachable`;
    await member.removeMember(other.id, reason);
    return true;
  }

  /**
   * Only one learner is allowed at a time, so a dead one blocks all joins. If it returns, it
   * rejoins.
   */
  private async removeDeadLearner(other: ClusterMember, ordinal: number): Promise<boolean> {
    const { member, pods, client, logger } = this.deps;
    const isUnreachable =
      other.isLearner &&
      member.activeSinceMs(other.id) === 0 &&
      (await client.stateOf(ordinal)).kind === 'unreachable';
    if (!isUnreachable) {
      this.unreachableLearners.delete(other.id);
      return false;
    }
    const nowMs = member.world.clock.monotonicMs();
    const sinceMs = this.unreachableLearners.get(other.id) ?? nowMs;
    this.unreachableLearners.set(other.id, sinceMs);
    if (nowMs - sinceMs < LEARNER_TIMEOUT_MS) return false;
    logger.info('removing an unreachable learner so that other members can join', {
      name: pods.nameOf(ordinal),
      'member-id': formatId(other.id),
    });
    await member.removeMember(other.id, 'the learner is unreachable');
    this.unreachableLearners.delete(other.id);
    return true;
  }

  /** A fallback for learners that failed to promote themselves. */
  private async promoteIfClose(other: ClusterMember): Promise<void> {
    const { member, pods, client } = this.deps;
    const ordinal = pods.ordinalOf(other);
    if (ordinal === undefined) return;
    const response = await client.membership(ordinal).catch(() => undefined);
    if (
      response === undefined ||
      response.appliedIndex + MAX_LAG_ENTRIES < member.raft().commitIndex
    )
      return;
    const reason = 'it has caught up';
    // Not in sync yet, or already promoted.
    await member.promoteMember(other.id, reason).catch(() => {});
  }
}
