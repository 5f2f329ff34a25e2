// Months of one-second segments at a destination that never deleted any, without storing them:
// their names are computed when they are listed. They have no content, and a real archive can
// follow them.
import { segmentObject, type Point } from '../../backup/archive/names.ts';
import type { Listing, StoredObject } from '../../backup/destinations/destination.ts';
import { at } from './archived-cluster.ts';
import { TestTimeline } from '../../backup/testing/archives.ts';
import { manifestAt } from '../../backup/testing/manifests.ts';
import { MemoryDestination } from '../../backup/testing/memory-destination.ts';

export const DAY_SECONDS = 86_400;
const MERGED_SECONDS = 300;
const ENTRIES_PER_SECOND = 11;
const TIMELINE = '0001-00000000';

export function pointAtSecond(second: number): Point {
  const id = second.toString(16).padStart(16, 'f');
  return { index: 1 + second * ENTRIES_PER_SECOND, id, timeMs: at(second).getTime(), revision: 1 };
}

export class LongArchive extends MemoryDestination {
  requests = 0;
  listedObjects = 0;
  private seconds = 0;

  /** Each day starts with a base backup. */
  static async create(days: number): Promise<LongArchive> {
    const archive = new LongArchive();
    archive.seconds = days * DAY_SECONDS;
    const timeline = await TestTimeline.create(archive, { id: TIMELINE, start: pointAtSecond(0) });
    for (let second = 7; second < archive.seconds; second += DAY_SECONDS) {
      const backup = manifestAt(at(second).toISOString(), { newestRevision: 1 });
      await timeline.addBase(backup, pointAtSecond(second), pointAtSecond(second + 1));
    }
    return archive;
  }

  override openListing(): Listing {
    const stored = super.openListing();
    return async (after, limit) => {
      const objects = [...(await stored(after, limit)), ...this.segmentsAfter(after, limit)];
      const page = objects.sort((a, b) => (a.name < b.name ? -1 : 1)).slice(0, limit);
      this.requests++;
      this.listedObjects += page.length;
      return page;
    };
  }

  private segmentsAfter(after: string, limit: number): StoredObject[] {
    let low = 0;
    let high = this.seconds;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (segmentsAt(middle).at(-1)!.name <= after) low = middle + 1;
      else high = middle;
    }
    const objects: StoredObject[] = [];
    for (let second = low; second < this.seconds && objects.length < limit; second++)
      objects.push(...segmentsAt(second).filter(({ name }) => name > after));
    return objects;
  }
}

/** In name order. */
function segmentsAt(second: number): StoredObject[] {
  return (second % MERGED_SECONDS === 0 ? [1, MERGED_SECONDS] : [1]).map((length) => {
    const first = pointAtSecond(second);
    const last = pointAtSecond(second + length);
    const times = { minTimeMs: first.timeMs, maxTimeMs: last.timeMs };
    const info = {
      timeline: TIMELINE,
      first,
      last,
      ...times,
      isMerged: length > 1,
      keyId: undefined,
    };
    return { name: segmentObject(info), bytes: 1_000 * length, modifiedAtMs: last.timeMs };
  });
}
