import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { keyFromLabel, keyLabel } from './text.ts';

test('any name can be typed as it is displayed', async () => {
  const parts = fc.oneof(
    fc.constantFrom(
      '\\',
      'x',
      'u{',
      '}',
      '5c',
      'ff',
      '\0',
      '\x85',
      '\u200b',
      '\u{e0001}',
      '\udcff',
    ),
    fc.string({ unit: 'binary', maxLength: 1 }),
  );
  await fc.assert(
    fc.property(fc.array(parts), (all) => keyFromLabel(keyLabel(all.join(''))) === all.join('')),
    { numRuns: 2_000 },
  );
});

test('only what cannot be read or typed is escaped', () => {
  expect(keyLabel('C:\\users/grüße')).toBe('C:\\users/grüße');
  expect(keyLabel('a\0\udcff\x85\\x41')).toBe('a\\x00\\xff\\u{85}\\x5cx41');
});
