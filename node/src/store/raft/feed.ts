// A feed is the leader's replication state for one peer (nextIndex and matchIndex in the Raft
// paper). It tracks what the peer has and what it has been sent, and decides what to send next.
import { assert, type MemberId } from '../../foundation/base/index.ts';
import { MessageType, Snapshot, type Entry, type Message } from '../../foundation/wire/gen/raft.ts';
import {
  AppendArriving,
  ExtendedLeader,
  NoWatchers,
  PreviousChecksum,
  ProbeRequest,
  Receipt,
} from './extensions.ts';
import { ProposalReceiver } from './forwarding.ts';
import { RejectionHint, contextOf } from './protocol.ts';
import type { State } from './state.ts';

/** Flow control: an append in flight occupies one slot of the window for every SLOT_BYTES. */
const SLOT_BYTES = 64 * 1024;
/** While searching, an append may be rejected or repeated, so it carries no more than this. */
const SEARCH_BYTES = 4 * 1024;

type Phase =
  /** The peer's position is unknown, so appends are sent one at a time until it accepts one. */
  | { readonly kind: 'searching'; readonly skippedEntries: number }
  /** Appends are pipelined. For each slot in use, the window holds the last index of its append. */
  | { readonly kind: 'streaming'; readonly window: number[] }
  /** Appends pause while the database is transferred. */
  | { readonly kind: 'snapshot'; readonly index: number };

/**
 * A probe is an append that is sent even without entries, to find the peer's position. A heartbeat
 * response makes one 'due', unless one has been 'sent' since the last tick.
 */
type Probe = 'idle' | 'due' | 'sent';

const SEARCHING: Phase = { kind: 'searching', skippedEntries: 0 };

/** What a leader knows about a peer. */
export interface PeerProgress {
  /** The highest index that the peer has acknowledged as durable. */
  readonly match: number;
  /** The highest index that the peer has received. It may not be durable yet. */
  readonly received: number;
  /** The ticks since its last response. */
  readonly silentTicks: number;
  /** The part of `silentTicks` that a full link does not explain. */
  readonly overdueTicks: number;
  /** The ticks for which it has lagged without acknowledging or receiving a new entry. */
  readonly stalledTicks: number;
  readonly isReceivingSnapshot: boolean;
}

export class Feed implements PeerProgress {
  readonly id: MemberId;
  readonly proposals = new ProposalReceiver();
  match = 0;
  received = 0;
  silentTicks = 0;
  /** The index of the entry that precedes the next append. */
  sent: number;
  sentCommit = 0;
  /**
   * The last round of read confirmation that was sent to the peer, and the last that it confirmed.
   */
  sentRound = 0;
  confirmedRound = 0;
  isHeartbeatDue = true;
  /** The commit index that a client of the peer is waiting for. */
  awaitedCommit = 0;
  private hasWatchers = true;
  /** A peer that accepts an empty probe may have no space for entries, so one append goes first. */
  private isOnTrial = false;
  private unheardTicks = 0;
  private laggingTicks = 0;
  private isAppendArriving = false;
  private readonly state: State;
  /** The term of `sent`, for when that entry is not in memory. */
  private sentTerm: number | undefined = undefined;
  private phase = SEARCHING;
  private probe: Probe = 'due';

  constructor(state: State, id: MemberId, sent: number) {
    this.state = state;
    this.id = id;
    this.sent = sent;
  }

  get isReceivingSnapshot(): boolean {
    return this.phase.kind === 'snapshot';
  }

  get overdueTicks(): number {
    return Math.max(0, this.unheardTicks - this.state.linkTo(this.id).delayTicks);
  }

  get stalledTicks(): number {
    return Math.max(0, this.laggingTicks - this.state.linkTo(this.id).delayTicks);
  }

  /** Whether a large message is on its way to or from the peer. */
  get isInTransit(): boolean {
    return (
      (this.isAppendArriving && this.overdueTicks <= 2) || this.state.linkTo(this.id).isArriving
    );
  }

  /** Whether there are entries or a commit index to send, and the window has space for them. */
  get hasNews(): boolean {
    if (this.phase.kind !== 'streaming' || this.isWindowFull) return false;
    const { lastIndex, committed } = this.state.log;
    return this.sent < lastIndex || this.sentCommit < committed;
  }

  get wantsCommit(): boolean {
    const { committed } = this.state.log;
    return (
      this.sentCommit < (this.hasWatchers ? committed : Math.min(committed, this.awaitedCommit))
    );
  }

  private get isWindowFull(): boolean {
    const { phase, state } = this;
    const slots = this.isOnTrial ? 1 : state.limits.windowSlots;
    return phase.kind === 'streaming' && phase.window.length >= slots;
  }

  tick(): void {
    this.silentTicks++;
    if (!this.state.linkTo(this.id).isArriving) this.unheardTicks++;
    if (this.match < this.state.log.lastIndex && !this.isInTransit) this.laggingTicks++;
    this.isHeartbeatDue = true;
    if (this.probe === 'sent') this.probe = 'idle';
  }

  /** Call for each message that the peer has sent in this term. */
  onHeard(): void {
    this.silentTicks = this.unheardTicks = 0;
  }

  onAcknowledged(response: Message): void {
    const { index } = response;
    if (index > this.state.log.lastIndex) return;
    this.hasWatchers = !NoWatchers.isSetIn(response);
    if (index > this.match) {
      this.match = index;
      this.laggingTicks = 0;
    }
    this.onReceived(index);
  }

  onRejected(response: Message): void {
    const { phase, state } = this;
    const { index } = response;
    const isCurrent = phase.kind === 'streaming' ? index <= this.sent : index === this.sent;
    if (!isCurrent || index <= this.match || phase.kind === 'snapshot') return;
    const hint = RejectionHint.of(response);
    const upTo = Math.min(hint.index, index - 1);
    const found =
      hint.term === undefined
        ? upTo
        : state.log.lastPossibleMatch({ index: upTo, term: hint.term });
    if (found !== undefined) return this.searchAt(found);
    // The terms of entries that are no longer in memory are unknown, so the match is found by
    // probing. Each step back doubles, because going back too far only resends entries.
    const skipped = phase.kind === 'searching' ? phase.skippedEntries : 0;
    const next = Math.min(upTo, state.log.base.index - 1) - skipped;
    this.searchAt(next, { kind: 'searching', skippedEntries: 2 * skipped + 1 });
  }

  /** Appends or their responses may have been lost, so a peer that lags is probed. */
  onHeartbeatResponse(response: Message): void {
    const { lastIndex } = this.state.log;
    if (this.proposals.findsLoss(response)) this.isHeartbeatDue = true;
    this.isAppendArriving = AppendArriving.isSetIn(response);
    const receipt = Receipt.of(response);
    if (receipt !== undefined && receipt <= lastIndex) this.onReceived(receipt);
    const isUpToDate = this.phase.kind === 'streaming' && this.match === lastIndex;
    if (this.probe === 'idle' && (!isUpToDate || ProbeRequest.isSetIn(response)))
      this.probe = 'due';
  }

  onUnreachable(): void {
    if (this.phase.kind !== 'streaming') return;
    this.searchAt(this.sent);
    this.isHeartbeatDue = true;
  }

  /** A delivered snapshot is not acknowledged yet. The next heartbeat response triggers a probe. */
  onSnapshotEnded(isDelivered: boolean): void {
    const { phase } = this;
    if (phase.kind !== 'snapshot') return;
    if (isDelivered) this.laggingTicks = 0;
    this.searchAt(isDelivered ? phase.index : this.sent);
    this.probe = 'idle';
  }

  probeNow(): void {
    this.probe = 'due';
  }

  sendHeartbeat(round: number): void {
    const heartbeat = this.state.send(MessageType.MsgHeartbeat, this.id);
    // A follower accepts this commit index without comparing terms, so it must not exceed `match`.
    heartbeat.commit = Math.min(this.match, this.state.log.committed);
    ExtendedLeader.set(heartbeat);
    if (round > this.confirmedRound) heartbeat.context = contextOf(round, 8);
    this.proposals.confirmIn(heartbeat);
    this.sentRound = round;
    this.isHeartbeatDue = false;
  }

  flushLog(isUrgent: boolean): void {
    if (this.phase.kind === 'snapshot') return;
    while (this.probe === 'due' || (isUrgent && this.hasNews)) {
      const entries = this.nextEntries();
      if (entries === 'reading') return;
      if (this.probe === 'due') this.probe = 'sent';
      if (entries === undefined) return this.sendSnapshot();
      const isWithheld = this.phase.kind === 'searching' && isLarge(entries);
      this.isOnTrial ||= isWithheld;
      this.sendAppend(isWithheld ? [] : entries);
    }
  }

  assertConsistent(): void {
    const { lastIndex, committed } = this.state.log;
    assert(this.match <= this.received, 'a peer has received what it acknowledges');
    assert(this.received <= lastIndex, 'a peer receives only entries that the leader has');
    assert(this.sent <= lastIndex, 'an append continues an entry that the leader has');
    assert(this.match <= this.sent || this.isReceivingSnapshot, 'a feed stays above its match');
    assert(this.sentCommit <= committed, 'a peer is told only of commits that have happened');
  }

  /** The peer has received the log up to `index`, which may not be durable yet. */
  private onReceived(index: number): void {
    const { phase } = this;
    this.received = Math.max(this.received, index);
    if (phase.kind === 'streaming') {
      while (phase.window.length > 0 && phase.window[0]! <= index) {
        phase.window.shift();
        this.isOnTrial = false;
      }
    } else {
      const awaited =
        phase.kind === 'snapshot' ? Math.min(phase.index, this.state.log.base.index) : this.sent;
      if (index < awaited) return;
      this.phase = { kind: 'streaming', window: [] };
      this.probe = 'idle';
    }
    if (index > this.sent) this.moveTo(index);
  }

  private searchAt(index: number, phase = SEARCHING): void {
    this.moveTo(Math.max(this.match, index));
    this.sentCommit = 0;
    this.received = this.match;
    this.phase = phase;
    this.probe = 'due';
  }

  private moveTo(index: number): void {
    this.sent = index;
    this.sentTerm = undefined;
  }

  /** The entries after `sent`, from memory or from files. Undefined if neither has them. */
  private nextEntries(): Entry[] | 'reading' | undefined {
    const { log, options, limits } = this.state;
    const { sent } = this;
    this.sentTerm ??= log.term(sent);
    if (this.isWindowFull && this.sentTerm !== undefined) return [];
    if (sent >= log.base.index) return log.slice(sent, log.lastIndex, limits.appendBytes);
    const read = options.host.readLogFiles(this.id, sent);
    if (typeof read !== 'object') return read;
    assert(read[0]?.index === sent && read.length > 1, 'the files continue at the requested entry');
    this.sentTerm = read[0].term;
    return read.slice(1);
  }

  private sendAppend(entries: Entry[]): void {
    const { state, sent, sentTerm, phase } = this;
    assert(sentTerm !== undefined, 'the term of the previous entry is known');
    assert(this.match <= sent, 'acknowledged entries are not sent again');
    assert(entries.length === 0 || entries[0]!.index === sent + 1, 'an append leaves no gap');
    const append = state.send(MessageType.MsgApp, this.id);
    append.index = sent;
    append.logTerm = sentTerm;
    append.entries = entries;
    append.commit = state.log.committed;
    // A follower with a different history can have an entry with the same index and term. The
    // checksum lets it detect that when it first receives entries of this leader's term.
    if (sentTerm < state.term) {
      PreviousChecksum.set(append, state.gate.checksumOf({ index: sent, term: sentTerm }));
      ExtendedLeader.set(append);
    }
    if (phase.kind !== 'streaming') return;
    this.sent += entries.length;
    this.sentCommit = Math.min(append.commit, this.sent);
    let bytes = 0;
    for (const { term, data } of entries) {
      this.sentTerm = term;
      bytes += data.length + 1;
    }
    for (; bytes > 0; bytes -= SLOT_BYTES) phase.window.push(this.sent);
  }

  /** The server attaches its database, and the position and members of that copy. */
  private sendSnapshot(): void {
    const { log, options } = this.state;
    assert(this.sent < log.base.index, 'a snapshot replaces only entries that have left memory');
    this.searchAt(this.sent);
    this.probe = 'sent';
    if (this.silentTicks >= options.electionTicks) return;
    this.phase = { kind: 'snapshot', index: log.applied };
    const metadata = { ...log.idAt(log.applied), confState: undefined };
    this.state.send(MessageType.MsgSnap, this.id).snapshot = Snapshot.create({ metadata });
  }
}

const isLarge = (entries: readonly Entry[]): boolean =>
  entries.reduce((bytes, { data }) => bytes + data.length, 0) > SEARCH_BYTES;
