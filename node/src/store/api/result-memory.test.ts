// A request learns the size of the stored values that it reads, or reads only a few at a time.
import { expect, test, vi } from 'vitest';
import { sizeOfWrite } from '../apply/index.ts';
import { utf8FromText } from '../../foundation/base/index.ts';
import { KeyValue } from '../../foundation/wire/gen/kv.ts';
import { decode } from '../../foundation/wire/index.ts';
import * as rpc from '../../foundation/wire/gen/rpc.ts';
import { kvService } from './kv.ts';
import { leaseService } from './lease.ts';
import { FakeCall, callUnary } from './testing/fake-call.ts';
import { FakeMember } from './testing/fake-member.ts';

const KEYS = 40;
const VALUE_BYTES = 200_000;
const ALL = { key: utf8FromText('k'), rangeEnd: utf8FromText('l') };
const OLDEST = { sortTarget: rpc.SortTarget.MOD, sortOrder: rpc.SortOrder.ASCEND };

const op = (fields: Partial<rpc.RequestOp>) => rpc.RequestOp.create(fields);
const rangeOp = (fields: Partial<rpc.RangeRequest>) =>
  op({ requestRange: rpc.RangeRequest.create({ ...ALL, ...fields }) });
const putOf = (key: string, valueBytes: number, lease = 0n) =>
  rpc.PutRequest.create({ key: utf8FromText(key), value: new Uint8Array(valueBytes), lease });
const txnOf = (success: rpc.RequestOp[]) => rpc.TxnRequest.create({ success });

/** Large values, followed by so many empty ones that the average is small. */
async function skewed() {
  const member = await FakeMember.start();
  const write = (count: number, make: (i: number) => rpc.PutRequest) => {
    const puts = Array.from({ length: count }, (_, i) => op({ requestPut: make(i) }));
    return member.api.propose({ txn: txnOf(puts) });
  };
  await write(KEYS, (i) => putOf(`ka${i}`, VALUE_BYTES));
  await write(2000, (i) => putOf(`kb${i}`, 0));
  const charged = (success: rpc.RequestOp[]) =>
    sizeOfWrite(member.store, { txn: txnOf(success) }).bufferBytes;
  return { member, write, charged };
}

function reservingCall() {
  const backpressure = {
    bytes: 0,
    reserve: (bytes: number) => void (backpressure.bytes = Math.max(backpressure.bytes, bytes)),
    tryReserve: () => true,
    release() {},
  };
  return Object.assign(new FakeCall(), { backpressure });
}

/** Calls `onRead` with the size of each value that a cursor reads, and `onPause` between steps. */
function spyOnReads({ store }: FakeMember, onRead: (bytes: number) => void, onPause = () => {}) {
  const openRange = store.openRange.bind(store);
  vi.spyOn(store, 'openRange').mockImplementation((...args) => {
    const cursor = openRange(...args);
    const read = cursor.read.bind(cursor);
    cursor.read = function* (sink, memory) {
      const add = (encoded: Uint8Array, following: number) => {
        onRead(decode(KeyValue, encoded).value.length);
        sink.add(encoded, following);
      };
      for (const _ of read({ add }, memory)) {
        onPause();
        yield;
      }
    };
    return cursor;
  });
}

test.each([{ limit: KEYS }, { limit: KEYS, ...OLDEST }])(
  'a write is charged for the large values that %j selects',
  async (options) => {
    const { charged } = await skewed();
    expect(charged([rangeOp(options)])).toBeGreaterThan(2 * KEYS * VALUE_BYTES - 1);
    expect(charged([rangeOp({ ...options, limit: 1 })])).toBeLessThan(4 * VALUE_BYTES);
  },
);

test('a write is charged for the values of the revision that it reads', async () => {
  const { member, write, charged } = await skewed();
  const { revision } = member.store;
  await write(KEYS, (i) => putOf(`ka${i}`, 0));
  expect(charged([rangeOp({ revision })])).toBeGreaterThan(2 * KEYS * VALUE_BYTES);
  expect(charged([rangeOp({})])).toBeLessThan(VALUE_BYTES);
});

test('a write is charged for long keys, and for reading its own puts', async () => {
  const { write, charged } = await skewed();
  await write(KEYS, (i) => putOf(`kc${i}`.padEnd(10_000), 0));
  expect(charged([rangeOp({ keysOnly: true })])).toBeGreaterThan(2 * KEYS * 10_000);
  const put = op({ requestPut: putOf('own', VALUE_BYTES) });
  const read = rangeOp({ key: utf8FromText('o'), rangeEnd: utf8FromText('p') });
  const reads = op({ requestTxn: txnOf(Array(KEYS).fill(read)) });
  expect(charged([op({ requestTxn: txnOf([put]) }), reads])).toBeGreaterThan(
    2 * KEYS * VALUE_BYTES,
  );
  expect(charged([reads, put])).toBe(0);
  const replace = op({ requestPut: putOf('ka0', VALUE_BYTES) });
  const single = rangeOp({ key: utf8FromText('ka0'), rangeEnd: new Uint8Array(0) });
  expect(charged([replace, single])).toBeLessThan(3 * VALUE_BYTES);
});

test('a comparison reads the values of a range a few at a time', async () => {
  const { member } = await skewed();
  let mostBytes = 0;
  let stepBytes = 0;
  spyOnReads(
    member,
    (bytes) => (mostBytes = Math.max(mostBytes, (stepBytes += bytes))),
    () => (stepBytes = 0),
  );
  const compare = rpc.Compare.create({
    ...ALL,
    target: rpc.CompareTarget.VALUE,
    result: rpc.CompareResult.LESS,
    value: Uint8Array.of(1),
  });
  const request = rpc.TxnRequest.create({ compare: [compare] });
  const response = await callUnary(kvService(member.api), 'Txn', request);
  expect(response).toMatchObject({ succeeded: true });
  expect(mostBytes).toBeGreaterThan(0);
  expect(mostBytes).toBeLessThan(8 * VALUE_BYTES);
});

test('a sorted page reserves each value before it reads the next', async () => {
  const { member } = await skewed();
  const call = reservingCall();
  let readBytes = 0;
  let aheadBytes = 0;
  spyOnReads(member, (bytes) => {
    aheadBytes = Math.max(aheadBytes, readBytes - call.backpressure.bytes);
    readBytes += bytes;
  });
  const request = rpc.RangeRequest.create({ ...ALL, ...OLDEST, limit: KEYS });
  const response: rpc.RangeResponse = await callUnary(
    kvService(member.api),
    'Range',
    request,
    call,
  );
  expect(response.kvs).toHaveLength(KEYS);
  expect(readBytes).toBe(KEYS * VALUE_BYTES);
  expect(aheadBytes).toBe(0);
});

test("a lease's keys and the list of leases are reserved", async () => {
  const member = await FakeMember.start();
  const service = leaseService(member.api, member.streaming);
  for (let id = 1n; id <= 100n; id++) await member.api.propose({ leaseGrant: { id, ttl: 60 } });
  for (let i = 0; i < KEYS; i++)
    await member.api.propose({ put: putOf(`${i}`.padEnd(10_000), 0, 1n) });
  const [query, list] = [reservingCall(), reservingCall()];
  await callUnary(service, 'LeaseTimeToLive', { id: 1n, keys: true }, query);
  expect(query.backpressure.bytes).toBeGreaterThan(2 * KEYS * 10_000);
  await callUnary(service, 'LeaseLeases', {}, list);
  expect(list.backpressure.bytes).toBeGreaterThan(100 * 11);
});
