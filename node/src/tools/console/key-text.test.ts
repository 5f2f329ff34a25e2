import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { keyBytes, keyText } from './key-text.ts';

const back = (key: Uint8Array): Uint8Array =>
  keyBytes(JSON.parse(JSON.stringify(keyText(key))) as string);

test('any key round-trips through its text and through JSON', async () => {
  const bytes = fc.uint8Array({ maxLength: 12 });
  const mixed = fc.tuple(fc.string({ unit: 'grapheme' }), bytes).map(([text, rest]) => {
    return new Uint8Array([...Buffer.from(text), ...rest]);
  });
  await fc.assert(fc.property(mixed, (key) => Buffer.compare(back(key), key) === 0));
});

test('valid text is unchanged, and different keys have different texts', () => {
  expect(keyText(Buffer.from('grüße/😀'))).toBe('grüße/😀');
  expect(keyText(Uint8Array.of(0x61, 0xff, 0x62))).toBe('a\udcffb');
  // An encoded surrogate is not valid UTF-8.
  expect(back(Uint8Array.of(0xed, 0xb2, 0x80))).toEqual(Uint8Array.of(0xed, 0xb2, 0x80));
});
