// The names of an archive's objects. A segment's name describes its content, so a listing is enough
// to plan a restore.
//
//   timeline-<timeline>.json
//   log-<timeline>-<first index>-<last index>-<first id>-<last id>
//       -<first revision>-<last revision>-<min ms>-<max ms>-<last ms>
//       .<segment|merged>[.<key id>.sealed]
//   <segment>.damaged
//   pause-<timeline>-<index>-<from ms>-<to ms>-<from revision>-<to revision>

const TIMELINE = String.raw`\d{4,}-[0-9a-f]{8}`;
const RECORD = new RegExp(String.raw`^timeline-(${TIMELINE})\.json$`);
const PAUSE = new RegExp(String.raw`^pause-(${TIMELINE})((?:-\d{1,16}){5})$`);
const SEGMENT_START = new RegExp(`^log-(${TIMELINE})-`);
const DAMAGED_SUFFIX = '.damaged';
const SEGMENT = new RegExp(
  String.raw`^log-(${TIMELINE})-(\d{12,15})-(\d{12,15})-([0-9a-f]{16})-([0-9a-f]{16})` +
    String.raw`((?:-\d{1,16}){5})\.(segment|merged)(?:\.([0-9a-f]{16})\.sealed)?$`,
);

/** A timestamp entry in the log. */
export interface Point {
  readonly index: number;
  /** The entry's random id, as 16 hex digits. */
  readonly id: string;
  readonly timeMs: number;
  /**
   * The store has at least this revision at `index`, and exactly this one if no write was in
   * flight.
   */
  readonly revision: number;
}

/**
 * The entries from one timestamp entry to a later one, both included: consecutive segments share
 * one entry.
 */
export interface SegmentInfo {
  readonly timeline: string;
  readonly first: Omit<Point, 'timeMs'>;
  readonly last: Point;
  /**
   * The range of times in the segment's timestamp entries. If a clock jumped, it differs from the
   * first and the last time.
   */
  readonly minTimeMs: number;
  readonly maxTimeMs: number;
  readonly isMerged: boolean;
  /** The segment's encryption key. Undefined if it is not encrypted. */
  readonly keyId: string | undefined;
}

/** Writes without timestamps: a time in between has no known state. */
export interface Pause {
  readonly timeline: string;
  /** The index of the timestamp entry that ends the pause. */
  readonly index: number;
  readonly fromMs: number;
  readonly toMs: number;
  readonly fromRevision: number;
  readonly toRevision: number;
}

export function pauseObject(pause: Pause): string {
  const { timeline, index, fromMs, toMs, fromRevision, toRevision } = pause;
  return ['pause', timeline, index, fromMs, toMs, fromRevision, toRevision].join('-');
}

export function parsePauseObject(object: string): Pause | undefined {
  const [, timeline, numbers = ''] = PAUSE.exec(object) ?? [];
  if (timeline === undefined) return undefined;
  const [, index = 0, fromMs = 0, toMs = 0, fromRevision = 0, toRevision = 0] = numbers
    .split('-')
    .map(Number);
  return { timeline, index, fromMs, toMs, fromRevision, toRevision };
}

export function damageMarker(segment: string): string {
  return segment + DAMAGED_SUFFIX;
}

export function segmentOfMarker(object: string): string | undefined {
  return object.endsWith(DAMAGED_SUFFIX) ? object.slice(0, -DAMAGED_SUFFIX.length) : undefined;
}

/** Sorts directly before the timeline's segments, or before those that start at `firstIndex`. */
export function segmentPrefix(timeline: string, firstIndex?: number): string {
  return `log-${timeline}-${firstIndex?.toString().padStart(12, '0') ?? ''}`;
}

export function timelineOfSegment(object: string): string | undefined {
  return SEGMENT_START.exec(object)?.[1];
}

export function timelineObject(timeline: string): string {
  return `timeline-${timeline}.json`;
}

/** The timeline whose record an object is. */
export function timelineOfRecord(object: string): string | undefined {
  return RECORD.exec(object)?.[1];
}

export function segmentObject(segment: SegmentInfo): string {
  const { first, last, keyId } = segment;
  const fields = [
    segment.timeline,
    String(first.index).padStart(12, '0'),
    String(last.index).padStart(12, '0'),
    first.id,
    last.id,
    first.revision,
    last.revision,
    segment.minTimeMs,
    segment.maxTimeMs,
    last.timeMs,
  ];
  const kind = segment.isMerged ? 'merged' : 'segment';
  return `log-${fields.join('-')}.${kind}${keyId === undefined ? '' : `.${keyId}.sealed`}`;
}

/** Undefined if the object is not a segment. */
export function parseSegmentObject(object: string): SegmentInfo | undefined {
  const match = SEGMENT.exec(object);
  if (match === null) return undefined;
  const [, timeline = '', from, to, firstId = '', lastId = '', numbers = '', kind, keyId] = match;
  const [, firstRevision = 0, revision = 0, minTimeMs = 0, maxTimeMs = 0, timeMs = 0] = numbers
    .split('-')
    .map(Number);
  if (Number(from) >= Number(to)) return undefined;
  return {
    timeline,
    first: { index: Number(from), id: firstId, revision: firstRevision },
    last: { index: Number(to), id: lastId, timeMs, revision },
    minTimeMs,
    maxTimeMs,
    isMerged: kind === 'merged',
    keyId,
  };
}

export function isArchiveObject(object: string): boolean {
  return (
    RECORD.test(object) || PAUSE.test(object) || SEGMENT.test(segmentOfMarker(object) ?? object)
  );
}
