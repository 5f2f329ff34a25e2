// Message handling for the leader (etcd-io/raft: raft.go, stepLeader).
import { formatId, NO_MEMBER } from '../base/index.ts';
import { type Message, MessageType } from '../wire/gen/raft.ts';
import { NO_WATCHERS } from './messages.ts';
import { announceCommit, sendMore, sendOrDeferCommit } from './deferred-replication.ts';
import { proposeAsLeader } from './proposals.ts';
import type { Raft } from './raft.ts';
import { handleReadAck, handleReadIndex, releasePostponedReads } from './read-index.ts';
import { broadcastHeartbeat, maybeCommit, sendAppend, sendTimeoutNow } from './replication.ts';
import type { Progress } from './tracker/progress.ts';

/** @throws RaftError ProposalDropped */
export function stepLeader(raft: Raft, message: Message): void {
  switch (message.type) {
    case MessageType.MsgBeat:
      return broadcastHeartbeat(raft);
    case MessageType.MsgCheckQuorum:
      return checkQuorum(raft);
    case MessageType.MsgProp:
      trackForwardedProposal(raft, message);
      // Copy the entries: appending modifies them, and the message may be shared with its sender.
      return proposeAsLeader(
        raft,
        message.entries.map(({ type, data }) => ({ type, term: 0, index: 0, data })),
      );
    case MessageType.MsgReadIndex:
      return handleReadIndex(raft, message);
    case MessageType.MsgForgetLeader:
      return;
    default:
      return stepFromMember(raft, message);
  }
}

/**
 * A client is waiting on the forwarding follower, so that follower needs the commit index without
 * delay.
 */
function trackForwardedProposal({ tracker, log }: Raft, { from, entries }: Message): void {
  const progress = tracker.get(from);
  if (progress !== undefined) progress.awaitedIndex = log.lastIndex() + entries.length;
}

/** Steps down unless a quorum has been active since the last check. */
export function checkQuorum(raft: Raft): void {
  if (!raft.tracker.isQuorumActive()) {
    raft.logger.warn(`${raft.name} stepped down to follower since quorum is not active`);
    raft.becomeFollower(raft.term, NO_MEMBER);
  }
  for (const progress of raft.tracker.members) {
    if (progress.id !== raft.id) progress.recentActive = false;
  }
}

function stepFromMember(raft: Raft, message: Message): void {
  const progress = raft.tracker.get(message.from);
  if (progress === undefined) {
    raft.logger.debug(`${raft.name} no progress available for ${formatId(message.from)}`);
    return;
  }
  switch (message.type) {
    case MessageType.MsgAppResp:
      progress.markResponsive();
      return message.reject
        ? handleRejection(raft, message, progress)
        : handleAcknowledgement(raft, message, progress);
    case MessageType.MsgHeartbeatResp:
      return handleHeartbeatResponse(raft, message, progress);
    case MessageType.MsgSnapStatus:
      return handleSnapshotStatus(raft, message, progress);
    case MessageType.MsgUnreachable:
      return handleUnreachable(raft, progress);
    case MessageType.MsgTransferLeader:
      return startTransfer(raft, progress);
  }
}

/**
 * The follower's log does not match. Its hint gives the last index that might match and the term
 * there. The leader also skips its own entries with higher terms, so probing takes at most one
 * round trip per term instead of one per entry.
 */
function handleRejection(raft: Raft, message: Message, progress: Progress): void {
  const { logger, name } = raft;
  const { rejectHint, logTerm, index } = message;
  const from = formatId(message.from);
  logger.debug(
    `${name} received MsgAppResp(rejected, hint: (index ${rejectHint}, term ${logTerm})) from ${from} for index ${index}`,
  );
  const hint = logTerm > 0 ? raft.log.findConflictByTerm(rejectHint, logTerm).index : rejectHint;
  if (!progress.maybeDecreaseTo(index, hint)) return;
  logger.debug(`${name} decreased progress of ${from} to [${progress}]`);
  if (progress.state === 'replicate') progress.becomeProbe();
  sendAppend(raft, progress);
}

/** The leader also acknowledges its own entries this way once they are durable. */
function handleAcknowledgement(raft: Raft, message: Message, progress: Progress): void {
  const { index, commit } = message;
  const isSelf = progress.id === raft.id;
  progress.hasNoWatchers = commit === NO_WATCHERS;
  const isNews = progress.maybeUpdate(index);
  // Even a duplicate acknowledgement moves a follower out of the probe state.
  if (!isNews && !(progress.match === index && progress.state === 'probe')) return;
  resumeReplication(raft, index, progress);
  if (maybeCommit(raft)) {
    releasePostponedReads(raft);
    announceCommit(raft);
  } else if (!isSelf && progress.canBumpCommit(raft.log.committed)) {
    sendOrDeferCommit(raft, progress);
  }
  if (!isSelf) sendMore(raft, progress);
  if (progress.id === raft.transferee && progress.match === raft.log.lastIndex()) {
    raft.logger.info(
      `${raft.name} sent MsgTimeoutNow to ${formatId(progress.id)} after received MsgAppResp`,
    );
    sendTimeoutNow(raft, progress.id);
  }
}

function resumeReplication(raft: Raft, index: number, progress: Progress): void {
  if (progress.state === 'probe') {
    progress.becomeReplicate();
  } else if (progress.state === 'replicate') {
    progress.inflights.freeTo(index);
  } else if (progress.match + 1 >= raft.log.firstIndex()) {
    // The follower can now catch up from the log, regardless of which snapshot it received.
    raft.logger.debug(
      `${raft.name} recovered from needing snapshot, resumed sending replication messages to ${formatId(progress.id)} [${progress}]`,
    );
    progress.becomeProbe();
    progress.becomeReplicate();
  }
}

function handleHeartbeatResponse(raft: Raft, message: Message, progress: Progress): void {
  progress.markResponsive();
  progress.appendPaused = false;
  // An append, even an empty one, resumes replication after lost messages or a stalled probe.
  if (progress.match < raft.log.lastIndex() || progress.state === 'probe') {
    sendAppend(raft, progress);
  }
  if (raft.config.readOnlyOption === 'safe' && message.context.length > 0) {
    handleReadAck(raft, message);
  }
}

function handleSnapshotStatus(raft: Raft, message: Message, progress: Progress): void {
  if (progress.state !== 'snapshot') return;
  const outcome = message.reject ? 'failed' : 'succeeded';
  // The snapshot did not arrive, so probing must not start from its index.
  if (message.reject) progress.pendingSnapshot = 0;
  progress.becomeProbe();
  raft.logger.debug(
    `${raft.name} snapshot ${outcome}, resumed sending replication messages to ${formatId(progress.id)} [${progress}]`,
  );
  // On success, wait for the follower's response. On failure, wait one heartbeat interval.
  progress.appendPaused = true;
}

function handleUnreachable(raft: Raft, progress: Progress): void {
  // In-flight appends were probably lost.
  if (progress.state === 'replicate') progress.becomeProbe();
  raft.logger.debug(
    `${raft.name} failed to send message to ${formatId(progress.id)} because it is unreachable [${progress}]`,
  );
}

/**
 * Brings the transferee up to date, then tells it to campaign immediately (Raft thesis, section
 * 3.10).
 */
function startTransfer(raft: Raft, progress: Progress): void {
  const { logger, name, term } = raft;
  const to = formatId(progress.id);
  if (progress.isLearner) {
    logger.debug(`${name} is learner. Ignored transferring leadership`);
    return;
  }
  if (raft.transferee === progress.id) {
    logger.info(
      `${name} [term ${term}] transfer leadership to ${to} is in progress, ignores request to same node ${to}`,
    );
    return;
  }
  if (raft.transferee !== NO_MEMBER) {
    const previous = formatId(raft.transferee);
    raft.transferee = NO_MEMBER;
    logger.info(`${name} [term ${term}] abort previous transferring leadership to ${previous}`);
  }
  if (progress.id === raft.id) {
    logger.debug(`${name} is already leader. Ignored transferring leadership to self`);
    return;
  }
  logger.info(`${name} [term ${term}] starts to transfer leadership to ${to}`);
  // The transfer must finish within one election timeout.
  raft.electionElapsed = 0;
  raft.transferee = progress.id;
  if (progress.match === raft.log.lastIndex()) {
    sendTimeoutNow(raft, progress.id);
    logger.info(
      `${name} sends MsgTimeoutNow to ${to} immediately as ${to} already has up-to-date log`,
    );
  } else {
    const isCommitted = progress.next <= raft.log.committed;
    sendAppend(raft, progress);
    // A follower defers acknowledging committed entries, but responds to an empty append.
    if (raft.config.deferReplication && isCommitted) sendAppend(raft, progress);
  }
}
