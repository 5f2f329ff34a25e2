// Builds a member's stale-disk check from its dependencies.
import type { RawNode } from '../../raft/index.ts';
import type { MemberDeps } from './member-deps.ts';
import { advanceFirstElection } from './raft-node.ts';
import { StaleDiskCheck } from '../../integrity/index.ts';

/** @param wake schedules the raft loop */
export function newStaleDiskCheck(
  deps: MemberDeps,
  node: RawNode,
  wake: () => void,
): StaleDiskCheck {
  const { config, boot, world, logger, state } = deps;
  return new StaleDiskCheck({
    node,
    logger,
    localId: boot.localId,
    clock: world.clock,
    timeoutMs: config.vouchTimeoutMs,
    electionTimeoutMs: config.electionTimeoutMs,
    members: () => [...boot.members, ...state.membership.list()],
    fetchReport: (peer) => deps.calls.peerReport(peer, boot.clusterId, boot.localId),
    onReady: () => {
      advanceFirstElection(node, config);
      wake();
    },
  });
}
