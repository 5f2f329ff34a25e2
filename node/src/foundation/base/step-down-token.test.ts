import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stepDownToken, successorIn, tokenProblem } from './step-down-token.ts';

const WEST = { name: 'west/db.1', id: '3f9a1c0b7e55d214' };
const ARCHIVE = { timeline: '0001-60cf355f', keyId: 'abc' };
const TOKEN = stepDownToken(WEST, ARCHIVE);

test('a token names its standby, and is valid for one timeline and key', () => {
  expect([successorIn(TOKEN), tokenProblem(TOKEN, ARCHIVE)]).toEqual([WEST, '']);
  expect(tokenProblem(TOKEN, { ...ARCHIVE, timeline: '0002-60cf355f' })).toContain('been used');
  expect(tokenProblem(TOKEN, { ...ARCHIVE, keyId: '' })).toContain('encryption key');
  expect(tokenProblem(WEST.name, ARCHIVE)).toContain('a name is not accepted');
});

test('no typing mistake gives a valid token', async () => {
  const typed = fc.string({ unit: fc.constantFrom(...'0123456789abcdef@-/ '), maxLength: 3 });
  await fc.assert(
    fc.property(fc.nat(TOKEN.length), fc.nat(3), typed, (at, removed, inserted) => {
      const mistyped = TOKEN.slice(0, at) + inserted + TOKEN.slice(at + removed);
      expect(tokenProblem(mistyped, ARCHIVE) === '').toBe(mistyped === TOKEN);
    }),
    { numRuns: 2_000 },
  );
});
