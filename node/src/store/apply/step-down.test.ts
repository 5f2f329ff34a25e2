import { expect, test } from 'vitest';
import { NOT_CONNECTED } from '../../foundation/base/resend.ts';
import { textFromUtf8, utf8FromText } from '../../foundation/base/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import * as rpc from '../../foundation/wire/gen/rpc.ts';
import { clearStepDown, stepDownRequest } from './step-down.ts';
import { readStorageVersion, writeStorageVersion } from './storage-version.ts';
import { ApplierUnderTest } from './testing/applier-under-test.ts';

const key = utf8FromText('key');
const put = { put: rpc.PutRequest.create({ key }) };
const { request, username } = stepDownRequest({ id: 'a', successor: 'west', isSuperseded: false });

async function applier() {
  const tested = await ApplierUnderTest.start();
  const apply = (fields: Partial<InternalRaftRequest>, name = '') =>
    tested.apply({ ...fields, header: { id: 1n, username: name, authRevision: 0 } });
  return { apply, store: tested.store, meta: tested.backend.bucket('meta') };
}

test.each([
  put,
  { deleteRange: rpc.DeleteRangeRequest.create({ key }) },
  { txn: rpc.TxnRequest.create() },
  { compaction: rpc.CompactionRequest.create({ revision: 2 }) },
  { leaseGrant: rpc.LeaseGrantRequest.create({ id: 1n, ttl: 5 }) },
  { leaseRevoke: rpc.LeaseRevokeRequest.create({ id: 1n }) },
  { authRoleAdd: rpc.AuthRoleAddRequest.create({ name: 'role' }) },
])('after a step-down, request %# has no effect and can be sent elsewhere', async (change) => {
  const { apply, store } = await applier();
  apply(put);
  apply(request, username);
  expect(apply(change).error?.message).toBe(NOT_CONNECTED);
  expect([store.revision, store.compactRevision]).toEqual([2, -1]);
});

test('a client cannot cause a step-down with its user name', async () => {
  const { apply } = await applier();
  apply({ alarm: rpc.AlarmRequest.create() }, username);
  expect(apply(put).error).toBeUndefined();
});

test.each(['3.6.0', ''])(
  'older servers see an unknown storage version until a restore, also after a downgrade to "%s"',
  async (version) => {
    const { apply, meta } = await applier();
    const asOlderServers = () =>
      textFromUtf8(meta.get(utf8FromText('storageVersion')) ?? new Uint8Array());
    writeStorageVersion(meta, '3.7.0');
    apply(request, username);
    expect(readStorageVersion(meta)).toBe('3.7.0');
    writeStorageVersion(meta, version);
    expect(asOlderServers()).toMatch(/^99\./);
    expect(readStorageVersion(meta)).toBe(version);
    clearStepDown(meta);
    expect(asOlderServers()).toBe(version);
  },
);
