// Batches the lease renewals that a follower forwards to the leader. Renewals that arrive while a
// request is in flight go into the next one, so batches grow with load. One request costs both
// members as much as many renewals.
import {
  EtcdError,
  type Clock,
  type LeaseId,
  type MemberId,
} from '../../../foundation/base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { PeerCalls } from './peer-calls.ts';
import { RENEW_INDIVIDUALLY, LEASE_NOT_FOUND, MAX_RENEWALS } from './renewal-body.ts';

type RenewalCalls = Pick<PeerCalls, 'renewLease' | 'renewLeases'>;

/** If a request takes longer than this, the next one is sent without waiting for it. */
const SLOW_MS = 100;
const MAX_IN_FLIGHT = 4;
/**
 * How long to send renewals individually to a leader without batch support before checking whether
 * it has been upgraded.
 */
const UNBATCHED_MS = 60_000;

interface Renewal {
  readonly id: LeaseId;
  readonly resolve: (ttlSeconds: number) => void;
  readonly reject: (error: unknown) => void;
}

interface LeaderQueue {
  waiting: Renewal[];
  inFlight: number;
  /** Whether a request will be sent at the end of this event-loop iteration. */
  scheduled: boolean;
  sentMs: number;
  unbatchedUntilMs: number;
}

export class Renewals {
  private readonly calls: RenewalCalls;
  private readonly clock: Clock;
  private readonly queues = new Map<MemberId, LeaderQueue>();

  constructor(calls: RenewalCalls, clock: Clock) {
    this.calls = calls;
    this.clock = clock;
  }

  /**
   * Returns the TTL in seconds after the renewal.
   * @throws EtcdError LeaseNotFound; Error if the leader is unreachable
   */
  renew(leader: ClusterMember, id: LeaseId): Promise<number> {
    const queue = this.queueFor(leader);
    if (this.clock.monotonicMs() < queue.unbatchedUntilMs) return this.calls.renewLease(leader, id);
    return new Promise((resolve, reject) => {
      queue.waiting.push({ id, resolve, reject });
      this.schedule(leader, queue);
    });
  }

  private queueFor({ id }: ClusterMember): LeaderQueue {
    let queue = this.queues.get(id);
    if (queue === undefined) {
      queue = { waiting: [], inFlight: 0, scheduled: false, sentMs: 0, unbatchedUntilMs: 0 };
      this.queues.set(id, queue);
    }
    return queue;
  }

  private schedule(leader: ClusterMember, queue: LeaderQueue): void {
    if (queue.scheduled || queue.waiting.length === 0 || !this.canSend(queue)) return;
    queue.scheduled = true;
    this.clock.soon(() => {
      queue.scheduled = false;
      void this.send(leader, queue);
    });
  }

  private canSend({ inFlight, sentMs }: LeaderQueue): boolean {
    if (inFlight === 0) return true;
    return inFlight < MAX_IN_FLIGHT && this.clock.monotonicMs() - sentMs >= SLOW_MS;
  }

  private async send(leader: ClusterMember, queue: LeaderQueue): Promise<void> {
    const batch = queue.waiting.splice(0, MAX_RENEWALS);
    queue.inFlight++;
    queue.sentMs = this.clock.monotonicMs();
    try {
      const ids = batch.map(({ id }) => id);
      const ttls = await this.calls.renewLeases(leader, ids);
      if (ttls === undefined) queue.unbatchedUntilMs = this.clock.monotonicMs() + UNBATCHED_MS;
      for (const [i, renewal] of batch.entries()) this.settle(leader, renewal, ttls?.[i]);
    } catch (error) {
      // Queued renewals would fail the same way. Reject them so that their callers look up the
      // leader again.
      for (const { reject } of [...batch, ...queue.waiting.splice(0)]) reject(error);
    } finally {
      queue.inFlight--;
      this.schedule(leader, queue);
    }
  }

  private settle(
    leader: ClusterMember,
    { id, resolve, reject }: Renewal,
    ttl: number = RENEW_INDIVIDUALLY,
  ): void {
    if (ttl === LEASE_NOT_FOUND) reject(new EtcdError('LeaseNotFound'));
    else if (ttl === RENEW_INDIVIDUALLY) this.calls.renewLease(leader, id).then(resolve, reject);
    else resolve(ttl);
  }
}
