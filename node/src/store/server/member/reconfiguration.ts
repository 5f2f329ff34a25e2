// Runs the membership changes that clients request: checks, audits and proposes them, one
// at a time, so that each is checked against the result of the one before.
import type { MemberJournal } from '../../accounting/index.ts';
import {
  type Clock,
  formatId,
  EtcdError,
  type Logger,
  type MemberId,
  messageOf,
  pause,
} from '../../../foundation/base/index.ts';
import { type ClusterMember, type Membership } from '../../apply/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { ConfChange } from '../../../foundation/wire/gen/raft.ts';
import { memberIdOf, type ServerConfig } from '../../server-flags/index.ts';
import type { MemberProgress } from '../../../foundation/wire/member-states.ts';
import type { Progress } from '../progress/progress.ts';
import {
  changeIn,
  confChangeOf,
  riskOf,
  type Connection,
  type MemberChange,
} from './member-change.ts';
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
const ACKNOWLEDGEMENT_POLL_MS = 10;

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
  readonly progressOf: (id: MemberId) => MemberProgress;
  readonly isLeader: () => boolean;
  /** The share of the leader's log that a member has acknowledged. */
  readonly logShareOf: (id: MemberId) => number;
  /** How long a promotion waits for a running learner to acknowledge the log. */
  readonly electionTimeoutMs: number;
  /** Proposes the change and resolves once it is applied. */
  readonly configure: (change: ConfChange) => Promise<void>;
  /** How long a change waits for those before it, and a promotion for a leader. */
  readonly requestTimeoutMs: number;
  /** Forwards a promotion to the leader. */
  readonly promoteOnLeader: (id: MemberId) => Promise<void>;
  /** Set if membership changes are audited. */
  readonly journal?: MemberJournal | undefined;
}

export function healthIntervalOf({ kubernetes }: Pick<ServerConfig, 'kubernetes'>): number {
  return kubernetes === undefined ? HEALTH_INTERVAL_MS : POD_HEALTH_INTERVAL_MS;
}

interface ReconfiguredMember {
  readonly membership: Membership;
  readonly replica: Replica;
  readonly progress: Progress;
  readonly proposer: Pick<ReconfigurationDeps, 'configure'>;
  readonly requestTimeoutMs: number;
  activeSinceMs(id: MemberId): number;
}

export function reconfigurationOf(
  { config, world, logger, promoteOnLeader, observers }: MemberDeps,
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
    progressOf: (id) => member.progress.of(id),
    electionTimeoutMs: config.electionTimeoutMs,
    logShareOf: (id) =>
      id === replica.status.id ? 1 : replica.matchOf(id) / replica.log.committed,
    configure: (change) => member.proposer.configure(change),
    requestTimeoutMs: member.requestTimeoutMs,
    get journal() {
      return observers.memberJournal;
    },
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
  private readonly deps: ReconfigurationDeps;
  /** Settles when the last requested change has succeeded or failed. */
  private queue: Promise<unknown> = Promise.resolve();
  private changedMs = -Infinity;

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
      await this.untilInSync(id);
      await this.run({ verb: 'promote', id }, reason);
      this.promotions++;
    } catch (error) {
      const reason = messageOf(error);
      this.failedPromotions.set(reason, (this.failedPromotions.get(reason) ?? 0) + 1);
      throw error;
    }
  }

  /** Call when a membership change has been applied. */
  onMembersChanged(): void {
    this.changedMs = this.deps.clock.monotonicMs();
  }

  /**
   * The leader's check just before it appends a change. Concurrent requests to different members
   * can each pass that member's check, so the leader, which orders them, checks again.
   */
  vet(entry: ConfChange, isForwarded: boolean): EtcdError | undefined {
    const { clock, requestTimeoutMs } = this.deps;
    // A forwarded change is checked again only if the members changed recently. Otherwise its
    // sender has checked it against the same members, with its own --strict-reconfig-check.
    const mayBeOutdated = clock.monotonicMs() - this.changedMs < requestTimeoutMs;
    return isForwarded && !mayBeOutdated ? undefined : this.check(changeIn(entry), 0);
  }

  /**
   * Waits briefly, because a learner can log that it is ready before its acknowledgement arrives.
   */
  private async untilInSync(id: MemberId): Promise<void> {
    const { clock, logShareOf, progressOf, electionTimeoutMs } = this.deps;
    const deadlineMs = clock.monotonicMs() + electionTimeoutMs;
    while (logShareOf(id) < READY_RATIO || progressOf(id) !== 'advancing') {
      if (!this.deps.isLeader()) throw new EtcdError('NotLeader');
      const hasNotStarted = progressOf(id) === 'unreachable' && logShareOf(id) === 0;
      if (hasNotStarted || clock.monotonicMs() >= deadlineMs)
        throw new EtcdError('LearnerNotReady');
      await pause(clock, ACKNOWLEDGEMENT_POLL_MS);
    }
  }

  private run(change: MemberChange, reason?: string): Promise<void> {
    const { clock, logger, configure, healthIntervalMs, requestTimeoutMs } = this.deps;
    const deadlineMs = clock.monotonicMs() + requestTimeoutMs;
    const done = this.queue.then(async () => {
      // The client has timed out, so the change must not be applied later.
      if (clock.monotonicMs() >= deadlineMs) throw new EtcdError('Timeout');
      const rejection = this.check(change, healthIntervalMs);
      if (rejection !== undefined) throw rejection;
      const entry = confChangeOf(change);
      await (this.deps.journal?.(entry, reason, () => configure(entry)) ?? configure(entry));
      logger.info('the membership change was applied', this.fieldsOf(change));
    });
    this.queue = done.catch(() => {});
    return done;
  }

  /** @param stableMs how long a member must have been connected to count */
  private check(change: MemberChange, stableMs: number): EtcdError | undefined {
    const { strict, membership, logger } = this.deps;
    if (!strict) return undefined;
    const risk = riskOf(change, membership, (id) => this.connectionTo(id, stableMs));
    if (risk === undefined) return undefined;
    const lacking = risk === 'Unhealthy' ? 'connected and advancing' : 'started';
    logger.warn(
      `rejecting member ${change.verb} request; too few ${lacking} members would remain for a quorum`,
      this.fieldsOf(change),
    );
    return new EtcdError(risk);
  }

  private connectionTo(id: MemberId, stableMs: number): Connection {
    const { membership, progressOf, activeSinceMs, clock } = this.deps;
    if (progressOf(id) !== 'advancing') return 'down';
    const isStable =
      id === membership.localId || activeSinceMs(id) <= clock.monotonicMs() - stableMs;
    return isStable ? 'stable' : 'recent';
  }

  private fieldsOf({ id }: MemberChange): Record<string, string> {
    return {
      'local-member-id': formatId(this.deps.membership.localId),
      'raft-conf-change-node-id': formatId(id),
    };
  }
}

/**
 * Whether the leader has rejected the change. If it is only unknown or unreachable, a retry can
 * succeed.
 */
function isFinalError(error: unknown): boolean {
  return error instanceof EtcdError && error.code !== 'NoLeader' && error.code !== 'NotLeader';
}
