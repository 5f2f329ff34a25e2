// With the default --vouch-timeout, a stale disk is safe only if a reachable peer can contradict it.
import { formatId } from '../../../node/src/foundation/base/index.ts';
import { DATA_DIR, type Host } from '../cluster/host.ts';

const POSITIONS = `${DATA_DIR}/member/peer-positions`;

/** Time for a member to announce a later position, and for its peers to store it. */
export const ANNOUNCEMENT_MS = 2_500;

/** Whether each of `peers` has stored a position of the member that is beyond `index`. */
export function haveSeenBeyond(peers: readonly Host[], id: bigint, index: number): boolean {
  return peers.every(({ disk }) => {
    if (!disk.paths().some((path) => path.endsWith('/peer-positions'))) return false;
    const [, json] = new TextDecoder().decode(disk.contentOf(POSITIONS)).split('\n');
    return JSON.parse(json!)[formatId(id)]?.index > index;
  });
}
