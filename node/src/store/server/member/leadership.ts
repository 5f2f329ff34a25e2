// Tracks the current leader, and transfers leadership on request.
import {
  EtcdError,
  NO_MEMBER,
  formatId,
  pause,
  type MemberId,
} from '../../../foundation/base/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { Progress } from '../progress/progress.ts';
import type { MemberDeps } from './member-deps.ts';

const HANDOVER_TIMEOUT_MS = 1_000;

interface LeadingMember extends Pick<MemberDeps, 'config' | 'world' | 'logger'> {
  readonly replica: Replica;
  readonly requestTimeoutMs: number;
  readonly preferredLeader: { isSuccessor(id: MemberId): boolean };
  readonly progress: Pick<Progress, 'of' | 'isDamaged'>;
  activeSinceMs(id: MemberId): number;
}

export class Leadership {
  /** The number of terms in which this member has seen a leader. */
  changes = 0;
  private readonly member: LeadingMember;
  private readonly wake: () => void;
  private leader = NO_MEMBER;
  /** The last term with a known leader. */
  private term = 0;
  private readonly onElected = new Set<() => void>();

  constructor(member: LeadingMember, wake: () => void) {
    this.member = member;
    this.wake = wake;
  }

  /** Returns whether the leader has changed, or has been lost, since the last call. */
  update(): boolean {
    const { leader, status } = this.member.replica;
    const isNewTerm = leader !== NO_MEMBER && status.term !== this.term;
    if (leader === this.leader && !isNewTerm) return false;
    // The wording is etcd's, because operators' log alerts and runbooks search for it.
    const event = leader
      ? `elected leader ${formatId(leader)}`
      : `lost leader ${formatId(this.leader)}`;
    this.member.logger.info(`raft.node: ${formatId(status.id)} ${event} at term ${status.term}`);
    this.leader = leader;
    if (isNewTerm) {
      this.term = status.term;
      this.changes++;
      for (const listener of this.onElected) listener();
    }
    return true;
  }

  /** @throws EtcdError BadLeaderTransferee, Timeout */
  async move(target: MemberId, timeoutMs = this.member.requestTimeoutMs): Promise<void> {
    const { replica, logger } = this.member;
    if (!replica.status.voters.has(target)) throw new EtcdError('BadLeaderTransferee');
    const fields = {
      'local-member-id': formatId(replica.status.id),
      'transferee-member-id': formatId(target),
    };
    logger.info('transferring leadership', fields);
    replica.transferTo(target);
    this.wake();
    if (replica.leader !== target) await this.elected(target, timeoutMs);
    logger.info('transferred leadership', fields);
  }

  /**
   * The other reachable voters, the best target of a transfer first. A damaged member follows every
   * healthy one, but precedes those that are too far behind to take over. Of equals, the one that has
   * been connected longest is first.
   */
  successors(): MemberId[] {
    const { replica, preferredLeader, progress } = this.member;
    const rankOf = (id: MemberId): number => {
      if (progress.of(id) !== 'advancing' || replica.progressOf(id)?.isReceivingSnapshot) return 3;
      if (progress.isDamaged(id)) return 2;
      return preferredLeader.isSuccessor(id) ? 0 : 1;
    };
    return this.reachableVoters.sort(
      (a, b) =>
        rankOf(a) - rankOf(b) ||
        replica.matchOf(b) - replica.matchOf(a) ||
        this.member.activeSinceMs(a) - this.member.activeSinceMs(b),
    );
  }

  /** Transfers leadership to the best successor. Gives up after a second. */
  async transferAway(): Promise<void> {
    const { logger, world, config } = this.member;
    const [target] = this.successors();
    if (target === undefined)
      return logger.info('skipped leadership transfer; no other voting member is reachable');
    await this.move(target, HANDOVER_TIMEOUT_MS).catch((error: unknown) => {
      logger.warn('failed to transfer leadership', { error: String(error) });
    });
    // Peers without fenced proposals rely on this member to forward what they have sent to it.
    await pause(world.clock, 2 * config.heartbeatIntervalMs);
  }

  private get reachableVoters(): MemberId[] {
    const { id: localId, voters } = this.member.replica.status;
    return [...voters].filter((id) => id !== localId && this.member.activeSinceMs(id) !== 0);
  }

  private elected(target: MemberId, timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const listener = (): void => {
        if (this.leader !== target) return;
        this.onElected.delete(listener);
        timer.cancel();
        resolve();
      };
      const timer = this.member.world.clock.after(timeoutMs, () => {
        this.onElected.delete(listener);
        reject(new EtcdError('Timeout'));
      });
      this.onElected.add(listener);
    });
  }
}
