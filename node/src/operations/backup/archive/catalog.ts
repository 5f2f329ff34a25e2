// Loads the timelines at a destination. A large archive is listed only as far as the caller needs
// it.
import { messageOf } from '../../../foundation/base/index.ts';
import { catalogOf, listBackupObjects, type Catalog } from '../catalog.ts';
import { objectsBetween, type Destination, type Listing } from '../destinations/destination.ts';
import { isBackupError } from '../errors.ts';
import { compareTimelines } from './history.ts';
import {
  parsePauseObject,
  segmentPrefix,
  timelineObject,
  timelineOfRecord,
  timelineOfSegment,
  type Pause,
} from './names.ts';
import { isBaseOf, readRecord, recordFromBases } from './record.ts';
import type { TimelineRecord } from './base-link.ts';
import { listSegments, startsBefore, type SegmentQuery } from './segment-listing.ts';
import {
  assembleTimeline,
  type BaseBackup,
  type Segment,
  type Span,
  type Timeline,
} from './timeline.ts';

/** In a listing's budget, each object costs one, and each request costs this much. */
const REQUEST_COST = 25;
/** About seven weeks of merged segments, or a day or two if their parts are never deleted. */
const DEFAULT_BUDGET = 15_000;
/** The most segments to list in a part of the log that the caller does not need. */
const SEGMENT_LIMIT = 20_000;
/** The log this close to a requested time is listed too, to find clock jumps in it. */
const NEARBY_MS = 2 * 3_600_000;

export interface ArchiveCatalog extends Catalog {
  /** The timelines of all clusters at the destination, oldest first. */
  readonly timelines: readonly Timeline[];
  /**
   * Timelines that have neither a valid record nor a base backup. Each is also listed in
   * `unreadable`.
   */
  readonly brokenTimelines: readonly string[];
}

/** What must be listed. The default is the log since the newest base backup of each timeline. */
export interface Scope extends Pick<SegmentQuery, 'damaged' | 'savesRequests'> {
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  readonly revision?: number | undefined;
  /** How much more is listed, newest first. */
  readonly budget?: number;
}

/**
 * The backups and the timelines.
 * @throws BackupError Destination
 */
export async function loadArchive(
  destination: Destination,
  scope: Scope = {},
): Promise<ArchiveCatalog> {
  const listing = destination.openListing();
  const objects = await listBackupObjects(listing);
  const catalog = await catalogOf(destination, objects);
  const ids = new Set(await timelinesWithSegments(listing));
  const pauses: Pause[] = [];
  for await (const { name } of objectsBetween(listing, 'pause-', 'timeline.')) {
    const id = timelineOfRecord(name);
    const pause = parsePauseObject(name);
    if (id !== undefined) ids.add(id);
    if (pause !== undefined) pauses.push(pause);
  }
  for (const { archive } of catalog.backups) if (archive !== undefined) ids.add(archive.timeline);
  const records: TimelineRecord[] = [];
  const brokenTimelines: string[] = [];
  const unreadable = [...catalog.unreadable];
  for (const id of [...ids].sort(compareTimelines)) {
    try {
      records.push(await readRecord(destination, id));
    } catch (error) {
      if (!isBackupError(error, 'Damaged') && !isBackupError(error, 'NotFound')) throw error;
      const copy = recordFromBases(id, catalog.backups, records);
      if (copy !== undefined) records.push(copy);
      else {
        brokenTimelines.push(id);
        unreadable.push({ object: timelineObject(id), reason: messageOf(error) });
      }
    }
  }
  const loader = new TimelineLoader(listing, catalog, scope);
  const timelines: Timeline[] = [];
  for (const record of records.toReversed()) {
    const timeline = await loader.load(record, pauses);
    timelines.unshift(
      catalog.accepted?.has(record.id) ? { ...timeline, isAccepted: true } : timeline,
    );
  }
  return { ...catalog, unreadable, timelines, brokenTimelines };
}

async function timelinesWithSegments(listing: Listing): Promise<string[]> {
  const ids: string[] = [];
  for (let after = 'log-'; ;) {
    const [object] = await listing(after, 1);
    if (object?.name.startsWith('log-') !== true) return ids;
    const id = timelineOfSegment(object.name);
    if (id !== undefined) ids.push(id);
    after = id === undefined ? object.name : `${segmentPrefix(id)}~`;
  }
}

/** Lists timelines from one base backup to the next. */
export class TimelineLoader {
  private readonly listing: Listing;
  private readonly catalog: Catalog;
  private readonly scope: Scope;
  private budget: number;

  constructor(listing: Listing, catalog: Catalog, scope: Scope) {
    this.listing = async (after, limit) => {
      const objects = await listing(after, limit);
      this.budget -= REQUEST_COST + objects.length;
      return objects;
    };
    this.catalog = catalog;
    this.scope = scope;
    this.budget = scope.budget ?? DEFAULT_BUDGET;
  }

  async load(record: TimelineRecord, pauses: readonly Pause[] = []): Promise<Timeline> {
    const { backups, incomplete } = this.catalog;
    const linked = backups
      .filter((backup) => isBaseOf(backup, record.id))
      .sort((a, b) => a.archive.end.index - b.archive.end.index);
    const bases = linked.filter(({ name, failed }) => failed === null && !incomplete.has(name));
    const found = new Map<string, Segment>();
    const unlisted: Span[] = [];
    let listed: readonly Segment[] = [];
    for (let i = Math.max(bases.length - 1, 0); i >= 0; i--) {
      const base = bases[i];
      const next = bases[i + 1];
      const fromIndex = (base ?? linked.at(-1))?.archive.start.index ?? 0;
      const span = { fromIndex, toIndex: next?.archive.end.index ?? Infinity };
      // The listing of the next part of the log started early enough to include this part.
      if (startsBefore(listed, fromIndex)) continue;
      const isNeeded = base !== undefined && this.isNeeded(base, next);
      listed = [];
      if (!isNeeded && next !== undefined && this.budget <= 0) {
        unlisted.push(span);
        continue;
      }
      const query = { ...this.scope, limit: isNeeded ? Infinity : SEGMENT_LIMIT };
      const result = await listSegments(this.listing, record.id, span, query);
      for (const segment of result.segments) found.set(segment.object, segment);
      if (result.unlisted === undefined) listed = result.segments;
      else unlisted.push(result.unlisted);
    }
    const own = pauses.filter(({ timeline }) => timeline === record.id);
    return assembleTimeline(record, { all: [...found.values()], bases, unlisted, pauses: own });
  }

  private isNeeded(base: BaseBackup, next: BaseBackup | undefined): boolean {
    const { revision, sinceMs = Infinity, untilMs = Infinity } = this.scope;
    if (revision !== undefined)
      return base.content.revision <= revision && revision <= (next?.newestRevision ?? Infinity);
    const times = [base.archive.end.timeMs, next?.archive.end.timeMs ?? Infinity];
    // A clock that jumped in this part of the log also showed times outside of it.
    const jumpMs = next === undefined ? 0 : Math.abs(offsetMsOf(next) - offsetMsOf(base));
    const marginMs = jumpMs + NEARBY_MS;
    return Math.min(...times) - marginMs <= untilMs && sinceMs <= Math.max(...times) + marginMs;
  }
}

/** The leader's clock minus the archiver's, plus the duration of the backup. */
function offsetMsOf({ archive, savedAt }: BaseBackup): number {
  return archive.end.timeMs - Date.parse(savedAt);
}
