import { expect, test } from 'vitest';
import {
  EtcdError,
  SILENT_LOGGER,
  runToCompletion,
  textFromUtf8,
  utf8FromText,
} from '../../../foundation/base/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import type { RangeCursor } from './range-cursor.ts';
import { MvccStore } from './store.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { MemoryLeaseTable } from './testing/memory-lease-table.ts';
import { QUICK_CLOCK } from './testing/quick-clock.ts';

const A = utf8FromText('a');
const B = utf8FromText('b');
const ALL = [new Uint8Array(0), Uint8Array.of(0)] as const;

function open(leaseTable = new MemoryLeaseTable()): Promise<MvccStore> {
  return MvccStore.open(new MemoryBackend(), {
    clock: QUICK_CLOCK,
    logger: SILENT_LOGGER,
    leaseTable,
  });
}

function readAll(cursor: RangeCursor): KeyValue[] {
  const kvs: KeyValue[] = [];
  runToCompletion(cursor.read({ add: (bytes) => void kvs.push(decode(KeyValue, bytes.slice())) }));
  return kvs;
}

test('events are reported in order at the end, once the store is at their revision', async () => {
  const store = await open();
  const seen: string[] = [];
  store.onChanges.add((revision, events) => {
    expect(store.revision).toBe(revision);
    for (const { type, kv } of events)
      seen.push(`${revision}: ${type} ${textFromUtf8(kv!.key)} ${kv!.modRevision} ${kv!.version}`);
  });
  const txn = store.beginWrite();
  txn.put(A, A, 0n);
  txn.put(B, B, 0n);
  expect([seen.length, store.revision]).toEqual([0, 1]);
  txn.end();
  const deletion = store.beginWrite();
  deletion.deleteRange(...ALL);
  deletion.end();
  store.beginWrite().end();
  expect(seen).toEqual(['2: 0 a 2 1', '2: 0 b 2 1', '3: 1 a 3 0', '3: 1 b 3 0']);
});

test('only one transaction is open at a time, and it cannot be used after it ends', async () => {
  const store = await open();
  const txn = store.beginWrite();
  expect(() => store.beginWrite()).toThrow('one write transaction');
  txn.end();
  expect(() => txn.put(A, A, 0n)).toThrow('open transaction');
  expect(() => txn.deleteRange(A, undefined)).toThrow('open transaction');
  expect(() => txn.end()).toThrow('ends once');
});

test('a key’s lease follows its puts and is detached on deletion', async () => {
  const leaseTable = new MemoryLeaseTable();
  const store = await open(leaseTable);
  const leaseAfter = (lease: bigint) => {
    const txn = store.beginWrite();
    txn.put(A, A, lease);
    txn.end();
    return leaseTable.leaseOf('a');
  };
  expect([leaseAfter(5n), leaseAfter(5n), leaseAfter(6n), leaseAfter(0n)]).toEqual([
    5n,
    5n,
    6n,
    0n,
  ]);
  expect(leaseAfter(7n)).toBe(7n);
  const txn = store.beginWrite();
  txn.deleteRange(A, undefined);
  txn.end();
  expect(leaseTable.leases.size).toBe(0);
});

test('a put with a missing lease is fatal, because the transaction is partly applied', async () => {
  class Empty extends MemoryLeaseTable {
    override attach(): void {
      throw new EtcdError('LeaseNotFound');
    }
  }
  const store = await open(new Empty());
  expect(() => store.beginWrite().put(A, A, 5n)).toThrow('the lease of a put exists');
});

test('a cursor reads the revision at which it was opened, until that is compacted', async () => {
  const store = await open();
  const put = (value: string) => {
    const txn = store.beginWrite();
    txn.put(A, utf8FromText(value), 0n);
    txn.end();
  };
  put('1');
  const early = store.openRange(...ALL);
  const late = store.openRange(...ALL);
  put('2');
  expect(readAll(early).map(({ value }) => textFromUtf8(value))).toEqual(['1']);
  await store.compact(3);
  expect(() => readAll(late)).toThrow('compacted');
});

test('a cursor returns the same data as a range, encoded, and both count beyond the limit', async () => {
  const store = await open();
  for (const key of [A, B, A]) {
    const txn = store.beginWrite();
    txn.put(key, key, 0n);
    txn.end();
  }
  for (const options of [{}, { limit: 1 }, { revision: 2 }]) {
    const cursor = store.openRange(...ALL, options);
    const { count } = cursor;
    const { revision } = store;
    expect({ kvs: readAll(cursor), count, revision }).toEqual(store.range(...ALL, options));
  }
  expect(store.count(...ALL)).toBe(2);
});

test('events of one revision are never split, and filtered events are omitted', async () => {
  const store = await open();
  for (let i = 0; i < 3; i++) {
    const txn = store.beginWrite();
    for (const key of [A, B]) txn.put(key, key, 0n);
    txn.end();
  }
  const slice = (from: number, limits: Parameters<MvccStore['eventsBetween']>[2]) => {
    const { events, nextRevision } = store.eventsBetween(from, 5, limits);
    return [events.length, nextRevision];
  };
  expect(slice(2, { maxEvents: 1 })).toEqual([2, 3]);
  expect(slice(2, { maxEvents: 3 })).toEqual([4, 4]);
  expect(slice(2, { maxBytes: 1 })).toEqual([2, 3]);
  expect(slice(2, { maxScanned: 1, wants: (key) => key === 'b' })).toEqual([1, 3]);
  expect(slice(2, { wants: (key) => key === 'b' })).toEqual([3, 5]);
  expect(slice(5, {})).toEqual([0, 5]);
});
