import { expect, it } from 'vitest';
import { parseByteSize, wholeNumberHint } from './byte-size.ts';

it.each([
  ['100', 100],
  ['100B', 100],
  ['10k', 10_000],
  ['10K', 10_000],
  ['10KB', 10_000],
  ['10 kB', 10_000],
  ['1.1k', 1100],
  ['500mb', 500e6],
  ['1gb', 1e9],
  ['1e6', 1e6],
  ['10KiB', 10_240],
  ['1.5gi', 1.5 * 2 ** 30],
])('parses %s', (text, bytes) => {
  expect(parseByteSize(text)).toBe(bytes);
});

it.each(['', 'GB', '-1k', '1.5', '1,5GB', '1,000', '2000m', '10ib', '1E', '10 bytes'])(
  'rejects "%s"',
  (text) => {
    expect(parseByteSize(text)).toBeUndefined();
  },
);

it('suggests the plain number for a flag that takes no unit', () => {
  expect(wholeNumberHint('quota-backend-bytes', '8GiB')).toContain('such as 8589934592');
  expect(wholeNumberHint('audit-log-maxsize', '10MB')).toContain('without a unit');
});
