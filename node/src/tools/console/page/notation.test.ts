import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { read, write, type Notation } from './notation.ts';

const utf8 = (text: string) => new TextEncoder().encode(text);

test('bytes either round-trip or are rejected for the notation', async () => {
  const ends = fc.constantFrom('a', 'ü', '\r\n', '\n', '\r', '\0', '\ufeff');
  const lines = fc.array(ends, { maxLength: 6 }).map((parts) => utf8(parts.join('')));
  const bytes = fc.oneof(fc.uint8Array({ maxLength: 50 }), lines);
  const notations = fc.constantFrom<Notation>('text', 'hex', 'base64');
  await fc.assert(
    fc.property(bytes, notations, (value, notation) => {
      let written;
      try {
        written = write(value, notation);
      } catch {
        return notation === 'text';
      }
      expect(written.text).not.toContain('\r');
      return String(read(written, notation)) === String(value);
    }),
  );
});

test('hex has sixteen bytes per line', () => {
  const { text } = write(
    Uint8Array.from({ length: 18 }, (_, i) => i + 250),
    'hex',
  );
  expect(text).toBe('fa fb fc fd fe ff 00 01 02 03 04 05 06 07 08 09\n0a 0b');
});

test.each([
  [Uint8Array.of(0xff), 'The value is not valid UTF-8 text.'],
  [utf8('a\r\nb\nc'), 'mixed line endings'],
])('%o cannot be edited as text', (value, reason) => {
  expect(() => write(value, 'text')).toThrow(reason);
});

test.each([
  ['hex', 'de ad b', 'one is missing'],
  ['hex', 'de ax', '“x” is not a hexadecimal digit'],
  // Copied from the hex dump, whose offsets are also digits.
  ['hex', '00000000  61  |a|', '“|” is not a hexadecimal digit'],
  ['base64', '!', 'not valid Base64'],
] as const)('%s: %j is rejected', (notation, text, reason) => {
  expect(() => read({ text, lineEnd: '\n' }, notation)).toThrow(reason);
});
