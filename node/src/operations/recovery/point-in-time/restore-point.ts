// Turns a name, a time, a revision or "the latest" into a backup and the part of the archived log
// to apply to it.
import type { ArchiveCatalog, Scope } from '../../backup/archive/catalog.ts';
import { selectTimelines, type ArchiveSource } from '../../backup/archive/ranges.ts';
import { baseFor, withKeys, type Timeline } from '../../backup/archive/timeline.ts';
import { choose } from '../../backup/catalog.ts';
import { keyIdsOf } from '../../backup/encryption.ts';
import { isBackupError } from '../../backup/errors.ts';
import { selectable } from '../../backup/index.ts';
import { isSelectedByTime } from './find-time.ts';
import type { PointChoice, RestorePoint } from './point.ts';
import { Search, plainPoint } from './search.ts';

export type { PointChoice, RestorePoint };

/** What a catalog must have listed for this choice. */
export function scopeOf({ time, revision }: PointChoice): Scope {
  return { sinceMs: time?.getTime(), untilMs: time?.getTime(), revision };
}

/**
 * Changes nothing.
 * @throws BackupError NotFound, Refused, Damaged, Key, Destination
 */
export async function findRestorePoint(
  source: ArchiveSource,
  catalog: ArchiveCatalog,
  choice: PointChoice,
): Promise<RestorePoint> {
  const isNamed = choice.name !== undefined || choice.timeline !== undefined;
  const own = isNamed ? catalog : selectable(catalog, choice, source.destination.label);
  const point = await findReadablePoint(source, own, choice);
  const { log } = point;
  if (log === undefined || log.revision !== undefined) return point;
  const isTimeAmbiguous = !(await isSelectedByTime(source, log.timeline, log.end));
  return isTimeAmbiguous ? { ...point, log: { ...log, isTimeAmbiguous } } : point;
}

async function findReadablePoint(
  source: ArchiveSource,
  catalog: ArchiveCatalog,
  choice: PointChoice,
): Promise<RestorePoint> {
  const { label } = source.destination;
  if (choice.name !== undefined) return plainPoint(choose(catalog, choice, label));
  const timelines = selectTimelines(catalog, choice, label);
  const search = (within: readonly Timeline[]) => new Search(source, catalog, choice, within).run();
  // Missing keys are ignored at first, because they must fail the restore and not change its
  // timeline.
  const first = search(timelines);
  if (choice.time === undefined && choice.revision === undefined) return first;
  const point = await first.catch((error: unknown) => {
    if (!isBackupError(error, 'Key')) throw error;
  });
  if (point !== undefined && point.log === undefined) return point;
  const readable = timelines
    .filter(({ id }) => id === (point?.log?.timeline.id ?? id))
    .map((one) => withKeys(one, keyIdsOf(source.key)));
  const endIndex = point?.log?.end.index;
  if (endIndex !== undefined && readable.some((one) => baseFor(one, endIndex))) return first;
  // A point at the edge of what the keys can read is still restorable, as `backup list` reports.
  const edge = await search(readable).catch(() => undefined);
  if (edge?.log === undefined) return first;
  return { ...edge, warnings: [...new Set([...(point?.warnings ?? []), ...edge.warnings])] };
}
