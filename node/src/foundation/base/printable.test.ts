import { expect, test } from 'vitest';
import { printable, printableLines } from './printable.ts';

test('escapes what a terminal would interpret or hide', () => {
  expect(printable('a\x1b[2J\x9b\x7f\u202e\u2028\r\n\udc80\u{e0041}')).toBe(
    String.raw`a\u001b[2J\u009b\u007f\u202e\u2028\u000d\u000a\udc80\udb40\udc41`,
  );
});

test('keeps ordinary text, and line breaks only on request', () => {
  expect(printable('Müller 日本語 🙂 \\ "')).toBe('Müller 日本語 🙂 \\ "');
  expect(printableLines('a\n\tb\r')).toBe('a\n\tb\\u000d');
});

test('JSON keeps its meaning for every code unit', () => {
  const all = Array.from({ length: 0x10000 }, (_, unit) => String.fromCharCode(unit)).join('');
  const text = printable(JSON.stringify([all, '\\\x7f']));
  expect(JSON.parse(text)).toEqual([all, '\\\x7f']);
  expect(text).not.toMatch(/[^ -~\xa0-\uffff]|[\u2028-\u202e\u2066-\u2069]/);
});
