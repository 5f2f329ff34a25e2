// A snapshot restore with the same names and token yields the same IDs and the same first entries as
// the original cluster, but on other data. Raft cannot see that, and would apply one log to both.
import { membersFromJson, type ClusterMember } from '../../apply/index.ts';
import { crc32c, utf8FromText } from '../../base/index.ts';
import type { HistoryDeps } from '../deps.ts';
import type { Landmark } from './landmarks.ts';

/** The landmark for the data that the log starts from. Valid until a leader's entry is applied. */
export function originOf({ store, auth }: HistoryDeps['state']): Landmark {
  const checksum = crc32c(0, utf8FromText(`${store.revision} ${auth.revision}`));
  return { index: 0, term: 0, checksum };
}

export const isOrigin = ({ index, checksum }: Landmark): boolean =>
  index === 0 && checksum !== undefined;

/**
 * For a restored member whose peer does not know its origin, such as etcd. A restore clears the client
 * URLs, so a peer that has this member's continues a history from before the restore.
 * @throws Error if no peer is reachable
 */
export async function earlierRunConflict(
  { calls, boot }: HistoryDeps,
  peers: readonly ClusterMember[],
): Promise<string | undefined> {
  const urls = peers.flatMap(({ peerUrls }) => peerUrls);
  const { body } = await Promise.any(urls.map((url) => calls.get(url, '/members')));
  const own = membersFromJson(body).find(({ id }) => id === boot.localId);
  if (own === undefined || own.clientUrls.length === 0) return undefined;
  return 'this member was restored from a snapshot, but that one was not restored with it';
}
