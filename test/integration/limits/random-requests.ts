// Random requests to every service that reads or writes keys, over every transport.
import * as fc from 'fast-check';
import { utf8FromText as bytes } from '../../../node/src/foundation/base/index.ts';
import type { Method } from '../../../node/src/foundation/wire/index.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { ElectionService } from '../../../node/src/foundation/wire/gen/v3election.ts';
import { LockService } from '../../../node/src/foundation/wire/gen/v3lock.ts';
import { TRANSPORTS } from '../../support/transports.ts';

const USERS = ['writer', 'reader', 'anonymous'] as const;

/** The keys and leases of one round. */
export interface Playground {
  /** Each ends with a slash. */
  readonly prefixes: readonly string[];
  readonly limitKeys: readonly string[];
  readonly leases: readonly bigint[];
  /** 0 for a key that does not exist. */
  createRevisionOf(key: string): number;
}

export interface RandomRequest {
  readonly method: Method<unknown, unknown>;
  /** Called when the request is sent, so that it uses the current revisions. */
  readonly fields: () => object;
}

const request = <Req>(method: Method<Req, unknown>, fields: () => Partial<Req>): RandomRequest => ({
  method: method as Method<unknown, unknown>,
  fields,
});

function parts({ prefixes, limitKeys, leases }: Playground) {
  const prefix = fc.constantFrom(...prefixes);
  const names = fc.constantFrom('a', 'b', 'c', 'd', 'e', `q/${leases[0]!.toString(16)}`);
  const ordinary = fc.tuple(prefix, names).map((both) => both.join(''));
  const key = fc.oneof({ arbitrary: ordinary, weight: 9 }, fc.constantFrom(...limitKeys));
  const value = fc.constantFrom(0, 20, 100, 400).map((size) => new Uint8Array(size).fill(120));
  const lease = fc.constantFrom(0n, 0n, ...leases);
  const range = fc.oneof(
    { arbitrary: key.map((one) => ({ key: bytes(one) })), weight: 6 },
    prefix.map((one) => ({ key: bytes(one.slice(0, -1)), rangeEnd: bytes(`${one}c`) })),
    fc.constant({ key: bytes('\0'), rangeEnd: bytes('\0') }),
  );
  const put = fc.oneof(
    { arbitrary: fc.record({ key: key.map(bytes), value, lease }), weight: 5 },
    fc.record({ key: key.map(bytes), ignoreValue: fc.constant(true) }),
  );
  const queues = [
    ...prefixes.flatMap((one) => [`${one}q`, one.slice(0, -1)]),
    '_binnacle/limits/user',
  ];
  return { key, value, lease, range, put, queue: fc.constantFrom(...queues).map(bytes) };
}

function transaction(all: ReturnType<typeof parts>, depth: number): fc.Arbitrary<rpc.TxnRequest> {
  const { key, range, put } = all;
  const puts = put.map((one) => ({ requestPut: rpc.PutRequest.create(one) }));
  const operation = fc.oneof(
    { arbitrary: puts, weight: 4 },
    range.map((one) => ({ requestDeleteRange: rpc.DeleteRangeRequest.create(one) })),
    range.map((one) => ({ requestRange: rpc.RangeRequest.create(one) })),
    depth === 0 ? puts : transaction(all, depth - 1).map((requestTxn) => ({ requestTxn })),
  );
  const branch = fc.array(
    operation.map((one) => rpc.RequestOp.create(one)),
    { maxLength: 3 },
  );
  const isAbsent = key.map((one) =>
    rpc.Compare.create({ key: bytes(one), target: rpc.CompareTarget.CREATE, createRevision: 0 }),
  );
  return fc.record({
    compare: fc.array(isAbsent, { maxLength: 1 }),
    success: branch,
    failure: branch,
  });
}

export function randomRequests(playground: Playground) {
  const all = parts(playground);
  const { key, value, lease, range, put, queue } = all;
  const leaderOf = (name: string, id: bigint) => ({
    name: bytes('any'),
    key: bytes(name),
    rev: playground.createRevisionOf(name),
    lease: id,
  });
  const { KVService: kv, LeaseService: leases } = rpc;
  const { campaign, proclaim, resign, leader } = ElectionService;
  const someLease = fc.constantFrom(...playground.leases);
  const chosen = fc.oneof(
    { arbitrary: put.map((one) => request(kv.put, () => one)), weight: 4 },
    { arbitrary: transaction(all, 1).map((one) => request(kv.txn, () => one)), weight: 5 },
    range.map((one) => request(kv.range, () => one)),
    range.map((one) => request(kv.deleteRange, () => one)),
    someLease.map((id) => request(leases.leaseGrant, () => ({ id, ttl: 3600 }))),
    someLease.map((id) => request(leases.leaseRevoke, () => ({ id }))),
    fc.record({ name: queue, lease }).map((one) => request(LockService.lock, () => one)),
    key.map((one) => request(LockService.unlock, () => ({ key: bytes(one) }))),
    fc.record({ name: queue, lease, value }).map((one) => request(campaign, () => one)),
    queue.map((name) => request(leader, () => ({ name }))),
    fc
      .tuple(key, lease, value)
      .map(([name, id, value]) => request(proclaim, () => ({ leader: leaderOf(name, id), value }))),
    key.map((name) => request(resign, () => ({ leader: leaderOf(name, 0n) }))),
  );
  return fc.record({
    request: chosen,
    transport: fc.constantFrom(...TRANSPORTS),
    user: fc.oneof({ arbitrary: fc.constant(USERS[0]), weight: 3 }, fc.constantFrom(...USERS)),
  });
}
