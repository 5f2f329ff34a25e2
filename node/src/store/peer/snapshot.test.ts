import { createHash } from 'node:crypto';
import { createServer, type AddressInfo } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { Message, MessageType } from '../../foundation/wire/gen/raft.ts';
import { concatBytes } from '../../foundation/base/bytes.ts';
import { encodeMessageFrame } from './codec/message.ts';
import { peerPost } from './testing/requests.ts';
import type { PeerHandlers } from './options.ts';
import { CLUSTER, snapshotMessage, stopMembers, TestMember } from './testing/harness.ts';

let members: TestMember[] = [];
afterEach(async () => {
  await stopMembers(members);
  members = [];
});

const PIECE_BYTES = 64 * 1024;

async function pair(overrides: Partial<PeerHandlers>): Promise<[TestMember, TestMember]> {
  const a = new TestMember(1n);
  const b = new TestMember(2n, {}, overrides);
  members = [a, b];
  for (const member of members) await member.listen();
  a.transport.addPeer(2n, [b.url]);
  return [a, b];
}

test('a 50 MB database arrives intact, before its message, in bounded memory', async () => {
  const pieces = 800;
  const sent = createHash('sha1');
  const saved = createHash('sha1');
  let produced = 0;
  let consumed = 0;
  let farthest = 0;
  async function* database(): AsyncGenerator<Uint8Array> {
    for (let i = 0; i < pieces; i++) {
      const piece = new Uint8Array(PIECE_BYTES).fill(i);
      sent.update(piece);
      produced += piece.length;
      farthest = Math.max(farthest, produced - consumed);
      yield piece;
    }
  }
  const calls: unknown[] = [];
  const [a, b] = await pair({
    async saveDatabaseSnapshot(from, stream, index) {
      calls.push({ from, index });
      for await (const piece of stream) {
        saved.update(piece);
        consumed += piece.length;
      }
    },
    process: (messages) => void calls.push(...messages),
  });
  const hasArrived = await a.transport.sendSnapshot({
    message: snapshotMessage(77),
    database: database(),
    sizeBytes: pieces * PIECE_BYTES,
  });
  expect(hasArrived).toBe(true);
  await eventually('reported', () => a.snapshots.length === 1);
  expect(calls).toEqual([{ from: 1n, index: 77 }, snapshotMessage(77)]);
  expect(saved.digest('hex')).toBe(sent.digest('hex'));
  expect(a.snapshots).toEqual([{ id: 2n, ok: true }]);
  expect(farthest).toBeLessThan(10_000_000);
  expect(b.logger.count('finished receiving a snapshot')).toBe(1);
});

test('a transfer that advances is not canceled when its link seems broken', async () => {
  const [a] = await pair({
    async saveDatabaseSnapshot(_from, stream) {
      for await (const _piece of stream) members[0]?.transport.cancelStalledSnapshots(2n);
    },
  });
  async function* database(): AsyncGenerator<Uint8Array> {
    for (let i = 0; i < 100; i++) yield new Uint8Array(PIECE_BYTES);
  }
  const snapshot = {
    message: snapshotMessage(7),
    database: database(),
    sizeBytes: 100 * PIECE_BYTES,
  };
  expect(await a.transport.sendSnapshot(snapshot)).toBe(true);
});

test('a snapshot that cannot be saved is reported as failed and its message not processed', async () => {
  const processed: Message[] = [];
  const [a] = await pair({
    saveDatabaseSnapshot: () => Promise.reject(new Error('disk full')),
    process: (messages) => void processed.push(...messages),
  });
  let closed = false;
  async function* database(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) yield new Uint8Array(PIECE_BYTES);
    } finally {
      closed = true;
    }
  }
  const hasArrived = await a.transport.sendSnapshot({
    message: snapshotMessage(5),
    database: database(),
    sizeBytes: 1e12,
  });
  expect(hasArrived).toBe(false);
  await eventually('reported', () => a.snapshots.length === 1);
  expect(a.snapshots).toEqual([{ id: 2n, ok: false }]);
  expect(a.unreachable).toEqual([2n]);
  expect(closed).toBe(true);
  expect(processed).toEqual([]);
});

test('a truncated database is never accepted as complete', async () => {
  let outcome = 'none';
  const [a, b] = await pair({
    async saveDatabaseSnapshot(_from, stream) {
      try {
        for await (const piece of stream) void piece;
        outcome = 'ended';
      } catch {
        outcome = 'failed';
        throw new Error('incomplete');
      }
    },
  });
  async function* database(): AsyncGenerator<Uint8Array> {
    yield new Uint8Array(PIECE_BYTES);
  }
  await a.transport.sendSnapshot({
    message: snapshotMessage(5),
    database: database(),
    sizeBytes: 99,
  });
  await eventually('the receiver noticed', () => outcome !== 'none');
  await eventually('reported', () => a.snapshots.length === 1);
  expect(outcome).toBe('failed');
  expect(a.snapshots).toEqual([{ id: 2n, ok: false }]);
  expect(b.received).toEqual([]);
});

test('in-flight data is not freed when the response arrives early', async () => {
  const pieceBytes = 32 * 1024 * 1024;
  let intactBytes = 0;
  const receiver = createServer((socket) => {
    socket.on('error', () => {});
    // The response starts immediately and ends once the chunk has arrived.
    socket.write('HTTP/1.1 500 Internal Server Error\r\nContent-Length: 2\r\n\r\n.');
    socket.on('data', (data: Uint8Array) => {
      for (const byte of data) if (byte === 7) intactBytes++;
      if (intactBytes >= pieceBytes) socket.write('.');
    });
  });
  await new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve));
  try {
    const a = new TestMember(1n);
    members = [a];
    await a.listen();
    const { port } = receiver.address() as AddressInfo; // it listens on TCP
    a.transport.addPeer(2n, [`http://127.0.0.1:${port}`]);
    async function* database(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array(pieceBytes).fill(7);
    }
    const message = snapshotMessage(5);
    await a.transport.sendSnapshot({ message, database: database(), sizeBytes: 1e9 });
    expect(intactBytes).toBeGreaterThanOrEqual(pieceBytes);
  } finally {
    receiver.close();
  }
});

test('stopping the sender aborts a transfer and closes the database', async () => {
  const [a] = await pair({});
  let closed = false;
  async function* database(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        await new Promise((resolve) => setTimeout(resolve, 5));
        yield new Uint8Array(100);
      }
    } finally {
      closed = true;
    }
  }
  const sending = a.transport.sendSnapshot({
    message: snapshotMessage(5),
    database: database(),
    sizeBytes: 1e9,
  });
  await new Promise((resolve) => setTimeout(resolve, 50));
  a.transport.removePeer(2n);
  await sending;
  expect(closed).toBe(true);
});

test('a snapshot for an unknown member fails immediately', async () => {
  const [a] = await pair({});
  const message = { ...snapshotMessage(5), to: 9n };
  async function* database(): AsyncGenerator<Uint8Array> {
    yield new Uint8Array(1);
  }
  await a.transport.sendSnapshot({ message, database: database(), sizeBytes: 1 });
  await eventually('reported', () => a.snapshots.length === 1);
  expect(a.snapshots).toEqual([{ id: 9n, ok: false }]);
});

test('rejects an oversized envelope, a wrong message type, random bytes and a wrong recipient', async () => {
  const [a, b] = await pair({});
  const headers = {
    'X-Server-From': '1',
    'X-Server-Version': '3.7.3',
    'X-Etcd-Cluster-ID': CLUSTER.toString(16),
    'X-Min-Cluster-Version': '3.0.0',
  };
  const post = async (body: Uint8Array): Promise<[number, string]> => {
    const response = await peerPost(b.url, '/raft/snapshot', body, 'application/octet-stream', {
      headers,
    });
    return [response.status, Buffer.from(response.body).toString().trim()];
  };
  const heartbeat = Message.create({ type: MessageType.MsgHeartbeat, from: 1n, to: 2n });
  expect((await post(Uint8Array.of(0, 0, 0, 1, 0, 0, 0, 0)))[1]).toContain('too large');
  expect((await post(Uint8Array.of(1, 2)))[1]).toContain('unexpected EOF');
  expect((await post(new Uint8Array(40).fill(9)))[0]).toBe(400);
  expect(await post(encodeMessageFrame(heartbeat))).toEqual([
    400,
    'the first message is not a snapshot',
  ]);
  const misled = encodeMessageFrame({ ...snapshotMessage(1), to: 4n });
  expect((await post(concatBytes([misled, new Uint8Array(10)])))[0]).toBe(500);
  expect(b.received).toEqual([]);
  expect(a.snapshots).toEqual([]);
});
