// The permissions that requests need when they are applied.
import { beforeEach, expect, test } from 'vitest';
import { utf8FromText } from '../../foundation/base/index.ts';
import { PermissionType } from '../../foundation/wire/gen/auth.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { ApplierUnderTest } from './testing/applier-under-test.ts';

const text = utf8FromText;
let applier: ApplierUnderTest;

/**
 * Alice can read and write `a`, read `r`, and write `w`. Lease 1 has one of her keys, and lease 2
 * also has one of root's.
 */
beforeEach(async () => {
  applier = await ApplierUnderTest.start();
  const { auth } = applier;
  for (const name of ['root', 'alice'])
    auth.apply({
      authUserAdd: { name, password: '', hashedPassword: '', options: { noPassword: true } },
    });
  auth.apply({ authRoleAdd: { name: 'hers' } });
  const permissions = {
    a: PermissionType.READWRITE,
    r: PermissionType.READ,
    w: PermissionType.WRITE,
  };
  for (const [key, permType] of Object.entries(permissions))
    auth.apply({
      authRoleGrantPermission: {
        name: 'hers',
        perm: { permType, key: text(key), rangeEnd: text('') },
      },
    });
  auth.apply({ authUserGrantRole: { user: 'alice', role: 'hers' } });
  auth.apply({ authUserGrantRole: { user: 'root', role: 'root' } });
  for (const id of [1n, 2n]) applier.apply({ leaseGrant: { id, ttl: 60 } });
  applier.apply(put('a', { lease: 1n }));
  applier.apply(put('x', { lease: 2n }));
  auth.enable();
});

const put = (key: string, more: Partial<PutRequest> = {}): Partial<InternalRaftRequest> => ({
  put: PutRequest.create({ key: text(key), ...more }),
});
const putOp = (key: string): RequestOp =>
  RequestOp.create({ requestPut: PutRequest.create({ key: text(key) }) });
const rangeOp = (key: string): RequestOp =>
  RequestOp.create({ requestRange: RangeRequest.create({ key: text(key) }) });
const txn = (request: Partial<TxnRequest>): Partial<InternalRaftRequest> => ({
  txn: TxnRequest.create(request),
});
const remove = (key: string, prevKv = false): Partial<InternalRaftRequest> => ({
  deleteRange: DeleteRangeRequest.create({ key: text(key), prevKv }),
});

const as = (username: string, request: Partial<InternalRaftRequest>): string =>
  applier.outcome({
    ...request,
    header: { id: 0n, username, authRevision: username === '' ? 0 : applier.auth.revision },
  });

test.each<[string, Partial<InternalRaftRequest>, string]>([
  ['a put', put('w'), 'ok'],
  ['a put elsewhere', put('r'), 'PermissionDenied'],
  ['a put with prev_kv', put('a', { prevKv: true }), 'ok'],
  [
    'a put with prev_kv on a key that she cannot read',
    put('w', { prevKv: true }),
    'PermissionDenied',
  ],
  ['a put with a lease of hers', put('w', { lease: 1n }), 'ok'],
  ['a put with a lease that holds others’ keys', put('w', { lease: 2n }), 'PermissionDenied'],
  ['a put with a missing lease', put('w', { lease: 3n }), 'LeaseNotFound'],
  ['a range', { range: RangeRequest.create({ key: text('r') }) }, 'ok'],
  ['a range elsewhere', { range: RangeRequest.create({ key: text('w') }) }, 'PermissionDenied'],
  ['a deletion', remove('w'), 'ok'],
  ['a deletion with prev_kv on a key that she cannot read', remove('w', true), 'PermissionDenied'],
  ['revoking her lease', { leaseRevoke: { id: 1n } }, 'ok'],
  ['revoking a lease with other users’ keys', { leaseRevoke: { id: 2n } }, 'PermissionDenied'],
  [
    'a compaction, which is authorized before proposing',
    { compaction: { revision: 1, physical: false } },
    'ok',
  ],
  ['a txn', txn({ success: [putOp('a'), rangeOp('r')] }), 'ok'],
  ['a txn whose other branch is not hers', txn({ failure: [putOp('r')] }), 'PermissionDenied'],
  [
    'a txn that compares what she may not read',
    txn({ compare: [Compare.create({ key: text('w') })] }),
    'PermissionDenied',
  ],
  [
    'a txn with a nested one that is not hers',
    txn({
      success: [RequestOp.create({ requestTxn: TxnRequest.create({ failure: [rangeOp('w')] }) })],
    }),
    'PermissionDenied',
  ],
  ['a new role', { authRoleAdd: { name: 'more' } }, 'PermissionDenied'],
  ['her own roles', { authUserGet: { name: 'alice' } }, 'ok'],
  ['another user’s roles', { authUserGet: { name: 'root' } }, 'PermissionDenied'],
  ['her role', { authRoleGet: { role: 'hers' } }, 'ok'],
  ['another role', { authRoleGet: { role: 'root' } }, 'PermissionDenied'],
  ['the authentication status', { authStatus: {} }, 'ok'],
])('as alice, %s', (_name, request, outcome) => {
  expect(as('alice', request)).toBe(outcome);
  if (outcome === 'PermissionDenied') expect(as('', request)).toBe('UserEmpty');
  expect(as('root', request)).not.toBe('PermissionDenied');
});

test('a denied transaction writes nothing', () => {
  const before = applier.store.revision;
  as('alice', txn({ success: [putOp('a'), putOp('r')] }));
  expect(applier.store.revision).toBe(before);
});

test('a token contains the index of the previous entry', () => {
  applier.indexBefore = 41;
  const authenticate = { name: 'alice', password: '', simpleToken: 'letters' };
  expect(applier.outcome({ authenticate })).toBe('AuthFailed');
  const request = { name: 'carol', password: '', hashedPassword: 'eA==', options: undefined };
  applier.auth.apply({ authUserAdd: request });
  const { response } = applier.apply({ authenticate: { ...authenticate, name: 'carol' } });
  expect(response).toMatchObject({ token: 'letters.41' });
});

test('a lease with many keys needs the current permissions for all of them, each time', () => {
  const { auth } = applier;
  const perm = { permType: PermissionType.WRITE, key: text('k'), rangeEnd: text('l') };
  auth.apply({ authRoleGrantPermission: { name: 'hers', perm } });
  const attach = (user: string, key: string, lease = 1n) => as(user, put(key, { lease }));
  for (let i = 0; i < 100; i++) expect(attach('alice', `k${i}`)).toBe('ok');
  attach('root', 'x');
  expect(attach('alice', 'a')).toBe('PermissionDenied');
  attach('root', 'x', 0n);
  expect(attach('alice', 'a')).toBe('ok');
  const header = { id: 0n, username: 'alice', authRevision: auth.revision - 1 };
  expect(applier.outcome({ leaseRevoke: { id: 1n }, header })).toBe('AuthOldRevision');
  auth.apply({ authRoleRevokePermission: { role: 'hers', ...perm } });
  expect(attach('alice', 'a')).toBe('PermissionDenied');
});
