import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Flags } from '../../terminal/flags.ts';
import { timeOf } from './time.ts';

const NOW_MS = Date.parse('2026-11-21T07:10:00Z');
const read = (text: string): string =>
  timeOf(new Flags(new Map([['time', text]])), 'time', NOW_MS).toISOString();

test.each([
  '2026-11-21T07:00:00Z',
  '2026-11-21t07:00z',
  '2026-11-21T08:00:00+01:00',
  '2026-11-21T08:00:00+01',
  '2026-11-21T08:00:00.000999+0100',
  '2026-11-21 02:00:00.000000000-05:00',
  '2026-11-21T07:00:00,000000000+00:00',
  '20261121T070000Z',
  ' 2026-11-21T07:00:00Z\n',
  '10m',
])('%j is an unambiguous time', (text) => {
  expect(read(text)).toBe('2026-11-21T07:00:00.000Z');
});

test.each([
  ['1d', '2026-11-20T07:10:00.000Z'],
  ['2d3h', '2026-11-19T04:10:00.000Z'],
])('%s is %s', (text, time) => expect(read(text)).toBe(time));

test.each([
  '',
  'yesterday',
  '0',
  '-10m',
  '1795244400',
  '99999999999d',
  '2026-11-21',
  '2026-11-21T07:00:00',
  '2026-02-30T00:00:00Z',
  '2026-11-21 15:00:00 +0800 UTC',
  '2026-11-21T07:00:00+01:60',
  'Sat Nov 21 15:00:00 CST 2026',
])('%j is rejected', (text) => {
  expect(() => read(text)).toThrow(/^invalid --time .*with a time zone, such as/);
});

test('a time is the same instant in every zone', async () => {
  const quarters = fc.integer({ min: -48, max: 56 });
  await fc.assert(
    fc.property(fc.nat(2 ** 31), quarters, (seconds, quarter) => {
      const local = new Date((seconds + quarter * 900) * 1000).toISOString().slice(0, 19);
      const size = new Date(Math.abs(quarter) * 900_000).toISOString().slice(11, 16);
      const text = `${local}${quarter < 0 ? '-' : '+'}${size}`;
      expect(read(text)).toBe(new Date(seconds * 1000).toISOString());
    }),
  );
});
