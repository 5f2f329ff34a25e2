import { expect, test } from 'vitest';
import { quoted } from './quoted.ts';
import { unquoted } from './unquoted.ts';

// The results of Go's fmt.Sscanf("%q").
test.each<[string, string]>([
  ['""', ''],
  ['"a b/1"', '612062 2f31'],
  [String.raw`"\x61\141\u0061\U00000061"`, '61616161'],
  [String.raw`"\a\b\f\n\r\t\v\\\""`, '07080c0a0d090b5c22'],
  [String.raw`"\xff\377\x00ü\U0001f600"`, 'ffff00c3bcf09f9880'],
  ['`a\\x61"`', '615c78363122'],
])('%s is parsed as in Go', (text, hex) => {
  expect(Buffer.from(unquoted(text) ?? []).toString('hex')).toBe(hex.replace(' ', ''));
});

test.each([
  '"\\q"',
  '"\\/"',
  '"\\\'"',
  '"\\x6"',
  '"\\400"',
  '"\\ud800"',
  '"\\U00110000"',
  '"a"b"',
  'a',
])('%s is rejected', (text) => {
  expect(unquoted(text)).toBeUndefined();
});

test('quoting and unquoting round-trip', () => {
  const all = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  expect(Buffer.from(unquoted(quoted(all)) ?? [])).toEqual(Buffer.from(all));
});
