// Deletes what has left the recovery window, and parts of merged segments that were left behind.
import { objectsBetween } from '../destinations/destination.ts';
import { ownTimelines } from './attach.ts';
import { loadArchive } from './catalog.ts';
import type { ArchiveContext } from './context.ts';
import { replacedObjects } from './merge.ts';
import { parseSegmentObject, segmentOfMarker, segmentPrefix, type Point } from './names.ts';
import { baseFor } from './timeline.ts';
import { expiriesOf, type Expiry } from './window.ts';

const LEFTOVER_AGE_MS = 3_600_000;

/** Deletes nothing, and returns false, unless `tail` can be restored. @throws BackupError Destination */
export async function pruneArchive(
  context: ArchiveContext,
  id: string,
  tail: Point,
): Promise<boolean> {
  const { destination, settings, clock, note } = context;
  const catalog = await loadArchive(destination);
  const timelines = ownTimelines(catalog, context);
  const current = timelines.find((timeline) => timeline.id === id);
  if (current === undefined || baseFor(current, tail.index) === undefined) return false;
  const { backups } = catalog;
  const nowMs = clock.wallMs();
  let count = 0;
  for (const expiry of expiriesOf({ timelines, backups, current, nowMs, ...settings })) {
    for await (const object of objectsIn(context, expiry)) {
      await destination.remove(object);
      count++;
    }
  }
  if (count > 0) note(`deleted ${count} objects that are no longer needed`);
  for (const timeline of timelines) {
    for await (const object of replacedObjects(context, timeline, nowMs - LEFTOVER_AGE_MS))
      await destination.remove(object);
  }
  await destination.sweep();
  return true;
}

/** In an order that leaves the archive consistent if the deletion is interrupted. */
async function* objectsIn(
  { destination }: ArchiveContext,
  { timeline, backups, untilIndex, others }: Expiry,
): AsyncGenerator<string, void, undefined> {
  yield* backups;
  const prefix = segmentPrefix(timeline);
  const end = untilIndex === Infinity ? `${prefix}~` : segmentPrefix(timeline, untilIndex);
  for await (const { name } of objectsBetween(destination.openListing(), prefix, end)) {
    const segment = parseSegmentObject(segmentOfMarker(name) ?? name);
    if (segment !== undefined && segment.last.index <= untilIndex) yield name;
  }
  yield* others;
}
