// Compares ranges built from stored bytes with ranges built from decoded messages.
import * as fc from 'fast-check';
import { beforeEach, expect, test } from 'vitest';
import { utf8FromText, type Clock } from '../../../foundation/base/index.ts';
import { executeRange, executeReadOnlyTxn } from '../../apply/index.ts';
import type { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import {
  CompactionRequest,
  Compare,
  CompareTarget,
  RangeRequest,
  RangeResponse,
  RequestOp,
  SortOrder,
  SortTarget,
  TxnRequest,
  TxnResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { decode, encode } from '../../../foundation/wire/index.ts';
import { kvService } from '../kv.ts';
import { headerOf, type MemberApi } from '../member-api.ts';
import { FakeCall, callUnary, statusOf } from '../testing/fake-call.ts';
import { FakeMember } from '../testing/fake-member.ts';

const text = utf8FromText;
let fake: FakeMember;
/** Runs whenever a large range yields. */
let meanwhile: () => Promise<void> = async () => {};

beforeEach(async () => {
  fake = await FakeMember.start();
  meanwhile = async () => {};
});

function range(request: RangeRequest, call = new FakeCall()): Promise<RangeResponse> {
  const api: MemberApi = withPauses();
  return callUnary<RangeRequest, RangeResponse>(kvService(api), 'Range', request, call);
}

/** The member, with a clock that runs `meanwhile` at each yield. */
function withPauses(): MemberApi {
  const clock: Clock = Object.create(fake.clock, { yieldNow: { value: () => meanwhile() } });
  return { ...fake.api, world: { clock } };
}

/** The same range, built from decoded messages. */
function expected(request: RangeRequest): RangeResponse {
  const response = executeRange(fake.api.store, request);
  const whole = { ...response, header: headerOf(fake.api, response.header?.revision) };
  return decode(RangeResponse, encode(RangeResponse, whole));
}

function txn(request: TxnRequest, call = new FakeCall()): Promise<TxnResponse> {
  return callUnary(kvService(withPauses()), 'Txn', request, call);
}

function txnAtOnce(request: TxnRequest): TxnResponse {
  const response = executeReadOnlyTxn(fake.api.store, fake.api.leases, request);
  const header = headerOf(fake.api, response.header?.revision);
  return decode(TxnResponse, encode(TxnResponse, { ...response, header }));
}

const all = (fields: Partial<RangeRequest> = {}): RangeRequest =>
  RangeRequest.create({ key: text('k'), rangeEnd: text('l'), ...fields });

const keyOf = (i: number): string => `k${String(i).padStart(5, '0')}`;

/** Writes `count` keys so that revision order differs from key order. */
async function fill(count: number): Promise<void> {
  for (let i = 0; i < count; i++) await fake.put(keyOf((i * 7919) % count), `value ${i}`);
}

test('any range matches the contents of the store', async () => {
  await fill(60);
  await fake.put(keyOf(3), 'x'.repeat(100_000));
  await fake.put(keyOf(4), '');
  await fake.delete(keyOf(5));
  const number = (max: number): fc.Arbitrary<number> => fc.integer({ min: 0, max });
  const requests = fc.record({
    key: number(61).map((i) => text(keyOf(i))),
    rangeEnd: fc.oneof(
      number(61).map((i) => text(keyOf(i))),
      fc.constantFrom(new Uint8Array(0), text('\0'), text('l')),
    ),
    limit: fc.integer({ min: -1, max: 70 }),
    revision: number(fake.store.revision),
    sortOrder: fc.constantFrom(SortOrder.NONE, SortOrder.ASCEND),
    serializable: fc.boolean(),
    keysOnly: fc.boolean(),
  });
  await fc.assert(
    fc.property(requests, async (fields) => {
      const request = RangeRequest.create(fields);
      expect(await range(request)).toEqual(expected(request));
    }),
  );
});

test('a filtered or descending range equals that of a transaction', async () => {
  await fill(40);
  for (const i of [30, 3, 17]) await fake.put(keyOf(i), 'again');
  await fake.delete(keyOf(5));
  const bound = fc.oneof(fc.constant(0), fc.integer({ min: -1, max: fake.store.revision }));
  const key = fc.nat(41).map((i) => text(keyOf(i)));
  const requests = fc.record({
    key,
    rangeEnd: fc.oneof(key, fc.constantFrom(new Uint8Array(0), text('\0'))),
    limit: fc.integer({ min: -1, max: 1 }),
    revision: fc.nat(fake.store.revision),
    sortOrder: fc.constantFrom(SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND),
    minModRevision: bound,
    maxModRevision: bound,
    minCreateRevision: bound,
    maxCreateRevision: bound,
  });
  await fc.assert(
    fc.property(requests, async (fields) => {
      const request = RangeRequest.create(fields);
      expect(await range(request)).toEqual(expected(request));
    }),
    { numRuns: 500 },
  );
});

test('a large range yields and reads a single revision', async () => {
  await fill(9000);
  let pauses = 0;
  const before = expected(all());
  meanwhile = async () => {
    await fake.put(keyOf(8999), `changed ${pauses++}`);
    await fake.put('k1', 'new');
    await fake.delete(keyOf(17));
  };
  expect(await range(all())).toEqual(before);
  expect(pauses).toBeGreaterThan(1);
  meanwhile = async () => {};
  const past = all({ revision: 9000, limit: 8000 });
  expect(await range(past)).toEqual(expected(past));
});

test('a large keys-only range yields and reads a single revision', async () => {
  await fill(9000);
  const before = expected(all({ keysOnly: true }));
  let pauses = 0;
  meanwhile = async () => {
    await fake.delete(keyOf(8999 - pauses++));
  };
  expect(await range(all({ keysOnly: true }))).toEqual(before);
  expect(pauses).toBeGreaterThan(1);
  const call = new FakeCall();
  meanwhile = async () => call.cancel();
  expect(await range(all({ keysOnly: true }), call).catch(statusOf)).toMatch(/^Canceled/);
});

test('a large sorted or filtered range yields and reads a single revision', async () => {
  await fill(5000);
  for (const fields of [
    { sortOrder: SortOrder.DESCEND },
    { sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.MOD },
    { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.VALUE, limit: 10 },
    { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.CREATE, limit: 300 },
    { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD, keysOnly: true },
    { sortTarget: SortTarget.VALUE, keysOnly: true },
    { sortTarget: SortTarget.MOD, limit: 4500 },
    { minModRevision: 4000 },
    { minModRevision: 4999, limit: 2 },
    { maxCreateRevision: 4000, sortTarget: SortTarget.VALUE, limit: 5 },
  ]) {
    const before = expected(all(fields));
    let pauses = 0;
    meanwhile = () => fake.delete(keyOf(pauses++));
    expect(await range(all(fields))).toEqual(before);
    expect(pauses).toBeGreaterThan(0);
  }
  const call = new FakeCall();
  meanwhile = async () => call.cancel();
  const descending = all({ sortOrder: SortOrder.DESCEND });
  expect(await range(descending, call).catch(statusOf)).toMatch(/^Canceled/);
});

test('a large read-only transaction yields and reads a single revision', async () => {
  await fill(5000);
  const request = TxnRequest.create({
    compare: [
      { ...Compare.create({ key: text(keyOf(1)), target: CompareTarget.VERSION }), version: 1 },
    ],
    success: [
      all(),
      all({ countOnly: true }),
      all({ keysOnly: true }),
      all({ limit: 3 }),
      all({ sortOrder: SortOrder.DESCEND, limit: 3 }),
      all({ sortOrder: SortOrder.DESCEND, keysOnly: true }),
      all({ sortTarget: SortTarget.VALUE, limit: 3 }),
      all({ sortTarget: SortTarget.VALUE, keysOnly: true }),
      all({ minModRevision: 4000 }),
      all({ revision: 3000 }),
      RangeRequest.create({ key: text('none') }),
    ].map((requestRange) => RequestOp.create({ requestRange })),
  });
  const call = new FakeCall();
  meanwhile = async () => call.cancel();
  expect(await txn(request, call).catch(statusOf)).toMatch(/^Canceled/);
  const before = txnAtOnce(request);
  let pauses = 0;
  meanwhile = () => fake.delete(keyOf(pauses++));
  expect(await txn(request)).toEqual(before);
  expect(pauses).toBeGreaterThan(request.success.length);
});

test('a transaction restarts if its revision is compacted while it is read', async () => {
  await fill(5000);
  const operation = RequestOp.create({ requestRange: all() });
  const request = TxnRequest.create({ success: [operation, operation] });
  let pauses = 0;
  meanwhile = async () => {
    await fake.put('k1', `new ${pauses++}`);
    const { revision } = fake.store;
    await fake.api.propose({ compaction: CompactionRequest.create({ revision }) });
  };
  const response = await txn(request);
  expect(pauses).toBeGreaterThan(0);
  expect(response).toEqual(txnAtOnce(request));
});

test('a range read in steps has the same keys and count as the store, and counts as one read', async () => {
  await fill(2000);
  for (let i = 300; i < 900; i++) await fake.delete(keyOf(i));
  const fields = fc.record({
    limit: fc.nat(1500),
    revision: fc.nat(fake.store.revision),
    keysOnly: fc.boolean(),
  });
  const marks = (kvs: KeyValue[]) => kvs.map(({ modRevision }) => modRevision);
  await fc.assert(
    fc.property(fields, async (asked) => {
      const { kvs, count } = fake.store.range(text('k'), text('l'), asked);
      const before = fake.store.totals.ranges;
      for (const response of [await range(all(asked)), expected(all(asked))])
        expect([marks(response.kvs), response.count, response.more]).toEqual([
          marks(kvs),
          count,
          count > kvs.length,
        ]);
      expect(fake.store.totals.ranges - before).toBe(2);
    }),
  );
});

test('a negative limit means no limit', async () => {
  await fill(5000);
  for (const keysOnly of [true, false])
    expect((await range(all({ keysOnly, limit: -1 }))).kvs).toHaveLength(5000);
});

test.each([{}, { keysOnly: true }, { sortOrder: SortOrder.DESCEND }])(
  'a large range restarts if its revision is compacted while it is read: %o',
  async (fields) => {
    await fill(6000);
    let compactions = 0;
    meanwhile = async () => {
      for (let i = 0; i < 6000; i += 100) await fake.put(keyOf(i), `again ${compactions}`);
      const revision = fake.store.revision;
      await fake.api.propose({ compaction: CompactionRequest.create({ revision }) });
      for (let i = 0; i < 100; i++) await fake.clock.advance(10);
      compactions++;
    };
    const response = await range(all(fields));
    expect(compactions).toBeGreaterThan(1);
    expect(response).toEqual(expected(all(fields)));
    expect(response.kvs).toHaveLength(6000);
  },
);

test('a second large range starts only when the first is done', async () => {
  await fill(9000);
  const order: string[] = [];
  meanwhile = () => {
    order.push('pause');
    return new Promise((resolve) => setImmediate(resolve));
  };
  const api: MemberApi = withPauses();
  const service = kvService(api);
  const ask = async (name: string): Promise<void> => {
    await callUnary<RangeRequest, RangeResponse>(service, 'Range', all());
    order.push(name);
  };
  await Promise.all([ask('first'), ask('second')]);
  const pauses = (order.length - 2) / 2;
  expect(pauses).toBeGreaterThan(2);
  // The second has taken its first step by the time the first responds.
  expect(order.indexOf('first')).toBe(pauses + 1);
  expect(order.indexOf('second')).toBe(order.length - 1);
});

test('a large range stops when its call is canceled', async () => {
  await fill(6000);
  const call = new FakeCall();
  meanwhile = async () => call.cancel();
  expect(await range(all(), call).catch(statusOf)).toMatch(/^Canceled/);
  meanwhile = async () => {};
  expect((await range(all())).kvs).toHaveLength(6000);
});
