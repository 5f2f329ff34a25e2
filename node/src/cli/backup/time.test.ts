import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Flags } from '../../terminal/flags.ts';
import { parseTime } from './time-formats.ts';
import { checkZone, timeOf } from './time.ts';

const NOW_MS = Date.parse('2026-11-21T07:10:00Z');
const flagsOf = (text: string): Flags => new Flags(new Map([['time', text]]));
const read = (text: string): string => timeOf(flagsOf(text), 'time', NOW_MS).toISOString();

test.each([
  '2026-11-21T07:00:00Z',
  '2026-11-21t07:00z',
  '2026-11-21T08:00:00+01:00',
  '2026-11-21T08:00:00+01',
  '2026-11-21T08:00:00.000999+0100',
  '2026-11-21 02:00:00.000000000-05:00',
  '2026-11-21T07:00:00,000000000+00:00',
  '2026-11-21 15:00:00 +0800 CST',
  '2026-11-21 01:00:00 -0600 CST',
  '2026-11-21 12:45:00 +0545 +0545',
  '2026-11-21 07:00:00.000123 +0000 UTC m=+12.345678901',
  '2026-11-21 12:30:00 UTC+05:30',
  '2026/11/21 07:00:00 UTC',
  '20261121T070000Z',
  'Sat 2026-11-21 08:00:00 CET',
  'Sat Nov 21 07:00:00 UTC 2026',
  'Sat Nov 21 04:00:00 -03 2026',
  'Sat Nov 21 04:00:00 PM JST 2026',
  'Sat Nov 21 12:00:00 AM MST 2026',
  'Sat 21 Nov 07:00:00 GMT 2026',
  'Sat 21 Nov 2026 02:00:00 AM EST',
  'Sat Nov 21 08:00:00 2026 +0100',
  'Fri, 20 Nov 2026 23:00:00 -0800',
  'Sat Nov 21 2026 15:00:00 GMT+0800 (China Standard Time)',
  'November 21, 2026, 7:00:00\u202fAM UTC',
  '21/Nov/2026:08:00:00 +0100',
  ' 2026-11-21T07:00:00Z\n',
  '@1795244400',
  '1795244400000',
  '10m',
  '600s ago',
  'now-10m',
])('%j is an unambiguous time', (text) => {
  expect(read(text)).toBe('2026-11-21T07:00:00.000Z');
  expect(() => checkZone(flagsOf(text), 'time')).not.toThrow();
});

test.each([
  ['1d', '2026-11-20T07:10:00.000Z'],
  ['2d3h', '2026-11-19T04:10:00.000Z'],
  ['now-7d', '2026-11-14T07:10:00.000Z'],
  ['Sun Nov  1 07:00:00 UTC 2026', '2026-11-01T07:00:00.000Z'],
  ['@1795244400.5', '2026-11-21T07:00:00.500Z'],
])('%s is %s', (text, time) => expect(read(text)).toBe(time));

test.each(['2026-11-21T07:00:00', '2026-11-21 07:00:00', '2026-11-21', 'Sat Nov 21 07:00:00 2026'])(
  '%s has no zone',
  (text) => expect(() => checkZone(flagsOf(text), 'time')).toThrow('has no time zone'),
);

test.each([
  ['', 'use the format'],
  ['yesterday', 'use the format'],
  ['5', 'use the format'],
  ['+01', 'use the format'],
  ['11-12-2026 07:00:00 UTC', 'use the format'],
  ['Nov 21 07:00:00 UTC', 'use the format'],
  ['I1121 07:00:00.123456', 'use the format'],
  ['2026-11-21T08:00:00 01:00', 'use the format'],
  ['now-1M', 'use the format'],
  ['now-1d/d', 'use the format'],
  ['99999999999d', 'use the format'],
  ['1795244400', 'write @1795244400'],
  ['2026-02-30T00:00:00Z', 'does not exist'],
  ['2026-13-01T00:00:00Z', 'does not exist'],
  ['Mon, 31 Nov 2026 07:00:00 +0000', 'does not exist'],
  ['2026-11-21 13:00:00 PM UTC', 'does not exist'],
  ['Fri Nov 21 07:00:00 UTC 2026', '2026-11-21 is not a Fri'],
  ['Sat Nov 21 15:00:00 CST 2026', 'CST is unknown or ambiguous'],
  ['2026-11-21 12:30:00 IST', 'IST is unknown or ambiguous'],
  ['2026-11-21 15:00:00 +0800 UTC', 'unknown or ambiguous'],
  ['2026-11-21 03:00:00 +0800 PM', 'unknown or ambiguous'],
  ['2026-11-21T07:00:00+130', 'unknown or ambiguous'],
  ['2026-11-21T07:00:00+01:60', 'unknown or ambiguous'],
])('%j is rejected: %s', (text, reason) => {
  expect(() => read(text)).toThrow(new RegExp(`^invalid --time .*${reason}`));
});

test("Go's format gives the same instant in every zone, whatever the zone is called", () => {
  const quarters = fc.integer({ min: -48, max: 56 });
  const names = fc.constantFrom('CST', 'IST', 'BST', 'PST', 'AST', 'ChST');
  fc.assert(
    fc.property(fc.nat(2 ** 31), quarters, names, (seconds, quarter, name) => {
      const local = new Date((seconds + quarter * 900) * 1000).toISOString();
      const size = new Date(Math.abs(quarter) * 900_000).toISOString().slice(11, 16);
      const offset = `${quarter < 0 ? '-' : '+'}${size.replace(':', '')}`;
      const text = `${local.slice(0, 10)} ${local.slice(11, 19)} ${offset} ${name}`;
      expect(read(text)).toBe(new Date(seconds * 1000).toISOString());
    }),
  );
});

test('a damaged timestamp gives a valid time or a problem', () => {
  const samples = fc.constantFrom(
    '2026-11-21 15:00:00.5 +0800 CST',
    'Sat Nov 21 07:00:00 PM UTC 2026',
    '1d2h',
  );
  fc.assert(
    fc.property(
      samples,
      fc.nat(32),
      fc.nat(3),
      fc.string({ maxLength: 3 }),
      (text, at, cut, put) => {
        const parsed = parseTime(text.slice(0, at) + put + text.slice(at + cut), NOW_MS);
        expect('problem' in parsed || Number.isFinite(parsed.time.getTime())).toBe(true);
      },
    ),
    { numRuns: 2000 },
  );
});
