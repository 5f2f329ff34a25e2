// Finds the timestamp entry for a wall-clock time. The times are those of successive leaders, so
// they can jump both ways. docs/design/clocks.md has the rules.
import {
  LONGEST_DOUBT_MS,
  excursionText,
  goesBack,
  isDuring,
  isLong,
  isNear,
  jumpText,
  jumpsAmong,
  type ClockJumps,
  type Step,
} from '../../backup/archive/clock-jumps.ts';
import { historyOf } from '../../backup/archive/history.ts';
import type { Interval } from '../../backup/archive/pauses.ts';
import type { Point } from '../../backup/archive/names.ts';
import type { Timeline } from '../../backup/archive/timeline.ts';
import { BackupError, isBackupError } from '../../backup/errors.ts';
import {
  recoverableRanges,
  timeText,
  type ArchiveSource,
  type RecoverableRange,
} from '../../backup/archive/ranges.ts';
import { surveyClock, type SurveyedStep } from './clock-survey.ts';

const ADVICE = "Select the point with --revision; 'binnacle backup changes' lists revisions";

/** A place in the log where the clock passed the requested time. */
interface Match extends Step {
  readonly range: RecoverableRange;
  /** Undefined at the end of the range, where `next` equals `point`. */
  readonly interval: Interval | undefined;
}

export interface TimeSearch {
  /** The last timestamp at or before the time; undefined if no range covers the time. */
  readonly found: { readonly range: RecoverableRange; readonly point: Point } | undefined;
  /** Why the time is uncertain, also if it was not found. */
  readonly warnings: string[];
}

/** @throws BackupError Refused if the time is ambiguous; Damaged, NotFound, Key, Destination */
export async function findTime(
  source: ArchiveSource,
  timelines: readonly Timeline[],
  ranges: readonly RecoverableRange[],
  timeMs: number,
): Promise<TimeSearch> {
  const steps = await surveyClock(source, { timelines, timesMs: [timeMs], required: ranges });
  const jumps = jumpsAmong(steps);
  const all = ranges.flatMap((range) => matchesIn(range, steps, timelines, timeMs));
  // A time that the clock really showed is preferred to one that it may have jumped over.
  const shown = all.filter((one) => !isLong(one));
  const unreversed = all.filter((one) => !jumps.excursions.some((e) => isDuring(e, one.position)));
  const matches = [shown, unreversed, all].find(({ length }) => length > 0) ?? [];
  const match = onlyMatch(withoutSkew(matches, steps, timeMs), timelines, timeMs);
  if (match === undefined) {
    const near = jumps.lasting.filter((jump) => isNear(jump, timeMs));
    return { found: undefined, warnings: uncertainty(timeMs, near.map(jumpText)) };
  }
  const skipping = skippingJump(match, steps, jumps, timeMs);
  if (skipping !== undefined) {
    throw new BackupError(
      'Refused',
      `cannot locate ${timeText(timeMs)} in timeline ${match.range.timeline.id}: the time is uncertain, because ${skipping}. ${ADVICE}`,
    );
  }
  const warnings = [
    ...silenceWarnings(match, timeMs),
    ...uncertainty(timeMs, doubtsAbout(match, jumps, timeMs)),
  ];
  return { found: match, warnings };
}

/**
 * Whether a restore to the time of this timestamp selects it again. Log that cannot be read is left
 * for the restore to report.
 */
export async function isSelectedByTime(
  source: ArchiveSource,
  timeline: Timeline,
  point: Point,
): Promise<boolean> {
  try {
    const { found } = await findTime(
      source,
      [timeline],
      recoverableRanges([timeline]),
      point.timeMs,
    );
    return found?.point.index === point.index;
  } catch (error) {
    if (!isBackupError(error)) throw error;
    return error.code !== 'Refused';
  }
}

function matchesIn(
  range: RecoverableRange,
  steps: readonly SurveyedStep[],
  timelines: readonly Timeline[],
  timeMs: number,
): Match[] {
  const { timeline, from, to } = range;
  const matches = steps
    .filter((step) => step.timeline === timeline && step.interval !== undefined)
    .filter(({ point, next }) => point.index >= from.index && next.index <= to.index)
    .filter(({ point, next }) => point.timeMs <= timeMs && timeMs < next.timeMs)
    .map((step) => ({ ...step, range }));
  if (to.timeMs !== timeMs) return matches;
  const earlier = timelines.slice(0, timelines.indexOf(timeline));
  const before = steps.findLastIndex((step) =>
    step.timeline === timeline ? step.next.index <= to.index : earlier.includes(step.timeline),
  );
  return [...matches, { range, point: to, next: to, position: before + 0.5, interval: undefined }];
}

/**
 * Ordinary skew repeats a time too. Its first occurrence has no write from after that time, but the
 * exact time of a timestamp, as in a plan, selects that timestamp.
 */
function withoutSkew(matches: readonly Match[], steps: readonly Step[], timeMs: number): Match[] {
  const jumps = steps.filter(goesBack);
  const groups = Map.groupBy(matches, ({ range, position }) => {
    const jumpsBefore = jumps.filter((jump) => jump.position < position).length;
    return `${range.timeline.id} ${jumpsBefore}`;
  });
  return [...groups.values()].map(
    (group) => group.findLast(({ point }) => point.timeMs === timeMs) ?? group[0]!,
  );
}

/** @throws BackupError Refused if the matches have different data */
function onlyMatch(
  matches: readonly Match[],
  timelines: readonly Timeline[],
  timeMs: number,
): Match | undefined {
  const listed = matches
    .map(({ range, point }) => `revision ${point.revision} of timeline ${range.timeline.id}`)
    .join(', ');
  const histories = new Set(matches.map(({ range }) => historyOf(timelines, range.timeline)[0]));
  if (histories.size > 1) {
    throw new BackupError(
      'Refused',
      `${timeText(timeMs)} is in ${histories.size} timelines: ${listed}. Select one with --timeline`,
    );
  }
  const last = matches.at(-1);
  // Two archivers that start together archive the same log in two timelines.
  const isSame = ({ point }: Match): boolean => point.revision === last?.point.revision;
  if (matches.every(isSame)) return matches.find(({ range }) => range === last?.range);
  throw new BackupError(
    'Refused',
    `${timeText(timeMs)} is uncertain: it occurs ${matches.length} times in the archive, because the leader's clock went back: ${listed}. ${ADVICE}`,
  );
}

/** Describes the jump if the clock never showed the time, and only passed it in that jump. */
function skippingJump(
  match: Match,
  steps: readonly Step[],
  { excursions }: ClockJumps,
  timeMs: number,
): string | undefined {
  const { point, next, position } = match;
  if (point.timeMs === timeMs) return undefined;
  const excursion = excursions.find(
    ({ start, end }) => start.position === position || end.position === position,
  );
  if (excursion !== undefined) return excursionText(excursion);
  // A clock that was slow catches up in this step, or one that was fast gets ahead in it.
  const back = steps
    .filter(goesBack)
    .find((jump) =>
      jump.position < position
        ? point.timeMs < jump.point.timeMs && jump.point.timeMs <= timeMs
        : timeMs < jump.next.timeMs && jump.next.timeMs < next.timeMs,
    );
  if (back === undefined || back.point.revision === point.revision) return undefined;
  const [start, end] = back.position < position ? [back, match] : [match, back];
  return excursionText({ start, end });
}

function doubtsAbout(
  { position }: Match,
  { excursions, lasting }: ClockJumps,
  timeMs: number,
): string[] {
  // A clock that was a year ahead must not make the whole next year uncertain.
  const isLongAfter = (jump: Step): boolean =>
    jump.position < position && timeMs - jump.next.timeMs > LONGEST_DOUBT_MS;
  return [
    ...excursions.filter((one) => isDuring(one, position)).map(excursionText),
    ...lasting.filter((jump) => isNear(jump, timeMs) && !isLongAfter(jump)).map(jumpText),
  ];
}

const MAX_REASONS = 3;

function uncertainty(timeMs: number, reasons: readonly string[]): string[] {
  if (reasons.length === 0) return [];
  const listed = reasons.slice(0, MAX_REASONS).join(', and ');
  return [`${timeText(timeMs)} is uncertain, because ${listed}. ${ADVICE}`];
}

function silenceWarnings(match: Match, timeMs: number): string[] {
  const { point, next, interval } = match;
  if (interval === undefined || timeMs === point.timeMs) return [];
  const silence = `no timestamps were written from ${timeText(point.timeMs)} to ${timeText(next.timeMs)}`;
  if (interval.isUntimed) {
    const cause = interval.isUnexplained
      ? " The time is uncertain: the leader's clock may have jumped."
      : '';
    return [
      `${silence}, so the changes in between are not restored, even those before the requested time.${cause} Select one of revisions ${point.revision} to ${next.revision} with --revision`,
    ];
  }
  const reason = `${silence}, at revision ${point.revision}: the leader was suspended, or its clock jumped`;
  return uncertainty(timeMs, interval.isUnexplained && !match.isProvenJump ? [reason] : []);
}
