// Compares the JSON mapping with protobufjs, on random messages of every type that a service uses.
import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import { describe, expect, test } from 'vitest';
import { JSON_FIELDS } from '../gen/json-fields.ts';
import { arbitraryPlain, root } from '../testing/random-messages.ts';
import { JsonError, messageFromJson, parseJson } from './from-json.ts';
import { runToCompletion } from '../../base/steps.ts';
import { JsonWriter } from './json-writer.ts';
import { LongMessage } from './long-message.ts';
import { jsonFromMessage } from './to-json.ts';

const AS_JSON = { longs: String, enums: String, bytes: String } as const;

/**
 * Repeated fields that are empty, which protobufjs leaves out as well when it is not asked for
 * defaults.
 */
const typeOf = (name: string): protobuf.Type => root.lookupType(name);

describe.each(Object.keys(JSON_FIELDS))('%s', (name) => {
  const type = typeOf(name);

  test('is written as protobufjs writes it, and read back', async () => {
    await fc.assert(
      fc.property(arbitraryPlain(type, 3), (plain) => {
        const bytes = type.encode(type.fromObject(plain)).finish();
        const expected = type.toObject(type.decode(bytes), AS_JSON);
        const json = jsonFromMessage(name, bytes);
        expect(JSON.parse(json)).toEqual(expected);
        const again = messageFromJson(name, parseJson(json));
        expect(type.toObject(type.decode(again), AS_JSON)).toEqual(expected);
      }),
      { numRuns: 50 },
    );
  });

  test('is written the same in steps, however it is split and its fields are ordered', async () => {
    const encoded = arbitraryPlain(type, 3).map((plain) =>
      type.encode(type.fromObject(plain)).finish(),
    );
    // Two messages in a row are one message whose fields repeat and are out of order.
    const messages = fc.array(encoded, { minLength: 1, maxLength: 2 });
    await fc.assert(
      fc.property(
        messages,
        fc.integer({ min: 1, max: 40 }),
        fc.constantFrom(3, 30, 300),
        (all, partBytes, stepBytes) => {
          const bytes = Buffer.concat(all);
          const parts = Array.from({ length: Math.ceil(bytes.length / partBytes) }, (_, index) =>
            bytes.subarray(index * partBytes, (index + 1) * partBytes),
          );
          const message = new LongMessage(name, parts, stepBytes);
          const counter = new JsonWriter();
          const writer = new JsonWriter(new Uint8Array(1));
          runToCompletion(message.write(counter));
          runToCompletion(message.write(writer));
          expect(counter.length).toBe(writer.length);
          expect(Buffer.from(writer.take()).toString()).toBe(jsonFromMessage(name, bytes));
        },
      ),
      { numRuns: 15 },
    );
  });
});

const PUT = 'etcdserverpb.PutRequest';
const GRANT = 'etcdserverpb.LeaseGrantRequest';
const TXN = 'etcdserverpb.TxnRequest';
const read = (type: string, text: string): unknown =>
  JSON.parse(jsonFromMessage(type, messageFromJson(type, parseJson(text))));

test('accepts both .proto and camel-case field names', () => {
  const range = 'etcdserverpb.RangeRequest';
  const expected = { range_end: 'eg==', keys_only: true };
  expect(read(range, '{"range_end":"eg==","keys_only":true}')).toEqual(expected);
  expect(read(range, '{"rangeEnd":"eg==","keysOnly":true}')).toEqual(expected);
});

test.each([
  ['"7587862094480836873"', '7587862094480836873'],
  ['7587862094480836873', '7587862094480836873'],
  ['-9223372036854775808', '-9223372036854775808'],
  ['12', '12'],
  ['1.2e1', '12'],
  ['"1.2e1"', '12'],
])('%s is a 64-bit integer', (written, expected) => {
  expect(read(GRANT, `{"ID":${written}}`)).toEqual({ ID: expected });
});

test.each(['Zm9vLz8/', 'Zm9vLz8_', 'Zm9v\\nLz8/'])('%s is base64', (written) => {
  expect(read(PUT, `{"key":"${written}"}`)).toEqual({ key: 'Zm9vLz8/' });
});

test('base64 padding is optional', () => {
  expect(read(PUT, '{"key":"Zg"}')).toEqual({ key: 'Zg==' });
});

test('unknown fields and nulls are ignored', () => {
  expect(read(PUT, '{"key":null,"colour":[{}],"value":"Zg=="}')).toEqual({ value: 'Zg==' });
  expect(read('etcdserverpb.RangeRequest', '{"sort_order":"SIDEWAYS"}')).toEqual({});
});

test.each([
  [PUT, '[]', 'the body must be an object, not []'],
  [PUT, '{"key":1}', 'key must be base64-encoded bytes, not 1'],
  [PUT, '{"key":"!!"}', 'key must be base64-encoded bytes, not "!!"'],
  [PUT, '{"prev_kv":"yes"}', 'prev_kv must be true or false, not "yes"'],
  [
    GRANT,
    '{"TTL":1.5}',
    'TTL must be an integer from -9223372036854775808 to 9223372036854775807, not 1.5',
  ],
  [GRANT, '{"TTL":9223372036854775808}', /TTL .*, not 9223372036854775808$/],
  [GRANT, '{"TTL":"x"}', /TTL must be an integer .* not "x"/],
  [TXN, '{"success":{}}', 'success must be an array, not {}'],
  [
    TXN,
    '{"success":[{"request_put":{"lease":true}}]}',
    /^success\[0\]\.request_put\.lease must be/,
  ],
  [PUT, '{"prevKv":true,"prev_kv":true}', 'prev_kv: duplicate field prev_kv'],
  [
    TXN,
    '{"compare":[{"version":"1","value":"MQ=="}]}',
    'compare[0].value: cannot be set together with version',
  ],
  [
    PUT,
    '{"key":[70000000000000000]}',
    'key must be base64-encoded bytes, not ["70000000000000000"]',
  ],
])('%s rejects %s', (type, text, message) => {
  expect(() => messageFromJson(type, parseJson(text))).toThrow(JsonError);
  expect(() => messageFromJson(type, parseJson(text))).toThrow(message);
});

test('nested transactions have a depth limit', () => {
  const nested = '{"success":[{"request_txn":'.repeat(600) + '{}' + '}]}'.repeat(600);
  expect(() => messageFromJson(TXN, parseJson(nested))).toThrow('nested deeper');
});
