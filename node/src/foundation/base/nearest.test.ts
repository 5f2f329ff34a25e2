import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nearest } from './nearest.ts';

const KNOWN = ['status', 'snapshot', 'endpoints', 'endpoint', 'up', 'ctl', 'help', 'data-dir'];

test.each([
  ['stauts', 'status'],
  ['statu', 'status'],
  ['sattus', 'status'],
  ['snapshto', 'snapshot'],
  ['ednpoint', 'endpoint'],
  ['endpoitns', 'endpoints'],
  ['hlep', 'help'],
  ['upp', 'up'],
  ['data-dri', 'data-dir'],
  ['snap', 'snapshot'],
])('%s suggests %s', (typed, meant) => {
  expect(nearest(typed, KNOWN)).toBe(meant);
});

test.each(['sail', 'x', '', 'constantinople'])('%j has no suggestion', (typed) => {
  expect(nearest(typed, KNOWN)).toBeUndefined();
});

test('one typo in a word of three or more letters is recognized', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...KNOWN), fc.nat(), fc.constantFrom('', 'x'), (word, n, put) => {
      const at = n % word.length;
      const typed = word.slice(0, at) + put + word.slice(at + 1);
      if (typed.length < 2) return;
      expect(nearest(typed, [word])).toBe(word);
    }),
    { seed: 20, numRuns: 200 },
  );
});

test('a word much longer than all candidates is rejected quickly', () => {
  expect(nearest('a'.repeat(1_000_000), Array(1000).fill('data-dir'))).toBeUndefined();
});
