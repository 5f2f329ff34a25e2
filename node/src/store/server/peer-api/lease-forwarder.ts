// Only the leader tracks lease expiry, so followers forward renewals and TTL queries to it.
import {
  EtcdError,
  FairQueue,
  NO_MEMBER,
  type LeaseId,
  pause,
  type QueuedCaller,
} from '../../../foundation/base/index.ts';
import { NotPrimaryError, type LeaseTimes } from '../../lease/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { Member } from '../member/member.ts';
import type { PeerCalls } from './peer-calls.ts';
import { Renewals } from './renewals.ts';

type LeaseCalls = Pick<PeerCalls, 'renewLease' | 'renewLeases' | 'leaseTimeToLive'>;

interface ForwardingMember extends Pick<
  Member,
  'requestTimeoutMs' | 'isLeader' | 'leader' | 'onFirstCommit' | 'linearizableRead' | 'caughtUp'
> {
  readonly world: Pick<Member['world'], 'clock'>;
  readonly membership: Pick<Member['membership'], 'get'>;
  readonly timekeeper: Pick<Member['timekeeper'], 'renew' | 'renewNow' | 'timeLeft'>;
  readonly leases: { mustFind(id: LeaseId): { sortedKeys(): string[] } };
}

const RETRY_MS = 50;
/** Half of the connections to the leader. Renewals and the member's own requests need the rest. */
const MAX_FORWARDED_QUERIES = 32;

export class LeaseForwarder {
  private readonly member: ForwardingMember;
  private readonly calls: LeaseCalls;
  private readonly renewals: Renewals;
  private readonly queries = new FairQueue(MAX_FORWARDED_QUERIES);
  /** Rejects the requests that wait for the leader. Undefined until a term has had one. */
  private forwarded: Set<(error: Error) => void> | undefined;

  constructor(member: ForwardingMember, calls: LeaseCalls) {
    this.member = member;
    this.calls = calls;
    this.renewals = new Renewals(calls, member.world.clock);
  }

  /**
   * Returns the TTL in seconds after the renewal.
   * @throws EtcdError LeaseNotFound, Timeout
   */
  renew(id: LeaseId): number | Promise<number> {
    return this.member.timekeeper.renewNow(id) ?? this.renewOnLeader(id);
  }

  private renewOnLeader(id: LeaseId): Promise<number> {
    return this.onLeader(
      () => this.member.timekeeper.renew(id),
      (leader) => this.renewals.renew(leader, id),
    );
  }

  /** @throws EtcdError LeaseNotFound, Timeout */
  timeToLive(id: LeaseId, keys: boolean, caller: QueuedCaller): Promise<LeaseTimes> {
    const { clock } = this.member.world;
    const deadlineMs = clock.monotonicMs() + this.member.requestTimeoutMs;
    const forward = async (leader: ClusterMember): Promise<LeaseTimes> => {
      if (clock.monotonicMs() >= deadlineMs) throw new EtcdError('Timeout');
      if (leader.id !== this.member.leader) throw new EtcdError('LeaderChanged');
      const { ttl, grantedTtl } = await this.withinTerm(this.calls.leaseTimeToLive(leader, id));
      return { ttl, grantedTtl, keys: keys ? await this.keysOf(id) : [] };
    };
    return this.onLeader(
      () => this.member.timekeeper.timeLeft(id, keys),
      (leader) => this.queries.run(caller, () => forward(leader)),
    );
  }

  /** Every member has the keys, so the leader need not build a list of any size for a peer. */
  private async keysOf(id: LeaseId): Promise<string[]> {
    await this.member.linearizableRead();
    return this.member.leases.mustFind(id).sortedKeys();
  }

  /** A leader that has lost power never responds, so stop waiting when its successor is ready. */
  private withinTerm<T>(request: Promise<T>): Promise<T> {
    const forwarded = this.forwarded ?? new Set();
    if (this.forwarded === undefined)
      this.member.onFirstCommit(() => {
        this.forwarded = undefined;
        for (const reject of forwarded) reject(new EtcdError('LeaderChanged'));
      });
    this.forwarded = forwarded;
    return new Promise((resolve, reject) => {
      forwarded.add(reject);
      void request.then(resolve, reject).then(() => forwarded.delete(reject));
    });
  }

  /** Runs locally on the leader and forwards otherwise. Retries while there is no known leader. */
  private async onLeader<T>(
    runLocally: () => Promise<T>,
    forward: (leader: ClusterMember) => Promise<T>,
  ): Promise<T> {
    const { member } = this;
    const { clock } = member.world;
    const deadlineMs = clock.monotonicMs() + member.requestTimeoutMs;
    while (clock.monotonicMs() < deadlineMs) {
      try {
        if (member.isLeader) return await runLocally();
        const leader =
          member.leader === NO_MEMBER ? undefined : member.membership.get(member.leader);
        if (leader !== undefined) return await this.withinTerm(forward(leader));
      } catch (error) {
        if (error instanceof EtcdError && error.code !== 'LeaderChanged') throw error;
        if (error instanceof NotPrimaryError && member.isLeader) {
          await member.caughtUp();
        }
      }
      await pause(clock, RETRY_MS);
    }
    throw new EtcdError('Timeout');
  }
}
