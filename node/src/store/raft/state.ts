// The state that all roles share (term, vote, members and log), and how much of it is durable.
import { NO_MEMBER, assert, type MemberId } from '../../foundation/base/index.ts';
import type { Entry, HardState, Message, Snapshot } from '../../foundation/wire/gen/raft.ts';
import type { DiskPosition } from './entry-id.ts';
import { HistoryGate } from './gate.ts';
import { Join } from './join.ts';
import type { Log } from './log.ts';
import { DEFAULT_LIMITS, type Limits, type LinkState, type ReplicaOptions } from './options.ts';
import { newMessage } from './protocol.ts';

/**
 * The server writes the fields in this order, syncs them, and then calls `finishWrite`. It need not
 * hold back any message: the replica releases each one only when what it promises is durable.
 */
export interface DiskWrite {
  /**
   * The leader's snapshot, which replaces the log. It must be durable before the follower
   * acknowledges its index, and before it replaces the database.
   */
  readonly snapshot: Snapshot | undefined;
  /**
   * Empty if there is a snapshot. The entries must be durable before a follower acknowledges them
   * in a MsgAppResp, and before a leader counts its own copy toward the quorum. A leader's MsgApp
   * does not wait for them, nor does applying entries that a quorum has committed.
   */
  readonly entries: readonly Entry[];
  /**
   * The term and the vote must be durable before a MsgVote, or a MsgVoteResp that grants the vote.
   * The term must be durable before entries are acknowledged. Pre-votes do not wait. No message
   * waits for `commit`, which may lag, and never exceeds the last entry of this write.
   */
  readonly hardState: HardState;
}

const IDLE_LINK: LinkState = { isArriving: false, delayTicks: 0 };

export class State {
  readonly options: ReplicaOptions;
  readonly limits: Limits;
  readonly id: MemberId;
  readonly log: Log;
  readonly gate: HistoryGate;
  readonly join: Join;
  /** May be ahead of the disk. A message that relies on it waits for `isTermDurable`. */
  term: number;
  /** May be ahead of the disk. It is requested or granted only once `isVoteDurable`. */
  vote: MemberId;
  voters: ReadonlySet<MemberId>;
  learners: ReadonlySet<MemberId>;
  /** The snapshot that the log starts with, until it has been applied. */
  snapshot: Snapshot | undefined = undefined;
  /** The ticks since the write in progress started. */
  writeTicks = 0;
  /** The ticks for which the log has had uncommitted entries without any being committed. */
  uncommittedTicks = 0;
  /** The messages of the next flush. A message is added only when it is safe to send at once. */
  outbox: Message[] = [];
  private committedAtTick = 0;
  /** What a restart would find. */
  private onDisk: Pick<HardState, 'term' | 'vote'>;
  /** The hard state of the write in progress, which a restart may or may not find. */
  private writing: HardState | undefined = undefined;

  constructor(options: ReplicaOptions) {
    this.options = options;
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    this.id = options.id;
    this.log = options.log;
    this.gate = new HistoryGate(options.log, options.stored);
    this.join = new Join(this, options.joined);
    this.term = options.hardState.term;
    this.vote = options.hardState.vote;
    this.onDisk = options.hardState;
    this.voters = new Set(options.members.voters);
    this.learners = new Set(options.members.learners);
  }

  get quorum(): number {
    return (this.voters.size >> 1) + 1;
  }

  get isVoter(): boolean {
    return this.voters.has(this.id);
  }

  get isSoleVoter(): boolean {
    return this.voters.size === 1 && this.isVoter;
  }

  /** True until the first write of a new member is durable. */
  get isDiskEmpty(): boolean {
    return this.onDisk.term === 0;
  }

  get isTermDurable(): boolean {
    return this.onDisk.term === this.term;
  }

  get isVoteDurable(): boolean {
    return this.isTermDurable && this.onDisk.vote === this.vote;
  }

  get diskPosition(): DiskPosition {
    return { term: this.onDisk.term, index: Math.min(this.log.committed, this.log.durable) };
  }

  get isDiskStalled(): boolean {
    return this.writeTicks >= this.options.electionTicks;
  }

  get isBacklogFull(): boolean {
    return this.log.bytes(this.log.durable) > this.limits.backlogBytes;
  }

  /**
   * The commit index is saved only along with other changes, and is capped at the last written
   * entry.
   */
  get hardState(): HardState {
    const commit = Math.min(this.log.committed, this.log.written);
    return { term: this.term, vote: this.vote, commit };
  }

  linkTo(id: MemberId): LinkState {
    return this.options.host.linkTo?.(id) ?? IDLE_LINK;
  }

  enterTerm(term: number): void {
    assert(term > this.term, 'terms only increase');
    this.term = term;
    this.vote = NO_MEMBER;
  }

  voteFor(id: MemberId): void {
    assert(this.vote === NO_MEMBER || this.vote === id, 'a member has one vote per term');
    this.vote = id;
  }

  /** Adds a message to the outbox. The caller fills in the other fields. */
  send(type: number, to: MemberId, term = this.term): Message {
    assert(to !== NO_MEMBER && to !== this.id, 'a message goes to another member');
    const message = newMessage(type, this.id, to, term);
    this.outbox.push(message);
    return message;
  }

  /** @param isInTransit entries are crossing a slow link, which is progress too */
  tick(isInTransit: boolean): void {
    if (this.writing !== undefined) this.writeTicks++;
    const { committed, lastIndex } = this.log;
    const isWaiting = committed < lastIndex && committed === this.committedAtTick;
    this.uncommittedTicks = isWaiting ? this.uncommittedTicks + Number(!isInTransit) : 0;
    this.committedAtTick = committed;
  }

  /**
   * Only one write runs at a time. Everything that arrives during its sync is batched into the
   * next.
   */
  startWrite(): DiskWrite | undefined {
    const { log } = this;
    if (this.writing !== undefined) return undefined;
    if (log.written === log.lastIndex && this.isVoteDurable) return undefined;
    const snapshot = log.written < log.base.index ? this.snapshot : undefined;
    const entries = snapshot ? [] : log.slice(log.written, log.lastIndex, this.limits.writeBytes);
    log.written = snapshot ? log.base.index : log.written + entries.length;
    this.writing = this.hardState;
    return { snapshot, entries, hardState: this.writing };
  }

  finishWrite(): void {
    assert(this.writing !== undefined, 'a write is in progress');
    assert(this.writing.term >= this.onDisk.term, 'the term on disk never decreases');
    const { term, vote } = this.onDisk;
    const mayVote = this.writing.term > term || vote === NO_MEMBER;
    assert(mayVote || this.writing.vote === vote, 'a vote on disk stays for its term');
    this.onDisk = this.writing;
    this.join.onSynced(this.writing.commit);
    this.log.durable = this.log.written;
    this.writing = undefined;
    this.writeTicks = 0;
  }

  assertConsistent(): void {
    const { log, snapshot } = this;
    log.assertOrdered();
    assert(this.onDisk.term <= this.term, 'the disk is never in a later term');
    if (this.writing === undefined)
      assert(log.durable === log.written, 'every finished write is durable');
    if (snapshot === undefined) {
      assert(log.base.index <= log.applied, 'only applied entries leave memory');
      assert(log.base.index <= log.durable, 'only durable entries leave memory');
    } else assert(snapshot.metadata?.index === log.base.index, 'the log continues the snapshot');
  }
}
