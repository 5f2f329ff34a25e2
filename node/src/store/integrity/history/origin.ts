// Restoring a snapshot with the same member names and token yields the same IDs and first entries
// as in the original cluster, but different data. Raft cannot detect that, and would apply one log
// to both databases. The origin of a log identifies the data that it started from.
import { membersFromJson, type ClusterMember } from '../../apply/index.ts';
import { crc32c, utf8FromText } from '../../../foundation/base/index.ts';
import type { HistoryDeps } from '../deps.ts';
import { PEER_ROUTES } from '../../../foundation/wire/peer-routes.ts';
import type { Landmark } from './landmarks.ts';

interface Revised {
  readonly revision: number;
}

/** The landmark for the data that the log starts from. Valid until a leader's entry is applied. */
export function originOf({ store, auth }: Record<'store' | 'auth', Revised>): Landmark {
  const checksum = crc32c(0, utf8FromText(`${store.revision} ${auth.revision}`));
  return { index: 0, term: 0, checksum };
}

export const isOrigin = ({ index, checksum }: Landmark): boolean =>
  index === 0 && checksum !== undefined;

const EMPTY_ORIGIN = originOf({ store: { revision: 1 }, auth: { revision: 1 } });

/** Whether the log is known to have started from a snapshot with data. */
export const isRestored = (landmarks: readonly Landmark[]): boolean =>
  landmarks.some((one) => isOrigin(one) && one.checksum !== EMPTY_ORIGIN.checksum);

/**
 * Checks a restored member against a peer that does not know its origin, such as etcd. A restore
 * clears all client URLs. If the peer still has this member's client URLs, it was therefore not
 * restored, and continues the earlier history.
 * @throws Error if no peer is reachable
 */
export async function earlierRunConflict(
  { calls, boot }: HistoryDeps,
  peers: readonly ClusterMember[],
): Promise<string | undefined> {
  const urls = peers.flatMap(({ peerUrls }) => peerUrls);
  const { body } = await Promise.any(urls.map((url) => calls.get(url, PEER_ROUTES.members)));
  const own = membersFromJson(body).find(({ id }) => id === boot.localId);
  if (own === undefined || own.clientUrls.length === 0) return undefined;
  return 'this member was restored from a snapshot, but that one was not restored with it';
}
