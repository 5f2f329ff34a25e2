import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { quoted } from './quoted.ts';
import { unquoted } from './unquoted.ts';

// The output of Go's fmt.Printf("%q").
test.each<[string | Uint8Array, string]>([
  ['', '""'],
  ['plain key/1', '"plain key/1"'],
  ['a"b\\c\n\t\x07\x00\x7f', String.raw`"a\"b\\c\n\t\a\x00\x7f"`],
  ['ü 水 𝄞 😀', '"ü 水 𝄞 😀"'],
  ['\u00a0\u200b\ufeff', String.raw`"\u00a0\u200b\ufeff"`],
  ['\u{e0001}', String.raw`"\U000e0001"`],
  [Uint8Array.of(0x61, 0xff, 0xc3, 0x62, 0xc3), String.raw`"a\xff\xc3b\xc3"`],
])('%j is quoted as in Go', (value, text) => {
  expect(quoted(value)).toBe(text);
});

test('any bytes are quoted as valid text that unquotes to them', async () => {
  const edges = fc.constantFrom(
    0x22,
    0x5c,
    0x80,
    0x9f,
    0xa0,
    0xbf,
    0xc0,
    0xc2,
    0xe0,
    0xed,
    0xf0,
    0xf4,
    0xf8,
  );
  const anyBytes = fc.array(fc.oneof(edges, fc.nat(255)), { size: 'medium' });
  await fc.assert(
    fc.property(anyBytes, (bytes) => {
      expect([...unquoted(quoted(Uint8Array.from(bytes)))!]).toEqual(bytes);
    }),
    { seed: 1, numRuns: 2000 },
  );
});
