// `restore --undo` after a restore of selected keys: returns the keys that it wrote to their state
// in its safety backup.
import type { ArchiveCatalog, ArchiveSource } from '../../backup/index.ts';
import { choose } from '../../backup/catalog.ts';
import { BackupError } from '../../backup/errors.ts';
import { backupOf, type Manifest } from '../../backup/manifest.ts';
import type { RestorePoint } from '../point-in-time/point.ts';
import { plainPoint } from '../point-in-time/search.ts';
import type { InPlaceTarget, PrefixTarget } from '../request.ts';
import { lastOverwrite, overwrittenKeys } from './safety.ts';

/**
 * Undefined if the last restore with a safety backup was of the whole cluster.
 * @param name selects the safety backup of an earlier restore
 * @throws BackupError NotFound, Refused, Damaged, Key
 */
export async function findKeysUndo(
  source: ArchiveSource,
  catalog: ArchiveCatalog,
  { access, kit, settings, takesSafetyBackup }: InPlaceTarget,
  name: string | undefined,
): Promise<{ point: RestorePoint; target: PrefixTarget } | undefined> {
  const backup =
    name === undefined
      ? await lastOverwrite(catalog, access)
      : choose(catalog, { name }, source.destination.label);
  if (backup === undefined) return undefined;
  if (backup.overwritten === undefined)
    throw new BackupError(
      'Refused',
      `cannot undo with ${backup.name}: it is not the safety backup of a restore of selected keys. To restore all of it, replace --undo with --in-place`,
    );
  if (name === undefined) rejectUnreadableAfter(catalog, backup);
  const { selection, keys } = await overwrittenKeys(backup, source.key);
  const effect = `this undoes the restore of selected keys of ${backup.savedAt}, and every later write to the keys that it changed`;
  const target: PrefixTarget = {
    kind: 'prefix',
    access,
    kit,
    settings,
    takesSafetyBackup,
    selection,
    undoneKeys: new Set(keys),
    // Without the restore, a key would have expired with its lease too.
    policy: { onConflict: 'exact', expiredLeases: 'skip' },
    isConflictPolicyChosen: true,
    isLeasePolicyChosen: true,
    isForced: true,
  };
  return { point: { ...plainPoint(backup, [effect]), isUndoOfKeys: true }, target };
}

function rejectUnreadableAfter({ unreadable }: ArchiveCatalog, { name }: Manifest): void {
  const damaged = unreadable.find(({ object }) => (backupOf(object)?.name ?? '') > name);
  if (damaged === undefined) return;
  throw new BackupError(
    'Damaged',
    `cannot undo: ${damaged.reason}, and it may be the safety backup. To undo the restore before it, add --name=${name}`,
  );
}
