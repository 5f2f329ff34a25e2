import { expect, test } from 'vitest';
import { headerAt } from '../apply/index.ts';
import { concatBytes, utf8FromText } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { KeyValue } from '../../foundation/wire/gen/kv.ts';
import {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  ResponseOp,
  TxnResponse,
} from '../../foundation/wire/gen/rpc.ts';
import { decode, encode, type EncodedMessage } from '../../foundation/wire/index.ts';
import { encodeLargeDeletion, encodeLargeTxn } from './large-responses.ts';

const keys = (count: number): KeyValue[] =>
  Array.from({ length: count }, (_, i) =>
    KeyValue.create({ key: utf8FromText(`k${i}`), value: utf8FromText('v'), modRevision: i + 1 }),
  );

test('a large transaction response is encoded in parts that decode to the same message', async () => {
  const header = headerAt(7);
  const prevKvs = keys(1700);
  const deletion = DeleteRangeResponse.create({ header, deleted: 1700, prevKvs });
  const nested = TxnResponse.create({
    header: headerAt(0),
    responses: [ResponseOp.create({ responseDeleteRange: deletion })],
  });
  const range = RangeResponse.create({ header, kvs: keys(4001), more: true, count: 9000 });
  const response = TxnResponse.create({
    header,
    succeeded: true,
    responses: [
      ResponseOp.create({ responsePut: PutResponse.create({ header }) }),
      ResponseOp.create({ responseRange: range }),
      ResponseOp.create({ responseTxn: nested }),
      ResponseOp.create({ responseRange: RangeResponse.create({ header }) }),
    ],
  });
  const clock = new FakeClock();
  const encoded = (await encodeLargeTxn(response, clock)) as EncodedMessage;
  expect(encoded.parts.length).toBeGreaterThan(5700 / 500);
  const bytes = concatBytes(encoded.parts);
  expect(bytes).toHaveLength(encoded.sizeBytes);
  expect(decode(TxnResponse, bytes)).toEqual(decode(TxnResponse, encode(TxnResponse, response)));
  expect(encodeLargeTxn(nested, clock)).toBe(nested);

  const long = { ...deletion, prevKvs: keys(5000) };
  const { parts } = encodeLargeDeletion(long) as EncodedMessage;
  expect(decode(DeleteRangeResponse, concatBytes(parts))).toEqual(
    decode(DeleteRangeResponse, encode(DeleteRangeResponse, long)),
  );
  expect(encodeLargeDeletion(deletion)).toBe(deletion);
});
