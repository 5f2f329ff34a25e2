// Ranges and comparisons of many keys: their results, and how much they read and decode.
import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import {
  compareBytes,
  concatBytes,
  hexFromBytes,
  utf8FromText,
} from '../../foundation/base/index.ts';
import { StoreState } from '../storage/mvcc/state.ts';
import { KeyValue } from '../../foundation/wire/gen/kv.ts';
import * as rpc from '../../foundation/wire/gen/rpc.ts';
import { encode } from '../../foundation/wire/index.ts';
import { executeRange, readEncoded, scanLimit, type AppliedRange } from './range.ts';
import { ApplierUnderTest } from './testing/applier-under-test.ts';
import { decideReads } from './txn.ts';

const { CompareResult, CompareTarget, RangeRequest, RangeResponse, SortOrder, SortTarget } = rpc;

const KEYS = 3000;
const WHOLE = { key: utf8FromText('k'), rangeEnd: utf8FromText('l') };
const keyOf = (i: number): Uint8Array => utf8FromText(`k${10_000 + i}`);

afterEach(() => void vi.restoreAllMocks());

/** Scattered keys, of which many have the same revisions, version, value or start of the value. */
async function filled(): Promise<ApplierUnderTest> {
  const applier = await ApplierUnderTest.start();
  const putOf = (i: number) => {
    const value = utf8FromText(String(i % 50).padStart(i % 3 === 0 ? 200 : 0));
    const requestPut = rpc.PutRequest.create({ key: keyOf((i * 7919) % KEYS), value });
    return rpc.RequestOp.create({ requestPut });
  };
  for (let first = 0; first < 1.5 * KEYS; first += KEYS / 4) {
    const success = Array.from({ length: KEYS / 4 }, (_, i) => putOf(first + i));
    applier.apply({ txn: rpc.TxnRequest.create({ success }) });
  }
  applier.apply({ deleteRange: { key: keyOf(100), rangeEnd: keyOf(400), prevKv: false } });
  return applier;
}

const ORDERS: Record<number, (a: KeyValue, b: KeyValue) => number> = {
  [SortTarget.KEY]: (a, b) => compareBytes(a.key, b.key),
  [SortTarget.VALUE]: (a, b) => compareBytes(a.value, b.value),
  [SortTarget.VERSION]: (a, b) => a.version - b.version,
  [SortTarget.CREATE]: (a, b) => a.createRevision - b.createRevision,
  [SortTarget.MOD]: (a, b) => a.modRevision - b.modRevision,
};

/** Reads and decodes everything, and then filters, sorts and limits it. */
function naively({ store }: ApplierUnderTest, request: rpc.RangeRequest): rpc.RangeResponse {
  const { key, rangeEnd, revision, limit, minModRevision, maxCreateRevision } = request;
  const { kvs: all, count } = store.range(key, rangeEnd, { revision, limit: scanLimit(request) });
  const sign = request.sortOrder === SortOrder.DESCEND ? -1 : 1;
  const found = all
    .filter((kv) => kv.modRevision >= minModRevision)
    .filter((kv) => kv.createRevision <= (maxCreateRevision || Infinity))
    .sort((a, b) => sign * ORDERS[request.sortTarget]!(a, b))
    .map((kv) => (request.keysOnly ? { ...kv, value: new Uint8Array(0) } : kv));
  const kvs = found.slice(0, limit || undefined);
  return { header: undefined, kvs, more: kvs.length < found.length, count };
}

function bytesOf({ kvs, encodedKvs = [], more, count }: AppliedRange): Uint8Array {
  const first = encode(RangeResponse, RangeResponse.create({ kvs }));
  const last = encode(RangeResponse, RangeResponse.create({ more, count }));
  return concatBytes([first, ...encodedKvs, last]);
}

function inTxn(applier: ApplierUnderTest, requestRange: rpc.RangeRequest): AppliedRange {
  const txn = rpc.TxnRequest.create({ success: [rpc.RequestOp.create({ requestRange })] });
  const { responses } = applier.applyInSteps({ txn }, () => {})!.response as rpc.TxnResponse;
  return responses[0]!.responseRange!;
}

function countSteps(steps: Iterable<void>): number {
  return [...steps].length;
}

test('a range with any options is the same as reading and sorting all its keys', async () => {
  const applier = await filled();
  const revision = fc.oneof(fc.constant(0), fc.nat(applier.store.revision));
  const requests = fc.record({
    key: fc.constantFrom(0, 0, 200, 2990).map(keyOf),
    rangeEnd: fc.constantFrom(WHOLE.rangeEnd, WHOLE.rangeEnd, keyOf(700), new Uint8Array(0)),
    limit: fc.constantFrom(0, 0, 1, 10, 600, KEYS),
    sortOrder: fc.constantFrom(...Object.values(SortOrder)),
    sortTarget: fc.constantFrom(...Object.values(SortTarget)),
    keysOnly: fc.boolean(),
    revision,
    minModRevision: revision,
    maxCreateRevision: revision,
  });
  await fc.assert(
    fc.property(requests, (fields) => {
      const request = RangeRequest.create(fields);
      const expected = bytesOf(naively(applier, request));
      expect(compareBytes(bytesOf(executeRange(applier.store, request)), expected)).toBe(0);
      expect(compareBytes(bytesOf(inTxn(applier, request)), expected)).toBe(0);
    }),
    { numRuns: 80 },
  );
});

test('a sorted range decodes nothing, reads only the values that it returns, and pauses', async () => {
  const { store } = await filled();
  const decodes = vi.spyOn(KeyValue, 'read');
  const finds = vi.spyOn(StoreState.prototype, 'findWith');
  const sorted = { sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND, limit: 20 };
  const request = RangeRequest.create({ ...WHOLE, ...sorted });
  expect(countSteps(readEncoded(store, request, { add() {} }, 'unpooled'))).toBeGreaterThan(10);
  expect([decodes.mock.calls.length, finds.mock.calls.length]).toEqual([0, 20]);
});

test('a range in a transaction decodes only its first keys', async () => {
  const applier = await filled();
  const decodes = vi.spyOn(KeyValue, 'read');
  expect(inTxn(applier, RangeRequest.create(WHOLE)).count).toBe(KEYS - 300);
  expect(decodes.mock.calls.length).toBe(500);
});

test('scattered keys of large transactions are read in the order of their pages', async () => {
  const { store } = await filled();
  const finds = vi.spyOn(StoreState.prototype, 'findWith');
  const keys: string[] = [];
  const add = (encoded: Uint8Array): void => void keys.push(hexFromBytes(encoded.subarray(0, 8)));
  countSteps(
    readEncoded(store, RangeRequest.create({ ...WHOLE, revision: 3 }), { add }, 'unpooled'),
  );
  const places = finds.mock.calls.map(([, main, sub]) => main * KEYS + sub);
  expect(places).toHaveLength(KEYS / 2);
  expect(places).toEqual(places.toSorted((a, b) => a - b));
  expect(keys).toEqual(keys.toSorted());
});

const comparing = (result: number, version: number): rpc.TxnRequest =>
  rpc.TxnRequest.create({
    compare: [
      rpc.Compare.create({ ...WHOLE, target: CompareTarget.VERSION, result, version }),
      rpc.Compare.create({ key: keyOf(1), target: CompareTarget.VERSION, result, version }),
    ],
  });

test('a comparison of a range stops at the first key that fails it', async () => {
  const { store, leaseTable } = await filled();
  expect(countSteps(decideReads(store, leaseTable, comparing(CompareResult.EQUAL, 9)))).toBe(0);
});

test('the comparisons of a read-only transaction pause, and see no later write', async () => {
  const applier = await filled();
  const steps = decideReads(applier.store, applier.leaseTable, comparing(CompareResult.LESS, 3));
  let pauses = 0;
  let step = steps.next();
  for (; step.done !== true; step = steps.next(), pauses++)
    for (const i of [1, KEYS - 1]) applier.apply({ put: rpc.PutRequest.create({ key: keyOf(i) }) });
  expect(pauses).toBeGreaterThan(10);
  expect(step.value.succeeded).toBe(true);
});
