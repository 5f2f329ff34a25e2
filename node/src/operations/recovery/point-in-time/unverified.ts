// A backup that nobody has verified yet is probably intact, so skipping it would lose its writes.
// The restore verifies it instead. The result is not stored, because the destination may be
// read-only or belong to another cluster, and because a plan changes nothing.
import type { ArchiveCatalog } from '../../backup/archive/catalog.ts';
import type { ArchiveSource } from '../../backup/archive/ranges.ts';
import { assembleTimeline } from '../../backup/archive/timeline.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import type { Manifest } from '../../backup/manifest.ts';
import { examine } from '../../backup/index.ts';
import type { RestorePoint } from './point.ts';

/**
 * Repeats `find` until its backup passes verification. Each failure becomes a warning.
 * @param choice a backup that is named is used as it is
 * @throws BackupError as `find`; Member or Key if the verification cannot run
 */
export async function verifiedPoint(
  source: ArchiveSource,
  catalog: ArchiveCatalog,
  choice: { readonly name?: string; readonly allowUnverified?: boolean },
  find: (catalog: ArchiveCatalog) => Promise<RestorePoint>,
): Promise<RestorePoint> {
  const warnings: string[] = [];
  for (let known = catalog; ;) {
    const found = await find(known);
    const point = { ...found, warnings: [...warnings, ...found.warnings] };
    const { backup } = point;
    if (backup.verified !== null || choice.name !== undefined || choice.allowUnverified)
      return point;
    source.note?.(`verifying ${backup.name}, which has not been verified yet`);
    try {
      const verified = await examine(source.destination, backup, { key: source.key });
      return { ...point, backup: { ...backup, verified } };
    } catch (error) {
      if (isBackupError(error, 'Member'))
        throw new BackupError(
          'Member',
          `cannot verify ${backup.name}: ${error.message}. To restore it anyway, add --allow-unverified or set backup.verify: false`,
          { cause: error },
        );
      if (!isBackupError(error, 'Damaged') && !isBackupError(error, 'NotFound')) throw error;
      const warning = `${backup.name} failed verification: ${error.message}`;
      source.note?.(warning);
      warnings.push(warning);
      known = withFailure(known, backup, error.message);
    }
  }
}

function withFailure(catalog: ArchiveCatalog, { name }: Manifest, reason: string): ArchiveCatalog {
  const failed = { at: new Date().toISOString(), reason };
  return {
    ...catalog,
    backups: catalog.backups.map((one) => (one.name === name ? { ...one, failed } : one)),
    timelines: catalog.timelines.map((timeline) => {
      const bases = timeline.bases.filter((one) => one.name !== name);
      return { ...timeline, ...assembleTimeline(timeline, { ...timeline, bases }) };
    }),
  };
}
