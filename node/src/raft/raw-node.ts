// Raft's public interface: it takes ticks, messages and proposals, and produces Readys
// (etcd-io/raft: rawnode.go).
import { assert, type MemberId } from '../base/index.ts';
import { type ConfState, Entry, type HardState, Message, MessageType } from '../wire/gen/raft.ts';
import {
  committedId,
  conflictIn,
  entryWithId,
  recheckContent,
  type Conflict,
} from './committed-history.ts';
import { type AnyConfChange, asV2, confChangeEntry } from './confchange/conf-change.ts';
import type { CompactedLog, RaftConfig } from './config.ts';
import { RaftError } from './errors.ts';
import type { EntryId } from './log.ts';
import { applyConfChange } from './membership.ts';
import { metadataOf } from './memory-storage.ts';
import { isLocalMessage, isResponseMessage } from './messages.ts';
import { sendDeferred } from './deferred-replication.ts';
import {
  finishStaleDiskCheck,
  reportOn,
  PeerReports,
  type PeerReport,
  type StaleDiskResult,
} from './stale-disk-check.ts';
import { appliedTo, proposeAsLeader } from './proposals.ts';
import { isBehindDatabase, isBelowFloor, type Raft } from './raft.ts';
import type { Ready, SoftState } from './ready.ts';
import { maybeSendAppend } from './replication.ts';
import { entriesSize, payloadsSize } from './sizes.ts';
import { bootstrap, type BootstrapPeer, startRaft } from './start.ts';
import { type BasicStatus, basicStatusOf, type RaftStatus, statusOf } from './status.ts';
import { step } from './step.ts';
import { tick } from './tick.ts';

/** What `advance` needs to know about the outstanding Ready. */
interface Outstanding {
  /** Self-addressed responses, delivered once the Ready is durable. */
  readonly toSelf: readonly Message[];
  readonly term: number;
  /** The last log index when the Ready was taken; 0 if nothing was unstable. */
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** Index of the snapshot in the Ready; 0 for none. */
  readonly snapshotIndex: number;
  readonly committedEntries: readonly Entry[];
  readonly committedSize: number;
}

/**
 * One member of a raft group. Not reentrant: a single owner handles each Ready and calls `advance`
 * before taking the next.
 */
export class RawNode {
  /** Internal state, exposed for inspection. */
  readonly raft: Raft;
  private previousSoftState: SoftState;
  private previousHardState: HardState;
  private outstanding: Outstanding | undefined;
  /** A Ready that was advanced while its entries were still being applied. */
  private unapplied: Outstanding | undefined;

  constructor(config: RaftConfig) {
    this.raft = startRaft(config);
    this.previousSoftState = { leader: this.raft.leader, role: this.raft.role };
    this.previousHardState = this.hardState();
  }

  /**
   * Bootstraps a new cluster. The storage must be empty, and all members must pass the same peers
   * in the same order.
   */
  bootstrap(peers: readonly BootstrapPeer[]): void {
    // Ensure that the first Ready includes the hard state.
    this.previousHardState = { term: 0, vote: 0n, commit: 0 };
    bootstrap(this.raft, peers);
  }

  tick(): void {
    tick(this.raft);
  }

  /** Starts an election immediately, with a pre-vote if enabled. */
  campaign(): void {
    step(this.raft, Message.create({ type: MessageType.MsgHup }));
  }

  /**
   * Proposes one entry and takes ownership of `data`. A follower forwards the proposal and is not
   * notified if it is lost.
   * @throws RaftError ProposalDropped if there is no leader, a leadership transfer is in progress
   * or too much is uncommitted
   */
  propose(data: Uint8Array): void {
    this.proposeEntries([Entry.create({ data })]);
  }

  /**
   * Proposes several entries in order, as one append and one message per follower. Either all are
   * accepted or none.
   * @throws RaftError ProposalDropped: see propose
   */
  proposeBatch(datas: readonly Uint8Array[]): void {
    if (datas.length === 0) return;
    const entries: Entry[] = [];
    for (const data of datas) entries.push({ type: 0, term: 0, index: 0, data });
    this.proposeEntries(entries);
  }

  /**
   * Only one change may be pending. A change that is not allowed now becomes an empty entry.
   * @throws RaftError ProposalDropped: see propose
   */
  proposeConfChange(change: AnyConfChange): void {
    this.proposeEntries([confChangeEntry(change)]);
  }

  private proposeEntries(entries: Entry[]): void {
    const { raft } = this;
    if (raft.role === 'leader') {
      proposeAsLeader(raft, entries);
    } else {
      step(raft, Message.create({ type: MessageType.MsgProp, from: raft.id, entries }));
    }
  }

  /**
   * Must be called when a configuration change is applied, unless the application skips the change.
   * @returns the new configuration
   */
  applyConfChange(change: AnyConfChange): ConfState {
    return applyConfChange(this.raft, asV2(change));
  }

  /**
   * Processes a message from another member. The message is not modified, but its entries may be
   * retained.
   * @throws RaftError StepLocalMsg, StepPeerNotFound, or ProposalDropped for a forwarded proposal
   */
  step(message: Message): void {
    const { type, from } = message;
    if (isLocalMessage(type)) throw new RaftError('StepLocalMsg');
    if (isResponseMessage(type) && this.raft.tracker.get(from) === undefined) {
      throw new RaftError('StepPeerNotFound');
    }
    // During the stale-disk check, messages are dropped as if lost. A proposal is rejected instead,
    // so that its sender can be told.
    if (this.raft.isCheckingDisk && type !== MessageType.MsgProp) return;
    step(this.raft, message);
  }

  /** Reported to the leader in each MsgAppResp. */
  set hasNoWatchers(hasNoWatchers: boolean) {
    this.raft.hasNoWatchers = hasNoWatchers;
  }

  /**
   * Whether the snapshot from an advanced Ready is still being installed. Meanwhile the member
   * responds, stores entries and votes, but does not apply entries or campaign.
   */
  get isInstalling(): boolean {
    return this.raft.log.isInstalling;
  }

  set isInstalling(isInstalling: boolean) {
    this.raft.log.isInstalling = isInstalling;
  }

  /** True until `applied` is called. No committed entries are handed out meanwhile. */
  get isApplying(): boolean {
    return this.unapplied !== undefined;
  }

  /**
   * Leader: entries or a commit index up to this index are deferred for some follower; 0 for none.
   */
  get deferredIndex(): number {
    return this.raft.deferredIndex;
  }

  /** Leader: the number of a read whose heartbeat is deferred for some voter; 0 for none. */
  get deferredRead(): number {
    return this.raft.deferredRead;
  }

  /**
   * Sends deferred messages. Call it a few milliseconds after reading `deferredIndex` and
   * `deferredRead`, with those values.
   */
  sendDeferred(index: number, read: number): void {
    sendDeferred(this.raft, index, read);
  }

  /** Without one, a follower that needs compacted entries gets a snapshot. */
  set compactedLog(log: CompactedLog) {
    this.raft.compactedLog = log;
  }

  /** Call when the compacted log has read the entries that follower `id` needs. */
  resumeReplication(id: MemberId): void {
    const { raft } = this;
    const progress = raft.role === 'leader' ? raft.tracker.get(id) : undefined;
    if (progress !== undefined) while (maybeSendAppend(raft, progress, false));
  }

  /** True while the stale-disk check suppresses messages and ticks. */
  get isCheckingDisk(): boolean {
    return this.raft.isCheckingDisk;
  }

  /**
   * True while the log may lack acknowledged entries. The member then does not campaign, and votes
   * only for logs that reach the floor.
   */
  get isBelowFloor(): boolean {
    return isBelowFloor(this.raft);
  }

  /** True while the log lacks the entry `config.stored`. The member then does not campaign. */
  get isBehindDatabase(): boolean {
    return isBehindDatabase(this.raft);
  }

  get committedId(): EntryId {
    return committedId(this.raft);
  }

  /** A message that contradicts a committed entry must not be stepped. */
  conflictIn(message: Message): Conflict | undefined {
    return conflictIn(this.raft, message);
  }

  entryWithId(id: EntryId): Entry | undefined {
    return entryWithId(this.raft, id);
  }

  /** Makes the next leader resend a committed entry, so that `conflictIn` sees its content. */
  recheckContent(): void {
    recheckContent(this.raft);
  }

  /** This member's report for the stale-disk check of member `about`. */
  reportOn(about: MemberId): PeerReport {
    return reportOn(this.raft, about);
  }

  /** Creates a collector for the peers' reports on this member. */
  newPeerReports(): PeerReports {
    return new PeerReports(this.raft);
  }

  /** Starts participating, subject to the result. Pass undefined if no peer could report. */
  finishStaleDiskCheck(result: StaleDiskResult | undefined): void {
    assert(this.raft.isCheckingDisk, 'the stale-disk check finishes once');
    finishStaleDiskCheck(this.raft, result);
  }

  /**
   * Replaces the floor after the peers have reported again: the entry it referred to may no longer
   * exist on any member. Undefined removes the floor, even though a peer may still have that entry.
   */
  reviseFloor(result: StaleDiskResult | undefined): void {
    this.raft.floor = result?.last;
  }

  /**
   * Requests the index at which a read is linearizable. The result arrives as a ReadState with the
   * same context in a later Ready. It can be lost to a leader change or a dropped message, so the
   * caller must retry.
   */
  readIndex(context: Uint8Array): void {
    step(
      this.raft,
      Message.create({
        type: MessageType.MsgReadIndex,
        entries: [Entry.create({ data: context })],
      }),
    );
  }

  /**
   * Transfers leadership to `id`, forwarding the request if this member is a follower. Aborted
   * after an election timeout.
   */
  transferLeader(id: MemberId): void {
    step(this.raft, Message.create({ type: MessageType.MsgTransferLeader, from: id }));
  }

  /**
   * Makes a follower forget its leader so that it can vote immediately. The next heartbeat restores
   * the leader. Ignored with lease-based reads, which it would make unsafe.
   */
  forgetLeader(): void {
    step(this.raft, Message.create({ type: MessageType.MsgForgetLeader }));
  }

  /** The last message to `id` could not be sent. */
  reportUnreachable(id: MemberId): void {
    step(this.raft, Message.create({ type: MessageType.MsgUnreachable, from: id }));
  }

  /** Must be called for every MsgSnap. Replication to `id` is paused until then. */
  reportSnapshot(id: MemberId, outcome: 'finish' | 'failure'): void {
    const reject = outcome === 'failure';
    step(this.raft, Message.create({ type: MessageType.MsgSnapStatus, from: id, reject }));
  }

  private hardState(): HardState {
    const { term, vote, log } = this.raft;
    return { term, vote, commit: log.committed };
  }

  private get softStateChanged(): boolean {
    const { leader, role } = this.previousSoftState;
    return this.raft.leader !== leader || this.raft.role !== role;
  }

  private get hardStateChanged(): boolean {
    const { term, vote, commit } = this.previousHardState;
    const { raft } = this;
    return raft.term !== term || raft.vote !== vote || raft.log.committed !== commit;
  }

  hasReady(): boolean {
    const { raft } = this;
    const { log } = raft;
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterAppend.length > 0 ||
      log.unstable.hasNextEntries ||
      log.hasNextCommitted ||
      this.hardStateChanged ||
      this.softStateChanged ||
      raft.readStates.length > 0 ||
      log.unstable.nextSnapshot() !== undefined
    );
  }

  /** Returns all pending work. Handle it as described on Ready, then pass it to `advance`. */
  ready(): Ready {
    assert(this.outstanding === undefined, 'a Ready is advanced before the next is taken');
    const { raft } = this;
    const { log } = raft;
    const { term, vote } = this.previousHardState;
    const entries = log.unstable.nextEntries();
    const ready: Ready = {
      softState: this.softStateChanged ? { leader: raft.leader, role: raft.role } : undefined,
      hardState: this.hardStateChanged ? this.hardState() : undefined,
      readStates: raft.readStates,
      entries,
      snapshot: log.unstable.nextSnapshot(),
      committedEntries: log.nextCommitted(),
      messages: this.outgoing(),
      mustSync: entries.length > 0 || raft.term !== term || raft.vote !== vote,
    };
    this.accept(ready);
    return ready;
  }

  private outgoing(): Message[] {
    const { messages, messagesAfterAppend, id } = this.raft;
    for (const message of messagesAfterAppend) {
      if (message.to !== id) messages.push(message);
    }
    return messages;
  }

  /** Marks the Ready's contents as handed out. */
  private accept(ready: Ready): void {
    const { raft } = this;
    const { log } = raft;
    if (ready.softState !== undefined) this.previousSoftState = ready.softState;
    if (ready.hardState !== undefined) this.previousHardState = ready.hardState;
    // Includes entries from earlier Readys, whose acknowledgement may have been discarded because
    // the term changed.
    const hasUnstable = log.unstable.entries.length > 0;
    const last = hasUnstable ? log.lastEntryId() : { index: 0, term: 0 };
    const committedSize = entriesSize(ready.committedEntries);
    this.outstanding = {
      toSelf: raft.messagesAfterAppend.filter((message) => message.to === raft.id),
      term: raft.term,
      lastIndex: last.index,
      lastTerm: last.term,
      snapshotIndex: ready.snapshot === undefined ? 0 : metadataOf(ready.snapshot).index,
      committedEntries: ready.committedEntries,
      committedSize,
    };
    raft.messages = [];
    raft.messagesAfterAppend = [];
    raft.readStates = [];
    log.unstable.acceptInProgress();
    const lastCommitted = ready.committedEntries.at(-1);
    if (lastCommitted !== undefined) log.acceptApplying(lastCommitted.index, committedSize);
  }

  /**
   * Reports that the Ready has been saved, sent and applied. With `isApplying`, applying is still
   * in progress and `applied` must follow.
   */
  advance(_ready: Ready, isApplying = false): void {
    const { raft, outstanding } = this;
    assert(outstanding !== undefined, 'a Ready is outstanding');
    this.outstanding = undefined;
    for (const message of outstanding.toSelf) step(raft, message);
    this.acknowledgeStable(outstanding);
    if (isApplying) {
      this.unapplied = outstanding;
      raft.log.isApplying = true;
    } else this.acknowledgeApplied(outstanding);
  }

  /** Completes an `advance` that was called with `isApplying`. */
  applied(): void {
    const { unapplied } = this;
    assert(unapplied !== undefined, 'a Ready was advanced before it was applied');
    this.unapplied = undefined;
    this.raft.log.isApplying = false;
    this.acknowledgeApplied(unapplied);
  }

  private acknowledgeApplied({ committedEntries, committedSize }: Outstanding): void {
    const { raft } = this;
    const last = committedEntries.at(-1);
    if (last === undefined) return;
    appliedTo(raft, last.index, committedSize);
    raft.reduceUncommittedSize(payloadsSize(committedEntries));
  }

  private acknowledgeStable(outstanding: Outstanding): void {
    const { raft } = this;
    const { term, lastIndex, lastTerm, snapshotIndex } = outstanding;
    if (lastIndex !== 0 && term !== 0 && term < raft.term) {
      // The entries may have been overwritten during the write. The next Ready acknowledges the
      // current ones.
      raft.logger.info(
        `${raft.name} [term: ${raft.term}] ignored entry appends from a MsgStorageAppendResp message with lower term [term: ${term}]`,
      );
    } else if (lastIndex !== 0) {
      raft.log.unstable.stableTo(lastIndex, lastTerm);
    }
    if (snapshotIndex === 0) return;
    raft.log.unstable.snapshotStableTo(snapshotIndex);
    if (!raft.log.hasPendingSnapshot) raft.preSnapshotMembership = undefined;
    appliedTo(raft, snapshotIndex, 0);
  }

  basicStatus(): BasicStatus {
    return basicStatusOf(this.raft);
  }

  /** More expensive than basicStatus: it copies every member's progress. */
  status(): RaftStatus {
    return statusOf(this.raft);
  }
}
