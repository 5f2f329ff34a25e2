import { expect, test } from 'vitest';
import { wordsOf } from './words.ts';

test.each([
  ['  put \t a  b ', ['put', 'a', 'b']],
  [`"a b" 'c d' "" ''`, ['a b', 'c d', '', '']],
  [String.raw`"a\"\xff" 'b\n' c\n`, ['a"\xff', String.raw`b\n`, String.raw`c\n`]],
  [`a"b c" "d"e`, ['a"b', 'c"', 'd', 'e']],
  [`"a b`, ['a', 'b']],
  ['é', ['\xc3\xa9']],
])('%s is split into words', (line, words) => {
  expect(wordsOf(line)).toEqual(words);
});

test('an invalid escape is rejected', () => {
  expect(() => wordsOf(String.raw`put "a\q"`)).toThrow(String.raw`"a\q" has an invalid escape`);
});
