import { afterEach, expect, test } from 'vitest';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { Message, MessageType } from '../../foundation/wire/gen/raft.ts';
import { encode } from '../../foundation/wire/index.ts';
import { createPeerAgent } from './http-client.ts';
import { peerGet, peerPost } from './testing/requests.ts';
import { IDLE_CONNECTION_TIMEOUT_MS, PROBE_INTERVAL_MS } from './limits.ts';
import type { PeerRoute } from './options.ts';
import { CLUSTER, heartbeat, introduce, stopMembers, TestMember } from './testing/harness.ts';

let members: TestMember[] = [];
afterEach(async () => {
  await stopMembers(members);
  members = [];
});

async function listening(...list: TestMember[]): Promise<void> {
  members = list;
  for (const member of members) await member.listen();
}

const headers = {
  'X-Server-From': '2',
  'X-Server-Version': '3.7.3',
  'X-Min-Cluster-Version': '3.0.0',
  'X-Etcd-Cluster-ID': CLUSTER.toString(16),
  'X-Raft-To': '1',
};
const text = (body: Uint8Array): string => Buffer.from(body).toString();

test('a member of another cluster is rejected with 412, and both sides log it once', async () => {
  const a = new TestMember(1n);
  const stranger = new TestMember(2n, { clusterId: 0xbadn });
  await listening(a, stranger);
  for (const member of members) introduce(member, members);
  await eventually('a noticed', () => a.logger.count('request: cluster ID mismatch') > 0);
  await eventually('the stranger was told', () => stranger.logger.count('failed to connect') > 0);
  await new Promise((resolve) => setTimeout(resolve, 350));
  expect(a.logger.count('request: cluster ID mismatch')).toBe(1);
  expect(stranger.logger.count('failed to connect')).toBe(1);
  expect(a.transport.activeSince(2n)).toBe(0);
  const response = await peerGet(a.url, '/raft/stream/message/2', {
    headers: { ...headers, 'X-Etcd-Cluster-ID': 'bad' },
  });
  expect([response.status, text(response.body)]).toEqual([412, 'cluster ID mismatch\n']);
  expect(response.headers['x-etcd-cluster-id']).toBe(CLUSTER.toString(16));
});

test.each([
  ['an older server than the cluster allows', { 'X-Server-Version': '2.3.0' }],
  ['a cluster that needs a newer server', { 'X-Min-Cluster-Version': '3.8.0' }],
  ['no version at all', { 'X-Server-Version': '' }],
  ['nonsense', { 'X-Server-Version': 'abc' }],
])('a request from %s is rejected', async (_name, change) => {
  const a = new TestMember(1n);
  await listening(a);
  a.transport.addPeer(2n, ['http://127.0.0.1:1']);
  const response = await peerGet(a.url, '/raft/stream/message/2', {
    headers: { ...headers, ...change },
  });
  expect([response.status, text(response.body)]).toEqual([412, 'incompatible version\n']);
});

test('a removed member gets 410 and is told to stop once', async () => {
  const a = new TestMember(1n);
  const b = new TestMember(2n);
  await listening(a, b);
  a.removed.add(2n);
  b.transport.addPeer(1n, [a.url]);
  await eventually('b knows', () => b.selfRemoved > 0);
  await new Promise((resolve) => setTimeout(resolve, 250));
  expect(b.selfRemoved).toBe(1);
  expect(b.logger.count('permanently removed')).toBe(1);
});

test('an unknown sender becomes a remote and is reached through the pipeline', async () => {
  const a = new TestMember(1n);
  const b = new TestMember(2n);
  await listening(a, b);
  // b advertises its URL; a does not know b yet.
  const response = await peerGet(a.url, '/raft/stream/message/2', {
    headers: { ...headers, 'X-PeerURLs': b.url },
  });
  expect([response.status, text(response.body)]).toEqual([
    404,
    'the sender is not a known member\n',
  ]);
  a.send([heartbeat(1n, 2n, 3)]);
  await eventually('b was answered', () => b.received.length === 1);
  expect(b.received).toEqual([heartbeat(1n, 2n, 3)]);
});

test('rejects streams with a wrong recipient, ID, path or method', async () => {
  const a = new TestMember(1n);
  await listening(a);
  a.transport.addPeer(2n, ['http://127.0.0.1:1']);
  const get = async (path: string, change = {}): Promise<[number, string]> => {
    const response = await peerGet(a.url, path, { headers: { ...headers, ...change } });
    return [response.status, text(response.body)];
  };
  expect(await get('/raft/stream/message/2', { 'X-Raft-To': '7' })).toEqual([
    412,
    'to field mismatch\n',
  ]);
  expect(await get('/raft/stream/message/xyz')).toEqual([
    404,
    'the path does not end in a member ID\n',
  ]);
  expect(await get('/raft/stream/other/2')).toEqual([404, 'unknown stream type\n']);
  expect(await get('/raft')).toEqual([405, 'Method Not Allowed\n']);
  expect(await get('/raft/snapshot')).toEqual([405, 'Method Not Allowed\n']);
  expect(await get('/nothing')).toEqual([404, '404 page not found\n']);
});

test('posted messages are processed, or rejected as in etcd', async () => {
  const a = new TestMember(1n);
  await listening(a);
  const post = async (body: Uint8Array): Promise<[number, string]> => {
    const response = await peerPost(a.url, '/raft', body, 'application/protobuf', { headers });
    return [response.status, text(response.body)];
  };
  const vote = Message.create({ type: MessageType.MsgVote, from: 2n, to: 1n, term: 3 });
  expect(await post(encode(Message, vote))).toEqual([204, '']);
  expect(a.received).toEqual([vote]);
  expect(await post(Uint8Array.of(8))).toEqual([400, 'the body is not a valid Raft message\n']);
  expect(await post(encode(Message, { ...vote, to: 5n }))).toEqual([
    500,
    'the Raft message was not delivered\n',
  ]);
  a.removed.add(2n);
  expect(await post(encode(Message, vote))).toEqual([
    403,
    '{"message":"cannot process message from removed member"}\n',
  ]);
  expect(a.received.length).toBe(1);
});

test('a failing handler responds with 500, and the sender reports the message as lost', async () => {
  const process = (): void => {
    throw new Error('raft is stopped');
  };
  const a = new TestMember(1n);
  const b = new TestMember(2n, {}, { process });
  await listening(a, b);
  // b does not know a, so no stream is established and the message is posted.
  a.transport.addPeer(2n, [b.url]);
  a.send([heartbeat(1n, 2n)]);
  await eventually('reported', () => a.unreachable.length === 1);
  expect(b.logger.count('the Raft message was not delivered')).toBe(1);
});

test('messages to an unreachable member are reported, and the queue is bounded', async () => {
  const a = new TestMember(1n);
  await listening(a);
  a.transport.addPeer(2n, ['http://127.0.0.1:1']);
  a.send(Array.from({ length: 200 }, () => heartbeat(1n, 2n)));
  expect(a.unreachable).toEqual([]);
  await eventually('reported', () => a.unreachable.includes(2n));
  expect(a.logger.count('does not keep up')).toBe(1);
});

test('serves additional routes by exact path, or by subtree for a trailing slash', async () => {
  const paths: string[] = [];
  const route =
    (name: string): PeerRoute =>
    (request, response) => {
      paths.push(request.url ?? '');
      response.end(name);
    };
  const a = new TestMember(1n, {
    routes: { '/members': route('members'), '/members/promote/': route('promote') },
  });
  await listening(a);
  const get = async (path: string): Promise<string> => text((await peerGet(a.url, path)).body);
  expect(await get('/members')).toBe('members');
  expect(await get('/members?x=1')).toBe('members');
  expect(await get('/members/promote/17')).toBe('promote');
  expect(await get('/members/other')).toBe('404 page not found\n');
  expect(paths).toEqual(['/members', '/members?x=1', '/members/promote/17']);
});

test('responds to probes, and probes its peers', async () => {
  const times: number[] = [];
  const metrics = { roundTripSeconds: (_to: bigint, seconds: number) => void times.push(seconds) };
  const a = new TestMember(1n, { metrics });
  const b = new TestMember(2n);
  await listening(a, b);
  const beforeMs = Date.now();
  const response = await peerGet(a.url, '/raft/probing');
  const health = JSON.parse(text(response.body)) as { OK: boolean; Now: string };
  expect(health.OK).toBe(true);
  expect(Date.parse(health.Now)).toBeGreaterThanOrEqual(beforeMs);
  expect(Date.parse(health.Now)).toBeLessThanOrEqual(Date.now());
  for (const member of members) introduce(member, members);
  await eventually('a reported the round trip', () => times.length > 0);
  expect(times[0]).toBeGreaterThan(0);
  expect(a.logger.count('clock drift')).toBe(0);
});

test('warns about a peer with clock drift', async () => {
  const a = new TestMember(1n);
  const { testClock } = await import('./testing/harness.ts');
  const late = new TestMember(2n, {
    clock: { ...testClock, wallMs: () => Date.now() - 60_000 },
  });
  await listening(a, late);
  for (const member of members) introduce(member, members);
  await eventually('drift was noticed', () => a.logger.count('high clock drift') > 0);
});

test('consecutive probes reuse the connection', async () => {
  const ports = new Set<number | undefined>();
  const a = new TestMember(1n, {
    routes: {
      '/port': (request, response) => {
        ports.add(request.socket.remotePort);
        response.end();
      },
    },
  });
  await listening(a);
  const agent = createPeerAgent(undefined);
  await peerGet(a.url, '/port', { agent });
  await new Promise((resolve) => setImmediate(resolve));
  await peerGet(a.url, '/port', { agent });
  agent.close();
  expect(ports.size).toBe(1);
  expect(PROBE_INTERVAL_MS).toBeLessThanOrEqual(IDLE_CONNECTION_TIMEOUT_MS / 2);
});

test('requests fail on a timeout or an oversized response', async () => {
  const a = new TestMember(1n, {
    routes: {
      '/slow': () => {},
      '/long': (_request, response) => response.end(Buffer.alloc(100_000)),
    },
  });
  await listening(a);
  await expect(peerGet(a.url, '/slow', { timeoutMs: 60 })).rejects.toThrow('timed out after 60 ms');
  await expect(peerGet(a.url, '/long')).rejects.toThrow('body too large');
  await expect(peerGet('http://127.0.0.1:1', '/x')).rejects.toThrow('ECONNREFUSED');
  const whole = await peerGet(a.url, '/long', { maxBodyBytes: 100_000 });
  expect(whole.body.length).toBe(100_000);
});
