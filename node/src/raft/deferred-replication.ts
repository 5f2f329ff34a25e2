// Deferred replication (not in etcd-io/raft; see docs/design/raft.md). The leader sends immediately
// only to the followers it needs for a quorum, and batches messages to the others. Each message
// saved avoids a wakeup, a response and often an fsync. On three members this saves 25% of the CPU
// with one writing client and 5% with 100. Deferred data goes out with the next message to that
// follower, or through `sendDeferred` a few milliseconds later.
import type { MemberId } from '../base/index.ts';
import { Message, MessageType } from '../wire/gen/raft.ts';
import { NO_WATCHERS } from './messages.ts';
import type { Raft } from './raft.ts';
import { maybeSendAppend, sendAppend, sendHeartbeat } from './replication.ts';
import type { Progress } from './tracker/progress.ts';

/** A follower with this many unsent entries gets them immediately. */
const MAX_DEFERRED_ENTRIES = 256;
/** Well below the leader's window of appends in flight. */
const MAX_DEFERRED_ACKS = 64;

/** Sends new entries to the followers needed for a quorum and defers them for the rest. */
export function replicate(raft: Raft): void {
  for (const progress of raft.tracker.members) {
    if (progress.id === raft.id) continue;
    if (canDefer(raft, progress)) deferUnsent(raft, progress);
    else sendAppend(raft, progress);
  }
}

/**
 * Called when the commit index advances. Updates the followers that cannot wait for the next
 * append.
 */
export function announceCommit(raft: Raft): void {
  for (const progress of raft.tracker.members) {
    if (progress.id !== raft.id) sendOrDeferCommit(raft, progress);
  }
}

/**
 * Sends the commit index with any unsent entries. An empty append is sent only if a client on the
 * follower is waiting.
 */
export function sendOrDeferCommit(raft: Raft, progress: Progress): void {
  const canWait = progress.canDeferCommit && canDefer(raft, progress);
  if (!canWait && maybeSendAppend(raft, progress, !progress.canDeferCommit)) return;
  if (progress.canDeferCommit) deferUnsent(raft, progress);
}

/** A follower's response may have freed several slots in the in-flight window. */
export function sendMore(raft: Raft, progress: Progress): void {
  if (canDefer(raft, progress)) deferUnsent(raft, progress);
  else while (maybeSendAppend(raft, progress, false));
}

/** Sends heartbeats to enough voters to confirm leadership for the pending reads. */
export function requestReadConfirmation(raft: Raft): void {
  const context = raft.readOnly.heartbeatContext();
  for (const progress of raft.tracker.members) {
    if (progress.id === raft.id || progress.isLearner) continue;
    if (hasQuorumWithout(raft, progress)) raft.deferredRead = raft.readOnly.lastNumber;
    else sendHeartbeat(raft, progress, context);
  }
}

/** Sends immediately, because a client on this follower is waiting for `index` to be applied. */
export function sendUpTo(raft: Raft, id: MemberId, index: number): void {
  const progress = raft.tracker.get(id);
  if (progress !== undefined && hasUnsent(raft, progress, index)) sendAppend(raft, progress);
}

/**
 * Acknowledges that this follower's log matches the leader's up to `index`. The leader is not
 * waiting for entries that are already committed, so their acknowledgement is left to the next
 * response, at the latest that to the next heartbeat. A learner's position decides whether it can
 * be promoted, and a leader that is probing sends nothing more until it has a response.
 */
export function acknowledgeOrDefer(
  raft: Raft,
  { from, entries }: Message,
  index: number,
  isProbe: boolean,
): void {
  const canWait =
    raft.config.deferReplication &&
    entries.length > 0 &&
    index <= raft.log.committed &&
    raft.deferredAcks < MAX_DEFERRED_ACKS &&
    !raft.isLearner &&
    !isProbe;
  if (canWait) raft.deferredAcks++;
  else acknowledge(raft, from, index);
}

/** The acknowledgement shares a write with the response to a heartbeat. */
export function sendDeferredAck(raft: Raft, to: MemberId): void {
  if (raft.deferredAcks > 0) acknowledge(raft, to, raft.verifiedIndex);
}

function acknowledge(raft: Raft, to: MemberId, index: number): void {
  raft.deferredAcks = 0;
  const commit = raft.hasNoWatchers ? NO_WATCHERS : 0;
  raft.send(Message.create({ to, type: MessageType.MsgAppResp, index, commit }));
}

/**
 * Sends whatever is still unsent from the time when `deferredIndex` and `deferredRead` had these
 * values. A voter that has not confirmed that read by now is marked late and loses its preference.
 */
export function sendDeferred(raft: Raft, index: number, read: number): void {
  raft.deferredIndex = 0;
  raft.deferredRead = 0;
  if (raft.role !== 'leader') return;
  for (const progress of raft.tracker.members) {
    if (progress.id === raft.id) continue;
    if (hasUnsent(raft, progress, index)) sendAppend(raft, progress);
    else deferUnsent(raft, progress);
  }
  if (raft.readOnly.isWaiting(read)) heartbeatUnconfirmedVoters(raft, read);
  else raft.deferredRead = raft.readOnly.lastNumber;
}

function heartbeatUnconfirmedVoters(raft: Raft, read: number): void {
  const context = raft.readOnly.heartbeatContext();
  for (const progress of raft.tracker.members) {
    if (progress.id === raft.id || progress.isLearner) continue;
    if (raft.readOnly.hasConfirmed(progress.id, read)) continue;
    progress.isLate = true;
    sendHeartbeat(raft, progress, context);
  }
}

function deferUnsent(raft: Raft, progress: Progress): void {
  const lastIndex = raft.log.lastIndex();
  if (hasUnsent(raft, progress, lastIndex)) raft.deferredIndex = lastIndex;
}

/** Whether entries up to `index`, or their commit index, have yet to be sent. */
function hasUnsent(raft: Raft, progress: Progress, index: number): boolean {
  return progress.next <= index || progress.canBumpCommit(Math.min(index, raft.log.committed));
}

/**
 * Whether new entries for this follower can wait without delaying a commit, a transfer or a
 * configuration change.
 */
function canDefer(raft: Raft, progress: Progress): boolean {
  if (progress.state !== 'replicate') return false;
  if (raft.transferee === progress.id || raft.pendingConfIndex > raft.log.applied) return false;
  return (
    raft.log.lastIndex() - progress.next < MAX_DEFERRED_ENTRIES && hasQuorumWithout(raft, progress)
  );
}

/** Whether the leader and the followers it prefers to this one form a quorum. */
function hasQuorumWithout(raft: Raft, progress: Progress): boolean {
  const { incoming, outgoing } = raft.tracker.config.voters;
  if (!raft.config.deferReplication || outgoing.size > 0) return false;
  if (progress.isLearner) return true;
  let missing = Math.floor(incoming.size / 2);
  for (const other of raft.tracker.members) {
    if (other.id === raft.id || other.isLearner || other === progress) continue;
    if (isPreferred(other, progress)) missing--;
  }
  return missing <= 0;
}

/**
 * Prefers followers that are responsive and have the longest log, so a slow follower swaps roles
 * with a deferred one.
 */
function isPreferred(other: Progress, progress: Progress): boolean {
  if (other.state !== 'replicate') return false;
  if (other.isLate !== progress.isLate) return progress.isLate;
  if (other.match !== progress.match) return other.match > progress.match;
  if (other.canDeferCommit !== progress.canDeferCommit) return progress.canDeferCommit;
  return other.id < progress.id;
}
