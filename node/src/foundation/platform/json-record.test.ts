import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { RecordError, integerFrom, jsonRecordIn, parseJsonRecord } from './json-record.ts';

const schema = z.object({ items: z.array(z.object({ count: integerFrom(1) })) });

test.each([
  ['{"items":[{"count":0}]}', 'items.0.count is 0, but must be an integer of at least 1'],
  ['{"items":[{}]}', 'items.0.count is missing, but must be an integer of at least 1'],
  ['{"items":{}}', 'items is an object, but must be a list'],
  [`{"items":"${'x'.repeat(200)}"}`, /^items is "x{79}…, but must be a list$/],
  ['null', 'the file is null, but must be an object'],
  ['{"items":', 'is not valid JSON: '],
])('the error names the field and what it must be: %#', (text, message) => {
  expect(() => parseJsonRecord(schema, text)).toThrow(message);
  expect(jsonRecordIn(schema, text)).toBeUndefined();
});

test('any other JSON is rejected with a RecordError', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (count) => {
      fc.pre(typeof count !== 'number');
      const text = JSON.stringify({ items: [{ count }] });
      expect(() => parseJsonRecord(schema, text)).toThrow(RecordError);
    }),
  );
});
