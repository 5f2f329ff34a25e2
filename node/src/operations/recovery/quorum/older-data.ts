// Finds out whether the data directories of a stopped cluster are older copies that were put back.
// Its members cannot see that if all went back together, but a record that is kept elsewhere can.
import { AuthRecords, compareAccounts } from '../../../store/auth/index.ts';
import {
  highestRevision,
  issuedRevisions,
  loadArchive,
  type ArchiveSource,
} from '../../backup/index.ts';
import { formatId } from '../../../foundation/base/index.ts';
import type { DiskSurvey } from '../../../store/integrity/index.ts';
import type { KnownProgress } from '../../../store/server/index.ts';
import { ReadOnlyBackend } from '../../../store/storage/index.ts';
import { newestAccess } from '../access/last-access.ts';
import { pathsOf, type Tool } from '../offline/world.ts';

export type { DiskSurvey, KnownProgress };

export interface RecordedProgress extends KnownProgress {
  readonly clusterId: string;
}

/**
 * Every committed entry is in the log of a quorum, and so on one of the disks. Their databases may
 * lag, by at most one revision for each entry.
 */
function lacks(disks: readonly DiskSurvey[], known: Omit<RecordedProgress, 'accounts'>): boolean {
  return disks.every(({ clusterId, lastIndex, appliedIndex, revision }) => {
    const index = Math.max(lastIndex, appliedIndex);
    if (formatId(clusterId) === known.clusterId && known.index > index) return true;
    return known.revision > Math.max(revision, 1) + index - appliedIndex;
  });
}

/** @param record of the cluster that last ran on these directories, whatever its ID was */
export async function isOlderThan(
  { world }: Tool,
  disks: readonly DiskSurvey[],
  record: RecordedProgress,
): Promise<boolean> {
  if (lacks(disks, record)) return true;
  // A snapshot that was restored offline has a new ID and a raised revision, but its old users.
  const [first] = disks;
  if (!first || !record.accounts || formatId(first.clusterId) === record.clusterId) return false;
  const backend = await ReadOnlyBackend.peek(world, pathsOf(first.dataDir).database);
  try {
    return compareAccounts(record.accounts, new AuthRecords(backend)) > 0;
  } finally {
    await backend.close();
  }
}

/**
 * Undefined unless the last backup or the archive of this cluster ID is ahead of all disks.
 * @param beforeReading called once that is known, because reading the users can take long
 * @throws BackupError
 */
export async function progressAtDestination(
  source: ArchiveSource,
  disks: readonly DiskSurvey[],
  beforeReading?: () => void,
): Promise<KnownProgress | undefined> {
  const clusterId = formatId(disks[0]!.clusterId);
  const catalog = await loadArchive(source.destination, { budget: 0 });
  const backup = catalog.backups.find(
    ({ cluster, reason }) => cluster.id === clusterId && reason !== 'imported',
  );
  if (backup === undefined) return undefined;
  const end = catalog.timelines.findLast(({ cluster }) => cluster.id === clusterId)?.end;
  const index = Math.max(backup.appliedIndex ?? 0, end?.index ?? 0);
  const revision = Math.max(backup.content.revision, end?.revision ?? 0);
  if (!lacks(disks, { clusterId, index, revision })) return undefined;

  beforeReading?.();
  const { accounts, warnings } = await newestAccess(source, catalog, backup);
  for (const warning of warnings) source.note?.(warning);
  const issued = (await issuedRevisions(source.destination)).at(-1)?.revision ?? 0;
  return { index, revision: Math.max(highestRevision(catalog), issued), accounts };
}

export function furthestOf(records: readonly KnownProgress[]): KnownProgress {
  const accounts = records.flatMap((one) => one.accounts ?? []);
  return {
    index: Math.max(...records.map(({ index }) => index)),
    revision: Math.max(...records.map(({ revision }) => revision)),
    accounts: accounts.toSorted(compareAccounts).at(-1),
  };
}
