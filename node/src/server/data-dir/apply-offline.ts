// Applies the committed log to the database without a network, so that the database alone holds
// every acknowledged write.
import { pause, type Logger, type World } from '../../base/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import type { MemberTransport } from '../member/member-transport.ts';
import { PeerCalls } from '../peer-api/peer-calls.ts';
import { openMember } from '../open-member.ts';

const POLL_MS = 50;

const ignore = (): void => {};
const offline = (): Promise<never> => Promise.reject(new Error('the member is offline'));

const NO_TRANSPORT: MemberTransport = {
  send: ignore,
  sendSnapshot: offline,
  addRemote: ignore,
  addPeer: ignore,
  updatePeer: ignore,
  removePeer: ignore,
  activeSince: () => 0,
  canSend: () => false,
  isPreferred: () => false,
};

/** @throws WalCorruptError, BackendCorruptError, or the disk's error */
export async function applyLogOffline(
  world: World,
  logger: Logger,
  config: ServerConfig,
): Promise<void> {
  const failures: unknown[] = [];
  const { member, lock } = await openMember({
    config,
    world,
    logger,
    end: { onFatal: (error) => failures.push(error), onRemoved: ignore },
    calls: new PeerCalls({ request: offline, dialUrls: () => [], close: ignore }, 0),
    onWalSync: ignore,
  });
  try {
    const { commitIndex } = member.raft();
    member.start(NO_TRANSPORT);
    while (member.raft().appliedIndex < commitIndex) {
      if (failures.length > 0) throw failures[0];
      await pause(world.clock, POLL_MS);
    }
  } finally {
    await member.stop(false).finally(() => lock.release());
  }
}
