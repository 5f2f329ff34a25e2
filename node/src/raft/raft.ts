// A member's raft state and the transitions shared by all roles (etcd-io/raft: raft.go). step.ts
// dispatches messages to leader.ts, follower.ts and candidate.ts.
import { assert, formatId, type Logger, type MemberId, NO_MEMBER } from '../base/index.ts';
import { Entry, Message, MessageType } from '../wire/gen/raft.ts';
import type { Membership } from './confchange/changer.ts';
import type { CompactedLog, ResolvedConfig } from './config.ts';
import { RaftLog, isBefore, type EntryId } from './log.ts';
import { promisesDurability } from './messages.ts';
import { ReadOnly } from './read-only.ts';
import type { ReadState, Role } from './ready.ts';
import { payloadsSize } from './sizes.ts';
import { ProgressTracker } from './tracker/tracker.ts';

export class Raft {
  readonly config: ResolvedConfig;
  readonly id: MemberId;
  /** The ID as formatted in logs. */
  readonly name: string;
  readonly logger: Logger;
  readonly log: RaftLog;
  tracker: ProgressTracker;
  /**
   * The configuration from before a received snapshot that is not yet applied. Changes handed out
   * before the snapshot arrived apply to this configuration, because the snapshot already includes
   * them. (etcd-io/raft applies them to the snapshot's configuration, which can panic.)
   */
  preSnapshotMembership: Membership | undefined;

  term = 0;
  /** The member voted for in this term; 0 for none. */
  vote: MemberId = NO_MEMBER;
  role: Role = 'follower';
  /** 0 when unknown. */
  leader: MemberId = NO_MEMBER;
  isLearner = false;
  /** True until the stale-disk check finishes; see stale-disk-check.ts. */
  isCheckingDisk: boolean;
  /**
   * Set while the log may lack entries that this member acknowledged. Until the log reaches this
   * entry, the member votes only for candidates whose logs do.
   */
  floor: EntryId | undefined;
  /**
   * The term in which the stale-disk check finished with reports from all voters; otherwise 0. That
   * term's leader may hold a match index from before the disk was rolled back. Later leaders start
   * without one.
   */
  untrustedTerm = 0;
  /** Appends have shown that the log matches the current leader's up to this index. */
  verifiedIndex = 0;
  /** The number of ticks with a rejected append since the last accepted one. */
  rejectionTicks = 0;
  hasRejected = false;
  /** A committed entry that the leader must resend for comparison; 0 for none. */
  recheckIndex = 0;

  /** Messages that can be sent immediately. */
  messages: Message[] = [];
  /**
   * Messages, including those to this member, that must wait until the unstable state is durable.
   */
  messagesAfterAppend: Message[] = [];
  readStates: ReadState[] = [];

  /** The target of a leadership transfer; 0 for none (Raft thesis, section 3.10). */
  transferee: MemberId = NO_MEMBER;
  /** Leader: no configuration change may be proposed until this index is applied. */
  pendingConfIndex = 0;
  /**
   * Leader: payload bytes appended but not yet applied. May underestimate, but never overestimates.
   */
  uncommittedSize = 0;
  /** Follower: reported to the leader in each MsgAppResp. */
  hasNoWatchers = false;
  /**
   * Leader: entries or a commit index up to this index are deferred for some follower; 0 for none.
   */
  deferredIndex = 0;
  /** Leader: the number of a read whose heartbeat is deferred for some voter; 0 for none. */
  deferredRead = 0;
  /** Follower: the number of appends, all committed, whose acknowledgement is deferred. */
  deferredAcks = 0;
  compactedLog: CompactedLog | undefined;
  readonly readOnly = new ReadOnly();
  /** Leader: reads received before the first commit in this term. */
  postponedReads: Message[] = [];

  /** Ticks since the last election timeout or, on a follower, since the last leader contact. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  randomizedElectionTicks = 0;

  constructor(config: ResolvedConfig) {
    this.config = config;
    this.id = config.id;
    this.name = formatId(config.id);
    this.logger = config.logger;
    this.isCheckingDisk = config.staleDiskCheck;
    this.log = new RaftLog(config.storage, config.logger, config.maxCommittedSizePerReady);
    this.tracker = new ProgressTracker(config.maxInflightMessages, config.maxInflightBytes);
  }

  /**
   * Queues a message, filling in the sender and term. Vote messages must already carry their term.
   */
  send(message: Message): void {
    const { type } = message;
    if (message.from === NO_MEMBER) message.from = this.id;
    if (isCampaignMessage(type)) {
      assert(message.term !== 0, 'vote messages set their term');
    } else {
      assert(message.term === 0, 'only vote messages set their term');
      // Proposals and read requests are forwarded without a term, so the leader treats them as
      // local.
      if (type !== MessageType.MsgProp && type !== MessageType.MsgReadIndex) {
        message.term = this.term;
      }
    }
    if (promisesDurability(type)) {
      this.messagesAfterAppend.push(message);
    } else {
      assert(message.to !== this.id, 'only responses are self-addressed');
      this.messages.push(message);
    }
  }

  /** Resets the per-term state. The caller sets the role. */
  private reset(term: number): void {
    if (this.term !== term) {
      this.term = term;
      this.vote = NO_MEMBER;
      this.verifiedIndex = 0;
      this.rejectionTicks = 0;
    }
    this.leader = NO_MEMBER;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.drawElectionTimeout();
    this.transferee = NO_MEMBER;
    this.tracker.resetVotes();
    const lastIndex = this.log.lastIndex();
    for (const progress of this.tracker.members) {
      progress.restart(progress.id === this.id ? lastIndex : 0, lastIndex + 1);
    }
    this.pendingConfIndex = 0;
    this.uncommittedSize = 0;
    this.deferredIndex = 0;
    this.deferredRead = 0;
    this.deferredAcks = 0;
    this.readOnly.reset();
  }

  private drawElectionTimeout(): void {
    const { electionTicks, random } = this.config;
    this.randomizedElectionTicks = electionTicks + (random.uint32() % electionTicks);
  }

  becomeFollower(term: number, leader: MemberId): void {
    this.reset(term);
    this.leader = leader;
    this.role = 'follower';
    this.logger.info(`${this.name} became follower at term ${this.term}`);
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'a leader does not campaign');
    this.reset(this.term + 1);
    this.vote = this.id;
    this.role = 'candidate';
    this.logger.info(`${this.name} became candidate at term ${this.term}`);
  }

  /** A pre-vote changes neither the term nor the vote. */
  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'a leader does not campaign');
    this.tracker.resetVotes();
    this.leader = NO_MEMBER;
    this.role = 'preCandidate';
    this.logger.info(`${this.name} became pre-candidate at term ${this.term}`);
  }

  becomeLeader(): void {
    assert(this.role !== 'follower', 'a follower does not become leader without a vote');
    this.reset(this.term);
    this.leader = this.id;
    this.role = 'leader';
    const own = this.tracker.get(this.id);
    assert(own !== undefined, 'a leader is a member when it is elected');
    own.becomeReplicate();
    own.recentActive = true;
    // An unapplied entry may be a configuration change. Blocking new changes until all are applied
    // is cheaper than scanning the log.
    this.pendingConfIndex = this.log.lastIndex();
    const accepted = this.append([Entry.create()]);
    assert(accepted, 'an empty entry is never dropped');
    this.logger.info(`${this.name} became leader at term ${this.term}`);
  }

  /**
   * Leader: assigns term and index to the entries, appends them and queues its own acknowledgement
   * for when they are durable. The log takes ownership of the entries. Returns false if they exceed
   * the uncommitted size limit.
   */
  append(entries: readonly Entry[]): boolean {
    const size = payloadsSize(entries);
    // Any proposal fits while nothing is uncommitted. An empty payload always fits, because a new
    // leader's first entry and leaving a joint configuration must not fail.
    const limit = this.config.maxUncommittedEntriesSize;
    if (this.uncommittedSize > 0 && size > 0 && this.uncommittedSize + size > limit) {
      this.logger.warn(
        `${this.name} appending new entries to log would exceed uncommitted entry size limit; dropping proposal`,
      );
      return false;
    }
    this.uncommittedSize += size;
    let index = this.log.lastIndex();
    for (const entry of entries) {
      entry.term = this.term;
      entry.index = ++index;
    }
    this.log.append(entries);
    this.send(Message.create({ to: this.id, type: MessageType.MsgAppResp, index }));
    return true;
  }

  reduceUncommittedSize(size: number): void {
    this.uncommittedSize = Math.max(0, this.uncommittedSize - size);
  }

  /**
   * Whether this member may become leader: it is a voter, has no snapshot left to apply, and its
   * log contains everything it may have acknowledged.
   */
  get promotable(): boolean {
    const own = this.tracker.get(this.id);
    if (own === undefined || own.isLearner) return false;
    if (this.log.hasPendingSnapshot || this.log.isInstalling) return false;
    return !this.isCheckingDisk && !isBelowFloor(this) && !isBehindDatabase(this);
  }
}

function isCampaignMessage(type: number): boolean {
  return (
    type === MessageType.MsgVote ||
    type === MessageType.MsgVoteResp ||
    type === MessageType.MsgPreVote ||
    type === MessageType.MsgPreVoteResp
  );
}

/** Whether the log lacks the last entry of the database. The member then cannot lead. */
export function isBehindDatabase({ config, log }: Raft): boolean {
  const { stored } = config;
  if (stored === undefined || stored.index < log.firstIndex()) return false;
  return !log.matchTerm(stored.index, stored.term);
}

/**
 * Whether the log ends before an entry that the member may have acknowledged. Clears the floor once
 * the log reaches it.
 */
export function isBelowFloor(raft: Raft): boolean {
  if (raft.floor === undefined) return false;
  if (!isBefore(raft.log.lastEntryId(), raft.floor)) raft.floor = undefined;
  return raft.floor !== undefined;
}
