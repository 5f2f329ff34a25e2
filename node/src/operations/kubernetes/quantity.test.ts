import { expect, it } from 'vitest';
import { parseQuantity } from './quantity.ts';

it.each([
  ['8Gi', 8 * 2 ** 30],
  ['500M', 5e8],
  ['1.5Ti', 1.5 * 2 ** 40],
  ['1e9', 1e9],
  ['12E', 12e18],
  ['1073741824', 2 ** 30],
  ['100m', 0.1],
  ['.5', 0.5],
  ['2E3', 2000],
  ['1e999', undefined],
  ['8GiB', undefined],
  ['8 Gi', undefined],
  ['-1', undefined],
  ['8gi', undefined],
  ['', undefined],
])('reads the quantity %s', (text, bytes) => {
  expect(parseQuantity(text)).toBe(bytes);
});
