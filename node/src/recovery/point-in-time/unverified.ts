// A backup that nobody has verified yet is probably intact, so skipping it would lose its writes.
import { unusableAfter, type Catalog, type Choice } from '../../backup/catalog.ts';
import { BackupError } from '../../backup/errors.ts';
import { instanceOf } from '../../backup/manifest.ts';
import type { RestorePoint } from './point.ts';

/** Safety backups and imports hold other data on purpose, and are restored by name. */
const REASONS = ['scheduled', 'manual'];

/** @throws BackupError Refused if the point lacks writes only because their backup is unverified */
export function rejectSkippedWrites(
  catalog: Catalog,
  choice: Choice,
  { backup, log }: RestorePoint,
): void {
  if (choice.name !== undefined || log !== undefined) return;
  const newer = unusableAfter(catalog, choice, backup).find(
    (one) =>
      one.failed === null &&
      REASONS.includes(one.reason) &&
      instanceOf(one) === instanceOf(backup) &&
      one.content.revision > backup.content.revision,
  );
  if (newer === undefined) return;
  throw new BackupError(
    'Refused',
    `cannot choose a backup: ${newer.name} has later writes than the newest verified one, but is not verified. Run 'binnacle backup verify --name=${newer.name}' and restore again, add --allow-unverified, or give up those writes with --name=${backup.name}`,
  );
}
