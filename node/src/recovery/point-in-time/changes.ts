// Lists what the archived log did to selected keys. Only a replay shows that: the log also holds
// rejected writes, branches of transactions that were not taken, and range deletes and lease
// revocations that do not name their keys.
import { latin1FromBytes } from '../../base/index.ts';
import { EventType } from '../../wire/gen/kv.ts';
import { matcherOf, type KeySelection } from '../prefix/selection.ts';
import type { ArchiveSource, RecoverableRange } from '../../backup/archive/ranges.ts';
import {
  excursionText,
  isNear,
  jumpText,
  jumpsAmong,
  lengthMsOf,
  type ClockJumps,
  type Step,
} from '../../backup/archive/clock-jumps.ts';
import { LONGEST_IDLE_MS } from '../../backup/archive/pauses.ts';
import type { Span } from '../../backup/archive/timeline.ts';
import { surveyClock } from './clock-survey.ts';
import { replayLog, withBackupOpen } from './replay-log.ts';

export interface Change {
  /**
   * The first timestamp after the change. A restore to any earlier time does not contain the
   * change.
   */
  readonly timeMs: number;
  readonly timeline: string;
  readonly revision: number;
  readonly action: 'create' | 'update' | 'delete';
  readonly key: Uint8Array;
  /** Empty without authentication. */
  readonly user: string;
  /** The key was deleted because its lease expired or was revoked. */
  readonly byLease: boolean;
}

export interface ChangeQuery {
  readonly selection: KeySelection;
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** The leader writes a timestamp within this time of a write. */
const TIMESTAMP_DELAY_MS = 100;

/**
 * Passes the changes of one range to `report`, oldest first. Where the leader's clock jumped, that
 * includes the changes whose true time may be in the period. Returns warnings about such jumps.
 * @throws BackupError
 */
export async function listChanges(
  source: ArchiveSource,
  range: RecoverableRange,
  { selection, sinceMs, untilMs }: ChangeQuery,
  report: (changes: readonly Change[]) => Promise<void>,
): Promise<string[]> {
  const { timeline } = range;
  const asked = { fromIndex: 0, toIndex: Infinity, sinceMs, untilMs: untilMs + TIMESTAMP_DELAY_MS };
  const timesMs = [sinceMs, untilMs].filter(Number.isFinite);
  const steps = await surveyClock(source, { timelines: [timeline], timesMs, required: [] });
  const { parts, warnings } = widened(asked, jumpsAmong(steps), range);
  const segments = range.segments.filter((segment) =>
    parts.some(
      (part) =>
        segment.last.index >= part.fromIndex &&
        segment.first.index <= part.toIndex &&
        segment.maxTimeMs >= part.sinceMs &&
        segment.minTimeMs <= part.untilMs,
    ),
  );
  const first = segments[0];
  const last = segments.at(-1);
  if (first === undefined || last === undefined) return warnings;
  const base = range.bases.findLast(({ archive }) => archive.end.index <= first.first.index);
  const matches = matcherOf(selection);
  await withBackupOpen(source, base ?? range.bases[0], async (replay) => {
    let pending: Omit<Change, 'timeMs'>[] = [];
    replay.store.onChanges.add((revision, events) => {
      const user = replay.request?.header?.username ?? '';
      const byLease = replay.request?.leaseRevoke !== undefined;
      for (const { type, kv } of events) {
        if (kv === undefined || !matches(latin1FromBytes(kv.key))) continue;
        const action = type === EventType.DELETE ? 'delete' : kv.version > 1 ? 'update' : 'create';
        pending.push({ timeline: timeline.id, revision, action, key: kv.key, user, byLease });
      }
    });
    const onTimestamp = async (timeMs: number): Promise<void> => {
      const changes = pending.map((change) => ({ ...change, timeMs }));
      pending = [];
      const { index } = replay;
      const isIn = (part: Part): boolean =>
        part.fromIndex <= index &&
        index <= part.toIndex &&
        part.sinceMs <= timeMs &&
        timeMs <= part.untilMs;
      if (changes.length > 0 && parts.some(isIn)) await report(changes);
    };
    await replayLog(source, replay, { timeline, toIndex: last.last.index, onTimestamp });
  });
  return warnings;
}

/** The timestamps with these indexes and times. */
interface Part extends Span {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** Adds the parts of the log that a wrong clock may have dated outside of the period. */
function widened(asked: Part, { excursions, lasting }: ClockJumps, { from, to }: RecoverableRange) {
  const { sinceMs, untilMs } = asked;
  const parts = [asked];
  const reasons: string[] = [];
  /** `offsetMs` is what the clock was wrong by, give or take an idle period. */
  const add = (fromIndex: number, toIndex: number, offsetMs: number): void => {
    const marginMs = Math.min(Math.abs(offsetMs), LONGEST_IDLE_MS);
    const period = {
      sinceMs: sinceMs + offsetMs - marginMs,
      untilMs: untilMs + offsetMs + marginMs,
    };
    parts.push({ fromIndex, toIndex, ...period });
  };
  const touches = (start: Step, end: Step): boolean =>
    end.next.index >= from.index && start.point.index <= to.index;
  for (const excursion of excursions) {
    const { start, end } = excursion;
    const isInPeriod = start.point.timeMs <= untilMs && sinceMs <= end.next.timeMs;
    const isDatedInPeriod = start.next.timeMs <= untilMs && sinceMs <= end.point.timeMs;
    if (!touches(start, end) || !(isInPeriod || isDatedInPeriod)) continue;
    if (isInPeriod) add(start.next.index, end.next.index, lengthMsOf(start));
    reasons.push(excursionText(excursion));
  }
  for (const jump of lasting.filter((one) => touches(one, one) && isNear(one, sinceMs, untilMs))) {
    add(0, jump.point.index, -lengthMsOf(jump));
    add(jump.next.index, Infinity, lengthMsOf(jump));
    reasons.push(jumpText(jump));
  }
  const consequence =
    'The changes near it are listed in the right order, but their times are uncertain; restore by revision';
  return { parts, warnings: reasons.map((reason) => `${reason}. ${consequence}`) };
}
