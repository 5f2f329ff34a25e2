import { once } from 'node:events';
import net, { type AddressInfo } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { Message, MessageType } from '../../foundation/wire/gen/raft.ts';
import { PacketType } from './routing/packets.ts';
import {
  append,
  CLUSTER,
  heartbeat,
  introduce,
  startMembers,
  stopMembers,
  TestMember,
} from './testing/harness.ts';

type Pair = [TestMember, TestMember];
let members: TestMember[] = [];
afterEach(async () => {
  await stopMembers(members);
  members = [];
});

test('three members exchange messages over their streams, in order', async () => {
  members = await startMembers(3);
  const [a, b, c] = members as [TestMember, TestMember, TestMember];
  const appends = Array.from({ length: 200 }, (_, i) => append(1n, 2n, i * 3, 3));
  a.send([...appends, heartbeat(1n, 3n, 7), heartbeat(1n, 2n, 9)]);
  c.send([heartbeat(3n, 1n, 5)]);
  await eventually('all arrived', () => b.received.length === 201 && c.received.length === 1);
  await eventually('answer arrived', () => a.received.length === 1);
  expect(b.received.filter((m) => m.type === MessageType.MsgApp)).toEqual(appends);
  expect(c.received).toEqual([heartbeat(1n, 3n, 7)]);
  expect(a.received).toEqual([heartbeat(3n, 1n, 5)]);
  expect(a.transport.activeSince(2n)).toBeGreaterThan(0);
});

test('messages sent in one event-loop iteration are delivered as one batch', async () => {
  members = await startMembers(2);
  const [a, b] = members as Pair;
  for (let i = 0; i < 50; i++) a.send([heartbeat(1n, 2n, i)]);
  await eventually('all arrived', () => b.received.length === 50);
  expect(b.batches).toEqual([50]);
});

test('multi-megabyte entries arrive intact', async () => {
  members = await startMembers(2);
  const [a, b] = members as Pair;
  const appends = Array.from({ length: 12 }, (_, i) => append(1n, 2n, i, 1, 1_500_000));
  a.send(appends);
  await eventually('all arrived', () => b.received.length === 12);
  for (const [i, message] of b.received.entries()) {
    expect(message.index).toBe(i);
    expect(Buffer.compare(message.entries[0]!.data, appends[i]!.entries[0]!.data)).toBe(0);
  }
  expect(a.unreachable).toEqual([]);
});

test('streams reconnect after a member restarts', async () => {
  members = await startMembers(2);
  const [a, b] = members as Pair;
  await b.restart();
  await eventually('a sees that b is gone', () => a.transport.activeSince(2n) === 0);
  introduce(b, members);
  await eventually('both dialed again', () => a.isConnected && b.isConnected);
  a.send([append(1n, 2n, 4, 2), heartbeat(1n, 2n)]);
  await eventually('messages arrive again', () => b.received.length === 2);
  expect(a.transport.activeSince(2n)).toBeGreaterThan(0);
});

test('a peer whose port has closed is reported as down', async () => {
  const down: bigint[] = [];
  members = [new TestMember(1n, {}, { peerDown: (id) => void down.push(id) }), new TestMember(2n)];
  const [a, b] = members as Pair;
  for (const member of members) await member.listen();
  for (const member of members) introduce(member, members);
  await eventually('streams are up', () => a.transport.dialedUrls().get(2n) === b.url);
  expect(down).toEqual([]);
  await b.transport.stop(0);
  await eventually('b is reported', () => down.includes(2n));
});

test('a failure from before a member reconnected does not mark it inactive', async () => {
  // Its old address: streams close immediately and posts hang.
  const former = net.createServer((socket) => {
    socket.on('error', () => {});
    socket.once('data', (bytes) => String(bytes).startsWith('GET') && socket.destroy());
  });
  await once(former.listen(0, '127.0.0.1'), 'listening');
  const { port } = former.address() as AddressInfo;
  const options = { linkTimeoutMs: 1_000 };
  members = [new TestMember(1n, options), new TestMember(2n)];
  const [a, b] = members as Pair;
  for (const member of members) await member.listen();
  a.transport.addPeer(2n, [`http://127.0.0.1:${port}`]);
  a.send([heartbeat(1n, 2n)]);
  a.transport.flush();
  introduce(b, members);
  a.transport.updatePeer(2n, [b.url]);
  await eventually('b is back', () => a.isConnected && b.isConnected);
  expect(a.unreachable).not.toContain(2n);
  await eventually('the message is given up', () => a.unreachable.includes(2n));
  expect(a.transport.activeSince(2n)).toBeGreaterThan(0);
  former.close();
});

test('a removed peer gets no messages and does not count as active', async () => {
  members = await startMembers(2);
  const [a, b] = members as Pair;
  a.transport.removePeer(2n);
  a.send([heartbeat(1n, 2n)]);
  a.transport.removePeer(2n);
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(b.received).toEqual([]);
  expect(a.transport.activeSince(2n)).toBe(0);
});

test('messages sent before a peer is removed still arrive, so that it learns of its removal', async () => {
  members = await startMembers(2);
  const [a, b] = members as Pair;
  const appends = Array.from({ length: 5 }, (_, i) => append(1n, 2n, i, 1, 100_000));
  a.send([...appends, heartbeat(1n, 2n, 5)]);
  a.transport.removePeer(2n);
  await eventually('all arrived', () => b.received.length === 6);
});

test.each([
  ['leads nowhere', 'http://127.0.0.1:1'],
  ['has no host', 'http://:2380'],
])('a peer whose URL %s is reached at its new URL after an update', async (_name, url) => {
  members = [new TestMember(1n), new TestMember(2n)];
  const [a, b] = members as Pair;
  await a.listen();
  await b.listen();
  a.transport.addPeer(2n, [url]);
  b.transport.addPeer(1n, [a.url]);
  a.transport.updatePeer(2n, [b.url]);
  await eventually('a dialed the new URL', () => a.isConnected);
});

test('a member that can dial but cannot be dialed still receives messages', async () => {
  members = [new TestMember(1n), new TestMember(2n)];
  const [a, b] = members as Pair;
  await a.listen();
  await b.listen();
  a.transport.addPeer(2n, ['http://127.0.0.1:1']);
  expect(a.transport.canSend(2n)).toBe(false);
  b.transport.addPeer(1n, [a.url]);
  await eventually('b has dialed', () => a.transport.canSend(2n));
  await eventually('a has failed to dial', () => a.logger.count('failed to connect') > 0);
  expect(a.transport.canSend(2n)).toBe(true);
  a.send([heartbeat(1n, 2n, 3)]);
  await eventually('the message arrived', () => b.received.length === 1);
  b.transport.removePeer(1n);
  await eventually('b is gone', () => !a.transport.canSend(2n));
});

test('a reachable URL is chosen from several', async () => {
  members = [new TestMember(1n), new TestMember(2n)];
  const [a, b] = members as Pair;
  await b.listen();
  b.transport.addPeer(1n, ['http://127.0.0.1:1']);
  a.transport.addPeer(2n, ['http://127.0.0.1:1', b.url]);
  await eventually('a dialed the second URL', () => a.isConnected);
});

/** Dials a stream of `to` as member 2, and never reads from it. */
function dialAndIgnore(to: TestMember, path: string): net.Socket {
  const socket = net.connect(Number(new URL(to.url).port), '127.0.0.1');
  const headers = [
    'Host: x',
    'X-Server-From: 2',
    'X-Server-Version: 3.7.3',
    'X-Min-Cluster-Version: 3.0.0',
    `X-Etcd-Cluster-ID: ${CLUSTER.toString(16)}`,
    'X-Raft-To: 1',
  ];
  socket.write(`GET ${path} HTTP/1.1\r\n${headers.join('\r\n')}\r\n\r\n`);
  socket.once('data', () => socket.pause());
  return socket;
}

test('the queue for a stalled peer is bounded, and overflow is dropped and reported', async () => {
  members = [new TestMember(1n)];
  const [a] = members as [TestMember];
  await a.listen();
  a.transport.addPeer(2n, ['http://127.0.0.1:1']);
  const socket = dialAndIgnore(a, '/raft/stream/msgapp/2');
  await eventually('stream is up', () => socket.bytesRead > 0);
  const message = append(1n, 2n, 0, 1, 4_000);
  for (let i = 0; i < 40; i++) {
    a.send(Array.from({ length: 500 }, () => message));
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(a.unreachable.length).toBeGreaterThan(0);
  expect(a.unreachable.length).toBeLessThan(40);
  expect(a.logger.count('does not keep up')).toBe(1);
  socket.destroy();
});

test('a connection with stalled writes is closed after the link timeout', async () => {
  members = [new TestMember(1n, { linkTimeoutMs: 150 })];
  const [a] = members as [TestMember];
  await a.listen();
  a.transport.addPeer(2n, ['http://127.0.0.1:1']);
  const socket = dialAndIgnore(a, '/raft/stream/message/2');
  socket.on('error', () => {});
  await eventually('stream is up', () => socket.bytesRead > 0);
  a.send([append(1n, 2n, 0, 1, 30_000_000)]);
  await eventually('given up', () => !a.transport.canSend(2n));
  expect(a.logger.count('stopped reading')).toBe(1);
  socket.destroy();
});

test('an idle stream is closed after the link timeout, unless it carries heartbeats', async () => {
  let dials = 0;
  const silent = net.createServer((socket) => {
    dials++;
    const head = 'HTTP/1.1 200 OK\r\nX-Server-Version: 3.7.3\r\nTransfer-Encoding: chunked\r\n\r\n';
    socket.on('error', () => {}).once('data', () => socket.write(head));
  });
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  const { port } = silent.address() as net.AddressInfo;
  members = await startMembers(2, { linkTimeoutMs: 600 });
  const [a, b] = members as Pair;
  const sinceMs = a.transport.activeSince(2n);
  a.transport.addPeer(9n, [`http://127.0.0.1:${port}`]);
  await eventually('silence was noticed twice', () => dials >= 6);
  expect(a.transport.activeSince(2n)).toBe(sinceMs);
  expect(b.logger.count('lost the connection to peer')).toBe(0);
  silent.close();
});

test('a peer that responds with garbage is redialed', async () => {
  let dials = 0;
  const noisy = net.createServer((socket) => {
    dials++;
    const head = 'HTTP/1.1 200 OK\r\nX-Server-Version: 3.7.3\r\n\r\n';
    const noise = Buffer.alloc(200, dials * 37);
    socket
      .on('error', () => {})
      .once('data', () => socket.end(Buffer.concat([Buffer.from(head), noise])));
  });
  await new Promise<void>((resolve) => noisy.listen(0, '127.0.0.1', resolve));
  members = [new TestMember(1n)];
  const [a] = members as [TestMember];
  a.transport.addPeer(9n, [`http://127.0.0.1:${(noisy.address() as net.AddressInfo).port}`]);
  await eventually('dialed again and again', () => dials >= 6);
  expect(a.received).toEqual([]);
  noisy.close();
});

test('packets go over either lane, but never on a stream to a peer without a router', async () => {
  const packet = (index: number) =>
    Message.create({ type: PacketType.Report, from: 1n, to: 2n, index });
  members = await startMembers(2);
  const [a, b] = members as Pair;
  a.transport.transmit(packet(1), 'stream');
  await eventually('the streamed packet arrived', () => b.received.length === 1);
  for (const index of [2, 3, 4]) a.transport.transmit(packet(index), 'post');
  await eventually('the posted packets arrived', () => b.received.length === 4);
  expect(b.received).toEqual([1, 2, 3, 4].map(packet));
  expect(a.transport.lacksRouter(2n)).toBe(false);

  await b.transport.stop(0);
  const socket = dialAndIgnore(a, '/raft/stream/message/2');
  await eventually('etcd has replaced the peer', () => socket.bytesRead > 0);
  expect(a.transport.lacksRouter(2n)).toBe(true);
  let text = '';
  socket.on('data', (bytes) => (text += String(bytes))).resume();
  a.send([
    { ...packet(5), context: Buffer.from('packet') },
    { ...heartbeat(1n, 2n), context: Buffer.from('raft') },
  ]);
  await eventually('the heartbeat arrived', () => text.includes('raft'));
  expect(text).not.toContain('packet');
  socket.destroy();
});
