// Plans an in-place restore: the participating members, the current state and what would be lost.
import { formatId, messageOf } from '../../../foundation/base/index.ts';
import { openClient, type ClusterAccess } from '../../cluster-access/index.ts';
import { BackupError } from '../../backup/errors.ts';
import type { Manifest } from '../../backup/manifest.ts';
import { isOwnedBy } from '../../backup/owner.ts';
import { isEtcdError } from '../../../foundation/client/index.ts';
import { PeerPort, RefusedError, type Survey } from '../peer-port.ts';
import { surveyMembers } from '../../backup/index.ts';

export interface Participant {
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly port: PeerPort;
  readonly survey: Survey;
}

export interface RestorePlan {
  readonly cluster: string;
  readonly clusterId: string;
  readonly backup: Manifest;
  /** The backup was saved under this cluster's name. */
  readonly isOwnBackup: boolean;
  readonly participants: readonly Participant[];
  /** Unreachable members, with the reason. */
  readonly absent: readonly { readonly name: string; readonly reason: string }[];
  /**
   * The current state. The key count comes from one member's index, and is unknown during a CORRUPT
   * alarm.
   */
  readonly now: { readonly revision: number; readonly keys: number | undefined };
  /** Lower bound of the revision after the restore. */
  readonly revisionAfter: number;
  /** Added by each member to the backup's newest revision. */
  readonly revisionBump: number;
  readonly generation: number;
}

export interface PlanOptions {
  /**
   * How far to move past the newest revision that any client may have seen. 0 keeps the backup's
   * revisions.
   */
  readonly bump: number;
  /** The highest generation already used in the cluster state ConfigMap. */
  readonly generationFloor: number;
  readonly allowAbsent: boolean;
  /** The revision to be restored, if archived log was applied to the backup. */
  readonly restoredRevision?: number | undefined;
  /** The highest revision in the archive, which clients may have seen before an earlier restore. */
  readonly archivedRevision?: number;
}

/**
 * Read-only.
 * @throws BackupError Refused, Source
 */
export async function planRestore(
  access: ClusterAccess,
  backup: Manifest,
  { bump, generationFloor, allowAbsent, restoredRevision, archivedRevision = 0 }: PlanOptions,
): Promise<RestorePlan> {
  const { participants, absent, clusterId, now } = await surveyCluster(access, allowAbsent);
  const newest = Math.max(now.revision, ...participants.map(({ survey }) => survey.revision));
  const held = restoredRevision ?? backup.content.revision;
  const revisionBump = bump === 0 ? 0 : Math.max(newest, archivedRevision, held) - held + bump;
  return {
    cluster: access.name,
    clusterId,
    backup,
    isOwnBackup: isOwnedBy(backup, access),
    participants,
    absent,
    now: { ...now, revision: newest },
    revisionAfter: held + revisionBump,
    revisionBump,
    generation:
      1 + Math.max(generationFloor, ...participants.map(({ survey }) => survey.generation)),
  };
}

/**
 * Read-only.
 * @throws BackupError Refused, Source
 */
export async function surveyCluster(access: ClusterAccess, allowAbsent: boolean) {
  const { members, now } = await membersAndContent(access);
  const participants: Participant[] = [];
  const absent: { name: string; reason: string }[] = [];
  const surveys = await Promise.all(members.map((member) => surveyOf(member, access)));
  for (const [i, found] of surveys.entries()) {
    if (typeof found !== 'string') participants.push(found);
    else absent.push({ name: members[i]?.name ?? '', reason: found });
  }
  if (participants.length === 0) {
    throw new BackupError(
      'Refused',
      `no member is reachable on its peer port: ${absent[0]?.reason ?? ''}`,
    );
  }
  if (absent.length > 0 && !allowAbsent) {
    const list = absent.map(({ name, reason }) => `${name} (${reason})`).join('; ');
    throw new BackupError(
      'Refused',
      `an in-place restore requires all members, but these are unreachable: ${list}. Start them or remove them from the cluster first${access.kind === 'kubernetes' ? ', or add --allow-absent so that they rejoin the restored cluster when they return' : ''}`,
    );
  }
  const clusterIds = new Set(participants.map(({ survey }) => survey.clusterId));
  if (clusterIds.size > 1) {
    throw new BackupError('Refused', `the members belong to ${clusterIds.size} different clusters`);
  }
  return { participants, absent, clusterId: [...clusterIds][0] ?? '', now };
}

async function membersAndContent(access: ClusterAccess) {
  using client = openClient(access);
  const responding = await surveyMembers(client);
  const first = responding.toSorted((a, b) => b.appliedIndex - a.appliedIndex)[0];
  if (first === undefined) throw new BackupError('Source', 'no member is reachable');
  const { endpoint } = first;
  // Use a serializable read, because the cluster may have lost quorum.
  const { members } = await client.cluster.list({ endpoint, serializable: true });
  const { revision } = first.status.header;
  const all = { prefix: true, serializable: true, endpoint, timeoutMs: 60_000 };
  const keys = await client.count('', all).catch((error: unknown) => {
    if (isEtcdError(error, 'Corrupt')) return undefined;
    throw error;
  });
  const known = members.map(({ id, name, peerUrls }) => ({
    name: name || formatId(id),
    peerUrls,
    servesClients: responding.some((one) => one.id === id),
  }));
  known.sort((a, b) => (a.name < b.name ? -1 : 1));
  return { members: known, now: { revision, keys } };
}

/**
 * Returns the participant, or the reason it is unavailable.
 * @throws BackupError Refused for etcd, which must not count as absent: it would keep accepting writes
 */
async function surveyOf(
  {
    name,
    peerUrls,
    servesClients,
  }: Pick<Participant, 'name' | 'peerUrls'> & { servesClients: boolean },
  access: ClusterAccess,
): Promise<Participant | string> {
  let reason = 'it has no peer URL';
  for (const url of peerUrls) {
    const port = new PeerPort(url, name, access);
    try {
      return { name, peerUrls, port, survey: await port.survey() };
    } catch (error) {
      if (servesClients && error instanceof RefusedError && error.status === 404)
        throw new BackupError(
          'Refused',
          `cannot restore in place: ${name} runs etcd, which cannot pause writes or switch to restored data. Finish the migration, or remove that member`,
        );
      reason = messageOf(error);
    }
  }
  return reason;
}
