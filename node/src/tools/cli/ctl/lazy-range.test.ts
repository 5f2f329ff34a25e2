import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import {
  RangeResponse,
  RangeStreamResponse,
  ResponseHeader,
} from '../../../foundation/wire/gen/rpc.ts';
import { decode, DecodeError, encode } from '../../../foundation/wire/index.ts';
import { lazyRange, RANGE_STREAM } from './lazy-range.ts';

const response = fc
  .record({
    header: fc.option(
      fc.nat().map((revision) => ResponseHeader.create({ revision })),
      { nil: undefined },
    ),
    kvs: fc.array(
      fc
        .record({ key: fc.uint8Array(), value: fc.uint8Array(), version: fc.nat() })
        .map((fields) => KeyValue.create(fields)),
    ),
    more: fc.boolean(),
    count: fc.nat(),
  })
  .map((fields) => RangeResponse.create(fields));

test('the parts of a stream give what decoding them as one message gives', async () => {
  await fc.assert(
    fc.property(fc.array(response, { maxLength: 4 }), (responses) => {
      const parts = responses.map((rangeResponse) =>
        decode(RANGE_STREAM.response, encode(RangeStreamResponse, { rangeResponse })),
      );
      const whole = Uint8Array.from(responses.flatMap((each) => [...encode(RangeResponse, each)]));
      const lazy = lazyRange(parts);
      expect({ ...lazy, kvs: [...lazy.kvs] }).toEqual(decode(RangeResponse, whole));
    }),
  );
});

test('a truncated response is rejected before a key is printed', () => {
  const kvs = [KeyValue.create({ key: Uint8Array.of(1, 2, 3) })];
  const bytes = encode(RangeResponse, RangeResponse.create({ kvs: [...kvs, ...kvs] }));
  expect(() => lazyRange([bytes.subarray(0, -1)])).toThrow(DecodeError);
});
