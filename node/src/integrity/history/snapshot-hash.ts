// Compares this member's keys with those of a leader that has no landmarks, such as etcd, before its
// snapshot replaces them.
import { messageOf, type ClusterId } from '../../base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { MvccStore } from '../../storage/index.ts';
import type { PeerQueries } from '../deps.ts';

/** Returns the difference. Undefined if there is none, or if the hashes cannot be compared. */
export async function keysConflict(
  store: Pick<MvccStore, 'revision' | 'compactRevision' | 'hashKv'>,
  calls: Pick<PeerQueries, 'hashKv'>,
  leader: ClusterMember,
  clusterId: ClusterId,
): Promise<string | undefined> {
  const { revision } = store;
  if (revision <= 1) return undefined;
  try {
    const theirs = await calls.hashKv(leader, clusterId, revision);
    // "Never compacted" is reported as either 0 or -1.
    const isComparable = (own: { readonly compactRevision: number }): boolean =>
      Math.max(0, own.compactRevision) === Math.max(0, theirs.compactRevision);
    if (!isComparable(store)) return undefined;
    const ours = await store.hashKv(revision);
    if (!isComparable(ours) || ours.hash === theirs.hash) return undefined;
    return `its keys at revision ${revision} differ from the ones committed here`;
  } catch (error) {
    if (!messageOf(error).includes('future revision')) return undefined;
    return `it has not reached revision ${revision}, which was committed here`;
  }
}
