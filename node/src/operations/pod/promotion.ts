// A new member requests its own promotion as soon as it has caught up with the leader.
import { pause, type Logger } from '../../foundation/base/index.ts';
import type { Member } from '../../store/server/index.ts';
import type { PeerClient } from './peer-client.ts';
import type { Pods } from './pods.ts';

const POLL_MS = 100;
const RETRY_MS = 250;
const LOG_INTERVAL_MS = 10_000;

/** Resolves when the member is a voter or `isStopping` returns true. */
export async function becomeVoter(
  member: Member,
  { pods, client, logger }: { pods: Pods; client: PeerClient; logger: Logger },
  isStopping: () => boolean,
): Promise<void> {
  const { clock } = member.world;
  /** Waits until this member has applied the leader's current commit index. */
  const catchUp = async (): Promise<void> => {
    const leader = member.membership.get(member.leader);
    const ordinal = leader === undefined ? undefined : pods.ordinalOf(leader);
    if (ordinal === undefined) throw new Error('there is no leader yet');
    const { commitIndex } = await client.membership(ordinal);
    while (member.raft().appliedIndex < commitIndex && !isStopping()) await pause(clock, POLL_MS);
  };
  let loggedMs = clock.monotonicMs();
  while (!isStopping()) {
    const own = member.membership.get(member.localId);
    if (own !== undefined && !own.isLearner) return;
    try {
      if (own !== undefined) {
        await catchUp();
        await member.promoteMember(member.localId);
        logger.info('promoted to voting member');
        return;
      }
    } catch (error) {
      if (clock.monotonicMs() - loggedMs > LOG_INTERVAL_MS) {
        loggedMs = clock.monotonicMs();
        logger.info('learner is not promoted yet', { error: String(error) });
      }
    }
    await pause(member.world.clock, RETRY_MS);
  }
}
