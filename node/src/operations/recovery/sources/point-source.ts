// A point of a backup destination, as a source of a database.
import { loadArchive, ownerText, timeText, type ArchiveSource } from '../../backup/index.ts';
import { findRestorePoint, scopeOf, type PointChoice } from '../point-in-time/restore-point.ts';
import { buildDatabase } from '../point-in-time/restored-state.ts';
import { verifiedPoint } from '../point-in-time/unverified.ts';
import type { DatabaseSource } from './local-source.ts';

/**
 * Selects the point that a restore would.
 * @throws BackupError
 */
export async function pointSource(
  source: ArchiveSource,
  choice: PointChoice,
): Promise<DatabaseSource> {
  const catalog = await loadArchive(source.destination, scopeOf(choice));
  const point = await verifiedPoint(source, catalog, choice, (known) =>
    findRestorePoint(source, known, choice),
  );
  for (const warning of point.warnings) source.note?.(`warning: ${warning}`);
  const { backup, log } = point;
  const owner = ownerText(backup.cluster);
  const time = log && log.revision === undefined ? ` at ${timeText(log.end.timeMs)}` : '';
  return {
    title: log
      ? `the archive of ${owner}${time}, timeline ${log.timeline.id}`
      : `the backup ${backup.name} of ${owner}`,
    writeTo: async (path) => void (await buildDatabase(source, point, path)),
  };
}
