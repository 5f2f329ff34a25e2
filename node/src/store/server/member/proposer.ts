// The queue of proposals: local requests, those that peers forward, and those that must be proposed
// again. Every queued proposal is known to be in no log, and waits until a leader can accept it.
import { ANONYMOUS, type Identity } from '../../auth/index.ts';
import { EtcdError, Slab, pause, type Clock } from '../../../foundation/base/index.ts';
import { entryRequest, type Applied, type Outcome } from '../../apply/index.ts';
import type { Replica } from '../../raft/index.ts';
import { Writer, decode, encode } from '../../../foundation/wire/index.ts';
import { ConfChange, Entry, EntryType, type Message } from '../../../foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import {
  UNPROPOSED,
  Waiter,
  neverSent,
  type Proposal,
  type RequestIds,
  type Waiters,
} from './proposals.ts';

/** New requests are rejected while more than this many entries are committed but not applied. */
const MAX_APPLY_GAP = 5_000;
/** How long another member's proposal is kept. Its client waits two election timeouts longer. */
const FORWARDED_MS = 5_000;
/** How long a former leader may take to pass on the unfenced proposals that it held. */
const LATE_PROPOSAL_MS = 300;

export interface ProposerDeps {
  readonly replica: Replica;
  readonly clock: Clock;
  readonly ids: RequestIds;
  readonly waiters: Waiters;
  readonly maxRequestBytes: number;
  readonly canReachLeader: () => boolean;
  /** Schedules a call to `flush`. */
  readonly wake: () => void;
  /**
   * Called on the leader just before it appends a membership change. An error rejects the change.
   */
  readonly vetChange?: (change: ConfChange, isForwarded: boolean) => Error | undefined;
  /** Notified after the replica has taken a batch of writes. */
  readonly stages?: { proposed(): void } | undefined;
}

export class Proposer {
  private readonly deps: ProposerDeps;
  private queue: Proposal[] = [];
  /** Whether the transport has returned an unsent proposal since the last tick. */
  private isBackingOff = false;
  private isSuperseded = false;
  private stopped = false;
  private readonly memory = new Slab();

  constructor(deps: ProposerDeps) {
    this.deps = deps;
  }

  get isEmpty(): boolean {
    return this.queue.length === 0;
  }

  /**
   * Proposes a decision that is valid only while this member is the leader, such as expiring a
   * lease that a new leader may have renewed. The entry is appended in the current term or not at
   * all.
   * @throws EtcdError LeaderChanged, and the errors of `propose`
   */
  proposeAsLeader(request: Partial<InternalRaftRequest>, caller: Identity): Promise<Applied> {
    return this.propose(request, caller, this.deps.replica.status.term);
  }

  /**
   * Resolves with the result of applying the request locally.
   * @param term if set, the request is proposed only while this member is the leader of that term
   * @throws EtcdError RequestTooManyRequests, RequestTooLarge, Timeout…, Stopped
   */
  propose(
    request: Partial<InternalRaftRequest>,
    caller?: Identity,
    term?: number,
  ): Promise<Applied> {
    return new Promise((applied, failed) => {
      this.submit(request, { applied, failed }, caller, term);
    });
  }

  /**
   * Like `propose`, without a promise. The request is encoded immediately, so the object is not
   * retained while the client waits.
   * @throws EtcdError RequestTooManyRequests, RequestTooLarge, Stopped; `outcome` is not notified
   * in these cases
   */
  submit(
    request: Partial<InternalRaftRequest>,
    outcome: Outcome,
    { username, authRevision }: Identity = ANONYMOUS,
    term?: number,
  ): void {
    if (this.stopped) throw new EtcdError('Stopped');
    if (this.isSuperseded) throw neverSent();
    const { ids, replica, maxRequestBytes } = this.deps;
    const isRevocation = request.leaseRevoke !== undefined;
    const gap = replica.log.committed - replica.log.applied;
    // Leases must expire on time, so revocations get some extra headroom.
    if (gap > MAX_APPLY_GAP * (isRevocation ? 1.1 : 1))
      throw new EtcdError('RequestTooManyRequests');
    const id = ids.next();
    const whole = InternalRaftRequest.create(request);
    whole.header = { id, username, authRevision };
    const sizeBytes = InternalRaftRequest.sizeOf(whole);
    if (sizeBytes > maxRequestBytes) throw new EtcdError('RequestTooLarge');
    const data = this.memory.take(sizeBytes);
    InternalRaftRequest.write(whole, new Writer(data));
    outcome.proposed?.(data);
    const entry = Entry.create();
    entry.data = data;
    this.enqueue(new Waiter(id, entry, replica.status.id, outcome, term));
  }

  /**
   * Proposes a membership change, and resolves once it is applied.
   * @throws EtcdError
   */
  async configure(change: ConfChange): Promise<void> {
    if (this.stopped) throw new EtcdError('Stopped');
    const id = this.deps.ids.next();
    const data = encode(ConfChange, { ...change, id });
    const entry = Entry.create({ type: EntryType.EntryConfChange, data });
    const { error } = await new Promise<Applied>((applied, failed) => {
      this.enqueue(new Waiter(id, entry, this.deps.replica.status.id, { applied, failed }));
    });
    if (error !== undefined) throw error;
  }

  onForwarded({ entries, from, term }: Message): void {
    const deadlineMs = this.deps.clock.monotonicMs() + FORWARDED_MS;
    for (const entry of entries)
      this.queue.push({ entry, origin: from, leaderTerm: term, deadlineMs });
  }

  /**
   * Queues a proposal again that was certainly not sent. The replica resends fenced proposals
   * itself.
   */
  onUnsent(message: Message): void {
    const { replica, waiters } = this.deps;
    if (message.term !== 0) return;
    this.isBackingOff = true;
    if (message.from !== replica.status.id) this.onForwarded(message);
    else this.requeue(message.entries.flatMap((entry) => waiters.get(idOf(entry)) ?? []));
  }

  /** Call when the first entry of `term` is applied. */
  onTermApplied(term: number): void {
    const { clock, waiters } = this.deps;
    this.requeue(waiters.lostBefore(term));
    clock.after(LATE_PROPOSAL_MS, () => waiters.failBeforeTerm(term));
  }

  get isSuspended(): boolean {
    return this.deps.waiters.isSuspended;
  }

  /**
   * Suspends writes until `resume`, including those forwarded to this member as the leader. Logins
   * continue because readers need them. Resolves with true once in-flight writes are applied, or
   * with false after `limitMs`.
   */
  async suspend(limitMs: number): Promise<boolean> {
    const { clock, waiters } = this.deps;
    const { log } = this.deps.replica;
    waiters.isSuspended = true;
    const deadlineMs = clock.monotonicMs() + limitMs;
    const { lastIndex } = log;
    await waiters.inFlightSettled(limitMs);
    while (log.applied < lastIndex && clock.monotonicMs() < deadlineMs) await pause(clock, 10);
    return log.applied >= lastIndex;
  }

  /**
   * Fails the suspended writes because this member's data is about to be replaced. Clients retry
   * after the restart.
   */
  rejectSuspended(): void {
    if (!this.isSuspended) return;
    this.isSuperseded = true;
    this.deps.waiters.rejectUnproposed(neverSent());
  }

  resume(): void {
    if (!this.isSuspended) return;
    this.tick();
    this.deps.waiters.resume();
    this.deps.wake();
  }

  /**
   * Drops proposals whose clients have given up, because their retries would otherwise write twice.
   */
  tick(): void {
    this.isBackingOff = false;
    if (this.isEmpty) return;
    const nowMs = this.deps.clock.monotonicMs();
    for (const one of this.queue.splice(0)) {
      if (one instanceof Waiter ? this.isWanted(one) : one.deadlineMs > nowMs) this.queue.push(one);
    }
  }

  stop(): void {
    this.stopped = true;
    this.queue = [];
  }

  /** Passes the replica everything that may be proposed now, in one batch for each origin. */
  flush(): void {
    const { replica, canReachLeader } = this.deps;
    if (this.isEmpty || !replica.canPropose) return;
    if (!replica.isLeader && (this.isBackingOff || !canReachLeader())) return;
    const { queue } = this;
    this.queue = [];
    let batch: Entry[] = [];
    let origin = replica.status.id;
    let mayChangeMembers = replica.canChangeMembers;
    for (const one of queue) {
      if (!this.isValid(one)) continue;
      if (this.mustWait(one, mayChangeMembers)) {
        this.queue.push(one);
        continue;
      }
      if (one.entry.type === EntryType.EntryConfChange && !this.passesVetting(one)) continue;
      if (one.origin !== origin && batch.length > 0) {
        replica.propose(batch, origin);
        batch = [];
      }
      origin = one.origin;
      batch.push(one.entry);
      mayChangeMembers &&= one.entry.type === EntryType.EntryNormal;
      if (!(one instanceof Waiter)) continue;
      one.term = replica.status.term;
      one.isFenced = replica.fencesProposals;
    }
    if (batch.length === 0) return;
    replica.propose(batch, origin);
    this.deps.stages?.proposed();
  }

  private enqueue(waiter: Waiter): void {
    this.deps.waiters.open(waiter);
    this.queue.push(waiter);
    this.deps.wake();
  }

  private requeue(lost: readonly Waiter[]): void {
    for (const waiter of lost) waiter.term = UNPROPOSED;
    this.queue = [...lost.filter((waiter) => this.isWanted(waiter)), ...this.queue];
  }

  private isWanted(waiter: Waiter): boolean {
    if (waiter.isOpen && !waiter.isWanted)
      this.deps.waiters.reject(waiter.id, new EtcdError('Stopped'));
    return waiter.isOpen;
  }

  private isValid(proposal: Proposal): boolean {
    const { replica, waiters } = this.deps;
    const { leaderTerm } = proposal;
    const isInTerm = leaderTerm === 0 || (replica.isLeader && leaderTerm === replica.status.term);
    if (!(proposal instanceof Waiter)) return isInTerm;
    if (!isInTerm) waiters.reject(proposal.id, new EtcdError('LeaderChanged'));
    return proposal.isOpen;
  }

  /** As in etcd, a forwarded change is dropped, and times out on the member that requested it. */
  private passesVetting(proposal: Proposal): boolean {
    if (!this.deps.replica.isLeader) return true;
    const isOwn = proposal instanceof Waiter;
    const error = this.deps.vetChange?.(decode(ConfChange, proposal.entry.data), !isOwn);
    if (error !== undefined && isOwn) this.deps.waiters.reject(proposal.id, error);
    return error === undefined;
  }

  private mustWait(proposal: Proposal, mayChangeMembers: boolean): boolean {
    const { type, data } = proposal.entry;
    if (type === EntryType.EntryNormal)
      return (
        this.isSuspended && !(proposal.isLogin ??= entryRequest(data).authenticate !== undefined)
      );
    // etcd expects a membership change that comes too early to be dropped, not delayed.
    const isFromEtcd = !(proposal instanceof Waiter) && proposal.leaderTerm === 0;
    return this.isSuspended || !(mayChangeMembers || isFromEtcd);
  }
}

/** The request ID under which a member waits for the entry. */
function idOf({ type, data }: Entry): bigint {
  if (type !== EntryType.EntryNormal) return decode(ConfChange, data).id;
  return entryRequest(data).header?.id ?? 0n;
}
