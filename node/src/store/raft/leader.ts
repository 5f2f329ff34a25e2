// The leader role, for one term. Events only update its state. `flush` compares that state with
// what each peer has been sent. It sends urgent messages immediately, and defers the rest.
import { EMPTY_BYTES, NO_MEMBER, assert, type MemberId } from '../../foundation/base/index.ts';
import { Entry, EntryType, MessageType, type Message } from '../../foundation/wire/gen/raft.ts';
import { Feed } from './feed.ts';
import { numberIn } from './protocol.ts';
import type { State } from './state.ts';

/** A peer that lags by more than this is catching up, so its entries are not deferred. */
const MAX_DEFERRED_ENTRIES = 256;
/** Beyond this many read requests, the oldest is dropped. Its member sends it again. */
const MAX_PENDING_READS = 1024;

interface Read {
  readonly from: MemberId;
  readonly context: Uint8Array;
  /** Heartbeats with this round or a later one were sent after the request arrived. */
  readonly round: number;
  /**
   * The requester, if it was in this term when it made the request. The request was made after the
   * read began, so it counts as that member's confirmation.
   */
  readonly confirmedBy: MemberId;
}

export class Leader {
  readonly kind = 'leader';
  /** Voters come first. Among them, the one that most recently completed a quorum is first. */
  feeds: Feed[] = [];
  /** Whether the last flush deferred any message. */
  hasDeferred = false;
  transfer: { readonly feed: Feed; ageTicks: number; isInvited: boolean } | undefined = undefined;
  private readonly state: State;
  /** The first entry of this term. */
  private readonly termStart: number;
  /** No entry after this one changes the membership. */
  private lastChange: number;
  /** The number of other voters. */
  private peerVotes = 0;
  /** 1 if the leader is a voter, or else 0. */
  private ownVotes = 0;
  private round = 0;
  private readonly reads: Read[] = [];

  constructor(state: State) {
    assert(state.vote === state.id && state.isVoteDurable, "a leader's own vote is durable");
    assert(state.snapshot === undefined, 'a leader has applied its snapshot');
    this.state = state;
    this.lastChange = state.log.lastIndex;
    this.termStart = state.log.lastIndex + 1;
    this.append([Entry.create()], state.id);
    this.onMembersChanged();
  }

  /**
   * Whether an entry of this term is committed. Until then, the leader's commit index may be
   * outdated.
   */
  get isEstablished(): boolean {
    return this.state.log.committed >= this.termStart;
  }

  get canAppend(): boolean {
    const { log, limits, isBacklogFull } = this.state;
    if (isBacklogFull || log.bytes(log.applied) > limits.backlogBytes) return false;
    return this.ownVotes > 0 && this.transfer === undefined;
  }

  get canChangeMembers(): boolean {
    return this.state.log.applied >= this.lastChange;
  }

  /** The ticks since the leader last heard from a quorum. */
  get silentTicks(): number {
    return Math.abs(this.reachedByQuorum(0, (feed) => -feed.silentTicks));
  }

  /** The part of `silentTicks` that full links do not explain. */
  get overdueTicks(): number {
    return Math.abs(this.reachedByQuorum(0, (feed) => -feed.overdueTicks));
  }

  /**
   * The ticks since a quorum last stored a new entry, or for which the leader's own disk has
   * blocked appends.
   */
  get stalledTicks(): number {
    const { writeTicks, isBacklogFull, isDiskStalled } = this.state;
    if (isBacklogFull) return writeTicks;
    // A snapshot can take minutes and has its own timeouts, but needs the leader's disk.
    const ticksOf = (feed: Feed): number =>
      feed.isReceivingSnapshot && !isDiskStalled ? 0 : feed.stalledTicks;
    return Math.abs(this.reachedByQuorum(-writeTicks, (feed) => -ticksOf(feed)));
  }

  /** Whether the other reachable voters form a quorum, and so could elect another leader. */
  get isReplaceable(): boolean {
    const { quorum, options } = this.state;
    const voters = this.feeds.slice(0, this.peerVotes);
    return voters.filter(({ silentTicks }) => silentTicks < options.electionTicks).length >= quorum;
  }

  feedTo(id: MemberId): Feed | undefined {
    for (const feed of this.feeds) if (feed.id === id) return feed;
    return undefined;
  }

  append(proposed: readonly Entry[], origin: MemberId): void {
    const { log, term } = this.state;
    for (let { type, data } of proposed) {
      const index = log.lastIndex + 1;
      if (type === EntryType.EntryConfChange && this.canChangeMembers) this.lastChange = index;
      else if (type !== EntryType.EntryNormal) {
        type = EntryType.EntryNormal;
        data = EMPTY_BYTES;
      }
      const entry = Entry.create();
      entry.term = term;
      entry.index = index;
      entry.type = type;
      entry.data = data;
      log.push(entry);
    }
    const feed = this.feedTo(origin);
    if (feed !== undefined) feed.awaitedCommit = log.lastIndex;
  }

  read(from: MemberId, context: Uint8Array, confirmedBy = NO_MEMBER): void {
    const read = { from, context, confirmedBy, round: this.round + 1 };
    if (this.isConfirmed(read)) return this.respond(read);
    this.round++;
    if (this.reads.push(read) > MAX_PENDING_READS) this.reads.shift();
  }

  onResponse(message: Message): void {
    const feed = this.feedTo(message.from);
    if (feed === undefined) return;
    feed.onHeard();
    if (message.type === MessageType.MsgHeartbeatResp) {
      const round = numberIn(message.context);
      if (round <= this.round) feed.confirmedRound = Math.max(feed.confirmedRound, round);
      feed.onHeartbeatResponse(message);
    } else if (message.reject) feed.onRejected(message);
    else feed.onAcknowledged(message);
    if (!this.advance()) return;
    // This peer completed a quorum although its messages were deferred, so it becomes preferred.
    const at = this.feeds.indexOf(feed);
    if (at >= this.preferredCount && at < this.peerVotes)
      this.feeds.unshift(...this.feeds.splice(at, 1));
  }

  onMembersChanged(): void {
    const { state } = this;
    const peers = [...state.voters, ...state.learners].filter((id) => id !== state.id);
    const sent = Math.max(state.log.base.index, state.log.lastIndex - 1);
    this.feeds = peers.map((id) => this.feedTo(id) ?? new Feed(state, id, sent));
    this.ownVotes = state.isVoter ? 1 : 0;
    this.peerVotes = state.voters.size - this.ownVotes;
    if (this.transfer && !state.voters.has(this.transfer.feed.id)) this.transfer = undefined;
    this.advance();
  }

  /** Commits entries and confirms reads that have a quorum. Returns whether there were any. */
  advance(): boolean {
    const { log, term } = this.state;
    const index = this.reachedByQuorum(log.durable, matchOf);
    let hasAdvanced = index > log.committed && index >= this.termStart;
    if (hasAdvanced) {
      assert(log.term(index) === term, 'counting replicas commits only entries of this term');
      log.commit(index);
    }
    while (this.reads.length > 0 && this.isConfirmed(this.reads[0]!)) {
      this.respond(this.reads.shift()!);
      hasAdvanced = true;
    }
    return hasAdvanced;
  }

  transferTo(id: MemberId): void {
    if (id === this.state.id) this.transfer = undefined;
    const feed = this.state.voters.has(id) ? this.feedTo(id) : undefined;
    if (feed === undefined || feed === this.transfer?.feed) return;
    this.transfer = { feed, ageTicks: 0, isInvited: false };
    // A follower delays acknowledging committed entries. A probe makes it respond immediately.
    feed.flushLog(true);
    if (feed.match < this.state.log.lastIndex) feed.probeNow();
  }

  tick(): void {
    for (const feed of this.feeds) feed.tick();
    if (this.transfer === undefined) return;
    this.transfer.isInvited = false;
    if (++this.transfer.ageTicks >= this.state.options.electionTicks) this.transfer = undefined;
  }

  flush(sendsDeferred: boolean): void {
    const { state, feeds, transfer, preferredCount } = this;
    const { log } = state;
    this.assertConsistent();
    // Nothing is deferred during a membership change, or at the start of a term, when it is not yet
    // known which followers are fastest.
    const isAllUrgent = sendsDeferred || log.applied < Math.max(this.lastChange, this.termStart);
    const round = this.reads.length > 0 ? this.round : 0;
    this.hasDeferred = false;
    for (let at = 0; at < feeds.length; at++) {
      const feed = feeds[at]!;
      const isPreferred = at < preferredCount;
      // Entries are sent in the same batches in which they are written to the leader's disk.
      const urgentIndex = isPreferred ? log.written : log.written - MAX_DEFERRED_ENTRIES;
      const isUrgent = feed.sent < Math.max(urgentIndex, log.base.index) || feed.wantsCommit;
      feed.flushLog(isAllUrgent || isUrgent || feed === transfer?.feed);
      const lacksRound = at < this.peerVotes && feed.sentRound < round;
      if (feed.isHeartbeatDue || (lacksRound && (isAllUrgent || isPreferred)))
        feed.sendHeartbeat(round);
      else if (lacksRound) this.hasDeferred = true;
      if (feed.hasNews && feed.sent >= log.base.index) this.hasDeferred = true;
    }
    if (transfer?.isInvited === false && transfer.feed.match === log.lastIndex) {
      transfer.isInvited = true;
      state.send(MessageType.MsgTimeoutNow, transfer.feed.id);
    }
  }

  private assertConsistent(): void {
    const { state, feeds, transfer } = this;
    const { log, voters } = state;
    assert(state.vote === state.id, 'a leader keeps its own vote');
    assert(log.term(log.lastIndex) === state.term, "a leader's log ends in its own term");
    assert(this.peerVotes + this.ownVotes === voters.size, 'every voter is counted once');
    assert(feeds.length >= this.peerVotes, 'every other voter has a feed');
    assert(transfer === undefined || voters.has(transfer.feed.id), 'a successor is a voter');
    for (const feed of feeds) {
      assert(feed.confirmedRound <= this.round, 'a peer confirms only rounds that have begun');
      feed.assertConsistent();
    }
  }

  /** The number of preferred followers: just enough to form a quorum with the leader. */
  private get preferredCount(): number {
    return this.state.quorum - this.ownVotes;
  }

  /**
   * The highest value that a quorum has reached. For so few voters, two loops are faster than
   * sorting.
   */
  private reachedByQuorum(own: number, valueOf: (feed: Feed) => number): number {
    const { feeds, peerVotes, ownVotes } = this;
    let highest = -Infinity;
    for (let at = 0; at < peerVotes + ownVotes; at++) {
      const value = at < peerVotes ? valueOf(feeds[at]!) : own;
      let votes = own >= value ? ownVotes : 0;
      for (let other = 0; other < peerVotes; other++) if (valueOf(feeds[other]!) >= value) votes++;
      if (votes >= this.state.quorum && value > highest) highest = value;
    }
    return highest;
  }

  private isConfirmed({ round, confirmedBy }: Read): boolean {
    const roundOf = (feed: Feed): number => (feed.id === confirmedBy ? round : feed.confirmedRound);
    return this.isEstablished && this.reachedByQuorum(round, roundOf) >= round;
  }

  private respond({ from, context }: Read): void {
    const { state } = this;
    const { committed } = state.log;
    assert(committed >= this.termStart, 'a read index covers the commits of earlier terms');
    if (from === state.id) return state.options.host.onReadIndex(context, committed);
    const response = state.send(MessageType.MsgReadIndexResp, from);
    response.index = committed;
    response.entries = [Entry.create({ data: context })];
    const feed = this.feedTo(from);
    if (feed !== undefined) feed.awaitedCommit = Math.max(feed.awaitedCommit, committed);
  }
}

const matchOf = (feed: Feed): number => feed.match;
