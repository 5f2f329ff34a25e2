// Brings a copy to the end of its timeline, and builds a new copy from a base backup. Both are the
// steps of a point-in-time restore.
import { timestampOf } from '../../store/apply/index.ts';
import { present } from '../../foundation/base/index.ts';
import type { ArchiveSource } from '../backup/archive/ranges.ts';
import { listNextSegments } from '../backup/archive/segment-listing.ts';
import { pointOf } from '../backup/archive/segment.ts';
import { chainOf, type Segment } from '../backup/archive/timeline.ts';
import { BackupError } from '../backup/errors.ts';
import { ownerText } from '../backup/owner.ts';
import { membersOfData } from '../../store/member-data/index.ts';
import { downloadDatabase, replayLog } from '../recovery/point-in-time/replay-log.ts';
import type { Rebuild } from './choose-base.ts';
import { Copy, copyDirectories, pathsIn, renameDurably, type Place } from './copy.ts';
import { ofKnownVersions } from './known-versions.ts';

export interface CatchUp {
  /** Also lists the segments that began before the copy's end, which takes more requests. */
  readonly isThorough: boolean;
  readonly limitIndex: number;
  /** Called with the time of the oldest archived write that the copy lacks, if there is one. */
  readonly onPending: (timeMs: number | undefined) => void;
}

/**
 * Lists one page at a time, so that a copy that is stuck does not list all that it lacks.
 * @throws BackupError NotFound at a hole in the log; Damaged, Refused, Key, Destination
 */
export async function catchUp(source: ArchiveSource, copy: Copy, options: CatchUp): Promise<void> {
  const { replay } = copy;
  const { timeline } = present(copy.origin, 'only the copy of a source catches up');
  for (let { isThorough } = options; ; isThorough = true) {
    const { index } = replay;
    const listing = source.destination.openListing();
    const { segments, hasMore } = await listNextSegments(listing, timeline, index, isThorough);
    const endIndex = await replaySegments(source, copy, segments, options);
    if (hasMore && replay.index > index) continue;
    if (segments.every(({ last }) => last.index <= endIndex)) return;
    throw new BackupError(
      'NotFound',
      `the segment after log entry ${endIndex} of timeline ${timeline} is missing or damaged`,
    );
  }
}

/** Returns the index up to which the segments continue the copy. */
async function replaySegments(
  source: ArchiveSource,
  copy: Copy,
  listed: readonly Segment[],
  options: CatchUp,
): Promise<number> {
  const { replay } = copy;
  let origin = present(copy.origin, 'only the copy of a source catches up');
  const segments = chainOf(listed.filter(({ defect }) => defect === undefined));
  let endIndex = replay.index;
  for (const { first, last } of segments)
    if (first.index <= endIndex) endIndex = Math.max(endIndex, last.index);
  const firstPending = () => listed.find(({ last }) => last.index > replay.index)?.last.timeMs;
  options.onPending(firstPending());
  const toIndex = Math.min(endIndex, options.limitIndex);
  const keyId = segments.find(({ last }) => last.index >= toIndex)?.keyId ?? '';
  if (toIndex > replay.index)
    await replayLog(source, replay, {
      timeline: { id: origin.timeline, segments, bases: [] },
      toIndex,
      after: origin.point,
      vet: ofKnownVersions,
      onTimestamp(timeMs, entry) {
        origin = {
          ...origin,
          point: present(pointOf(entry), 'it is a timestamp entry'),
          installation: timestampOf(entry)?.installation ?? origin.installation,
          ...(entry.index === toIndex && { keyId }),
        };
        copy.setOrigin(origin);
        options.onPending(timeMs);
        return Promise.resolve();
      },
    });
  options.onPending(firstPending());
  return endIndex;
}

/**
 * Builds a copy that `Copy.openCurrent` puts in the place of the current one. Until it reaches the
 * end of the archive, the current one stays.
 * @throws BackupError
 */
export async function buildCopy(
  place: Place,
  source: ArchiveSource,
  { timeline, base, containsCopy }: Rebuild,
): Promise<void> {
  const { disk } = place.world;
  const { partial, complete, diverged } = copyDirectories(place);
  const paths = pathsIn(partial);
  await disk.makeDirectory(paths.snapDir);
  await downloadDatabase(source, base, paths.database, place.world);
  const copy = await Copy.open(place, partial);
  try {
    copy.setOrigin({
      source: ownerText(timeline.cluster),
      sourceId: timeline.cluster.id,
      installation: timeline.installation,
      timeline: timeline.id,
      keyId: base.encryption?.keyId ?? '',
      formerMembers: membersOfData(copy.replay.backend),
      point: base.archive.start,
    });
    const endIndex = timeline.ranges.at(-1)?.to.index ?? Infinity;
    await catchUp(source, copy, { isThorough: true, limitIndex: endIndex, onPending() {} }).catch(
      (error: unknown) => {
        if (copy.replay.index < endIndex) throw error;
      },
    );
    if (copy.replay.index < endIndex)
      throw new BackupError('NotFound', `the log after base backup ${base.name} is not listed yet`);
    // Closing would abort the first index checkpoint.
    await copy.replay.store.compactionEnd;
  } finally {
    await copy.replay.close();
  }
  for (const directory of [paths.snapDir, paths.memberDir, partial])
    await disk.syncDirectory(directory);
  await renameDurably(place, partial, containsCopy ? complete : diverged);
}
