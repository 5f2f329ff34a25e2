import { expect, test } from 'vitest';
import { ageText, durationText, sizeText } from './humanize.ts';

test('durations are formatted as in Go', () => {
  const cases = [0, 0.0005, 0.0125, 1.5, 999.999999, 1000, 2500, 60_000, 62_500, 3_661_000];
  expect(cases.map(durationText)).toEqual([
    '0s',
    '500ns',
    '12.5µs',
    '1.5ms',
    '999.999999ms',
    '1s',
    '2.5s',
    '1m0s',
    '1m2.5s',
    '1h1m1s',
  ]);
});

test('sizes are formatted as in go-humanize', () => {
  const cases = [0, 9, 10, 999, 1000, 1024, 16384, 20480, 999_950, 1_000_000, 8_600_000_000];
  expect(cases.map(sizeText)).toEqual([
    '0 B',
    '9 B',
    '10 B',
    '999 B',
    '1.0 kB',
    '1.0 kB',
    '16 kB',
    '20 kB',
    '1000 kB',
    '1.0 MB',
    '8.6 GB',
  ]);
});

test('sizes are rounded to tenths first, and then to even', () => {
  const cases = [1150, 9949, 9950, 10_549, 10_550, 11_449, 11_450, 999_999_999];
  expect(cases.map(sizeText).join(', ')).toBe(
    '1.2 kB, 9.9 kB, 10 kB, 10 kB, 11 kB, 11 kB, 12 kB, 1000 MB',
  );
});

test.each([
  [-5, '0 seconds', '0.0 s'],
  [1400, '1 second', '1.4 s'],
  [119_000, '119 seconds', '119 s'],
  [3_600_000, '60 minutes', '60 min'],
  [7_200_000, '2 hours', '2 h'],
  [90 * 3_600_000, '4 days', '4 d'],
])('an age of %d ms is %s or %s', (ms, long, short) => {
  expect([ageText(ms), ageText(ms, 'short')]).toEqual([long, short]);
});
