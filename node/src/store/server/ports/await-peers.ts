// A member whose disk lists no other voter would elect itself at once. That disk may date from
// before the cluster grew, or be empty, so the member first gives its peers time to dial it.
import { pause } from '../../../foundation/base/index.ts';
import { DIAL_INTERVAL_MS } from '../../peer/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';

/** A peer on the same machine is refused at once, and dials again after one interval. */
const LOCAL_MS = 1.5 * DIAL_INTERVAL_MS;
/** A dial that began while this machine was down is repeated by TCP after one second. */
const REMOTE_MS = 1_000 + 2 * DIAL_INTERVAL_MS;

/** `localhost` is the default, which a member that is meant to have peers does not keep. */
export function peerWaitMs({ listenPeerUrls }: Pick<ServerConfig, 'listenPeerUrls'>): number {
  const waits = listenPeerUrls.map((url) => {
    const { protocol, hostname } = new URL(url);
    if (protocol.startsWith('unix')) return LOCAL_MS;
    if (hostname === 'localhost') return 0;
    return /^(127\.[\d.]+|\[::1\])$/.test(hostname) ? LOCAL_MS : REMOTE_MS;
  });
  return Math.max(0, ...waits);
}

/** Call when the peer port has opened. Resolves when the member may start. */
export async function awaitPeers({ config, replica, world }: Member): Promise<void> {
  if (config.forceNewCluster || !replica.isOnlyVoter) return;
  // A pod has already searched for its peers.
  const waitMs = config.kubernetes === undefined ? peerWaitMs(config) : 0;
  if (waitMs > 0) await pause(world.clock, waitMs);
}
