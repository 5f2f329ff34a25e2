// Merges small segments, so that a restore makes few requests and a listing stays short.
import { objectsBetween } from '../destinations/destination.ts';
import { threshold } from '../../../foundation/platform/thresholds.ts';
import { isBackupError } from '../errors.ts';
import type { ArchiveContext } from './context.ts';
import { readSegment, writeSegment } from './segment.ts';
import type { Segment, Timeline } from './timeline.ts';
import { parseSegmentObject, segmentOfMarker, segmentPrefix, type SegmentInfo } from './names.ts';

/** A reader holds one segment in memory, and a few more that it has prefetched. */
const MERGED_BYTES = threshold(16 * 1024 ** 2);

/**
 * The leading segments that make one merged segment; undefined while more may still join them.
 * @param segments in the order of the log
 */
export function nextGroup(segments: readonly Segment[], count: number): Segment[] | undefined {
  const group: Segment[] = [];
  let bytes = 0;
  for (const segment of segments) {
    const previous = group.at(-1);
    const isLinked = previous === undefined || previous.last.id === segment.first.id;
    bytes += segment.bytes;
    if (!isLinked || (previous !== undefined && bytes > MERGED_BYTES)) return group;
    if (group.push(segment) >= count) return group;
  }
  return undefined;
}

/**
 * Uploads the merged segment. The caller deletes the parts later.
 * @throws BackupError
 */
export async function merge(context: ArchiveContext, group: readonly Segment[]): Promise<void> {
  const first = group[0];
  const last = group.at(-1);
  if (first === undefined || last === undefined) return;
  const key = await context.key();
  const blocks: Uint8Array[] = [];
  for (const segment of group) {
    blocks.push(...(await readSegment(context.destination, segment, key)));
  }
  const merged: SegmentInfo = {
    timeline: first.timeline,
    first: first.first,
    last: last.last,
    minTimeMs: Math.min(...group.map(({ minTimeMs }) => minTimeMs)),
    maxTimeMs: Math.max(...group.map(({ maxTimeMs }) => maxTimeMs)),
    isMerged: true,
    keyId: key?.id,
  };
  await writeSegment(context.destination, merged, blocks, key);
}

/**
 * Segments that an intact merged segment from before `beforeMs` replaces. They were left behind by
 * an archiver that stopped after a merge, or uploaded by a second one.
 */
export async function* replacedObjects(
  { destination, key }: Pick<ArchiveContext, 'destination' | 'key'>,
  { id, segments, redundant }: Timeline,
  beforeMs: number,
): AsyncGenerator<string, void, undefined> {
  const listing = destination.openListing();
  for (const outer of segments.filter((one) => one.isMerged && one.modifiedAtMs < beforeMs)) {
    const isPart = ({ first, last }: SegmentInfo): boolean =>
      outer.first.index <= first.index &&
      outer.last.index >= last.index &&
      outer.last.index - outer.first.index > last.index - first.index;
    if (!redundant.some(isPart)) continue;
    try {
      await readSegment(destination, outer, await key());
    } catch (error) {
      if (!isBackupError(error) || error.code === 'Destination') throw error;
      continue;
    }
    const from = segmentPrefix(id, outer.first.index);
    const to = segmentPrefix(id, outer.last.index);
    for await (const { name } of objectsBetween(listing, from, to)) {
      const part = parseSegmentObject(segmentOfMarker(name) ?? name);
      if (part !== undefined && isPart(part)) yield name;
    }
  }
}
