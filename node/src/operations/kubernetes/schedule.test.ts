// When a cron schedule runs next.
import { expect, test } from 'vitest';
import { nextRunMs, parseSchedule } from './schedule.ts';

function next(text: string, after: string): string {
  const schedule = parseSchedule(text);
  if (typeof schedule === 'string') return schedule;
  const ms = nextRunMs(schedule, Date.parse(`${after}Z`));
  return ms === Infinity ? 'never' : new Date(ms).toISOString().slice(0, 16);
}

// 2027-01-01 is a Friday.
test.each([
  ['0 */6 * * *', '2027-01-01T05:59:59', '2027-01-01T06:00'],
  ['0 */6 * * *', '2027-01-01T06:00:00', '2027-01-01T12:00'],
  ['0 */6 * * *', '2026-12-31T18:00:01', '2027-01-01T00:00'],
  ['5/20 * * * *', '2027-01-01T00:30', '2027-01-01T00:45'],
  ['10-20/5,50 * * * *', '2027-01-01T00:20', '2027-01-01T00:50'],
  ['@weekly', '2027-01-01T00:00', '2027-01-03T00:00'],
  ['30 2 ? FEB mon-tue', '2027-01-01T00:00', '2027-02-01T02:30'],
  ['0 0 15 * mon', '2027-01-01T00:00', '2027-01-04T00:00'],
  ['0 0 2 * mon', '2027-01-01T00:00', '2027-01-02T00:00'],
  ['0 0 */10 * mon', '2027-01-01T00:00', '2027-01-04T00:00'],
  ['0 0 */01 * mon', '2027-01-01T00:00', '2027-01-04T00:00'],
  ['0 0 2,* * mon', '2027-01-01T00:00', '2027-01-04T00:00'],
  ['*/90 * * * *', '2027-01-01T00:00', '2027-01-01T01:00'],
  ['0 0 * * 5/2', '2027-01-01T00:00', '2027-01-08T00:00'],
  ['0 0 * * sun-sun', '2027-01-01T00:00', '2027-01-03T00:00'],
  ['0 0 29 2 *', '2096-03-01T00:00', '2104-02-29T00:00'],
  ['0 0 30 2 *', '2027-01-01T00:00', 'never'],
])('%s after %s runs at %s', (text, after, expected) => {
  expect(next(text, after)).toBe(expected);
});

test.each([
  '',
  '* * * *',
  '60 * * * *',
  '*/0 * * * *',
  '5-1 * * * *',
  '1,,2 * * * *',
  '1- * * * *',
  '* * * * 7',
  '* * * * mon-sun',
  '* * L * *',
  '* * 15W * *',
  '* * * * 1#2',
  '0 * * * * *',
  'jan * * * *',
])('"%s" is rejected', (text) => expect(parseSchedule(text)).toMatch(/schedule/));
