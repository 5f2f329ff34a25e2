import { expect, test } from 'vitest';
import { parseExactJson } from './exact-json.ts';

test('long numbers stay exact', () => {
  const text =
    '{"id": 15083412531979971441, "a": [-1, 2.5, 1e3], "text": "12345678901234567890 \\" 7", "7": 7}';
  expect(parseExactJson(text, /^\d{16,}$/)).toEqual({
    id: 15083412531979971441n,
    a: [-1, 2.5, 1000],
    text: '12345678901234567890 " 7',
    7: 7,
  });
  expect(() => parseExactJson('{"id": 012345678901234567890}', /^\d{16,}$/)).toThrow(SyntaxError);
});

test('nesting that would overflow the stack is a syntax error', () => {
  const text = '['.repeat(100_000) + ']'.repeat(100_000);
  expect(() => parseExactJson(text, /^\d{16,}$/)).toThrow(SyntaxError);
});
