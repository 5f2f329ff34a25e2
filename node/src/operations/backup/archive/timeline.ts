// A timeline is one unbroken history of one cluster: a record, the segments of its log, and its
// base backups. This file decides what is restorable, for restores, `backup list` and the
// archiver's reports alike.
import type { Manifest } from '../manifest.ts';
import type { Pause, Point, SegmentInfo } from './names.ts';
import type { BaseLink, TimelineRecord } from './base-link.ts';

export type BaseBackup = Manifest & { readonly archive: BaseLink };

export interface Segment extends SegmentInfo {
  readonly object: string;
  readonly bytes: number;
  readonly modifiedAtMs: number;
  /** Why the segment cannot be read, if that is known. */
  readonly defect?: string | undefined;
}

/** Every point from `from` to `to` can be restored. */
export interface Range {
  readonly from: Point;
  readonly to: Point;
}

/** A part of the log, including both ends. */
export interface Span {
  readonly fromIndex: number;
  readonly toIndex: number;
}

/** Segments are missing or unreadable between these indexes. */
export interface Hole {
  readonly afterIndex: number;
  readonly beforeIndex: number;
}

export interface TimelineContent {
  /** Every segment that was listed. */
  readonly all: readonly Segment[];
  /** Oldest first, without those that failed verification or whose data is missing. */
  readonly bases: readonly BaseBackup[];
  /** Parts of a large archive that were not listed. They count neither as ranges nor as holes. */
  readonly unlisted: readonly Span[];
  readonly pauses: readonly Pause[];
}

export interface Timeline extends TimelineRecord, TimelineContent {
  /** The timeline is `unrelated`, and the operator has accepted the new cluster. */
  readonly isAccepted?: boolean;
  /** The segments to read, in order. They may overlap. */
  readonly segments: readonly Segment[];
  /**
   * Segments that others have replaced: merged, or uploaded by a second archiver. Only some parts
   * of each merged one are listed.
   */
  readonly redundant: readonly Segment[];
  /** Oldest first; none until the first base backup is complete. */
  readonly ranges: readonly Range[];
  readonly holes: readonly Hole[];
  /** The last archived point, whether or not it can be restored. */
  readonly end: Point;
}

export function assembleTimeline(record: TimelineRecord, content: TimelineContent): Timeline {
  const { all, bases, unlisted, pauses } = content;
  const intact = all.filter(({ defect }) => defect === undefined);
  const segments = chainOf(intact);
  const chained = new Set(segments);
  const runs = runsOf(segments);
  const ranges = runs.flatMap(({ fromIndex, to }) => {
    const base = bases.find(
      ({ archive }) => archive.start.index >= fromIndex && archive.end.index <= to.index,
    );
    return base === undefined ? [] : [{ from: base.archive.end, to }];
  });
  const end = [...all.map(({ last }) => last), ...bases.map(({ archive }) => archive.end)].reduce(
    (last, point) => (point.index > last.index ? point : last),
    record.start,
  );
  const holes = holesOf(runs, bases, end).filter(
    ({ afterIndex, beforeIndex }) =>
      !isUnlisted(content, { fromIndex: afterIndex, toIndex: beforeIndex }),
  );
  const redundant = intact.filter((segment) => !chained.has(segment));
  return { ...record, all, bases, unlisted, pauses, segments, redundant, ranges, holes, end };
}

/** The timeline as far as it can be read with these keys. */
export function withKeys(timeline: Timeline, keyIds: readonly string[]): Timeline {
  const has = (keyId: string | undefined): boolean => keyId === undefined || keyIds.includes(keyId);
  const all = timeline.all.map((segment) =>
    has(segment.keyId) ? segment : { ...segment, defect: `key ${segment.keyId} is missing` },
  );
  const bases = timeline.bases.filter(({ encryption }) => has(encryption?.keyId));
  return assembleTimeline(timeline, { ...timeline, all, bases });
}

/** The newest base backup from which the point at `index` can be restored. */
export function baseFor({ ranges, bases }: Timeline, index: number): BaseBackup | undefined {
  const range = ranges.find(({ from, to }) => from.index <= index && index <= to.index);
  return range && bases.findLast(({ archive }) => archive.end.index <= index);
}

export function isUnlisted({ unlisted }: TimelineContent, span: Span): boolean {
  return unlisted.some((one) => overlap(one, span));
}

/** Why a part of the log is not restorable. */
export function gapReason({ all, bases }: Timeline, span: Span): string {
  const unreadable = all.find(
    ({ defect, first, last }) =>
      defect !== undefined && overlap({ fromIndex: first.index, toIndex: last.index }, span),
  );
  if (unreadable?.defect !== undefined) return unreadable.defect;
  const hasBase = bases.some(({ archive }) => archive.start.index <= span.fromIndex);
  return hasBase ? 'segments are missing' : 'there is no usable base backup';
}

function overlap(a: Span, b: Span): boolean {
  return a.fromIndex < b.toIndex && b.fromIndex < a.toIndex;
}

/**
 * Follows the links between segments from the end of the log backwards. That direction drops a late
 * upload from a history that was abandoned: nothing links to it.
 */
export function chainOf(all: readonly Segment[]): Segment[] {
  const sorted = all.toSorted(
    (a, b) =>
      b.last.index - a.last.index ||
      a.first.index - b.first.index ||
      (a.object < b.object ? -1 : 1),
  );
  const byEnd = Map.groupBy(sorted, ({ last }) => last.id);
  const chain: Segment[] = [];
  for (let segment = sorted[0]; segment !== undefined;) {
    chain.push(segment);
    const { index, id } = segment.first;
    segment =
      byEnd.get(id)?.find(({ last }) => last.index === index) ??
      sorted.find(({ first, last }) => first.index < index && last.index > index) ??
      sorted.find(({ last }) => last.index < index);
  }
  return chain.reverse();
}

interface Run {
  fromIndex: number;
  to: Point;
}

function runsOf(segments: readonly Segment[]): Run[] {
  const runs: Run[] = [];
  for (const { first, last } of segments) {
    const run = runs.at(-1);
    if (run === undefined || first.index > run.to.index) {
      runs.push({ fromIndex: first.index, to: last });
    } else if (last.index > run.to.index) run.to = last;
  }
  return runs;
}

/** The log must be complete from the start of the oldest base backup to its end. */
function holesOf(runs: readonly Run[], bases: readonly BaseBackup[], end: Point): Hole[] {
  const holes: Hole[] = [];
  let afterIndex = bases[0]?.archive.start.index ?? runs[0]?.fromIndex ?? 0;
  for (const { fromIndex, to } of runs) {
    if (fromIndex > afterIndex) holes.push({ afterIndex, beforeIndex: fromIndex });
    afterIndex = Math.max(afterIndex, to.index);
  }
  if (end.index > afterIndex && runs.length + bases.length > 0)
    holes.push({ afterIndex, beforeIndex: end.index });
  return holes;
}
