import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { JsonValues } from './json-values.ts';

const MAX_BYTES = 300_000;
const bytes = (text: string): Uint8Array => Buffer.from(text);

test('consecutive objects are yielded individually, with any chunking', async () => {
  const object = fc.dictionary(fc.string({ unit: 'binary' }), fc.jsonValue(), { maxKeys: 4 });
  const space = fc.constantFrom('', ' ', '\n', '\r\n\t');
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(object, space), { maxLength: 5 }),
      fc.iterator(fc.integer({ min: 1, max: 9 })),
      (objects, sizes) => {
        const text = bytes(objects.map(([one, behind]) => JSON.stringify(one) + behind).join(''));
        const values = new JsonValues(MAX_BYTES);
        const found: string[] = [];
        for (let at = 0; at < text.length;) {
          const size = sizes.next().value ?? 1;
          found.push(...values.push(text.subarray(at, at + size)));
          at += size;
        }
        expect(found.map((json) => JSON.parse(json) as unknown)).toEqual(
          objects.map(([one]) => JSON.parse(JSON.stringify(one)) as unknown),
        );
        expect(values.end()).toBeUndefined();
      },
    ),
  );
});

test('an incomplete value is left over, and non-objects are passed through', () => {
  const values = new JsonValues(MAX_BYTES);
  expect([...values.push(bytes('{"a":1} {"b":'))]).toEqual(['{"a":1}']);
  expect(values.end()).toBe('{"b":');
  expect([...new JsonValues(MAX_BYTES).push(bytes('12 "x" ] nonsense '))]).toEqual([
    '12 ',
    '"x"',
    ']',
    'nonsense ',
  ]);
});

test('values that are too complex or too large are rejected', () => {
  const push = (text: string): string[] => [...new JsonValues(MAX_BYTES).push(bytes(text))];
  expect(() => push(`{"x":[${'0,'.repeat(60_000)}0]}`)).toThrow('more than 50000 elements');
  expect(() => push(`{"x":${'['.repeat(3000)}`)).toThrow('nested deeper than 2000');
  expect(() => push(`{"x":"${'x'.repeat(MAX_BYTES)}`)).toThrow('too many requests');
  // The limit applies per request.
  expect(push('{"x":[0,0,0]}'.repeat(20_000))).toHaveLength(20_000);
});
