// One member of a Raft group, as a deterministic state machine without I/O. The server reports
// events in any order, and then takes three kinds of work that finish independently: a write
// (`startWrite`), messages (`flush`), and entries or a snapshot to apply (`nextToApply`).
import { NO_MEMBER, assert, type MemberId } from '../../foundation/base/index.ts';
import type { Entry, Message, Snapshot } from '../../foundation/wire/gen/raft.ts';
import { DiskCheck } from './disk-check.ts';
import { Elections } from './elections.ts';
import type { PeerProgress } from './feed.ts';
import type { HistoryGate } from './gate.ts';
import { Inbox } from './inbox.ts';
import type { Log } from './log.ts';
import { isOnlyVoter } from './lost-state.ts';
import type { Members, ReplicaOptions } from './options.ts';
import { reportOn, type PeerReport } from './peer-report.ts';
import type { Inability } from './reports.ts';
import { State, type DiskWrite } from './state.ts';

/**
 * Proposals are held back once the leader has missed this many heartbeats. It may have failed, and
 * their outcome would then be unknown.
 */
const DOUBT_TICKS = 3;
const NO_MESSAGES: readonly Message[] = [];

/** The part of a replica's state that the server may read. */
export type ReplicaStatus = Readonly<
  Pick<State, 'id' | 'term' | 'voters' | 'learners' | 'snapshot'> &
    Pick<State, 'hardState' | 'diskPosition' | 'isBacklogFull'>
>;

export type DiskCheckStatus = Readonly<
  Pick<DiskCheck, 'phase' | 'isCollecting' | 'isIndefinite' | 'isSettled'> &
    Pick<DiskCheck, 'loss' | 'isLossRecorded' | 'missingPeers' | 'awaitedIndex'>
>;

export class Replica {
  readonly log: Log;
  readonly gate: HistoryGate;
  private readonly state: State;
  private readonly check: DiskCheck;
  private readonly elections: Elections;
  private readonly inbox: Inbox;

  constructor(options: ReplicaOptions) {
    this.state = new State(options);
    this.log = options.log;
    this.gate = this.state.gate;
    this.check = new DiskCheck(this.state);
    this.elections = new Elections(this.state, this.check);
    this.inbox = new Inbox(this.state, this.elections, this.check);
  }

  get status(): ReplicaStatus {
    return this.state;
  }

  get diskCheck(): DiskCheckStatus {
    return this.check;
  }

  get leader(): MemberId {
    return this.elections.leader;
  }

  get isLeader(): boolean {
    return this.elections.leading !== undefined;
  }

  /** The ticks since a follower last heard from its leader, or a leader from a quorum. */
  get silentTicks(): number {
    return this.elections.silentTicks;
  }

  /**
   * Whether this member is the only voter and has committed in its term, so that a read needs no
   * confirmation.
   */
  get isSoleLeader(): boolean {
    return this.state.isSoleVoter && this.elections.leading?.isEstablished === true;
  }

  /** Whether this member needs no other's vote, once it has applied its log. */
  get isOnlyVoter(): boolean {
    return isOnlyVoter(this.state);
  }

  /** Whether a leadership transfer or a snapshot transfer is in progress. */
  get isTransferring(): boolean {
    const { transfer, feeds = [] } = this.elections.leading ?? {};
    return transfer !== undefined || feeds.some((feed) => feed.isReceivingSnapshot);
  }

  /** The last entry that a peer has acknowledged to this leader, or 0. */
  matchOf(id: MemberId): number {
    return this.elections.leading?.feedTo(id)?.match ?? 0;
  }

  /** Undefined unless this member leads and `id` is one of its peers. */
  progressOf(id: MemberId): PeerProgress | undefined {
    return this.elections.leading?.feedTo(id);
  }

  /** The ticks for which the log has had uncommitted entries without any being committed. */
  get uncommittedTicks(): number {
    return this.state.uncommittedTicks;
  }

  /** Whether a large message is on its way from the leader or, on the leader, to or from a peer. */
  get isInTransit(): boolean {
    const feeds = this.elections.leading?.feeds;
    return feeds?.some((feed) => feed.isInTransit) ?? this.state.linkTo(this.leader).isArriving;
  }

  /** Whether the member has joined and durably caught up, so that its joined list can be deleted. */
  get hasFinishedJoin(): boolean {
    return this.state.join.isDurable;
  }

  /** For the stale-disk check of a starting peer. */
  reportOn(peer: MemberId): PeerReport {
    return reportOn(peer, this.state, this.elections.leading);
  }

  // Requests from the server.

  get canPropose(): boolean {
    return (
      this.elections.leading?.canAppend ??
      (this.leader !== NO_MEMBER && this.silentTicks < DOUBT_TICKS)
    );
  }

  /**
   * False while an earlier membership change may be unapplied. The leader would replace a change
   * that is proposed now with an empty entry.
   */
  get canChangeMembers(): boolean {
    return (
      this.elections.leading?.canChangeMembers ??
      this.log.term(this.log.applied) === this.state.term
    );
  }

  /**
   * Whether a proposal made now is fenced: it is appended at most once, and only in the current
   * term.
   */
  get fencesProposals(): boolean {
    const { role } = this.elections;
    return role.kind === 'leader' || (role.kind === 'follower' && role.leaderAcceptsFenced);
  }

  /** @param origin the member whose clients wait for the entries */
  propose(entries: Entry[], origin = this.state.id): void {
    const { role } = this.elections;
    assert(
      this.leader !== NO_MEMBER && role.kind !== 'candidate',
      'a proposal has a leader to go to',
    );
    assert(entries.length > 0, 'a proposal has an entry');
    if (role.kind === 'leader') role.append(entries, origin);
    else role.forward(entries, origin);
  }

  /**
   * Requests a read index. The request can be lost. Each context must be unique in the cluster,
   * even for a retry.
   */
  read(context: Uint8Array): void {
    this.inbox.routeRead(this.state.id, context, this.state.term);
  }

  transferTo(id: MemberId): void {
    this.elections.leading?.transferTo(id);
  }

  // Events that the server reports.

  /** Starts a new cluster with entries that every initial member creates for itself. */
  bootstrap(entries: readonly Entry[]): void {
    assert(this.log.lastIndex === 0, 'only an empty member bootstraps');
    this.elections.enterTerm(1);
    this.log.merge(entries);
    this.log.commit(entries.length);
  }

  /** @param members the members that the reporting peer knows */
  receiveReport(report: PeerReport, members: readonly MemberId[]): void {
    this.check.add(report, members);
    this.concludeDiskCheck();
  }

  peerCannotReport(id: MemberId, why: Inability): void {
    this.check.addUnable(id, why);
    this.concludeDiskCheck();
  }

  /** A member of this cluster, which is in no known list, has contacted this one. */
  calledBy(id: MemberId): void {
    this.check.addCaller(id);
    this.concludeDiskCheck();
  }

  /** The disk durably records `diskCheck.loss`. */
  lossRecorded(): void {
    this.check.isLossRecorded = true;
    this.concludeDiskCheck();
  }

  hastenFirstElection(): void {
    this.elections.hasten();
  }

  tick(): void {
    this.state.tick(this.isInTransit);
    this.check.tick(this.leader !== NO_MEMBER);
    if (this.check.isCollecting) return this.concludeDiskCheck();
    this.elections.tick();
    const { role } = this.elections;
    if (role.kind === 'follower' && role.isStuck)
      this.inbox.endTerm('keeps sending entries that do not match the log');
  }

  receive(message: Message): void {
    if (this.check.admits(message.from)) this.inbox.receive(message);
  }

  /** Messages to the peer may have been lost. */
  unreachable(id: MemberId): void {
    this.elections.leading?.feedTo(id)?.onUnreachable();
  }

  /** The peer's process seems to be gone. */
  peerDown(id: MemberId): void {
    this.elections.abandon(id);
  }

  snapshotEnded(to: MemberId, isDelivered: boolean): void {
    this.elections.leading?.feedTo(to)?.onSnapshotEnded(isDelivered);
  }

  /** Call when a membership change or a snapshot is applied. */
  setMembers({ voters, learners }: Members): void {
    const { state, leader } = this;
    const wasLeaderListed = state.voters.has(leader);
    state.voters = new Set(voters);
    state.learners = new Set(learners);
    assert(!learners.some((id) => state.voters.has(id)), 'no member is both voter and learner');
    this.elections.leading?.onMembersChanged();
    if (wasLeaderListed && !state.voters.has(leader)) this.elections.abandon(leader);
  }

  // Work that the server takes.

  /** Call `finishWrite` when the write is durable. Until then, no other write starts. */
  startWrite(): DiskWrite | undefined {
    return this.state.startWrite();
  }

  /** Call `flush` afterwards: it has the votes and acknowledgements that waited for this write. */
  finishWrite(): void {
    this.state.finishWrite();
    this.elections.leading?.advance();
    this.elections.tally();
  }

  /**
   * The messages can be sent at once, even while a write is in progress.
   * @param sendsDeferred also send the messages that are not urgent; see `hasDeferred`
   */
  flush(sendsDeferred = false): readonly Message[] {
    const { state } = this;
    state.assertConsistent();
    this.elections.role.flush(sendsDeferred);
    const { outbox } = state;
    if (outbox.length === 0) return NO_MESSAGES;
    state.outbox = [];
    return outbox;
  }

  /**
   * Whether messages were deferred. A flush with `sendsDeferred` should follow within a few
   * milliseconds.
   */
  get hasDeferred(): boolean {
    return this.elections.leading?.hasDeferred === true;
  }

  /**
   * Committed entries are durable on a quorum, so they can be applied before the local disk has
   * them.
   */
  nextToApply(): Entry[] | Snapshot | undefined {
    const { log, state } = this;
    // Two things must be on the local disk first: the bootstrap entries, which no quorum has
    // stored, and a snapshot, which replaces the database.
    if (log.applied === log.committed || state.isDiskEmpty) return undefined;
    if (state.snapshot === undefined)
      return log.slice(log.applied, log.committed, state.limits.applyBytes);
    return log.durable >= log.base.index ? state.snapshot : undefined;
  }

  appliedTo(index: number): void {
    const { log } = this;
    assert(log.applied < index && index <= log.committed, 'committed entries are applied in order');
    log.applied = index;
    if (index >= log.base.index) this.state.snapshot = undefined;
    this.state.join.onApplied();
  }

  private concludeDiskCheck(): void {
    const { state, check, elections } = this;
    if (!check.isCollecting) return;
    elections.suspend();
    if (!check.conclude()) return;
    const { reportedTerm, provesLostEntries } = check;
    if (reportedTerm === undefined) return;
    // A leader never lowers a follower's match index. If that index covers lost entries, a higher
    // term makes the leader step down and discard it.
    const term = Math.max(state.term, reportedTerm) + (provesLostEntries ? 1 : 0);
    if (term > state.term) elections.enterTerm(term);
    // The member may have voted in this term before its disk was rolled back. Voting for itself,
    // without campaigning, prevents a second vote.
    if (term === reportedTerm && state.vote === NO_MEMBER) state.voteFor(state.id);
  }
}
