// A member that cannot serve sends away the clients that come back, and treats the others as etcd
// does.
import { expect, test } from 'vitest';
import { messageOf, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { NOT_CONNECTED } from '../../../node/src/foundation/base/resend.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { ElectionService } from '../../../node/src/foundation/wire/gen/v3election.ts';
import { LockService } from '../../../node/src/foundation/wire/gen/v3lock.ts';
import { call, get, KEY, put, started, type Sender } from '../testing/direct-calls.ts';
import { memberOn } from '../testing/story.ts';
import type { Host } from './host.ts';

const GO_HEADERS = { 'client-api-version': '3.7', 'user-agent': 'grpc-go/1.80.0' };
const GO = { headers: GO_HEADERS };
const GO_WITH_LEADER = { headers: { ...GO_HEADERS, hasleader: 'true' } };
const NO_LEADER = 'etcdserver: no leader';
/** The links that isolate the member at each position. */
const ISOLATE = ['01 10 02 20', '01 10 12 21'] as const;
const LEASE = { id: 7n, ttl: 60 };

function watch(host: Host, sender: Sender, options: Partial<rpc.WatchCreateRequest> = {}) {
  const createRequest = rpc.WatchCreateRequest.create({ key: utf8FromText('idle'), ...options });
  return call(host, rpc.WatchService.watch, { createRequest }, { onResponse() {}, ...sender });
}

const logIn = (host: Host, sender: Sender) =>
  call(host, rpc.AuthService.authenticate, { name: 'root', password: '' }, sender);

/** One call of each kind that needs a quorum. */
const useAll = (host: Host, sender: Sender) => [
  put(host, 1, sender),
  get(host, false, sender),
  call(host, rpc.KVService.deleteRange, rpc.DeleteRangeRequest.create({ key: KEY }), sender),
  call(host, rpc.LeaseService.leaseGrant, { id: 0n, ttl: 60 }, sender),
  call(host, rpc.LeaseService.leaseKeepAlive, LEASE, sender),
  call(host, rpc.LeaseService.leaseTimeToLive, { id: LEASE.id, keys: false }, sender),
  call(host, LockService.lock, { name: KEY, lease: LEASE.id }, sender),
];

test.each([
  ['follower', 1, ISOLATE[1]],
  ['leader', 0, ISOLATE[0]],
  ['follower that can only receive', 1, '10 12'],
])('an isolated %s sends known clients away until it is back', async (_name, position, links) => {
  const { story, hosts, cut, within, network } = await started(3);
  const host = hosts[position]!;
  const open = watch(host, GO_WITH_LEADER);
  cut(links);
  const read = get(host, false, GO).catch(messageOf);
  expect(await within(1_200, open)).toBe(NOT_CONNECTED);
  expect(await story.result(read)).toBe(NOT_CONNECTED);
  await story.forMs(10_000);
  for (const sender of [GO, { headers: { 'binnacle-reopens': 'true' } }]) {
    const outcomes = [...useAll(host, sender), logIn(host, sender)].map((one) =>
      one.catch(messageOf),
    );
    expect(await within(60, Promise.all(outcomes))).toBe('ok');
    expect(new Set(await Promise.all(outcomes))).toEqual(new Set([NOT_CONNECTED]));
  }
  expect(await within(1, watch(host, GO_WITH_LEADER))).toBe(NOT_CONNECTED);
  expect(await within(1, get(host, true, GO))).toBe('ok');
  network.mendAll();
  await story.forMs(500);
  expect(await within(300, put(host, 1, GO))).toBe('ok');
});

test.each<[string, Sender]>([
  ['another library', { headers: { 'user-agent': 'grpc-python/1.85.1' } }],
  ['plain grpc-go', { headers: { 'user-agent': GO_HEADERS['user-agent'] } }],
  ['a library that copies the header', { headers: { ...GO_HEADERS, 'user-agent': 'tonic/0.14' } }],
  ['JSON with any header', { headers: { ...GO_HEADERS, 'binnacle-reopens': '1' }, isJson: true }],
])('%s waits through a short outage, and is not asked to reconnect', async (_name, sender) => {
  for (const [position, links] of ISOLATE.entries()) {
    const { story, hosts, cut, within, network } = await started(3);
    const host = hosts[position]!;
    const reconnected: string[] = [];
    host.process!.failover!.reconnect = (addresses) => reconnected.push(...addresses);
    await story.result(call(host, rpc.LeaseService.leaseGrant, LEASE));
    const open = [watch(host, sender)];
    void watch(host, { ...GO, remoteAddress: 'known:1' }).catch(() => {});
    cut(links);
    await story.forMs(600);
    const calls = useAll(host, sender);
    expect(await within(2_000, Promise.all([...open, ...calls]))).toBe('waiting');
    open.push(watch(host, sender));
    calls.push(...useAll(host, sender));
    expect(await within(500, Promise.all([...open, ...calls]))).toBe('waiting');
    network.mendAll();
    expect(await within(3_000, Promise.all(calls))).toBe('ok');
    expect(await within(1, Promise.race(open))).toBe('waiting');
    expect(reconnected).toEqual(['known:1']);
  }
});

test('server streams wait, because no client repeats them', async () => {
  const { story, hosts, cut, within, network } = await started(3);
  const range = () =>
    call(hosts[1], rpc.KVService.rangeStream, rpc.RangeRequest.create({ key: KEY }), GO);
  const observe = () => call(hosts[1], ElectionService.observe, { name: KEY }, GO);
  cut(ISOLATE[1]);
  const early = range();
  const observer = observe();
  await story.forMs(2_000);
  const ranges = Promise.all([early, range()]);
  expect(await within(500, Promise.race([ranges, observer, observe()]))).toBe('waiting');
  network.mendAll();
  expect(await within(2_000, ranges)).toBe('ok');
});

test('a call that has written is not reported as not executed', async () => {
  const { story, hosts, cut, within } = await started(3);
  const host = hosts[1];
  const member = memberOn(host);
  await story.result(call(host, rpc.LeaseService.leaseGrant, LEASE));
  // Each reads after its write. The member is cut off at that point.
  const notify = member.reads.notify.bind(member.reads);
  let reads = 0;
  const bothWritten = Promise.withResolvers<void>();
  member.reads.notify = async (reader) => {
    if (++reads === 2) bothWritten.resolve(cut(ISOLATE[1]));
    await bothWritten.promise;
    return notify(reader);
  };
  member.reconfiguration.promote = async () => {};
  const request = { name: KEY, lease: LEASE.id, value: KEY };
  const outcomes = Promise.all([
    call(host, ElectionService.campaign, request, GO).catch(messageOf),
    call(host, rpc.ClusterService.memberPromote, { id: 1n }, GO).catch(messageOf),
  ]);
  expect(await within(9_000, outcomes)).toBe('ok');
  expect(await outcomes).toEqual(Array(2).fill('etcdserver: request timed out'));
});

test.each([undefined, 90_000])(
  'the 100 attempts of a Go client with one endpoint and a timeout of %s ms outlast a long outage',
  async (timeoutMs) => {
    const { story, hosts, cut, within, network } = await started(3);
    const { clock } = hosts[1].process!;
    cut(ISOLATE[1]);
    await story.forMs(2_000);
    const firstMs = clock.monotonicMs();
    const attempt = async (left: number): Promise<unknown> => {
      const remaining = timeoutMs && { timeoutMs: firstMs + timeoutMs - clock.monotonicMs() };
      return put(hosts[1], 1, { ...GO, ...remaining }).catch(async (error: unknown) => {
        if (left === 1 || messageOf(error) !== NOT_CONNECTED) throw error;
        await new Promise<void>((resolve) => clock.after(25, resolve));
        return attempt(left - 1);
      });
    };
    const write = attempt(100);
    expect(await within(60_000, write)).toBe('waiting');
    network.mendAll();
    expect(await within(2_000, write)).toBe('ok');
  },
);

test('a Go client that keeps sending equal requests has each one rejected promptly', async () => {
  const { story, hosts, cut, within } = await started(3);
  cut(ISOLATE[1]);
  await story.forMs(2_000);
  for (let sent = 0; sent < 100; sent++)
    expect(await within(60, get(hosts[1], false, { ...GO, timeoutMs: 10_000 }))).toBe(
      NOT_CONNECTED,
    );
});

/**
 * Reopens a watch as the Go client does, with a login before each attempt. Resolves when it gives
 * up.
 */
async function keepWatching(host: Host): Promise<string> {
  for (let outcome = await watch(host, GO_WITH_LEADER).catch(messageOf); ;) {
    if (outcome !== NOT_CONNECTED) return String(outcome);
    await new Promise<void>((resolve) => host.process!.clock.after(50, resolve));
    outcome = await logIn(host, GO_WITH_LEADER).catch(messageOf);
    if (outcome !== NO_LEADER) outcome = await watch(host, GO_WITH_LEADER).catch(messageOf);
  }
}

test('a client with one endpoint gets "no leader" when etcd would send it', async () => {
  const { hosts, cut, within } = await started(3);
  const unknown = { headers: { hasleader: 'true' }, remoteAddress: 'other:1' };
  const outcomes = [keepWatching(hosts[1]), watch(hosts[1], unknown).catch(messageOf)];
  cut(ISOLATE[1]);
  expect(await within(3_900, Promise.race(outcomes))).toBe('waiting');
  expect(await within(1_500, Promise.all(outcomes))).toBe('ok');
  expect(await Promise.all(outcomes)).toEqual([NO_LEADER, NO_LEADER]);
});

test('a moved watch survives the election that follows an outage', async () => {
  const { story, hosts, cut, within, network } = await started(3);
  const open = Promise.race(hosts.map(keepWatching));
  cut('01 10 02 20 12 21');
  await story.forMs(2_300);
  network.mendAll();
  expect(await within(5_000, open)).toBe('waiting');
});

test('an idle watch is moved after a compaction only if it can resume', async () => {
  const { story, hosts, cut, within } = await started(3);
  const host = hosts[1];
  let responses = 0;
  const idle = watch(host, GO);
  const moving = Promise.all([
    watch(host, GO, { key: KEY }).catch(messageOf),
    watch(host, { ...GO, onResponse: () => responses++ }, { progressNotify: true }).catch(
      messageOf,
    ),
  ]);
  for (let i = 0; i < 5; i++) await story.result(put(host));
  const revision = memberOn(host).store.revision;
  await story.result(call(host, rpc.KVService.compact, { revision, physical: false }));
  cut(ISOLATE[1]);
  expect(await within(5_000, idle)).toBe('waiting');
  expect(await story.result(moving)).toEqual([NOT_CONNECTED, NOT_CONNECTED]);
  expect(responses, 'the confirmation and a progress notification').toBe(2);
});

test('half a second without peers does not disturb clients', async () => {
  const { story, hosts, cut, within, network } = await started(3);
  const open = Promise.race(hosts.map((host) => watch(host, GO_WITH_LEADER)));
  for (let round = 0; round < 5; round++) {
    cut(ISOLATE[1]);
    await story.forMs(500);
    network.mendAll();
    expect(await within(2_030, open)).toBe('waiting');
  }
});

test.each([0, 1])('member %i keeps its clients while all others are paused', async (position) => {
  const { story, hosts, within } = await started(3);
  const host = hosts[position]!;
  const open = watch(host, GO_WITH_LEADER);
  for (const other of hosts) if (other !== host) other.pauseFor(2_000);
  await story.forMs(1_000);
  expect(await within(4_000, put(host, 1, GO))).toBe('ok');
  expect(await within(1, open)).toBe('waiting');
});
