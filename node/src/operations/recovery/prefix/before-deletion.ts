// Finds the last point before the deletion of Kubernetes namespaces began, by going back one backup
// at a time.
import { BackupError, isBackupError } from '../../backup/errors.ts';
import {
  choose,
  loadArchive,
  selectable,
  type ArchiveCatalog,
  type ArchiveSource,
} from '../../backup/index.ts';
import { latin1FromBytes } from '../../../foundation/base/index.ts';
import { replayLog, withBackupOpen } from '../point-in-time/replay-log.ts';
import {
  findRestorePoint,
  type PointChoice,
  type RestorePoint,
} from '../point-in-time/restore-point.ts';
import { verifiedPoint } from '../point-in-time/unverified.ts';
import { pastValue } from './difference.ts';
import { isEncrypted, metadataOf } from './kubernetes-objects.ts';

export const isActive = (namespace: Uint8Array | undefined): boolean =>
  namespace !== undefined && namespace.length > 0 && metadataOf(namespace)?.isTerminating !== true;

/**
 * Returns `latest` if the namespaces are active there, or at no point.
 * @param keys those of the Namespace objects
 * @throws BackupError
 */
export async function pointBeforeDeletion(
  source: ArchiveSource,
  choice: PointChoice,
  latest: RestorePoint,
  keys: readonly string[],
): Promise<RestorePoint> {
  for (let point: RestorePoint | undefined = latest; point !== undefined;) {
    const { first, last, lastActive } = await scan(source, point, keys);
    if (lastActive === last) return point;
    const timeline: string | undefined = point.log?.timeline.id;
    if (lastActive !== undefined)
      return (await pointAt(source, { ...choice, timeline, revision: lastActive })) ?? latest;
    source.note?.(`the namespace is not active at revision ${first}; searching earlier points`);
    // A backup can contain later revisions than its manifest reports.
    const revision = Math.min(first, point.revision) - 1;
    point = await pointAt(source, { ...choice, revision });
  }
  return latest;
}

/** Outside the archive, this is the last backup before the revision. */
async function pointAt(
  source: ArchiveSource,
  choice: PointChoice,
): Promise<RestorePoint | undefined> {
  const catalog = await loadArchive(source.destination, { revision: choice.revision });
  const unlessNotFound = (error: unknown): undefined => {
    if (!isBackupError(error, 'NotFound')) throw error;
  };
  const find = async (known: ArchiveCatalog): Promise<RestorePoint> => {
    const point = await findRestorePoint(source, known, choice).catch(unlessNotFound);
    if (point !== undefined) return point;
    const { label } = source.destination;
    const { name } = choose(selectable(known, choice, label), choice, label);
    return findRestorePoint(source, known, { name });
  };
  return verifiedPoint(source, catalog, choice, find).catch(unlessNotFound);
}

/**
 * The revisions that a point's backup and log cover, and the last of them with all namespaces
 * active.
 */
function scan(source: ArchiveSource, { backup, log }: RestorePoint, keys: readonly string[]) {
  return withBackupOpen(source, backup, async (replay) => {
    const first = replay.revision;
    const values = new Map(keys.map((key) => [key, pastValue(replay, key)?.value]));
    let lastActive: number | undefined;
    let isUnreadable = false;
    const look = (revision: number): void => {
      if (![...values.values()].every(isActive)) return;
      lastActive = revision;
      isUnreadable = [...values.values()].some((value) => value && isEncrypted(value));
    };
    look(first);
    replay.store.onChanges.add((revision, events) => {
      for (const { kv } of events)
        if (kv && values.has(latin1FromBytes(kv.key)))
          values.set(latin1FromBytes(kv.key), Uint8Array.from(kv.value));
      look(revision);
    });
    if (log !== undefined) await replayLog(source, replay, { ...log, toIndex: log.end.index });
    if (isUnreadable && lastActive !== replay.revision)
      throw new BackupError(
        'Refused',
        "cannot tell when the namespace's deletion began, because it is encrypted at rest. Find the time with 'binnacle backup changes', and set --time",
      );
    return { first, last: replay.revision, lastActive };
  });
}
