// Notices when a cluster that started empty has taken the place of a backed-up one. Its ID proves
// nothing, because the same flags give the same ID. Until the operator restores the data or accepts
// the new cluster, the earlier backups are kept, and a restore does not choose between the two.
import { formatId, isEtcdError } from '../base/index.ts';
import type { Client } from '../client/index.ts';
import { loadArchive } from './archive/catalog.ts';
import { isRestored } from '../client/archive-summary.ts';
import { acceptanceOf, loadCatalog } from './catalog.ts';
import type { Destination } from './destinations/destination.ts';
import { isBackupError, unlessImmutable } from './errors.ts';
import { isHashConclusive, type Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';
import { isAhead } from './retention.ts';
import { contentMark, surveyMembers, type SourceMember } from './source.ts';

/**
 * The name of the last backup of an earlier cluster whose data this one does not have.
 * @throws BackupError Source
 */
export async function replacedBackup(
  client: Client,
  destination: Destination,
  owner: Owner,
): Promise<string | undefined> {
  const catalog = await loadCatalog(destination).catch((error: unknown) => {
    // Credentials that can only write can still save a backup.
    if (!isBackupError(error, 'Destination')) throw error;
  });
  const backups = (catalog?.backups ?? [])
    .filter((one) => isOwnedBy(one, owner) && one.failed === null && !isAhead(one, new Date()))
    .filter(({ reason }) => reason !== 'imported')
    .sort((a, b) => b.savedAt.localeCompare(a.savedAt));
  const [newest] = backups;
  const earlier = backups.find(({ name }) => name === newest?.replaces) ?? newest;
  if (earlier === undefined || earlier.content.revision <= 1) return undefined;
  // Only the leader is known to be ahead of every backup that has been listed.
  const leader = (await surveyMembers(client)).find(({ role }) => role === 'leader');
  if (leader === undefined) return newest?.replaces;
  const { clusterId, revision } = leader.status.header;
  const id = formatId(clusterId);
  if (newest?.restore?.clusterId === id || isRestored({ revision, index: leader.appliedIndex }))
    return undefined;
  const isLikely = earlier === newest && earlier.cluster.id === id;
  return ((await holdsDataOf(client, leader, earlier)) ?? isLikely) ? undefined : earlier.name;
}

/** Undefined if a compaction has made the hashes incomparable. */
async function holdsDataOf(client: Client, { endpoint }: SourceMember, { content }: Manifest) {
  try {
    const { hash, keys, compactRevision } = await contentMark(client, endpoint, content.revision);
    if (keys !== content.keys) return false;
    const isComparable =
      compactRevision === content.compactRevision && compactRevision < content.revision;
    if (!isComparable) return undefined;
    return hash === content.hash || (isHashConclusive(content) ? false : undefined);
  } catch (error) {
    return isEtcdError(error, 'FutureRev') ? false : undefined;
  }
}

/**
 * Lets retention and restores treat the new cluster as the successor of the earlier one.
 * @throws BackupError Destination
 */
export async function acceptNewCluster(destination: Destination, owner: Owner): Promise<void> {
  const { backups, timelines } = await loadArchive(destination, { budget: 0 });
  const names = [
    ...backups.flatMap((one) => (isOwnedBy(one, owner) && one.replaces) || []),
    ...timelines.flatMap((one) =>
      isOwnedBy(one, owner) && one.reason === 'unrelated' ? one.id : [],
    ),
  ];
  for (const name of new Set(names))
    await unlessImmutable(destination.put(acceptanceOf(name), Buffer.from('\n')));
}
