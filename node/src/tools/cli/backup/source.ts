// Turns a source on the command line into a database: a snapshot file, the data directory of a
// stopped member, or the point of a destination that the flags select.
import { existsSync } from 'node:fs';
import { readKey } from '../../../operations/backup/index.ts';
import {
  localKindOf,
  localSource,
  pointSource,
  type DatabaseSource,
} from '../../../operations/recovery/index.ts';
import { rejectFlags } from '../../terminal/arguments.ts';
import { UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { POINT_NAMES } from '../../terminal/point-flags.ts';
import { note, withProgress } from '../../terminal/progress.ts';
import { archiveSource, sourceOwnerOf, timelineOf } from './archive-flags.ts';
import { selectedKit } from './cluster.ts';
import { choiceOf } from './flags.ts';
import { settingsOf } from './settings.ts';
import { openWatched } from './watched-destination.ts';

/**
 * @param given '' for the configured destination
 * @throws UsageError, BackupError
 */
export async function openSource(
  given: string,
  flags: Flags,
): Promise<DatabaseSource & Disposable> {
  const local = await localSourceOf(given, flags);
  if (local !== undefined) return { ...local, [Symbol.dispose]() {} };
  if (given !== '' && !given.includes('://') && !existsSync(given))
    throw new UsageError(
      `${given} does not exist. Name a snapshot file, a data directory or a backup destination`,
    );
  const choice = choiceOf(flags, 'revision');
  if (choice.name !== undefined) rejectFlags(flags, ['timeline'], 'with --name');
  const settings = await settingsOf(given, flags, await selectedKit(flags));
  const key = await readKey(settings);
  using stack = new DisposableStack();
  const destination = stack.use(await openWatched(settings.url));
  const point = await pointSource(archiveSource(destination, key, choice.allowUnverified), {
    ...choice,
    owner: sourceOwnerOf(flags) ?? settings.owner,
    timeline: timelineOf(flags),
  });
  const resources = stack.move();
  return { ...point, [Symbol.dispose]: () => resources.dispose() };
}

/**
 * Undefined unless `given` is a file or a data directory.
 * @param selectors the command's flags that select a point
 * @throws UsageError
 */
export async function localSourceOf(
  given: string,
  flags: Flags,
  selectors: readonly string[] = POINT_NAMES,
): Promise<DatabaseSource | undefined> {
  const kind = await localKindOf(given);
  if (kind === undefined) return undefined;
  rejectFlags(flags, selectors, `with a ${kind}, which has only one state`);
  const key = await readKey(await settingsOf(given, flags, await selectedKit(flags)));
  return localSource(given, { key, note, progress: withProgress });
}
