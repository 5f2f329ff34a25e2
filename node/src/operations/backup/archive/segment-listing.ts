// Lists a part of one timeline's log. Without permission to delete, every small segment stays next
// to the merged one that replaces it, so the listing skips them: its cost depends on the part, not
// on the destination.
import { PAGE_OBJECTS, type Listing, type StoredObject } from '../destinations/destination.ts';
import { damageMarker, parseSegmentObject, segmentPrefix } from './names.ts';
import type { Segment, Span } from './timeline.ts';

/** After a skip, the next merged segment is among the first few names. */
const SHORT_PAGE_OBJECTS = 10;
/** A damage marker follows its segment closely, so the last names of a page are listed again. */
const LOOKAHEAD_OBJECTS = 3;
/** Names sort by their first index, and a merged segment can start long before the wanted one. */
const LOOKBACK_ENTRIES = [20_000, 400_000, 8_000_000] as const;
/** An idle cluster writes a segment for each entry, so the first of those can be 20 full pages. */
const GRADUAL_LOOKBACK_ENTRIES = [900, 4_500, 20_000, 100_000, 400_000, 2_000_000, 8_000_000];
/** Twice what is merged into one segment, because two archivers merge at different places. */
const MARGIN = { merged: 2, segments: 600 };
/** Listing one part is enough to show that the parts of a merged segment have not been deleted. */
const KEPT_PARTS = 1;

export interface SegmentQuery {
  /**
   * For a listing that is repeated. It uses only full pages, which take longer but need a quarter of
   * the requests, and does not search far back at a hole or at the end of the log.
   */
  readonly savesRequests?: boolean;
  /** Objects to treat as damaged although they have no marker. */
  readonly damaged?: ReadonlySet<string>;
  /** Stops after about this many segments. */
  readonly limit?: number;
}

export interface ListedSegments {
  /** May include segments outside the span. */
  readonly segments: readonly Segment[];
  /** The part of the log that was not listed because of the limit. */
  readonly unlisted: Span | undefined;
}

/** @throws BackupError Destination */
export async function listSegments(
  listing: Listing,
  timeline: string,
  span: Span,
  query: SegmentQuery = {},
): Promise<ListedSegments> {
  const walk = new Walk(listing, timeline, query);
  let { toIndex } = span;
  const { savesRequests = false } = query;
  for (const lookback of savesRequests ? GRADUAL_LOOKBACK_ENTRIES : LOOKBACK_ENTRIES) {
    const fromIndex = Math.max(span.fromIndex - lookback, 0);
    await walk.run(fromIndex, toIndex);
    const found = [...walk.found.values()];
    if (fromIndex === 0 || (savesRequests && hasMargin(found, span.fromIndex))) break;
    if (lookback >= LOOKBACK_ENTRIES[0] && startsBefore(found, span.fromIndex)) break;
    toIndex = fromIndex;
  }
  const fromIndex = Math.max(walk.stoppedAt, span.fromIndex);
  const unlisted = fromIndex < span.toIndex ? { fromIndex, toIndex: span.toIndex } : undefined;
  return { segments: [...walk.found.values()], unlisted };
}

/**
 * About one page of the segments that continue the log after `index`, usually with one request.
 * @param isThorough if none starts at `index` or later, also looks for one that starts before it
 * @throws BackupError Destination
 */
export async function listNextSegments(
  listing: Listing,
  timeline: string,
  index: number,
  isThorough: boolean,
): Promise<{ segments: Segment[]; hasMore: boolean }> {
  const walk = new Walk(listing, timeline, { savesRequests: true, limit: 1 });
  await walk.run(index, Infinity);
  const { found, stoppedAt } = walk;
  const intact = [...found.values()].filter(({ defect }) => defect === undefined);
  if (found.size === 0 ? isThorough : !startsBefore(intact, index)) {
    const span = { fromIndex: index, toIndex: index };
    const { segments } = await listSegments(listing, timeline, span, { savesRequests: true });
    for (const segment of segments) found.set(segment.object, segment);
  }
  return { segments: [...found.values()], hasMore: stoppedAt < Infinity };
}

/** Whether so many segments start before `index` that a still earlier one cannot reach it. */
function hasMargin(segments: readonly Segment[], index: number): boolean {
  const earlier = segments.filter(({ first }) => first.index <= index);
  const merged = earlier.filter(({ isMerged }) => isMerged);
  return merged.length >= MARGIN.merged || earlier.length >= MARGIN.segments;
}

/** Whether a listing started early enough to include the log from `index` on. */
export function startsBefore(segments: readonly Segment[], index: number): boolean {
  return segments.some(({ first, last }) => first.index <= index && index < last.index);
}

class Walk {
  readonly found = new Map<string, Segment>();
  /** The index at which the limit was reached. */
  stoppedAt = Infinity;
  private readonly listing: Listing;
  private readonly timeline: string;
  private readonly query: SegmentQuery;
  /** The ends of the intact segments so far, and of the merged ones among them. */
  private reachedIndex = 0;
  private mergedIndex = 0;
  private parts = 0;

  constructor(listing: Listing, timeline: string, query: SegmentQuery) {
    this.listing = listing;
    this.timeline = timeline;
    this.query = query;
  }

  async run(fromIndex: number, toIndex: number): Promise<void> {
    const { savesRequests = false, limit = Infinity } = this.query;
    this.reachedIndex = 0;
    this.mergedIndex = 0;
    let after = segmentPrefix(this.timeline, fromIndex);
    let size = PAGE_OBJECTS;
    /** Where the last skips started. */
    let skips: string[] = [];
    let noSkipBefore = '';
    for (;;) {
      const { segments, next } = await this.page(after, size, toIndex);
      const hasHole = this.add(segments);
      const [skipped] = skips;
      const isShort = next === undefined && this.reachedIndex < toIndex;
      size = PAGE_OBJECTS;
      if (skipped !== undefined && (hasHole || isShort)) {
        // A second archiver's segment can start inside a merged one and be the only one that
        // continues the log.
        noSkipBefore = next ?? '~';
        after = skipped;
        skips = [];
        continue;
      }
      if (next === undefined) return;
      if (this.found.size >= limit) {
        this.stoppedAt = Math.min(this.stoppedAt, this.reachedIndex);
        return;
      }
      const target = segmentPrefix(this.timeline, this.mergedIndex);
      after = next;
      if (target <= next || next <= noSkipBefore) continue;
      after = target;
      skips = [...skips.slice(-1), next];
      if (!savesRequests) size = SHORT_PAGE_OBJECTS;
    }
  }

  /** `next` is the name to continue after; undefined at the end. */
  private async page(after: string, size: number, toIndex: number) {
    const objects = await this.listing(after, size);
    const prefix = segmentPrefix(this.timeline);
    const end = toIndex === Infinity ? `${prefix}~` : segmentPrefix(this.timeline, toIndex + 1);
    const inside = objects.filter(({ name }) => name < end);
    const isLast = inside.length < size;
    const taken = isLast ? inside : inside.slice(0, -LOOKAHEAD_OBJECTS);
    const times = new Map(objects.map(({ name, modifiedAtMs }) => [name, modifiedAtMs]));
    const segments = taken.flatMap((object) => this.segmentOf(object, times) ?? []);
    return { segments, next: isLast ? undefined : taken.at(-1)?.name };
  }

  private segmentOf(
    { name, bytes, modifiedAtMs }: StoredObject,
    times: ReadonlyMap<string, number>,
  ): Segment | undefined {
    const info = parseSegmentObject(name);
    if (info === undefined) return undefined;
    // A segment that is newer than its marker has been replaced.
    const isMarked = (times.get(damageMarker(name)) ?? -Infinity) >= modifiedAtMs;
    const isDamaged = isMarked || this.query.damaged?.has(name) === true;
    const defect = isDamaged ? 'a segment is damaged' : undefined;
    return Object.assign(info, { object: name, bytes, modifiedAtMs, defect });
  }

  /** Returns whether entries are missing before or between these segments. */
  private add(segments: readonly Segment[]): boolean {
    let hasHole = false;
    for (const segment of segments) {
      const { first, last, isMerged, defect } = segment;
      const isPart = !isMerged && last.index <= this.mergedIndex;
      if (isPart && this.parts++ >= KEPT_PARTS) continue;
      this.found.set(segment.object, segment);
      if (defect !== undefined) continue;
      hasHole ||= first.index > this.reachedIndex;
      this.reachedIndex = Math.max(this.reachedIndex, last.index);
      if (isMerged && last.index > this.mergedIndex) {
        this.mergedIndex = last.index;
        this.parts = 0;
      }
    }
    return hasHole;
  }
}
