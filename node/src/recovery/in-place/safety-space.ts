// Space for the safety backup, on a volume that the scheduled backups keep full.
import { isOwnedBy } from '../../backup/index.ts';
import { previewSpace, reserveSpace, type SpaceRequest } from '../../backup/volume.ts';
import type { InPlaceTarget, Restore } from '../request.ts';
import type { SafetySpace } from './safety-backup.ts';

/**
 * Call it before the restored data is built: it may verify a backup, and TMPDIR has space for only
 * one copy.
 */
export async function planSafetySpace(
  { source, catalog, point, operator, isPlanOnly }: Restore,
  { access, kit, settings }: InPlaceTarget,
  databaseBytes: number,
): Promise<SafetySpace> {
  const { destination, key } = source;
  // Outside the kit's jobs, only the last backup shows how the volume is managed.
  const last = catalog.backups.find(
    (one) => isOwnedBy(one, access) && ['scheduled', 'before-restore'].includes(one.reason),
  );
  const prunesWhenFull = kit?.backup ? settings.prunesWhenFull : last?.prunesWhenFull === true;
  const request: SpaceRequest = {
    owner: access,
    databaseBytes,
    prunesWhenFull,
    verifies: settings.verifies,
    restoring: point.backup.name,
    key,
    note: (line) => operator.note(line),
  };
  const deleted = await previewSpace(destination, request, !isPlanOnly);
  return {
    warnings: deleted.map(
      ({ name, reason }) =>
        `the backup volume is full, so backup ${name} (${reason}) is deleted to make space for the safety backup`,
    ),
    marks: prunesWhenFull ? { prunesWhenFull } : {},
    reserve: () => reserveSpace(destination, request),
  };
}
