// A leader's feed to one peer: what the peer has, what it has been sent, and so what to send next.
import { EMPTY_BYTES, assert, type MemberId } from '../base/index.ts';
import { MessageType, Snapshot, type Entry, type Message } from '../wire/gen/raft.ts';
import { ProposalReceiver } from './forwarding.ts';
import { ACCEPTS_FENCED, NO_WATCHERS, contextOf } from './protocol.ts';
import type { State } from './state.ts';

const MAX_APPEND_BYTES = 1024 * 1024;
/** An append takes one slot for every SLOT_BYTES, so at most 512 appends or 32 MiB are in flight. */
const WINDOW_SLOTS = 512;
const SLOT_BYTES = 64 * 1024;

export class Feed {
  readonly id: MemberId;
  readonly proposals = new ProposalReceiver();
  /** The peer's disk has the leader's log up to here. */
  match = 0;
  /** The next append continues this entry. */
  sent: number;
  sentCommit = 0;
  /** The last read round that was sent, and that the peer echoed. */
  sentRound = 0;
  confirmedRound = 0;
  silentTicks = 0;
  isHeartbeatDue = true;
  /** The index of the snapshot that is being transferred, or 0. */
  snapshotIndex = 0;
  /** A client of the peer waits until it has committed this far. */
  awaitedCommit = 0;
  private hasWatchers = true;
  private readonly state: State;
  /** The term of `sent`, for when that entry is not in memory. */
  private sentTerm: number | undefined = undefined;
  /** Whether the peer is believed to have `sent`. If not, only one append at a time is sent. */
  private isFlowing = false;
  /** An append goes out even if it is empty, to learn where the peer is. */
  private isProbeDue = true;
  private hasProbedThisTick = false;
  /** For each slot in use, the last index of its append. */
  private readonly window: number[] = [];

  constructor(state: State, id: MemberId, sent: number) {
    this.state = state;
    this.id = id;
    this.sent = sent;
  }

  /** Whether `flushLog` would send something if it were urgent. */
  get hasNews(): boolean {
    const { lastIndex, committed } = this.state.log;
    return this.isOpen && (this.sent < lastIndex || this.sentCommit < committed);
  }

  get wantsCommit(): boolean {
    const { committed } = this.state.log;
    return (
      this.sentCommit < (this.hasWatchers ? committed : Math.min(committed, this.awaitedCommit))
    );
  }

  private get isOpen(): boolean {
    return this.isFlowing && this.window.length < WINDOW_SLOTS;
  }

  tick(): void {
    this.silentTicks++;
    this.isHeartbeatDue = true;
    this.hasProbedThisTick = false;
  }

  onAcknowledged({ index, commit }: Message): void {
    if (index > this.state.log.lastIndex) return;
    this.hasWatchers = commit !== NO_WATCHERS;
    this.match = Math.max(this.match, index);
    this.onReceived(index);
  }

  onRejected({ index, rejectHint, logTerm }: Message): void {
    const isCurrent = this.isFlowing ? index <= this.sent : index === this.sent;
    if (!isCurrent || index <= this.match || this.snapshotIndex > 0) return;
    const theirs = { index: Math.min(rejectHint, index - 1), term: logTerm || Infinity };
    this.searchAt(Math.max(this.match, this.state.log.lastPossibleMatch(theirs)));
  }

  /** Appends or their responses may have been lost, so a peer that lags is probed. */
  onHeartbeatResponse({ index: receipt, reject: wantsProbe }: Message): void {
    const { lastIndex } = this.state.log;
    if (receipt > 0 && receipt <= lastIndex) this.onReceived(receipt);
    if (this.hasProbedThisTick || (this.isFlowing && this.match === lastIndex && !wantsProbe))
      return;
    this.hasProbedThisTick = true;
    this.probe();
  }

  onUnreachable(): void {
    if (!this.isFlowing) return;
    this.searchAt(this.sent);
    this.isHeartbeatDue = true;
  }

  /** Delivery is not an acknowledgement. The next heartbeat response prompts for one. */
  onSnapshotEnded(isDelivered: boolean): void {
    if (this.snapshotIndex === 0) return;
    this.searchAt(Math.max(this.match, isDelivered ? this.snapshotIndex : this.sent));
    this.snapshotIndex = 0;
    this.isProbeDue = false;
  }

  probe(): void {
    this.isProbeDue = true;
  }

  sendHeartbeat(round: number): void {
    const heartbeat = this.state.send(MessageType.MsgHeartbeat, this.id);
    // A follower adopts this index without comparing terms.
    heartbeat.commit = Math.min(this.match, this.state.log.committed);
    heartbeat.rejectHint = ACCEPTS_FENCED;
    if (round > this.confirmedRound) heartbeat.context = contextOf(round, 8);
    this.proposals.confirmIn(heartbeat);
    this.sentRound = round;
    this.isHeartbeatDue = false;
  }

  flushLog(isUrgent: boolean): void {
    if (this.snapshotIndex > 0) return;
    while (this.isProbeDue || (isUrgent && this.hasNews)) {
      const entries = this.nextEntries();
      if (entries === 'reading') return;
      if (entries === undefined) return this.sendSnapshot();
      this.sendAppend(entries);
    }
  }

  assertConsistent(): void {
    const { lastIndex, committed } = this.state.log;
    const awaitsSnapshot = this.snapshotIndex > 0;
    assert(this.match <= lastIndex, 'a peer matches only entries that the leader has');
    assert(this.sent <= lastIndex, 'an append continues an entry that the leader has');
    assert(this.match <= this.sent || awaitsSnapshot, 'a feed never moves below its match');
    assert(this.sentCommit <= committed, 'a peer is told only of commits that have happened');
    assert(!(this.isFlowing && awaitsSnapshot), 'appends pause during a snapshot');
    assert(this.isFlowing || this.window.length === 0, 'a probe takes no slot');
  }

  /** The peer has the leader's log up to `index`, at least in memory. */
  private onReceived(index: number): void {
    if (!this.isFlowing) {
      const { snapshotIndex, state } = this;
      if (index < (snapshotIndex > 0 ? Math.min(snapshotIndex, state.log.base.index) : this.sent))
        return;
      this.snapshotIndex = 0;
      this.isFlowing = true;
      this.isProbeDue = false;
    }
    if (index > this.sent) this.moveTo(index);
    const { window } = this;
    while (window.length > 0 && window[0]! <= index) window.shift();
  }

  private searchAt(index: number): void {
    this.moveTo(index);
    this.sentCommit = 0;
    this.isFlowing = false;
    this.isProbeDue = true;
    this.window.length = 0;
  }

  private moveTo(index: number): void {
    this.sent = index;
    this.sentTerm = undefined;
  }

  /** The entries after `sent`, from memory or from files. Undefined if neither has them. */
  private nextEntries(): Entry[] | 'reading' | undefined {
    const { log, options } = this.state;
    const { sent } = this;
    this.sentTerm ??= log.term(sent);
    if (this.window.length >= WINDOW_SLOTS) return [];
    if (sent >= log.base.index) return log.slice(sent, log.lastIndex, MAX_APPEND_BYTES);
    const read = options.host.readLogFiles(this.id, sent);
    if (typeof read !== 'object') return read;
    assert(read[0]?.index === sent && read.length > 1, 'the files continue at the requested entry');
    this.sentTerm = read[0].term;
    return read.slice(1);
  }

  private sendAppend(entries: Entry[]): void {
    const { state, sent, sentTerm } = this;
    assert(sentTerm !== undefined, 'the term of the previous entry is known');
    assert(this.match <= sent, 'acknowledged entries are not sent again');
    assert(entries.length === 0 || entries[0]!.index === sent + 1, 'an append leaves no gap');
    const append = state.send(MessageType.MsgApp, this.id);
    append.index = sent;
    append.logTerm = sentTerm;
    append.entries = entries;
    append.commit = state.log.committed;
    // Histories can part only where a term begins.
    if (sentTerm < state.term) {
      append.context = state.gate.checksumOf({ index: sent, term: sentTerm }) ?? EMPTY_BYTES;
      append.rejectHint = ACCEPTS_FENCED;
    }
    this.isProbeDue = false;
    if (!this.isFlowing) return;
    this.sent += entries.length;
    this.sentCommit = Math.min(append.commit, this.sent);
    let bytes = 0;
    for (const { term, data } of entries) {
      this.sentTerm = term;
      bytes += data.length + 1;
    }
    for (; bytes > 0; bytes -= SLOT_BYTES) this.window.push(this.sent);
  }

  /** The server attaches its database, and the position and members of that copy. */
  private sendSnapshot(): void {
    const { log, options } = this.state;
    assert(this.sent < log.base.index, 'a snapshot replaces only entries that have left memory');
    this.searchAt(this.sent);
    this.isProbeDue = false;
    if (this.silentTicks >= options.electionTicks) return;
    this.snapshotIndex = log.applied;
    const metadata = { ...log.idAt(log.applied), confState: undefined };
    this.state.send(MessageType.MsgSnap, this.id).snapshot = Snapshot.create({ metadata });
  }
}
