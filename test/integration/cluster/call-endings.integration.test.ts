// Compares how a put ends under each kind of failure in etcd and in Binnacle, and whether it was
// applied. Clients use the result to decide whether to resend (docs/design/requests.md). Each
// server's tests share one cluster and run in order.
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { AuthService, MaintenanceService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { run } from '../../support/process.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { oracle } from '../../support/oracle.ts';
import { RawCall } from '../../support/raw-call.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const etcd = oracle('etcd');
const etcdctl = oracle('etcdctl');
const hasOracles = etcd !== undefined && etcdctl !== undefined;
if (!hasOracles)
  console.warn(`skipped: etcd or etcdctl is not built (test/conformance/build-oracles.sh)`);

const MAX_STREAMS = 8;
const TOKEN_TTL_SECONDS = 3;
const TIMED_OUT = /^status 14: etcdserver: request timed out/;
const GO_CLIENT = { 'client-api-version': '3.7', 'user-agent': 'grpc-go/1.80.0' };
const DEADLINE_EXCEEDED = 'status 4: context deadline exceeded';
const RESET_CANCEL = 'reset 8';

/** etcd first. */
let clusters: TestCluster[] = [];
let keyDirectory = '';

beforeAll(async () => {
  if (!hasOracles) return;
  keyDirectory = mkdtempSync(join(tmpdir(), 'binnacle-jwt-'));
  const keyFile = join(keyDirectory, 'key');
  writeFileSync(keyFile, 'secret');
  const flags = [
    '--election-timeout=2000',
    '--max-request-bytes=1000',
    `--max-concurrent-streams=${MAX_STREAMS}`,
    '--bcrypt-cost=4',
    `--auth-token=jwt,sign-method=HS256,priv-key=${keyFile},ttl=${TOKEN_TTL_SECONDS}s`,
  ];
  const launch = () => ({ command: ['sh', '-c', `exec ${etcd} "$@"`] });
  clusters = await Promise.all([
    startCluster({ members: 3, flags, place: () => ({ launch }) }),
    startCluster({ members: 3, flags }),
  ]);
});

afterAll(async () => {
  await Promise.all(clusters.map((cluster) => cluster.stop()));
  if (hasOracles) rmSync(keyDirectory, { recursive: true });
});

/** Runs a scenario against both servers at the same time. */
async function onBoth<T>(scenario: (cluster: TestCluster) => Promise<T>) {
  const [ofEtcd, ofBinnacle] = await Promise.all(clusters.map(scenario));
  return { etcd: ofEtcd!, binnacle: ofBinnacle! };
}

async function statusOf(member: TestMember) {
  const caller = new Caller(member.clientUrl);
  return caller.unary(MaintenanceService.status).finally(() => caller.close());
}

async function rolesIn(cluster: TestCluster) {
  await cluster.untilHealthy();
  const { leader: leaderId } = await statusOf(cluster.member(0));
  const statuses = await Promise.all(cluster.members.map(statusOf));
  const leader = cluster.member(statuses.findIndex(({ header }) => header?.memberId === leaderId));
  return { leader, followers: cluster.members.filter((member) => member !== leader) };
}

/** How many times a key was written, once all running members have caught up. */
async function timesApplied(cluster: TestCluster, key: string, login = {}): Promise<number> {
  const endpoints = cluster.members.filter((each) => each.isRunning).map((each) => each.clientUrl);
  using client = new Client({ endpoints, timeoutMs: 60_000, ...login });
  return (await client.get(key))?.version ?? 0;
}

/**
 * Runs etcdctl through a proxy that shortens the deadline, so that it always passes on the server
 * first. Counts the requests.
 */
async function putsSentByEtcdctl(member: TestMember, key: string): Promise<number> {
  const upstream = connect(member.clientUrl);
  let puts = 0;
  const proxy = createServer().on('stream', (stream: ServerHttp2Stream, headers) => {
    puts++;
    const request = upstream.request({ ...headers, 'grpc-timeout': '50m' });
    request.on('response', (response) => stream.respond(response, { endStream: true }));
    stream.on('error', () => {}).pipe(request.on('error', () => {}));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `127.0.0.1:${(proxy.address() as AddressInfo).port}`; // it listens on TCP
  await run(etcdctl!, ['--endpoints', endpoint, '--command-timeout=30s', 'put', key, 'v']);
  upstream.destroy();
  proxy.close();
  return puts;
}

describe.skipIf(!hasOracles)('a put that is rejected before it is proposed', () => {
  test.each<[string, string, (call: RawCall, key: string) => RawCall]>([
    [
      'past its deadline',
      DEADLINE_EXCEEDED,
      (call, key) => call.put(key, { 'grpc-timeout': '0n' }),
    ],
    ['over the stream limit', 'reset 7', (call, key) => call.occupy(MAX_STREAMS).put(key)],
    [
      'over the size limit',
      'status 3: etcdserver: request is too large',
      (call, key) => call.put(key, {}, 2000),
    ],
  ])('%s ends as in etcd and is not applied', async (key, ending, send) => {
    const outcomes = await onBoth(async (cluster) => ({
      ending: await send(await RawCall.connect(cluster.member(0).clientUrl), key).ending(),
      applied: await timesApplied(cluster, key),
    }));
    expect(outcomes).toEqual({ etcd: { ending, applied: 0 }, binnacle: { ending, applied: 0 } });
  });
});

async function putsWithoutQuorum(cluster: TestCluster) {
  const { leader, followers } = await rolesIn(cluster);
  const open = () => RawCall.connect(leader.clientUrl);
  const [deadline, timeout, canceled] = await Promise.all([open(), open(), open()]);
  for (const member of followers) member.pause();
  const proposed = Promise.all([
    deadline.put('deadline', { 'grpc-timeout': '200m' }).ending(),
    timeout.put('timeout').ending(),
  ]);
  await canceled.put('canceled').received();
  canceled.cancel();
  const json = await fetch(`${leader.clientUrl}/v3/kv/put`, {
    method: 'POST',
    headers: { 'Grpc-Timeout': '200m' },
    body: JSON.stringify({ key: btoa('json') }),
  });
  await eventually('the leader to step down', async () => (await statusOf(leader)).leader === 0n);
  const required = await (await open()).put('required', { hasleader: 'true' }).ending();
  const [leaderless, known] = await Promise.all([
    (await open()).put('leaderless').ending(),
    (await open()).put('known', GO_CLIENT).ending(),
  ]);
  const [atDeadline, atTimeout] = await proposed;
  canceled.close();
  for (const member of followers) member.resume();
  await cluster.untilHealthy();
  const outcome = async (key: string, ending: string) => ({
    ending,
    applied: await timesApplied(cluster, key),
  });
  return {
    deadline: await outcome('deadline', atDeadline),
    timeout: await outcome('timeout', atTimeout),
    canceled: await outcome('canceled', ''),
    json: await outcome('json', `HTTP ${json.status}`),
    required: await outcome('required', required),
    leaderless: await outcome('leaderless', leaderless),
    known: await outcome('known', known),
  };
}

describe.skipIf(!hasOracles)('a put during a failure', () => {
  test('is sent once by etcd’s Go client when the deadline passes on the server first', async () => {
    const cluster = clusters[1]!;
    const { leader, followers } = await rolesIn(cluster);
    for (const member of followers) member.pause();
    const puts = await putsSentByEtcdctl(leader, 'etcdctl');
    for (const member of followers) member.resume();
    expect(puts).toBe(1);
    expect(await timesApplied(cluster, 'etcdctl')).toBeLessThanOrEqual(1);
  });

  test('without a quorum invites a resend only if it was never proposed', async () => {
    const both = await onBoth(putsWithoutQuorum);
    // In etcd, gRPC's timer and the request's own race at the deadline.
    expect(both.etcd.deadline.ending).toMatch(new RegExp(`^${RESET_CANCEL}$|${TIMED_OUT.source}`));
    expect(both.binnacle.deadline.ending).toBe('status 14: etcdserver: request timed out');
    expect(both.etcd.known).toEqual({ ending: DEADLINE_EXCEEDED, applied: 0 });
    expect(both.binnacle.known).toEqual({
      ending: 'status 14: there is no connection available',
      applied: 0,
    });
    for (const outcomes of Object.values(both)) {
      expect(outcomes.leaderless).toEqual({ ending: DEADLINE_EXCEEDED, applied: 0 });
      expect(outcomes.timeout.ending).toMatch(TIMED_OUT);
      expect(outcomes.json.ending).toMatch(/^HTTP 50[34]$/);
      expect(outcomes.required).toEqual({ ending: 'status 14: etcdserver: no leader', applied: 0 });
      for (const { applied } of Object.values(outcomes)) expect(applied).toBeLessThanOrEqual(1);
    }
  });

  test('that was forwarded to a leader that is replaced is applied once, where etcd times out', async () => {
    const both = await onBoth(async (cluster) => {
      const { leader, followers } = await rolesIn(cluster);
      const call = await RawCall.connect(followers[0]!.clientUrl);
      leader.pause();
      const ending = await call.put('forwarded').ending();
      leader.resume();
      await cluster.untilHealthy();
      return { ending, applied: await timesApplied(cluster, 'forwarded') };
    });
    expect(both.etcd.ending).toMatch(TIMED_OUT);
    expect(both.binnacle).toEqual({ ending: 'status 0: ', applied: 1 });
  });

  test('that is pending at shutdown is covered by GOAWAY and has an unknown outcome', async () => {
    const both = await onBoth(async (cluster) => {
      const { leader, followers } = await rolesIn(cluster);
      const call = await RawCall.connect(leader.clientUrl);
      for (const member of followers) member.pause();
      await call.put('shutdown').received();
      const stopped = leader.stop();
      const [ending] = await Promise.all([call.ending(), call.acknowledgeShutdown()]);
      await Promise.all([stopped, leader.kill()]);
      for (const member of followers) member.resume();
      await cluster.untilHealthy();
      return { ending, applied: await timesApplied(cluster, 'shutdown') };
    });
    for (const { ending, applied } of Object.values(both)) {
      expect(ending).toMatch(
        /^connection closed$|^status 14: etcdserver: (request timed out|server stopped)/,
      );
      expect(applied).toBeLessThanOrEqual(1);
    }
  });

  test('with an expired token is rejected as in etcd and not applied', async () => {
    const outcomes = await onBoth(async (cluster) => {
      const { clientUrl } = cluster.members.find((member) => member.isRunning)!;
      const caller = new Caller(clientUrl);
      const root = { name: 'root', password: 'secret' };
      await caller.unary(AuthService.userAdd, root);
      await caller.unary(AuthService.userGrantRole, { user: 'root', role: 'root' });
      await caller.unary(AuthService.authEnable);
      const { token } = await caller.unary(AuthService.authenticate, root);
      caller.close();
      await sleep((TOKEN_TTL_SECONDS + 1) * 1000);
      const ending = await (await RawCall.connect(clientUrl)).put('expired', { token }).ending();
      const login = { user: root.name, password: root.password };
      return { ending, applied: await timesApplied(cluster, 'expired', login) };
    });
    const expected = { ending: 'status 16: etcdserver: invalid auth token', applied: 0 };
    expect(outcomes).toEqual({ etcd: expected, binnacle: expected });
  });
});
