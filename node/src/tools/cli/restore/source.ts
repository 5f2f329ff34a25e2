// What `binnacle restore --from` names. Even a restore from a file has a destination, which gets the
// safety backup, and knows the newest users and revisions.
import { existsSync } from 'node:fs';
import { rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { BackupSettings, Destination } from '../../../operations/backup/index.ts';
import { backupOf, manifestObject } from '../../../operations/backup/manifest.ts';
import type { SelectedKit } from '../../../operations/cluster-config/index.ts';
import { withTemporaryDirectory } from '../../../foundation/platform/temporary-directory.ts';
import type { DatabaseSource } from '../../../operations/recovery/index.ts';
import { rejectFlags } from '../../terminal/arguments.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { POINT_NAMES } from '../../terminal/point-flags.ts';
import { NoDestinationError, settingsOf } from '../backup/settings.ts';
import { localSourceOf } from '../backup/source.ts';
import { openWatched } from '../backup/watched-destination.ts';

/** A restore can take long, and unlike a scheduled backup, nothing repeats it. */
const OUTAGE_MS = 60_000;
/** In the working directory, for a cluster that is known only by its endpoints. */
const SAFETY_DIRECTORY = 'safety-backups';

interface RestoreSource {
  readonly settings: BackupSettings;
  readonly destination: Destination;
  /** The backup of the destination that --from names by its file. */
  readonly name?: string;
  readonly file?: DatabaseSource;
}

/** @throws UsageError */
export async function withSource<T>(
  args: readonly string[],
  flags: Flags,
  kit: SelectedKit | undefined,
  work: (source: RestoreSource) => Promise<T>,
): Promise<T> {
  const open = async (settings: BackupSettings, chosen?: Pick<RestoreSource, 'name' | 'file'>) => {
    using destination = await openWatched(settings.url, OUTAGE_MS);
    // The cluster may never have been backed up.
    if (chosen?.file !== undefined) await destination.prepare();
    return await work({ settings, destination, ...chosen });
  };
  const from = flags.text('from');
  const file = await localSourceOf(from, flags, [...POINT_NAMES, 'undo']);
  if (file === undefined) {
    rejectFlags(flags, ['destination'], 'unless --from is a file or a data directory');
    // An unset shell variable must not select the default location.
    const isEmpty = flags.isGiven('from') && from === '';
    return open(await settingsOf(from, flags, kit, isEmpty ? 'named-only' : 'read'));
  }
  if (args.length > 0) throw new UsageError(`${from} has only one state; remove ${args[0]}`);

  const name = flags.isGiven('destination') ? undefined : backupAt(from);
  if (name !== undefined) return open(await settingsOf(dirname(from), flags, kit), { name });
  const own = await settingsOf(flags.text('destination'), flags, kit).catch((error: unknown) => {
    if (!(error instanceof NoDestinationError)) throw error;
  });
  if (own !== undefined) return open(own, { file });
  const at = async (directory: string) => open(await settingsOf(directory, flags, kit), { file });
  const savesNothing = flags.isGiven('data-dir') || flags.bool('no-safety-backup');
  if (savesNothing) return withTemporaryDirectory('binnacle-unused-', at);
  // It is removed only if it is empty, as after a plan.
  return at(SAFETY_DIRECTORY).finally(() => rmdir(SAFETY_DIRECTORY).catch(() => {}));
}

/** The backup's name, if the file is still in its destination. */
function backupAt(path: string): string | undefined {
  const { name } = backupOf(basename(path)) ?? {};
  return name && existsSync(join(dirname(path), manifestObject(name))) ? name : undefined;
}
