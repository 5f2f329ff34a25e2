// Entries that reach a limit of V8 must be applied without throwing.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { withTableLimit } from '../../foundation/base/testing/table-limit.ts';
import { LeaseTable } from '../lease/index.ts';
import { MvccStore } from '../storage/index.ts';
import { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { PutRequest, RequestOp, TxnRequest } from '../../foundation/wire/gen/rpc.ts';
import { DecodeError, decode, encode } from '../../foundation/wire/index.ts';
import { ApplierUnderTest } from './testing/applier-under-test.ts';
import { deleteRange, put, txn } from './testing/arbitrary-requests.ts';
import { Model, NeverProposed } from './testing/model.ts';

const ALL = new Uint8Array(1);

test('more leases and leased keys than a Map holds are applied, restored and revoked', async () => {
  const applier = await ApplierUnderTest.start();
  const count = 1500;
  const options = { clock: new FakeClock(), logger: SILENT_LOGGER, minTtlSeconds: 1 };
  const restored = { leases: 0, keys: 0 };
  await withTableLimit(500, async () => {
    for (let i = 1; i <= count; i++) {
      applier.apply({ leaseGrant: { id: BigInt(i), ttl: 60 } });
      applier.apply({ put: PutRequest.create({ key: utf8FromText(`k${i}`), lease: 1n }) });
    }
    const leaseTable = new LeaseTable(applier.backend, options);
    await MvccStore.open(applier.backend, { ...options, leaseTable });
    restored.leases = leaseTable.leaseCount;
    restored.keys = leaseTable.mustFind(1n).keyCount;
  });
  expect(restored).toEqual({ leases: count, keys: count });
  expect(applier.applyInSteps({ leaseRevoke: { id: 1n } }, () => {})?.error).toBeUndefined();
  expect([applier.store.keysTotal, applier.leaseTable.attachedKeyCount]).toEqual([0, 0]);
});

test('the deepest transaction that the API decodes is decoded from the log and applied', async () => {
  const nested = (depth: number): TxnRequest => {
    let op = RequestOp.create({ requestPut: PutRequest.create({ key: utf8FromText('k') }) });
    for (let i = 0; i < depth; i++)
      op = RequestOp.create({ requestTxn: TxnRequest.create({ success: [op] }) });
    return TxnRequest.create({ success: [op] });
  };
  expect(() => decode(TxnRequest, encode(TxnRequest, nested(500)))).toThrow(DecodeError);
  const request = InternalRaftRequest.create({
    txn: decode(TxnRequest, encode(TxnRequest, nested(499))),
  });
  const entry = decode(InternalRaftRequest, encode(InternalRaftRequest, request));
  const applier = await ApplierUnderTest.start();
  expect(applier.outcome(entry)).toBe('ok');
  expect(applier.applyInSteps(entry, () => {})?.error).toBeUndefined();
  expect(applier.store.revision).toBe(3);
});

test('a member without a waiting client makes the same changes and returns no keys', async () => {
  const request = fc.oneof(
    put.map((one): Partial<InternalRaftRequest> => ({ put: one })),
    deleteRange.map((one) => ({ deleteRange: one })),
    txn.filter(isProposed).map((one) => ({ txn: one })),
  );
  const property = fc.property(fc.array(request, { minLength: 15 }), async (requests) => {
    const origin = await ApplierUnderTest.start();
    const other = await ApplierUnderTest.start();
    for (const one of requests) {
      const { error, response } = other.apply(one, false);
      expect(error?.message).toBe(origin.apply(one).error?.message);
      if (!('put' in one)) expect(holdsKeys(response)).toBe(false);
    }
    expect(other.store.range(ALL, ALL)).toEqual(origin.store.range(ALL, ALL));
  });
  await fc.assert(property, { seed: 1, numRuns: 20 });
});

function isProposed(request: TxnRequest): boolean {
  try {
    new Model().txn(request);
    return true;
  } catch (error) {
    return !(error instanceof NeverProposed);
  }
}

function holdsKeys(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return 'modRevision' in value || Object.values(value).some(holdsKeys);
}
