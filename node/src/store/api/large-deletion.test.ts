// A deletion's previous values stay encoded after the first few hundred. The client must not
// notice.
import { expect, test } from 'vitest';
import type { Deletion } from '../apply/index.ts';
import { ApplierUnderTest } from '../apply/testing/applier-under-test.ts';
import { base64FromBytes, concatBytes, utf8FromText } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import {
  DeleteRangeRequest,
  DeleteRangeResponse,
  PutRequest,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from '../../foundation/wire/gen/rpc.ts';
import { EncodedMessage, encode, type Codec } from '../../foundation/wire/index.ts';
import { encodeLargeDeletion, encodeLargeTxn } from './large-responses.ts';

const keyOf = (i: number): Uint8Array => utf8FromText(`k${10_000 + i}`);
const deleteRange = DeleteRangeRequest.create({
  key: utf8FromText('k'),
  rangeEnd: utf8FromText('l'),
  prevKv: true,
});

/** Writes `count` keys in a scattered order, some with a lease, and deletes every ninth. */
async function filled(count: number): Promise<ApplierUnderTest> {
  const applier = await ApplierUnderTest.start();
  applier.apply({ leaseGrant: { id: 7n, ttl: 60 } });
  for (let i = 0; i < count; i++) {
    const key = keyOf((i * 7) % count);
    const lease = i % 5 === 0 ? 7n : 0n;
    applier.apply({ put: PutRequest.create({ key, value: new Uint8Array(i % 200), lease }) });
    if (i % 9 === 0) applier.apply({ deleteRange: DeleteRangeRequest.create({ key }) });
  }
  applier.apply({ put: PutRequest.create({ key: deleteRange.rangeEnd }) });
  return applier;
}

function textOf<T>(codec: Codec<T>, sent: T | EncodedMessage): string {
  return base64FromBytes(
    sent instanceof EncodedMessage ? concatBytes(sent.parts) : encode(codec, sent),
  );
}

test.each([
  [300, false],
  [1500, true],
])('a deletion among %d keys returns what a range read before it', async (count, isEncoded) => {
  const applier = await filled(count);
  const prevKvs = applier.store.range(deleteRange.key, deleteRange.rangeEnd).kvs;
  const { ranges } = applier.store.totals;
  const response = applier.applyInSteps({ deleteRange }, () => {})!.response as Deletion;
  expect(response.encodedPrevKvs !== undefined).toBe(isEncoded);
  expect(applier.store.totals.ranges).toBe(ranges + 1);
  const expected = { header: response.header, deleted: prevKvs.length, prevKvs };
  const sent = encodeLargeDeletion(response);
  expect(textOf(DeleteRangeResponse, sent)).toBe(textOf(DeleteRangeResponse, expected));
});

test("a nested deletion returns the transaction's own put", async () => {
  const applier = await filled(1500);
  const twin = await filled(1500);
  const requestPut = PutRequest.create({ key: keyOf(1400), value: utf8FromText('new') });
  twin.apply({ put: requestPut });
  const prevKvs = twin.store.range(deleteRange.key, deleteRange.rangeEnd).kvs;
  const requestTxn = TxnRequest.create({
    success: [RequestOp.create({ requestDeleteRange: deleteRange })],
  });
  const success = [RequestOp.create({ requestPut }), RequestOp.create({ requestTxn })];
  const response = applier.apply({ txn: TxnRequest.create({ success }) }).response as TxnResponse;
  const sent = await encodeLargeTxn(response, new FakeClock());

  const nested = response.responses[1]!.responseTxn!;
  const responseDeleteRange = { ...nested.responses[0]!.responseDeleteRange!, prevKvs };
  const responseTxn = { ...nested, responses: [ResponseOp.create({ responseDeleteRange })] };
  const responses = [response.responses[0]!, ResponseOp.create({ responseTxn })];
  expect(textOf(TxnResponse, sent)).toBe(textOf(TxnResponse, { ...response, responses }));
});
