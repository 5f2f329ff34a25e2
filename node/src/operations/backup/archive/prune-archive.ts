// Deletes what has left the recovery window, and what merges and failed base backups left behind.
// Locked objects wait for a later run.
import { objectsBetween, type Destination } from '../destinations/destination.ts';
import { dateMsOf } from '../dates.ts';
import { unlessImmutable } from '../errors.ts';
import { Lineages, identityOf } from '../lineage.ts';
import { objectsOf } from '../manifest.ts';
import { removeBackup } from '../manifest-store.ts';
import { isOwnedBy } from '../owner.ts';
import { abandonedIn } from '../prune.ts';
import { ownTimelines } from './attach.ts';
import { loadArchive } from './catalog.ts';
import type { ArchiveContext } from './context.ts';
import { replacedObjects } from './merge.ts';
import {
  parsePauseObject,
  parseSegmentObject,
  segmentOfMarker,
  segmentPrefix,
  type Point,
} from './names.ts';
import { baseFor } from './timeline.ts';
import { expiriesOf, type Expiry } from './window.ts';

const LEFTOVER_AGE_MS = 3_600_000;
/**
 * A few objects may have a hold of their own. After this many, the newer ones are assumed to be
 * locked too.
 */
const MAX_LOCKED = 20;

interface PruneContext extends Pick<
  ArchiveContext,
  'destination' | 'key' | 'note' | 'owner' | 'policy'
> {
  readonly clock: Pick<ArchiveContext['clock'], 'wallMs'>;
  readonly settings: Pick<ArchiveContext['settings'], 'windowMs'>;
}

/**
 * Deletes nothing, and returns false, unless `tail` can be restored.
 * @throws BackupError Destination
 */
export async function pruneArchive(
  context: PruneContext,
  id: string,
  tail: Point,
): Promise<boolean> {
  const { destination, clock, note } = context;
  const windowMs = (await context.policy?.windowMs()) ?? context.settings.windowMs;
  const all = await loadArchive(destination);
  const current = ownTimelines(all, context).find((timeline) => timeline.id === id);
  const base = current && baseFor(current, tail.index);
  if (current === undefined || base === undefined) return false;
  const lineages = new Lineages(all, context.owner, identityOf(base));
  const own = lineages.running!;
  const catalog = lineages.narrowed(all, lineages.withoutSource(lineages.lineageOf(own), own));
  // Without a base backup, only its ID shows whose timeline it is.
  const timelines = ownTimelines(catalog, context).filter(
    ({ bases, cluster }) =>
      bases.length > 0 ||
      lineages.unrelatedTo(own).length === 0 ||
      cluster.id === current.cluster.id,
  );
  const { backups, storedAtMs } = catalog;
  const nowMs = clock.wallMs();
  let count = 0;
  for (const expiry of expiriesOf({ timelines, backups, storedAtMs, current, nowMs, windowMs }))
    count += await expire(destination, expiry);
  if (count > 0) note(`deleted ${count} objects that are no longer needed`);
  for (const timeline of timelines)
    await removeAll(destination, replacedObjects(context, timeline, nowMs - LEFTOVER_AGE_MS));
  // As for the window, a clock that is ahead must not make anything look old.
  const agreedMs = Math.min(nowMs, current.segments.at(-1)?.modifiedAtMs ?? 0);
  const cutoffMs = agreedMs - Math.max(windowMs || Infinity, LEFTOVER_AGE_MS);
  for (const backup of backups) {
    const isUnlinked = backup.reason === 'archive' && backup.archive === undefined;
    // A timeline with another cluster ID may be the only copy of that cluster's data.
    if (
      isUnlinked &&
      backup.cluster.id === current.cluster.id &&
      isOwnedBy(backup, context.owner) &&
      dateMsOf(catalog, backup) < cutoffMs
    )
      await removeBackup(destination, backup);
  }
  await removeAll(destination, abandonedIn(catalog, cutoffMs));
  await destination.sweep(() => Promise.resolve(agreedMs));
  return true;
}

/**
 * Deletes in an order that leaves the archive consistent if it is interrupted. Returns the number
 * of deleted objects.
 */
async function expire(destination: Destination, expiry: Expiry): Promise<number> {
  let { untilIndex } = expiry;
  let count = 0;
  for (const backup of expiry.backups) {
    if (await removeBackup(destination, backup)) count += objectsOf(backup).length;
    // A base backup that is still locked keeps its log.
    else untilIndex = Math.min(untilIndex, backup.archive?.start.index ?? 0);
  }
  const log = await removeAll(destination, segmentsOf(destination, expiry.timeline, untilIndex));
  const isComplete = log.locked === 0 && untilIndex === expiry.untilIndex;
  const others = expiry.others.filter(
    (name) => isComplete || (parsePauseObject(name)?.index ?? Infinity) < untilIndex,
  );
  return count + log.removed + (await removeAll(destination, others)).removed;
}

async function removeAll(
  destination: Destination,
  oldestFirst: AsyncIterable<string> | Iterable<string>,
) {
  const counts = { removed: 0, locked: 0 };
  for await (const object of oldestFirst) {
    if (await unlessImmutable(destination.remove(object))) counts.removed++;
    else if (++counts.locked === MAX_LOCKED) break;
  }
  return counts;
}

async function* segmentsOf(destination: Destination, timeline: string, untilIndex: number) {
  const prefix = segmentPrefix(timeline);
  const end = untilIndex === Infinity ? `${prefix}~` : segmentPrefix(timeline, untilIndex);
  for await (const { name } of objectsBetween(destination.openListing(), prefix, end)) {
    const segment = parseSegmentObject(segmentOfMarker(name) ?? name);
    if (segment !== undefined && segment.last.index <= untilIndex) yield name;
  }
}
