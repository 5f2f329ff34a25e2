// Selects the backup that undoes the last in-place restore. Each restore gives the cluster a new
// ID, which its safety backup records, so neither newer backups, nor restores that failed, nor
// other clusters of the same name can be mistaken for it.
import { formatId } from '../../../foundation/base/index.ts';
import { openClient } from '../../cluster-access/index.ts';
import type { ArchiveCatalog } from '../../backup/archive/catalog.ts';
import type { Catalog } from '../../backup/catalog.ts';
import { BackupError } from '../../backup/errors.ts';
import { backupOf, type Manifest } from '../../backup/manifest.ts';
import { isOwnedBy, ownerText, type Owner } from '../../backup/owner.ts';
import type { ArchiveSource } from '../../backup/archive/ranges.ts';
import { findRestorePoint, type RestorePoint } from './restore-point.ts';
import { SAFETY_REASON } from '../in-place/safety-backup.ts';
import { surveyMembers } from '../../backup/index.ts';
import type { SelectedKit } from '../../cluster-config/index.ts';
import type { InPlaceTarget } from '../request.ts';

/**
 * Changes nothing.
 * @throws BackupError NotFound, Damaged, Source
 */
export async function findUndoPoint(
  source: ArchiveSource,
  catalog: ArchiveCatalog,
  { access, kit }: InPlaceTarget,
): Promise<RestorePoint> {
  const client = openClient(access);
  const members = await surveyMembers(client).finally(() => client.close());
  const ids = members.map(({ status }) => formatId(status.header.clusterId));
  const { backup, warnings } = chooseSafetyBackup(
    catalog,
    access,
    ids,
    source.destination.label,
    kit,
  );
  const point = await findRestorePoint(source, catalog, { name: backup.name });
  return { ...point, warnings: [...point.warnings, ...warnings] };
}

/**
 * @param clusterIds as the members report them now
 * @throws BackupError NotFound, Damaged
 */
export function chooseSafetyBackup(
  { backups, unreadable }: Pick<Catalog, 'backups' | 'unreadable'>,
  owner: Owner,
  clusterIds: readonly string[],
  destination: string,
  kit?: SelectedKit,
): { backup: Manifest; warnings: string[] } {
  const safety = backups.filter(({ reason }) => reason === SAFETY_REASON);
  // A safety backup with the current ID precedes a restore that was never committed.
  const newest = safety.find(
    (one) => isOwnedBy(one, owner) && !clusterIds.includes(one.cluster.id),
  );
  const linked = safety.find(({ restore }) => restore && clusterIds.includes(restore.clusterId));
  const damaged = unreadable.findLast(
    ({ object }) => (backupOf(object)?.name ?? '') > (newest?.name ?? ''),
  );
  if (linked === undefined && damaged !== undefined) {
    throw new BackupError(
      'Damaged',
      `cannot undo: ${damaged.reason}, and it may be the safety backup. Select the state with --time, or by a name from 'binnacle backup list'`,
    );
  }
  const backup = linked ?? (newest?.restore === undefined ? newest : undefined);
  if (backup === undefined) {
    const other = newest ? ` The safety backup ${newest.name} belongs to another restore.` : '';
    throw new BackupError(
      'NotFound',
      `cannot undo: ${destination} has no safety backup of the last restore of ${ownerText(owner)}.${otherDestinationAdvice(kit)} A restore takes none with --no-safety-backup or --data-dir, or if it only brings back deleted keys.${other} Select the state with --time, or by a name from 'binnacle backup list'`,
    );
  }
  if (backup.failed !== null) {
    throw new BackupError(
      'Damaged',
      `cannot undo: the safety backup ${backup.name} failed verification (${backup.failed.reason}). Select a point before ${backup.savedAt} with --time`,
    );
  }
  return { backup, warnings: warningsOf(backup) };
}

/** A restore stores its safety backup at the destination that it reads. */
function otherDestinationAdvice(kit: SelectedKit | undefined): string {
  if (kit?.secondaryBackup === undefined) return '';
  return kit.isSecondary
    ? ' If that restore used the first destination, run --undo without --secondary.'
    : ' If that restore used --secondary, run --undo --secondary.';
}

function warningsOf({ savedAt, restore }: Manifest): string[] {
  const effect = `this undoes the whole-cluster restore of ${savedAt}, and every write since`;
  if (restore === undefined)
    return [
      effect,
      'an older version took this safety backup; check that it is of the last restore',
    ];
  return restore.isUndo
    ? [effect, 'that restore was itself an undo, so the data that it replaced comes back']
    : [effect];
}
