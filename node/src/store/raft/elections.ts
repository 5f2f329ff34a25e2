// Decides a replica's role: when it campaigns, which of the eligible candidates gets its vote, and
// when it stops leading.
import {
  NO_MEMBER,
  assert,
  equalBytes,
  formatId,
  type MemberId,
} from '../../foundation/base/index.ts';
import { MessageType, type Message } from '../../foundation/wire/gen/raft.ts';
import { Candidate, PRECEDENCE_TICKS, type Round } from './candidate.ts';
import type { DiskCheck } from './disk-check.ts';
import { mayCampaign, mayVoteFor } from './eligibility.ts';
import { Follower } from './follower.ts';
import { Leader } from './leader.ts';
import { TRANSFER_CONTEXT } from './protocol.ts';
import type { State } from './state.ts';

/**
 * After a split vote, the higher-ranked candidate retries after this many ticks. The first tick can
 * come immediately, so its rival has at least one heartbeat interval to win.
 */
const SPLIT_VOTE_TICKS = 2;
/** A leader steps down after this many election timeouts in which no quorum has advanced. */
const STALLED_ELECTIONS = 5;
/** The limit doubles after each term without a commit, so that very slow members still finish. */
const MAX_DOUBLINGS = 4;
/**
 * A leader that stepped down for that reason has the longest log and would win again, so it does
 * not campaign for this many election timeouts.
 */
const ABSTENTION_ELECTIONS = 3;

/** A starting member has never heard from a leader, so every such timeout has expired. */
const NEVER_HEARD = Infinity;

export class Elections {
  role: Follower | Candidate | Leader;
  /** The ticks since this member last heard from a leader or, as the leader, from a quorum. */
  private leaderlessTicks = NEVER_HEARD;
  /** The ticks until it campaigns. */
  private remainingTicks = 0;
  /** Randomizes the election timeout. */
  private jitterTicks = 0;
  /** How often in a row this member has stepped down because nothing was committed. */
  private stalledTerms = 0;
  /** Kept during a pre-vote, after which the term usually continues. */
  private follower: Follower;
  private readonly state: State;
  private readonly diskCheck: DiskCheck;

  constructor(state: State, diskCheck: DiskCheck) {
    this.state = state;
    this.diskCheck = diskCheck;
    this.role = this.follower = new Follower(state);
    this.restartTimer();
  }

  get leader(): MemberId {
    return this.role.kind === 'leader' ? this.state.id : this.follower.leader;
  }

  get leading(): Leader | undefined {
    return this.role.kind === 'leader' ? this.role : undefined;
  }

  get silentTicks(): number {
    return this.role.kind === 'leader' ? this.role.silentTicks : this.leaderlessTicks;
  }

  enterTerm(term: number): void {
    // If a new term interrupts a pre-vote, retry soon, because that term may get no leader.
    if (this.role.kind === 'candidate' && this.role.round === 'pre-vote')
      this.remainingTicks = Math.min(this.remainingTicks, PRECEDENCE_TICKS);
    this.state.enterTerm(term);
    this.follower = new Follower(this.state);
    this.withdraw();
  }

  /** Stops leading, campaigning and following, while the stale-disk check collects reports. */
  suspend(): void {
    this.withdraw();
    this.follower.leader = NO_MEMBER;
    this.follower.owesVote = false;
  }

  /** Call for each message from the leader of the current term. */
  follow(): Follower {
    const { electionTicks, preVote } = this.state.options;
    assert(this.role.kind !== 'leader', 'a term has one leader');
    this.leaderlessTicks = 0;
    // Pre-votes break ties by rank, so the first attempt needs little jitter.
    this.remainingTicks =
      electionTicks + (preVote ? 1 + (this.jitterTicks >> 2) : this.jitterTicks);
    return (this.role = this.follower);
  }

  tick(): void {
    const { role, state } = this;
    this.follower.tick();
    if (role.kind === 'leader') return this.tickLeader(role);
    const { isArriving, delayTicks } = state.linkTo(this.leader);
    if (isArriving) return;
    this.leaderlessTicks++;
    if (role.kind === 'candidate') {
      // The election timeout starts only once the candidate's own vote is durable.
      if (!role.hasStarted) return;
      role.tick();
      if (role.hasWon) return this.tally();
    }
    const isAlone = state.isSoleVoter && state.log.applied === state.log.committed;
    if (--this.remainingTicks + delayTicks > 0 && !(isAlone && this.leader === NO_MEMBER)) return;
    this.follower.leader = NO_MEMBER;
    this.campaign(state.options.preVote ? 'pre-vote' : 'vote');
  }

  /** Shortens the first timeout, but leaves two ticks to hear from an existing leader. */
  hasten(): void {
    this.remainingTicks -= this.state.options.electionTicks - 2;
  }

  /**
   * Starts a pre-vote because the leader seems to be down. A false alarm is harmless: the pre-vote
   * fails unless a quorum has lost the leader too.
   */
  abandon(leader: MemberId): void {
    if (leader !== this.follower.leader) return;
    this.follower.leader = NO_MEMBER;
    if (this.state.options.preVote) this.remainingTicks = Math.min(this.remainingTicks, 1);
    this.campaign('pre-vote');
  }

  campaign(round: Round): void {
    const { state } = this;
    if (!mayCampaign(state, this.diskCheck)) return;
    if (round !== 'pre-vote') {
      this.enterTerm(state.term + 1);
      state.voteFor(state.id);
      state.options.logger.info('starting an election', this.fields);
    }
    this.follower.leader = NO_MEMBER;
    this.role = new Candidate(state, round);
    this.restartTimer();
    this.tally();
  }

  /** Call when a vote has arrived or become durable. */
  tally(): void {
    const { role, state } = this;
    if (role.kind !== 'candidate' || !role.hasWon) return;
    if (role.round === 'pre-vote') return this.campaign('vote');
    this.role = new Leader(state);
    state.join.onLeader(state.term, state.log.committed);
    state.options.logger.info(`${formatId(state.id)} became leader at term ${state.term}`);
  }

  onVoteRequest(request: Message): void {
    const { state } = this;
    const { from, term, context } = request;
    const isPreVote = request.type === MessageType.MsgPreVote;
    if (term > state.term && this.trustsLeader && !equalBytes(context, TRANSFER_CONTEXT)) return;
    if (isPreVote) return this.onPreVoteRequest(request);
    if (term < state.term) return;
    if (term > state.term) this.enterTerm(term);
    if (this.canVoteFor(request)) {
      state.voteFor(from);
      this.follower.owesVote = true;
      this.withdraw();
      return this.restartTimer();
    }
    this.reject('MsgVote', request);
    // The vote may be split. If so, only the higher-ranked candidate retries early.
    if (this.role.kind === 'candidate' && state.options.preVote && this.role.outranks(request))
      this.remainingTicks = Math.min(this.remainingTicks, SPLIT_VOTE_TICKS);
  }

  private onPreVoteRequest(request: Message): void {
    const { state, role } = this;
    const { from, term } = request;
    const isPolling = role.kind === 'candidate' && role.round === 'pre-vote';
    // The sender may have ignored this member's request while it still trusted the leader.
    if (isPolling && role.outranks(request)) role.askAgain(from);
    if (term < state.term || !this.canVoteFor(request)) {
      this.reject('MsgPreVote', request);
      // The sender has lost the leader too but cannot win, so this member campaigns instead.
      if (role.kind === 'follower' && this.leader !== NO_MEMBER && !this.trustsLeader)
        this.campaign('pre-vote');
      return;
    }
    // A stalled disk could not store the real vote. The sender repeats its request at every tick.
    if (state.isDiskStalled) return;
    if (isPolling && role.ageTicks < PRECEDENCE_TICKS) {
      if (role.outranks(request)) return;
      role.yields = true;
    }
    state.send(MessageType.MsgPreVoteResp, from, term);
  }

  private reject(type: 'MsgVote' | 'MsgPreVote', { from, index, logTerm }: Message): void {
    const { state } = this;
    state.send(MessageType[`${type}Resp`], from).reject = true;
    state.options.logger.info(`rejected ${type}`, {
      ...this.fields,
      'remote-peer-id': formatId(from),
      'remote-last-entry': { index, term: logTerm },
      'local-last-entry': state.log.last,
    });
  }

  private canVoteFor({ from, term, index, logTerm }: Message): boolean {
    const { state } = this;
    const isUndecided = state.vote === NO_MEMBER && this.leader === NO_MEMBER;
    if (term === state.term && state.vote !== from && !isUndecided) return false;
    return mayVoteFor({ index, term: logTerm }, state, this.diskCheck);
  }

  /**
   * While true, vote requests are ignored, so that a member with a bad connection cannot disrupt a
   * working leader.
   */
  private get trustsLeader(): boolean {
    if (this.role.kind === 'leader') return true;
    return this.leader !== NO_MEMBER && this.leaderlessTicks < this.state.options.electionTicks;
  }

  private tickLeader(leader: Leader): void {
    const { options } = this.state;
    leader.tick();
    // The limit is longer than the followers' timeout, so that a short pause of the followers does
    // not end the term.
    if (leader.overdueTicks > 1.5 * options.electionTicks) return this.resign('no quorum responds');
    if (leader.isEstablished) this.stalledTerms = 0;
    // Heartbeats still arrive when disks hang or large packets are dropped, so followers would not
    // time out. The leader must detect that nothing is being stored.
    const limitTicks = STALLED_ELECTIONS * options.electionTicks * 2 ** this.stalledTerms;
    // If no other leader is possible, this one still serves reads and renews leases.
    if (leader.stalledTicks < limitTicks || !leader.isReplaceable) return;
    this.resign('no quorum stores new entries');
    this.stalledTerms = Math.min(this.stalledTerms + 1, MAX_DOUBLINGS);
    this.remainingTicks += (ABSTENTION_ELECTIONS - 1) * options.electionTicks;
  }

  private resign(reason: string): void {
    this.state.options.logger.warn(`stepping down as leader because ${reason}`, this.fields);
    this.withdraw();
  }

  private withdraw(): void {
    if (this.role.kind === 'leader') {
      this.leaderlessTicks = this.role.silentTicks;
      this.restartTimer();
    }
    this.role = this.follower;
  }

  private restartTimer(): void {
    const { random, electionTicks } = this.state.options;
    this.jitterTicks = random.uint32() % electionTicks;
    this.remainingTicks = electionTicks + this.jitterTicks;
  }

  private get fields(): Record<string, unknown> {
    return { 'local-member-id': formatId(this.state.id), term: this.state.term };
  }
}
