// Space for the safety backup, on a volume that the scheduled backups keep full.
import { BackupVolume, compressedBytesOfCluster, isOwnedBy } from '../../backup/index.ts';
import type { InPlaceTarget, Restore } from '../request.ts';
import type { SafetySpace } from './safety-backup.ts';

/**
 * Call it before the restored data is built: it may verify a backup, and TMPDIR has space for only
 * one copy.
 */
export async function planSafetySpace(
  { source, catalog, point, operator, isPlanOnly }: Restore,
  { access, kit, settings }: Pick<InPlaceTarget, 'access' | 'kit' | 'settings'>,
  databaseBytes: number,
): Promise<SafetySpace> {
  const { destination, key } = source;
  // Outside the kit's jobs, only the last backup shows how the volume is managed.
  const last = catalog.backups.find(
    (one) => isOwnedBy(one, access) && ['scheduled', 'before-restore'].includes(one.reason),
  );
  const prunesWhenFull = kit?.backup ? settings.prunesWhenFull : last?.prunesWhenFull === true;
  const volume = new BackupVolume(destination, {
    owner: access,
    access,
    settings: { ...settings, prunesWhenFull },
    restoring: point.backup.name,
    key,
    measureCompressed: () => compressedBytesOfCluster(access),
    note: (line) => operator.note(line),
  });
  const { deleted, problem } = await volume.preview(databaseBytes, !isPlanOnly);
  const warnings = deleted.map(
    ({ name, reason }) =>
      `the backup volume is full, so backup ${name} (${reason}) is deleted to make space for the safety backup`,
  );
  if (problem !== undefined) warnings.push(`the safety backup is likely to fail: ${problem}`);
  return {
    warnings,
    marks: prunesWhenFull ? { prunesWhenFull } : {},
    reserve: () => volume.reserve(databaseBytes),
    explaining: (saving) => volume.explaining(saving),
  };
}
