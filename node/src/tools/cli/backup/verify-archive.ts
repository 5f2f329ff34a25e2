// The part of `binnacle backup verify` that replays the archive.
import {
  BackupError,
  concurrentHistories,
  ownedBy,
  timeText,
  type ArchiveCatalog,
  type ArchiveSource,
  type Manifest,
  type Owner,
  type Timeline,
} from '../../../operations/backup/index.ts';
import { verifyTimeline } from '../../../operations/recovery/index.ts';
import type { Flags } from '../../terminal/flags.ts';
import { formatOf } from '../../terminal/output.ts';
import { note } from '../../terminal/progress.ts';

/**
 * The newest timeline, and that of each cluster that was live at the same time: any of them may be
 * the one that matters.
 */
function currentTimelines({ timelines }: ArchiveCatalog, owner: Owner | undefined): Timeline[] {
  const newest = ownedBy(timelines, owner).findLast(({ bases }) => bases.length > 0);
  if (newest === undefined) return [];
  const concurrent = concurrentHistories(ownedBy(timelines, newest.cluster), newest);
  return [...concurrent.map((history) => history.at(-1)!), newest];
}

/** The newest base backup of each cluster, if several were live at the same time. */
export function concurrentBases(catalog: ArchiveCatalog, owner: Owner | undefined): Manifest[] {
  const current = currentTimelines(catalog, owner);
  return current.length < 2 ? [] : current.flatMap(({ bases }) => bases.slice(-1));
}

/** @throws BackupError Damaged, NotFound, Key, Destination */
export async function verifyArchive(
  source: ArchiveSource,
  catalog: ArchiveCatalog,
  owner: Owner | undefined,
  flags: Flags,
): Promise<void> {
  const { backups, brokenTimelines } = catalog;
  const scope = flags.bool('all') ? 'all' : 'recent';
  const own = ownedBy(catalog.timelines, owner);
  const current = currentTimelines(catalog, owner);
  if (current.length > 1)
    note(
      `warning: timelines ${current.map(({ id }) => id).join(' and ')} were live at the same time; verifying each`,
    );
  const print =
    formatOf(flags) === 'json' ? note : (line: string) => process.stdout.write(`${line}\n`);
  for (const timeline of scope === 'all' ? own.filter(({ bases }) => bases.length > 0) : current) {
    const result = await verifyTimeline(source, timeline, backups, scope);
    if (result === undefined) continue;
    const { entries, base, toMs, revision, matched } = result;
    const comparison =
      matched.length === 0
        ? 'there is no later backup to compare with'
        : `the hash matches ${matched.join(', ')}`;
    print(
      `Verified timeline ${timeline.id}: replayed ${entries} entries from ${base} to ${timeText(toMs)} (revision ${revision}); ${comparison}`,
    );
  }
  // A lifecycle rule leaves the last segments of an old timeline behind for a while.
  const broken = brokenTimelines.filter(
    (id) => parseInt(id) >= parseInt(current.at(-1)?.id ?? '0'),
  );
  if (broken.length > 0) {
    throw new BackupError(
      'Damaged',
      `cannot verify timeline ${broken.join(', ')}: its record is missing or damaged`,
    );
  }
  const unusable = [own.at(-1), ...current].find((one) => one?.bases.length === 0);
  if (unusable !== undefined)
    note(
      `warning: timeline ${unusable.id} has no usable base backup; take one with 'binnacle archive --base-backup'`,
    );
}
