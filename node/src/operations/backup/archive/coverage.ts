// Summaries of a destination for `backup list`.
import type { ArchiveCatalog } from './catalog.ts';
import { pointBefore, stepBackMs } from './clock-jumps.ts';
import { historiesOf } from './history.ts';
import type { Point } from './names.ts';
import type { TimelineReason } from './base-link.ts';
import { gapReason, isUnlisted, type Timeline } from './timeline.ts';
import { ownerText } from '../owner.ts';
import { recoverableRanges, timeText, type RecoverableRange } from './ranges.ts';

/** A span of time, in ISO 8601. */
export type Coverage = {
  readonly timeline: string;
  readonly cluster: string;
  readonly from: string;
  readonly to: string;
} & (
  | { readonly state: 'recoverable'; readonly fromRevision: number; readonly toRevision: number }
  | {
      readonly state: 'gap' | 'unchecked';
      readonly reason: string;
      /** The period between two timelines that every restore or recovery leaves. */
      readonly isExpected?: true;
    }
);

const GAP_REASONS: Readonly<Record<TimelineReason, string>> = {
  first: 'archiving was restarted',
  gap: 'the log was not archived',
  diverged: 'the cluster was restored or recovered',
  unrelated: 'a new cluster was bootstrapped',
};
const PAUSED = 'its writes have no timestamps, and can only be selected by revision';
const UNCHECKED = 'the archive is large; check this part with --since';

/** Recoverable ranges and the gaps between them, oldest first for each cluster. */
export function coverageOf(timelines: readonly Timeline[]): Coverage[] {
  return [...Map.groupBy(timelines, ({ cluster }) => ownerText(cluster)).values()].flatMap(
    (own) => {
      const spans: Coverage[] = [];
      for (const timeline of historiesOf(own).flat()) addTimeline(spans, timeline);
      return spans;
    },
  );
}

function spanOf({ id, cluster }: Timeline, fromMs: number, toMs: number) {
  return { timeline: id, cluster: ownerText(cluster), from: timeText(fromMs), to: timeText(toMs) };
}

function addTimeline(spans: Coverage[], timeline: Timeline): void {
  const { bases, start, end } = timeline;
  const addGap = (from: Point, to: Point): void => {
    const span = { fromIndex: from.index, toIndex: to.index };
    const times = spanOf(timeline, from.timeMs, Math.max(to.timeMs, from.timeMs));
    if (isUnlisted(timeline, span)) spans.push({ ...times, state: 'unchecked', reason: UNCHECKED });
    else spans.push({ ...times, state: 'gap', reason: gapReason(timeline, span) });
  };
  let last = bases[0]?.archive.end ?? start;
  // A timeline that was live alongside the one before it follows no gap.
  const beforeMs = Date.parse(spans.at(-1)?.to ?? '');
  if (beforeMs <= last.timeMs) {
    const reason = GAP_REASONS[timeline.reason];
    const expected = timeline.reason === 'diverged' && ({ isExpected: true } as const);
    spans.push({ ...spanOf(timeline, beforeMs, last.timeMs), state: 'gap', reason, ...expected });
  }
  const ranges = recoverableRanges([timeline]);
  for (const range of ranges) {
    if (range.from.index > last.index) addGap(last, range.from);
    spans.push(...withoutPauses(range));
    last = range.to;
  }
  if (isUnlisted(timeline, { fromIndex: end.index, toIndex: Infinity }))
    addGap(last, { ...end, index: Infinity });
  else if (ranges.length === 0 || end.index > last.index) addGap(last, end);
}

function withoutPauses({ timeline, from, to, firstRevision }: RecoverableRange): Coverage[] {
  const spans: Coverage[] = [];
  let fromMs = from.timeMs;
  let fromRevision = firstRevision;
  const addUntil = (toMs: number, revision: number): void => {
    const toRevision = Math.max(revision, fromRevision);
    spans.push({
      ...spanOf(timeline, fromMs, toMs),
      state: 'recoverable',
      fromRevision,
      toRevision,
    });
  };
  const pauses = timeline.pauses.filter(({ index }) => index > from.index && index <= to.index);
  for (const pause of pauses.sort((a, b) => a.index - b.index)) {
    addUntil(pause.fromMs, pause.fromRevision);
    spans.push({ ...spanOf(timeline, pause.fromMs, pause.toMs), state: 'gap', reason: PAUSED });
    fromMs = pause.toMs;
    fromRevision = Math.max(pause.toRevision, fromRevision);
  }
  addUntil(to.timeMs, to.revision);
  return spans;
}

/** The steps back of the leader's clock that a listing shows, one warning for each timeline. */
export function clockWarnings(timelines: readonly Timeline[]): string[] {
  return timelines.flatMap(({ id, segments }) => {
    const affected = segments.filter((one, i) => stepBackMs(one, pointBefore(segments, i)) > 0);
    if (affected.length === 0) return [];
    const revisions = `${affected[0]!.first.revision} and ${affected.at(-1)!.last.revision}`;
    return `the leader's clock went back between revisions ${revisions} of timeline ${id}, so times near them are uncertain. Revisions are not affected`;
  });
}

export interface KeyUse {
  backups: number;
  segments: number;
  lastUsed: string;
}

/** How many objects need each encryption key, by key id. */
export function keyUsage({ backups, timelines }: ArchiveCatalog): Map<string, KeyUse> {
  const usage = new Map<string, KeyUse>();
  const add = (keyId: string | undefined, kind: 'backups' | 'segments', time: string): void => {
    if (keyId === undefined) return;
    const use = usage.get(keyId) ?? { backups: 0, segments: 0, lastUsed: time };
    use[kind]++;
    if (time > use.lastUsed) use.lastUsed = time;
    usage.set(keyId, use);
  };
  for (const { encryption, savedAt } of backups) add(encryption?.keyId, 'backups', savedAt);
  for (const { keyId, last } of timelines.flatMap(({ segments }) => segments))
    add(keyId, 'segments', timeText(last.timeMs));
  return usage;
}
