// Handles appends, heartbeats and snapshots from the current leader (etcd-io/raft: raft.go).
import { formatId } from '../base/index.ts';
import { Message, MessageType, Snapshot } from '../wire/gen/raft.ts';
import { acknowledgedBelowCommit, rejectsForRecheck } from './committed-history.ts';
import { restoreSnapshot } from './membership.ts';
import { metadataOf } from './memory-storage.ts';
import { acknowledgeOrDefer, sendDeferredAck } from './deferred-replication.ts';
import { commitByHeartbeat } from './stale-disk-check.ts';
import type { Raft } from './raft.ts';

export function handleAppend(raft: Raft, message: Message): void {
  const { log } = raft;
  const { from: to, index, logTerm } = message;
  const type = MessageType.MsgAppResp;
  if (rejectsForRecheck(raft, message)) return;
  if (index < log.committed) {
    raft.send(Message.create({ to, type, index: acknowledgedBelowCommit(raft, message) }));
    return;
  }
  const previous = { index, term: logTerm };
  const last = log.maybeAppend(previous, message.entries, message.commit);
  if (last !== undefined) {
    const isProbe = raft.hasRejected || raft.verifiedIndex === 0;
    raft.verifiedIndex = Math.max(raft.verifiedIndex, last);
    raft.rejectionTicks = 0;
    raft.hasRejected = false;
    acknowledgeOrDefer(raft, message, last, isProbe);
    return;
  }
  raft.logger.debug(
    `${raft.name} [logterm: ${log.term(index) ?? 0}, index: ${index}] rejected MsgApp [logterm: ${logTerm}, index: ${index}] from ${formatId(to)}`,
  );
  raft.hasRejected = true;
  // The hint skips entries whose terms are too high to match the leader's log.
  const hint = log.findConflictByTerm(Math.min(index, log.lastIndex()), logTerm);
  raft.send(
    Message.create({
      to,
      type,
      index,
      reject: true,
      rejectHint: hint.index,
      logTerm: hint.term,
    }),
  );
}

export function handleHeartbeat(raft: Raft, message: Message): void {
  // This leader already has an acknowledgement, and does not resend entries below it.
  if (message.commit > 0) raft.recheckIndex = 0;
  if (!commitByHeartbeat(raft, message.commit)) return;
  sendDeferredAck(raft, message.from);
  raft.send(
    Message.create({
      to: message.from,
      type: MessageType.MsgHeartbeatResp,
      context: message.context,
    }),
  );
}

export function handleSnapshot(raft: Raft, message: Message): void {
  const { log } = raft;
  const snapshot = message.snapshot ?? Snapshot.create();
  const { index, term } = metadataOf(snapshot);
  const restored = restoreSnapshot(raft, snapshot);
  if (restored) raft.verifiedIndex = index;
  raft.logger.info(
    `${raft.name} [commit: ${log.committed}] ${restored ? 'restored' : 'ignored'} snapshot [index: ${index}, term: ${term}]`,
  );
  raft.send(
    Message.create({
      to: message.from,
      type: MessageType.MsgAppResp,
      index: restored ? log.lastIndex() : log.committed,
    }),
  );
}
