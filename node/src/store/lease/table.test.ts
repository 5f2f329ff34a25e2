import { expect, test } from 'vitest';
import { bytesFromLatin1, hexFromBytes } from '../../foundation/base/bytes.ts';
import { SILENT_LOGGER } from '../../foundation/base/logger.ts';
import { runToCompletion } from '../../foundation/base/steps.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { MvccStore } from '../storage/index.ts';
import { MemoryBackend } from '../storage/mvcc/testing/memory-backend.ts';
import { leaseStoreOf } from './lease-store.ts';
import { LeaseTable } from './table.ts';

function setUp(persists = true) {
  const backend = new MemoryBackend();
  const table = new LeaseTable(backend, { minTtlSeconds: 2, persistCheckpoints: () => persists });
  const stored = () => {
    const records: string[][] = [];
    backend.bucket('lease').forEach(new Uint8Array(), undefined, (key, value) => {
      records.push([hexFromBytes(key), hexFromBytes(value)]);
    });
    return records;
  };
  return { backend, table, stored };
}

const withCode = (code: string) => expect.objectContaining({ code });

test('a lease is stored as in etcd: an 8-byte big-endian ID, and a leasepb.Lease', () => {
  const { table, stored } = setUp();
  table.grant(0x0102030405060708n, 300);
  expect(stored()).toEqual([['0102030405060708', '08888e98a8c0e080810110ac02']]);
});

test('a grant raises short and negative TTLs to the minimum, and rejects what etcd rejects', () => {
  const { table } = setUp();
  expect(table.grant(1n, 1).ttlSeconds).toBe(2);
  expect(table.grant(2n, -5).ttlSeconds).toBe(2);
  expect(table.grant(3n, 9_000_000_000).ttlSeconds).toBe(9_000_000_000);
  expect(() => table.grant(4n, 9_000_000_001)).toThrow(withCode('LeaseTTLTooLarge'));
  expect(() => table.grant(1n, 10)).toThrow(withCode('LeaseExist'));
  expect(() => table.grant(0n, 10)).toThrow(withCode('LeaseNotFound'));
});

test.each(['at once', 'in steps'])(
  'a revocation %s deletes the keys in one revision',
  async (how) => {
    const { backend, table, stored } = setUp();
    const options = { clock: new FakeClock(), logger: SILENT_LOGGER, leaseTable: table };
    const store = await MvccStore.open(backend, options);
    const leases = leaseStoreOf(table, store);
    const removed: unknown[] = [];
    table.observer = { added() {}, removed: ({ id }, keys) => void removed.push([id, keys]) };
    for (const id of [7n, 8n]) table.grant(id, 10);
    for (const [key, id] of [
      ['b', 7n],
      ['\xff', 7n],
      ['a', 7n],
      ['c', 7n],
      ['c', 0n],
    ] as const) {
      const txn = store.beginWrite();
      txn.put(bytesFromLatin1(key), new Uint8Array(), id);
      txn.end();
    }
    const before = store.revision;
    for (const id of [7n, 8n]) {
      if (how === 'at once') leases.revoke(id);
      else runToCompletion(leases.revokeInSteps(id, runToCompletion(leases.sortedKeysInSteps(id))));
    }
    expect(removed).toEqual([
      [7n, ['a', 'b', '\xff']],
      [8n, []],
    ]);
    expect([store.revision, table.attachedKeyCount, stored()]).toEqual([before + 1, 0, []]);
    expect(() => leases.revoke(7n)).toThrow(withCode('LeaseNotFound'));
  },
);

test('leases are loaded from the backend, without their keys', () => {
  const { table, backend } = setUp();
  table.grant(5n, 10);
  table.grant(-1n, 20);
  table.remove(table.grant(6n, 30), []);
  const again = new LeaseTable(backend, { minTtlSeconds: 15 });
  expect([...again.values()]).toMatchObject([
    { id: 5n, ttlSeconds: 15 },
    { id: -1n, ttlSeconds: 20 },
  ]);
  again.attach(5n, 'k');
  again.load(backend);
  expect(again.leaseOf('k')).toBe(0n);
  expect(() => again.attach(9n, 'k')).toThrow(withCode('LeaseNotFound'));
});

test.each([
  [true, 100_000],
  [false, 300_000],
])('a checkpoint survives a restart if it is persisted: %s', (persists, inheritedMs) => {
  const { table, backend } = setUp(persists);
  table.grant(1n, 300);
  table.checkpoint(1n, 100);
  table.load(backend);
  expect(table.mustFind(1n).inheritedMs).toBe(inheritedMs);
});
