// The follower role, for one term. It appends and commits entries immediately, but acknowledges
// only those that are durable.
import { NO_MEMBER, assert, type MemberId } from '../../foundation/base/index.ts';
import { MessageType, type Entry, type Message } from '../../foundation/wire/gen/raft.ts';
import { AppendArriving, ExtendedLeader, NoWatchers, ProbeRequest, Receipt } from './extensions.ts';
import { ProposalSender } from './forwarding.ts';
import { RejectionHint } from './protocol.ts';
import type { State } from './state.ts';

/**
 * A follower responds at least this often per flow-control window, so that the window never fills.
 */
const RESPONSES_PER_WINDOW = 8;
/** A write that spans this many ticks is slow. Even a fast write can span one tick. */
const SLOW_WRITE_TICKS = 2;

export class Follower {
  readonly kind = 'follower';
  leader: MemberId = NO_MEMBER;
  leaderAcceptsFenced = false;
  /** A vote was granted, and the response is sent once the vote is durable. */
  owesVote = false;
  private readonly state: State;
  private readonly proposals = new ProposalSender();
  /** The highest index at which this term's appends have shown the log to match the leader's. */
  private verified = 0;
  /**
   * The last index that was acknowledged. Undefined while the leader searches for this log's
   * position.
   */
  private acknowledged: number | undefined = undefined;
  /** The index that must be acknowledged as soon as it is durable. */
  private awaited = 0;
  /** The highest commit index in a heartbeat. The leader's match index is at least this. */
  private heartbeatCommit = 0;
  private quietAppends = 0;
  /**
   * The number of ticks in which it rejected an append that the leader may be unable to start any
   * earlier, because it starts at the leader's match index for this member.
   */
  private deadEndTicks = 0;
  private hasMetDeadEnd = false;

  constructor(state: State) {
    this.state = state;
  }

  /**
   * Whether replication cannot resume in this term. A leader never probes below its match index,
   * even if this member has lost those entries.
   */
  get isStuck(): boolean {
    return this.verified === 0 && this.deadEndTicks >= 2 * this.state.options.electionTicks;
  }

  receive(message: Message): void {
    assert(message.term === this.state.term, 'a follower hears only the leader of its term');
    this.leader = message.from;
    if (ExtendedLeader.isSetIn(message)) this.leaderAcceptsFenced = true;
    if (message.type === MessageType.MsgApp) this.onAppend(message);
    else if (message.type === MessageType.MsgHeartbeat) this.onHeartbeat(message);
    else this.onSnapshot(message);
    assert(this.verified <= this.state.log.lastIndex, "a leader's entries stay for its term");
  }

  forward(entries: Entry[], origin: MemberId): void {
    const { state, leader } = this;
    if (this.leaderAcceptsFenced) return this.proposals.send(state, leader, entries);
    const message = state.send(MessageType.MsgProp, leader, 0);
    message.from = origin;
    message.entries = entries;
  }

  tick(): void {
    this.proposals.tick(this.state);
    if (this.hasMetDeadEnd) this.deadEndTicks++;
    this.hasMetDeadEnd = false;
  }

  flush(): void {
    const { state } = this;
    if (this.owesVote && state.isVoteDurable) {
      this.owesVote = false;
      state.send(MessageType.MsgVoteResp, state.vote);
    }
    const { acknowledged } = this;
    if (acknowledged === undefined || acknowledged >= this.awaited) return;
    const index = Math.min(this.verified, state.log.durable);
    if (index <= acknowledged || !state.isTermDurable || this.leader === NO_MEMBER) return;
    this.acknowledged = index;
    this.quietAppends = 0;
    const response = state.send(MessageType.MsgAppResp, this.leader);
    response.index = index;
    if (!state.options.host.hasWatchers()) NoWatchers.set(response);
  }

  private onAppend(message: Message): void {
    const { log, gate } = this.state;
    const { index, logTerm, entries, commit } = message;
    const skipped = gate.recheckSkippedBy(message);
    if (skipped !== undefined) return this.reject(message, skipped - 1);
    // Every leader has the committed entries, so there is nothing to compare below them.
    if (index >= log.committed && log.term(index) !== logTerm)
      return this.reject(message, log.lastPossibleMatch({ index, term: logTerm }) ?? log.committed);
    if (entries.length > 0 && this.state.isBacklogFull) return;

    const end = index + entries.length;
    const hasNews =
      entries.length > 0 ? index >= this.verified : Math.min(commit, end) > log.committed;
    const discarded = log.merge(entries);
    if (discarded > 0) this.logDiscarded(discarded, message);
    log.commit(Math.min(commit, end));
    this.verified = Math.max(this.verified, end);
    if (!hasNews || this.acknowledged === undefined) return this.respondToProbe(end);
    if (entries.length === 0) return;
    // Acknowledging entries that are already committed is not urgent, except for a learner, whose
    // promotion depends on it.
    const period = Math.ceil(this.state.limits.windowSlots / RESPONSES_PER_WINDOW);
    const isOverdue = ++this.quietAppends % period === 0;
    if (commit !== end || isOverdue || !this.state.isVoter) this.awaited = end;
    if (isOverdue && this.sendsReceipts) this.respondToHeartbeat();
  }

  /** They were never committed, unless a member has lost state without evidence. */
  private logDiscarded(count: number, { term, index }: Message): void {
    const fields = { count, term, 'after-index': index };
    this.state.options.logger.warn("discarded entries that the leader's log lacks", fields);
  }

  private onHeartbeat(message: Message): void {
    const { log, gate } = this.state;
    // A nonzero commit index shows that the leader has a match index for this member. It never
    // resends entries below that index, so the recheck could not succeed.
    if (message.commit > 0) gate.cancelRecheck();
    this.heartbeatCommit = Math.max(this.heartbeatCommit, message.commit);
    // That match index may predate a rollback of the disk, so commit only verified entries.
    log.commit(Math.min(message.commit, this.verified));
    this.proposals.onHeartbeat(this.state, message);
    // Acknowledge before responding, or the leader would consider this member behind and probe it.
    this.awaited = this.verified;
    this.flush();
    const response = this.respondToHeartbeat();
    response.context = message.context;
    this.proposals.countIn(response);
    if (this.state.linkTo(this.leader).isArriving && !this.state.isDiskStalled)
      AppendArriving.set(response);
    if (this.leaderAcceptsFenced && message.commit > log.committed) ProbeRequest.set(response);
  }

  private onSnapshot({ snapshot }: Message): void {
    const { log, id } = this.state;
    const metadata = snapshot?.metadata;
    if (metadata?.confState === undefined) return;
    const { voters, learners } = metadata.confState;
    if (metadata.index <= log.committed || log.has(metadata)) log.commit(metadata.index);
    else if (voters.includes(id) || learners.includes(id)) {
      log.restartAt(metadata);
      this.state.snapshot = snapshot;
    } else return;
    this.verified = Math.max(this.verified, log.committed);
    this.acknowledged = undefined;
    this.respondToProbe(log.committed);
  }

  /** Schedules an acknowledgement even if it repeats an earlier one, which may have been lost. */
  private respondToProbe(index: number): void {
    this.acknowledged = Math.min(this.acknowledged ?? index, index - 1);
    this.awaited = Math.max(this.awaited, index);
    if (this.sendsReceipts) this.respondToHeartbeat();
  }

  /**
   * A receipt reports entries that were received but are not durable yet. It frees the leader's
   * flow-control window while the disk is slow, and never counts toward a commit.
   */
  private get sendsReceipts(): boolean {
    return this.leaderAcceptsFenced && this.state.writeTicks >= SLOW_WRITE_TICKS;
  }

  private respondToHeartbeat(): Message {
    const response = this.state.send(MessageType.MsgHeartbeatResp, this.leader);
    if (this.sendsReceipts) Receipt.set(response, this.verified);
    return response;
  }

  private reject({ index, commit }: Message, hint: number): void {
    // Heartbeats carry at most the leader's match index. If that is below this append, the leader
    // can still go further back, so the rejection is a normal step of its search.
    if (this.heartbeatCommit >= Math.min(index, commit)) this.hasMetDeadEnd = true;
    this.acknowledged = undefined;
    const response = this.state.send(MessageType.MsgAppResp, this.leader);
    response.reject = true;
    response.index = index;
    RejectionHint.set(response, this.state.log.idAt(hint));
  }
}
