// One wrong clock neither shortens the recovery window nor stops pruning.
import { expect, test } from 'vitest';
import { manifestAt } from '../testing/manifests.ts';
import type { Point } from './names.ts';
import { assembleTimeline, type Timeline } from './timeline.ts';
import { expiriesOf } from './window.ts';

const msOf = (day: number): number => Date.parse('2026-01-01T00:00:00Z') + day * 24 * 3_600_000;

/** What each clock showed on a day, where that is not the day itself. */
type Errors = Record<number, { leader?: number; archiver?: number; stored?: number }>;

/** Each day has a segment and a base backup. The day is also the index and the revision. */
function timelineOf(id: string, fromDay: number, toDay: number, errors: Errors): Timeline {
  const pointOf = (day: number): Point => {
    const timeMs = msOf(errors[day]?.leader ?? day);
    return { index: day, id: String(day), timeMs, revision: day };
  };
  const days = Array.from({ length: toDay - fromDay }, (_, i) => fromDay + i + 1);
  const all = days.map((day) => {
    const [first, last] = [pointOf(day - 1), pointOf(day)];
    const modifiedAtMs = msOf(errors[day]?.stored ?? day);
    const times = { minTimeMs: first.timeMs, maxTimeMs: last.timeMs, modifiedAtMs };
    const object = { object: String(day), bytes: 1, isMerged: false, keyId: undefined };
    return { timeline: id, first, last, ...times, ...object };
  });
  const bases = days.map((day) => ({
    ...manifestAt(new Date(msOf(errors[day]?.archiver ?? day)).toISOString()),
    archive: { timeline: id, start: pointOf(day - 1), end: pointOf(day) },
  }));
  const link = { reason: 'diverged', previous: '0001-a', previousEndIndex: 10 } as const;
  const record = { format: 1, id, cluster: { name: 'shop', id }, start: pointOf(fromDay) } as const;
  const origin = id === '0001-a' ? ({ reason: 'first', previous: null } as const) : link;
  return assembleTimeline({ ...record, ...origin }, { all, bases, unlisted: [], pauses: [] });
}

/** Up to which index each of two timelines is deleted on `today`, with a window of 7 days. */
function deletedUntil(today: number, errors: Errors): number[] {
  const current = timelineOf('0002-b', 11, today, errors);
  const timelines = [timelineOf('0001-a', 1, 10, errors), current];
  const nowMs = msOf(errors[today]?.archiver ?? today);
  const windowMs = msOf(7) - msOf(0);
  const expiries = expiriesOf({ timelines, backups: [], current, windowMs, nowMs });
  return timelines.map(({ id }) => expiries.find((one) => one.timeline === id)?.untilIndex ?? 0);
}

test.each(['leader', 'archiver', 'stored'])('one wrong time of the %s clock', (clock) => {
  expect([deletedUntil(14, {}), deletedUntil(30, {})]).toEqual([
    [6, 0],
    [Infinity, 22],
  ]);
  for (const shown of [-365, 365]) {
    for (let day = 2; day <= 30; day++) {
      const errors = { [day]: { [clock]: shown } };
      const [first = 0, second] = deletedUntil(14, errors);
      expect([first <= 6, second], `day ${day}`).toEqual([true, 0]);
      // The base backup before a misdated one stays too. A slow present postpones one run.
      const [old, current = 0] = deletedUntil(day === 30 ? 31 : 30, errors);
      expect([old, current], `day ${day}`).toEqual([
        Infinity,
        expect.toBeOneOf(day === 30 ? [23] : [21, 22]),
      ]);
    }
  }
});

test('a base backup inside the window is not old because a shared clock was slow', () => {
  const slow = { leader: -365, archiver: -365, stored: -365 };
  expect(deletedUntil(30, { 24: slow })).toEqual([Infinity, 22]);
  expect(deletedUntil(30, { 30: slow })).toEqual([0, 0]);
});

test('pruning continues after all clocks were set back for good', () => {
  const days = Array.from({ length: 20 }, (_, i) => 15 + i);
  const shown = (day: number) => ({ leader: day - 365, archiver: day - 365, stored: day - 365 });
  const errors = Object.fromEntries(days.map((day) => [day, shown(day)]));
  expect(deletedUntil(30, errors)).toEqual([Infinity, 22]);
});
