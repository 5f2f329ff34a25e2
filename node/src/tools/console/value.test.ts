import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { differentTexts, indented, showValue } from './value.ts';

const show = (text: string, form?: 'yaml' | 'json' | 'text' | 'hex') =>
  showValue(Buffer.from(text), form);

test.each([
  ['hello', ['text', 'hex']],
  ['', ['text', 'hex']],
  ['12', ['text', 'hex']],
  ['{"a":1}', ['json', 'yaml', 'text', 'hex']],
  ['{"apiVersion":"x/v1","kind":"Y"}', ['yaml', 'json', 'text', 'hex']],
  ['{"a":1', ['text', 'hex']],
  ['a\0b', ['hex', 'text']],
])('%j is shown as %j', async (text, forms) => {
  expect((await show(text)).forms).toEqual(forms);
});

test('nothing is rounded or reordered', async () => {
  const text = '{"b":12345678901234567890,"a":[1.10,{},[]],"b":"\\u00e9"}';
  expect((await show(text, 'json')).shown).toBe(
    '{\n  "b": 12345678901234567890,\n  "a": [\n    1.10,\n    {},\n    []\n  ],\n  "b": "\\u00e9"\n}',
  );
  expect((await show('{"id":12345678901234567890}', 'yaml')).shown).toBe(
    'id: 12345678901234567890\n',
  );
  expect(JSON.parse(indented(text))).toEqual(JSON.parse(text));
});

test('binary values are shown as a hex dump, truncated if large', async () => {
  const { shown, omitted } = await showValue(Buffer.alloc(100_000, 0xff), undefined);
  expect(shown).toMatch(/^00000000 {2}(ff ){16} \|\.{16}\|\n00000010/);
  expect(omitted).toBe(100_000 - 65_536);
});

test('a Kubernetes object of an unknown type still shows its type', async () => {
  const typeMeta = '\x0a\x0c\x0a\x05x/v99\x12\x03New';
  const { type, forms } = await show(`k8s\0${typeMeta}`);
  expect([type, forms]).toEqual(['x/v99 New', ['hex']]);
});

test('YAML keeps the digits of numbers, and quotes what YAML 1.1 would not read as text', async () => {
  const text = '{"a":0.12345678901234567891,"b":1e400,"c":1.10,"on":["yes","no","Off","1:30"]}';
  expect((await show(text, 'yaml')).shown).toBe(
    'a: 0.12345678901234567891\nb: 1e400\nc: 1.10\n"on":\n  - "yes"\n  - "no"\n  - "Off"\n  - "1:30"\n',
  );
});

test('different values never have the same texts', async () => {
  const ends = ['', ' ', '\n', '\r', '\0', '1', '\xff'];
  const value = fc
    .tuple(
      fc.constantFrom('', '{"a":1}', '{"a": 1}', '\0'.repeat(70_000)),
      fc.constantFrom(...ends),
    )
    .map((parts) => Buffer.from(parts.join(''), 'latin1'));
  const property = fc.property(value, value, async (old, current) => {
    fc.pre(!old.equals(current));
    const { before, after } = await differentTexts(old, current);
    return before !== after;
  });
  await fc.assert(property);
});
