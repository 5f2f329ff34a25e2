// Runs the membership changes that clients request: checks, audits and proposes each one.
import type { MemberJournal } from '../../policy/index.ts';
import {
  type Clock,
  formatId,
  EtcdError,
  type Logger,
  type MemberId,
  messageOf,
  pause,
} from '../../base/index.ts';
import { type ClusterMember, type Membership } from '../../apply/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { ConfChange } from '../../wire/gen/raft.ts';
import { memberIdOf, type ServerConfig } from '../../config/index.ts';
import { confChangeOf, riskOf, type Connection, type MemberChange } from './member-change.ts';
import type { MemberDeps } from './member-deps.ts';

/**
 * How long members must be connected before another can join. The default is etcd's. Pods use less
 * because scaling waits for it.
 */
const HEALTH_INTERVAL_MS = 5_000;
const POD_HEALTH_INTERVAL_MS = 2_000;
/** A learner can be promoted once it has this fraction of the leader's log. */
const READY_RATIO = 0.9;
const RETRY_MS = 50;

export interface ReconfigurationDeps {
  readonly membership: Membership;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly strict: boolean;
  /** How long a member must be connected to count as healthy. */
  readonly healthIntervalMs: number;
  readonly clusterToken: string;
  /** The monotonic time since which the peer has been reachable, or 0 if it is unreachable. */
  readonly activeSinceMs: (id: MemberId) => number;
  readonly isLeader: () => boolean;
  /** The share of the leader's log that a member has acknowledged. */
  readonly progressOf: (id: MemberId) => number;
  /** Proposes the change and resolves once it is applied. */
  readonly configure: (change: ConfChange) => Promise<void>;
  /** How long a promotion waits for a leader. */
  readonly requestTimeoutMs: number;
  /** Forwards a promotion to the leader. */
  readonly promoteOnLeader: (id: MemberId) => Promise<void>;
}

export function healthIntervalOf({ kubernetes }: Pick<ServerConfig, 'kubernetes'>): number {
  return kubernetes === undefined ? HEALTH_INTERVAL_MS : POD_HEALTH_INTERVAL_MS;
}

interface ReconfiguredMember {
  readonly membership: Membership;
  readonly replica: Replica;
  readonly proposer: Pick<ReconfigurationDeps, 'configure'>;
  readonly requestTimeoutMs: number;
  activeSinceMs(id: MemberId): number;
}

export function reconfigurationOf(
  { config, world, logger, promoteOnLeader }: MemberDeps,
  member: ReconfiguredMember,
): Reconfiguration {
  const { replica } = member;
  return new Reconfiguration({
    membership: member.membership,
    clock: world.clock,
    logger,
    strict: config.strictReconfigCheck,
    healthIntervalMs: healthIntervalOf(config),
    clusterToken: config.initialClusterToken,
    activeSinceMs: (id) => member.activeSinceMs(id),
    isLeader: () => replica.isLeader,
    progressOf: (id) =>
      id === replica.status.id ? 1 : replica.matchOf(id) / replica.log.committed,
    configure: (change) => member.proposer.configure(change),
    requestTimeoutMs: member.requestTimeoutMs,
    promoteOnLeader: async (id) => {
      const leader = member.membership.get(replica.leader);
      if (leader === undefined) throw new EtcdError('NoLeader');
      await promoteOnLeader(leader, id);
    },
  });
}

export class Reconfiguration {
  /** Number of learners promoted while this member was the leader. */
  promotions = 0;
  /** Number of failed promotions, by error message. */
  readonly failedPromotions = new Map<string, number>();
  /** Set if membership changes are audited. */
  journal: MemberJournal | undefined = undefined;
  private readonly deps: ReconfigurationDeps;

  constructor(deps: ReconfigurationDeps) {
    this.deps = deps;
  }

  /** @throws EtcdError */
  async add(peerUrls: readonly string[], isLearner: boolean): Promise<ClusterMember> {
    const { clock, clusterToken, membership } = this.deps;
    const id = memberIdOf(peerUrls, clusterToken, clock.wallMs() / 1000);
    await this.run({ verb: 'add', id, peerUrls, isLearner });
    return membership.get(id) ?? { id, peerUrls, isLearner, name: '', clientUrls: [] };
  }

  // For the `reason` parameters, see MemberJournal.

  /** @throws EtcdError */
  remove(id: MemberId, reason?: string): Promise<void> {
    return this.run({ verb: 'remove', id }, reason);
  }

  /** @throws EtcdError */
  update(id: MemberId, peerUrls: readonly string[], reason?: string): Promise<void> {
    return this.run({ verb: 'update', id, peerUrls }, reason);
  }

  /**
   * Only the leader knows a learner's progress, so followers forward the request and retry while
   * there is no known leader.
   * @throws EtcdError
   */
  async promote(id: MemberId, reason?: string): Promise<void> {
    const { clock, isLeader, promoteOnLeader, requestTimeoutMs } = this.deps;
    const deadlineMs = clock.monotonicMs() + requestTimeoutMs;
    for (;;) {
      try {
        await (isLeader() ? this.promoteHere(id, reason) : promoteOnLeader(id));
        return;
      } catch (error) {
        if (isFinalError(error)) throw error;
        if (clock.monotonicMs() >= deadlineMs)
          throw error instanceof EtcdError ? error : new EtcdError('Timeout');
      }
      await pause(clock, RETRY_MS);
    }
  }

  /** @throws EtcdError NotLeader, LearnerNotReady, MemberNotFound, … */
  async promoteHere(id: MemberId, reason?: string): Promise<void> {
    if (!this.deps.isLeader()) throw new EtcdError('NotLeader');
    try {
      if (this.deps.membership.get(id) === undefined) throw new EtcdError('MemberNotFound');
      if (this.deps.progressOf(id) < READY_RATIO) throw new EtcdError('LearnerNotReady');
      await this.run({ verb: 'promote', id }, reason);
      this.promotions++;
    } catch (error) {
      const reason = messageOf(error);
      this.failedPromotions.set(reason, (this.failedPromotions.get(reason) ?? 0) + 1);
      throw error;
    }
  }

  private async run(change: MemberChange, reason?: string): Promise<void> {
    const { strict, membership, logger, configure } = this.deps;
    const fields = {
      'local-member-id': formatId(membership.localId),
      'raft-conf-change-node-id': formatId(change.id),
    };
    const risk = strict ? riskOf(change, membership, (id) => this.connectionTo(id)) : undefined;
    if (risk !== undefined) {
      const lacking = risk === 'Unhealthy' ? 'connected' : 'started';
      logger.warn(
        `rejecting member ${change.verb} request; too few ${lacking} members would remain for a quorum`,
        fields,
      );
      throw new EtcdError(risk);
    }
    const entry = confChangeOf(change);
    await (this.journal?.(entry, reason, () => configure(entry)) ?? configure(entry));
    logger.info('the membership change was applied', fields);
  }

  private connectionTo(id: MemberId): Connection {
    const { membership, activeSinceMs, clock, healthIntervalMs } = this.deps;
    if (id === membership.localId) return 'stable';
    const sinceMs = activeSinceMs(id);
    if (sinceMs === 0) return 'down';
    return sinceMs <= clock.monotonicMs() - healthIntervalMs ? 'stable' : 'recent';
  }
}

/** Whether the error is the leader's decision. A missing or unreachable leader is worth a retry. */
function isFinalError(error: unknown): boolean {
  return error instanceof EtcdError && error.code !== 'NoLeader' && error.code !== 'NotLeader';
}
