// Random concurrent requests through all services and transports, compared with what a watcher sees
// change in the store: no limit is exceeded or changed without root, and the audit log names
// exactly the keys that changed.
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { latin1FromBytes, utf8FromText as bytes } from '../../../node/src/foundation/base/index.ts';
import { EventType, KeyValue } from '../../../node/src/foundation/wire/gen/kv.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { randomRequests } from './random-requests.ts';
import { TIMEOUT_MS, startSecuredMember, type SecuredMember } from './secured-member.ts';

const ROUNDS = 8;
const REQUESTS_PER_ROUND = 160;
const CONCURRENCY = 8;
const MAX_KEYS = 2;
const MAX_BYTES = 2000;
const PER_SECOND = 3;
/** How long to wait for a lock that is already held. */
const LOCK_WAIT_MS = 100;
/** The database stores each revision under a key of this size. */
const REVISION_BYTES = 17;

interface Change {
  readonly op: 'put' | 'delete';
  readonly key: string;
  readonly kv: KeyValue;
}

function watchAll({ transports, root }: SecuredMember): Change[] {
  const changes: Change[] = [];
  const stream = transports.grpc.stream(rpc.WatchService.watch, root);
  stream.on('error', () => {}); // it ends with the member
  stream.on('data', ({ events }: rpc.WatchResponse) => {
    for (const { type, kv } of events) {
      const op = type === EventType.DELETE ? 'delete' : 'put';
      changes.push({ op, key: latin1FromBytes(kv!.key), kv: kv! });
    }
  });
  const all = { key: bytes('\0'), rangeEnd: bytes('\0'), startRevision: 1 };
  stream.write(rpc.WatchRequest.create({ createRequest: rpc.WatchCreateRequest.create(all) }));
  return changes;
}

/** Sets fresh limits, sends the requests of one round, and returns how long they took. */
async function playRound(
  member: SecuredMember,
  changes: Change[],
  round: number,
  seen: Set<string>,
) {
  const { transports, tokens, root } = member;
  const leases = [1, 2, 3].map((n) => BigInt(round * 16 + n));
  for (const id of leases)
    await transports.grpc.unary(rpc.LeaseService.leaseGrant, { id, ttl: 3600 }, TIMEOUT_MS, root);
  const beganMs = performance.now();
  await member.setLimit(`prefix/${round}/keys/`, { keys: MAX_KEYS }, leases[2]);
  await member.setLimit(`prefix/${round}/bytes/`, { storedBytes: MAX_BYTES });
  await member.setLimit(`prefix/${round}/rate/`, { requestsPerSecond: PER_SECOND });
  const arbitrary = randomRequests({
    prefixes: ['keys', 'keys', 'bytes', 'bytes', 'rate', 'free'].map((name) => `${round}/${name}/`),
    limitKeys: [`prefix/${round}/keys/`, 'user/reader'].map((name) => `_binnacle/limits/${name}`),
    leases,
    createRevisionOf: (key) => changes.findLast((one) => one.key === key)?.kv.createRevision ?? 0,
  });
  const { seed = 1 } = fc.readConfigureGlobal();
  const queue = await fc.sample(fc.noBias(arbitrary), {
    seed: seed + round,
    numRuns: REQUESTS_PER_ROUND,
  });
  const send = async (): Promise<void> => {
    for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
      const { request, transport, user } = next;
      const timeoutMs = /Lock$|Campaign$/.test(request.method.path) ? LOCK_WAIT_MS : TIMEOUT_MS;
      const how = { transport, token: tokens[user], timeoutMs };
      const outcome = await transports.send(request.method, request.fields(), how);
      seen.add(/^OK$|keys=|space exceeded|per-second|permission denied/.exec(outcome)?.[0] ?? '');
      if (outcome === 'OK') seen.add(transport);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, send));
  return (performance.now() - beganMs) / 1000;
}

/** The most keys that the prefix held after any revision. */
function mostKeys(changes: readonly Change[]): number {
  const keys = new Set<string>();
  let most = 0;
  changes.forEach(({ op, key, kv }, at) => {
    if (op === 'put') keys.add(key);
    else keys.delete(key);
    if (changes[at + 1]?.kv.modRevision !== kv.modRevision) most = Math.max(most, keys.size);
  });
  return most;
}

/** What all puts had stored after the last one that did not shrink its key's value. */
function bytesAfterLastGrowth(changes: readonly Change[]): number {
  const sizes = new Map<string, number>();
  let total = 0;
  let afterGrowth = 0;
  for (const { key, kv } of changes.filter(({ op }) => op === 'put')) {
    total += REVISION_BYTES + KeyValue.sizeOf(kv);
    if (kv.value.length >= (sizes.get(key) ?? 0)) afterGrowth = total;
    sizes.set(key, kv.value.length);
  }
  return afterGrowth;
}

/** Each change that the audit log names, with the revision of its record. */
function auditedChanges(member: SecuredMember) {
  return member.records().flatMap((record) => {
    const { verb, code, keys = [], changed = [], reason, revision } = record;
    const named =
      reason === 'expired' || (verb === 'put' && code === 'OK')
        ? keys.map(({ key }) => ({ op: verb ?? 'delete', key }))
        : changed;
    return named.map(({ op, key }) => ({ op, key, revision, record }));
  });
}

test('limits hold and the audit log is exact on every path', { timeout: 600_000 }, async () => {
  await using member = await startSecuredMember();
  const changes = watchAll(member);
  const seen = new Set<string>();
  const seconds: number[] = [];
  for (let round = 0; round < ROUNDS; round++)
    seconds.push(await playRound(member, changes, round, seen));
  await member.setLimit('user/last', { watchers: 1 });
  await expect.poll(() => changes.some(({ key }) => key.endsWith('/last'))).toBe(true);

  const names = (list: readonly { op: string; key: string }[]) =>
    list.map(({ op, key }) => `${op} ${key}`).toSorted();
  await vi.waitFor(() => expect(names(auditedChanges(member))).toEqual(names(changes)), TIMEOUT_MS);
  const audited = auditedChanges(member);
  const real = new Set(changes.map(({ op, key, kv }) => `${op} ${key} ${kv.modRevision}`));
  for (const { op, key, revision, record } of audited) {
    if (record.reason === 'expired') continue;
    expect(record).toMatchObject({ user: key.startsWith('_binnacle/') ? 'root' : 'writer' });
    expect(record.certificate).toBe('client');
    if (record.code !== 'OK') continue;
    // A call that waits for a lock responds with the revision at which it got it, after its put.
    if (record.verb === 'lock' || record.verb === 'campaign') {
      const first = changes.find((change) => change.op === op && change.key === key);
      expect(first?.kv.modRevision).toBeLessThanOrEqual(revision!);
    } else expect(real).toContain(`${op} ${key} ${revision}`);
  }

  const under = (prefix: string) => changes.filter(({ key }) => key.startsWith(prefix));
  expect(under('_binnacle/limits/')).toHaveLength(3 * ROUNDS + 1);
  seconds.forEach((took, round) => {
    expect(mostKeys(under(`${round}/keys/`))).toBeLessThanOrEqual(MAX_KEYS);
    expect(bytesAfterLastGrowth(under(`${round}/bytes/`))).toBeLessThanOrEqual(MAX_BYTES);
    const puts = under(`${round}/rate/`).filter(({ op }) => op === 'put');
    const requests = new Set(puts.map(({ kv }) => kv.modRevision)).size;
    expect(requests).toBeLessThanOrEqual(PER_SECOND * (1 + took));
  });

  // The run must have reached every limit, and changed keys through every service and transport.
  const outcomes = ['keys=', 'space exceeded', 'permission denied', 'grpc', 'json', 'websocket'];
  expect([...seen]).toEqual(expect.arrayContaining(outcomes));
  const verbs = 'put delete txn lease-revoke lock unlock campaign proclaim resign'.split(' ');
  expect([...new Set(audited.map(({ record }) => record.verb))]).toEqual(
    expect.arrayContaining(verbs),
  );
});
