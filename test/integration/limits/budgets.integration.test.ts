// One client takes all that it can of a budget, on a member with few descriptors and a small heap.
// The member's own work and a new client, from the same address, must continue.
import { once } from 'node:events';
import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { grpcMessage } from '../../../node/src/store/rpc/testing/raw-client.ts';
import {
  MaintenanceService,
  WatchCreateRequest,
  WatchRequest,
  WatchService,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { encode } from '../../../node/src/foundation/wire/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { RawCall } from '../../support/raw-call.ts';

const DESCRIPTORS = 400;
const ETCD_CONNECTIONS = DESCRIPTORS - 150;

let cluster: TestCluster;
let member: TestMember;
let metricsUrl: string;

beforeAll(async () => {
  metricsUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const launch = () => ({
    command: ['sh', '-c', `ulimit -n ${DESCRIPTORS}; exec "$@"`, 'sh'],
    env: { NODE_OPTIONS: '--max-old-space-size=160', ETCD_LISTEN_METRICS_URLS: metricsUrl },
  });
  cluster = await startCluster({ members: 2, place: (index) => (index === 0 ? { launch } : {}) });
  member = cluster.member(0);
});
afterAll(() => cluster.stop());

const post = (path: string, body: string): string =>
  `POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
const VERSION = 'GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n';
const WATCH = post('/v3/watch', '{"create_request":{"key":"YQ=="}}');

/** Opens connections one at a time, and waits for the response to `request` on each. */
async function leak(url: string, count: number, request?: string): Promise<Socket[]> {
  const sockets: Socket[] = [];
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
  while (sockets.length < count) {
    const socket = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => {});
    sockets.push(socket.resume());
    if (request !== undefined) socket.write(request);
    await once(socket, request === undefined ? 'connect' : 'data');
  }
  return sockets;
}

async function expectNewClientIsServed(): Promise<void> {
  using client = new Client({ endpoints: [member.clientUrl], timeoutMs: 60_000 });
  const { revision } = (await client.put('key', 'value')).header;
  // It opens a file.
  await client.maintenance.defragment(member.clientUrl);
  const body = JSON.stringify({ create_request: { key: btoa('key'), start_revision: revision } });
  const watch = await fetch(`${member.clientUrl}/v3/watch`, { method: 'POST', body });
  for await (const part of watch.body!.pipeThrough(new TextDecoderStream())) {
    expect(part).not.toContain('canceled');
    if (part.includes('"events"')) break;
  }
  expect((await fetch(`${metricsUrl}/livez`)).status).toBe(200);
}

test('as many clients as etcd accepts can watch from one address', async () => {
  const watches = await leak(member.clientUrl, ETCD_CONNECTIONS, WATCH);
  await leak(member.clientUrl, DESCRIPTORS, WATCH);
  expect(watches.filter(({ destroyed }) => destroyed)).toHaveLength(0);
  const metrics = await (await fetch(`${metricsUrl}/metrics`)).text();
  expect(metrics).toContain(`binnacle_connections_limit ${DESCRIPTORS - 96}\n`);
  expect(metrics).toMatch(/^binnacle_connections_evicted_total{port="client"} [1-9]/m);
});

test.for([
  ['silent client', () => member.clientUrl, undefined],
  ['idle client', () => member.clientUrl, VERSION],
  ['watching client', () => member.clientUrl, WATCH],
  ['idle metrics', () => metricsUrl, VERSION],
  ['silent peer', () => member.peerUrl, undefined],
] as const)(
  'leaked %s connections displace no earlier or later client',
  async ([, url, request]) => {
    const earlier = await RawCall.connect(member.clientUrl);
    await earlier.put('key').received();
    await leak(url(), 2 * DESCRIPTORS, request);
    await expectNewClientIsServed();
    expect(await earlier.put('key').ending()).toMatch(/^status 0/);
  },
);

test('a peer can reconnect while connections leak on the client and peer ports', async () => {
  await cluster.member(1).stop();
  await leak(member.clientUrl, DESCRIPTORS, WATCH);
  await leak(member.peerUrl, DESCRIPTORS, VERSION);
  cluster.member(1).start();
  await cluster.untilHealthy();
  await expectNewClientIsServed();
});

function newSession(): ClientHttp2Session {
  const session = connectHttp2(member.clientUrl).on('error', () => {});
  onTestFinished(() => session.destroy());
  return session;
}

const call = (session: ClientHttp2Session, path: string) =>
  session
    .request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' })
    .on('error', () => {});

test('leaked watchers neither exhaust the heap nor block other watches', async () => {
  const createRequest = WatchCreateRequest.create({ key: Buffer.alloc(50_000, 'k') });
  const message = grpcMessage(encode(WatchRequest, WatchRequest.create({ createRequest })));
  const stream = call(newSession(), WatchService.watch.path);
  let count = 0;
  do stream.write(message);
  while (!String(await once(stream, 'data')).includes('too many requests') && ++count < 1000);
  // A fifth of the heap, less the share of others.
  expect(count).toBeGreaterThan(400);
  expect(count).toBeLessThan(600);
  await expectNewClientIsServed();
});

test('leaked streams neither exhaust the heap nor block other calls', async () => {
  const streams = await RawCall.connect(member.clientUrl);
  // Seven eighths of one stream per 32 KiB of the heap are 4,480.
  expect(await streams.occupy(4600).ending()).toContain('etcdserver: too many requests');
  const others = await RawCall.connect(member.clientUrl);
  onTestFinished(() => others.close());
  await others.occupy(5200).received();
  await expectNewClientIsServed();
});

test('snapshots that nobody reads leave one for another client', async () => {
  using client = new Client({ endpoints: [member.clientUrl], timeoutMs: 60_000 });
  await client.put('large', Buffer.alloc(1024 * 1024));
  const session = newSession();
  const statuses = Array.from({ length: 100 }, async () => {
    const stream = call(session, MaintenanceService.snapshot.path).end(
      grpcMessage(Buffer.alloc(0)),
    );
    const [headers] = (await once(stream, 'response')) as [Record<string, string>];
    return headers['grpc-message'] ?? 'started';
  });
  expect(new Set(await Promise.all(statuses))).toEqual(
    new Set(['started', 'etcdserver: too many requests']),
  );
  let chunks = 0;
  for await (const _ of client.maintenance.snapshot({ endpoint: member.clientUrl })) chunks++;
  expect(chunks).toBeGreaterThan(1);
});
