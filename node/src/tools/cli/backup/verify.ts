// `binnacle backup verify`: of backups at a destination, or of a snapshot file or data directory.
import {
  Lineages,
  choose,
  contentMark,
  loadArchive,
  ownedBy,
  readKey,
  startedAtMs,
  verify,
  withTemporaryMember,
  type BackupSettings,
  type Catalog,
  type Manifest,
  type Owner,
} from '../../../operations/backup/index.ts';
import type { DatabaseSource } from '../../../operations/recovery/index.ts';
import { backupSelector, rejectFlags } from '../../terminal/arguments.ts';
import type { Flags } from '../../terminal/flags.ts';
import { formatOf } from '../../terminal/output.ts';
import { note } from '../../terminal/progress.ts';
import { archiveSource, sourceOwnerOf } from './archive-flags.ts';
import { printBackups } from './list.ts';
import { concurrentBases, verifyArchive } from './verify-archive.ts';
import { openWatched } from './watched-destination.ts';

export async function runVerify(settings: BackupSettings, flags: Flags): Promise<void> {
  if (flags.bool('all')) rejectFlags(flags, ['name'], 'with --all');
  const name = backupSelector([], flags, ['name'])?.value;
  const key = await readKey(settings);
  using destination = await openWatched(settings.url);
  const catalog = await loadArchive(destination, flags.bool('all') ? { sinceMs: -Infinity } : {});
  const owner = sourceOwnerOf(flags) ?? settings.owner;
  const choice = { ...(name === undefined ? {} : { name }), owner, allowUnverified: true };
  const chosen = flags.bool('all')
    ? ownedBy(catalog.backups, owner).filter(
        ({ verified, failed }) => verified === null && failed === null,
      )
    : [
        ...new Set([
          choose(catalog, choice, destination.label),
          ...(name === undefined ? newestOfEachCluster(catalog, owner) : []),
          ...(name === undefined ? concurrentBases(catalog, owner) : []),
        ]),
      ];
  const verified: Manifest[] = [];
  for (const one of chosen) verified.push(await verify(destination, one, { key }));
  printBackups(flags, verified);
  if (chosen.length === 0) note('no backup is waiting for its verification');
  if (name === undefined)
    await verifyArchive(archiveSource(destination, key), catalog, owner, flags);
  const damaged = catalog.unreadable.filter(({ object }) => startedAtMs(object) > 0);
  if (flags.bool('all') && damaged.length > 0)
    throw new Error(
      `${damaged.map(({ reason }) => reason).join('. ')}. Repair or delete each manifest`,
    );
}

/** Where several clusters use one name, the newest backup may not be of the one that is meant. */
function newestOfEachCluster(catalog: Catalog, owner: Owner | undefined): Manifest[] {
  const [newest] = ownedBy(catalog.backups, owner);
  const latest = newest ? new Lineages(catalog, newest.cluster).latest() : [];
  if (latest.length < 2) return [];
  return latest.flatMap(({ backups }) => backups.find(({ failed }) => failed === null) ?? []);
}

/** The hash reads every key and value. */
export async function verifyFile(source: DatabaseSource, flags: Flags): Promise<void> {
  const held = await withTemporaryMember(source.writeTo, ({ client, endpoint }) =>
    contentMark(client, endpoint),
  );
  const text = `verified ${source.title}: ${held.keys} keys, revision ${held.revision}`;
  process.stdout.write(`${formatOf(flags) === 'json' ? JSON.stringify(held) : text}\n`);
}
