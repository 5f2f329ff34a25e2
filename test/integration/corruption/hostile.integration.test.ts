// Malformed and greedy clients: each gets an error, memory stays bounded, and other clients are
// still served.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, beforeEach, afterEach, expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { encode } from '../../../node/src/foundation/wire/index.ts';
import {
  KVService,
  RangeRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchService,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { settingsFrame } from '../../../node/src/store/rpc/h2/frames.ts';
import { CLIENT_PREFACE, ErrorCode, FrameType } from '../../../node/src/store/rpc/h2/protocol.ts';
import type { HeaderPair } from '../../../node/src/store/rpc/hpack/encoder.ts';
import {
  RawClient,
  REQUEST,
  frame,
  grpcMessage,
  headersFrame,
  messageFrame,
  uint32,
} from '../../../node/src/store/rpc/testing/raw-client.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';

const MIB = 1024 * 1024;
/** Unsent responses are limited to 160 MiB. Uncollected garbage comes on top of that. */
const GREEDY_LIMIT_BYTES = 640 * MIB;

let cluster: TestCluster;
let port: number;
let pid: number;
/** A well-behaved client with one connection for all tests. */
let caller: Caller;

beforeAll(async () => {
  // The budget follows the member's memory, and is 160 MiB with this heap.
  const launch = () => ({ env: { NODE_OPTIONS: '--max-old-space-size=178' } });
  cluster = await startCluster({ place: () => ({ launch }) });
  port = Number(new URL(cluster.member(0).clientUrl).port);
  pid = cluster.member(0).pid;
  caller = new Caller(cluster.member(0).clientUrl);
});
afterAll(async () => {
  caller.close();
  await cluster.stop();
});

const put = (key: string, bytes = 1) =>
  caller.unary(KVService.put, { key: utf8FromText(key), value: new Uint8Array(bytes) });
beforeEach(() => put('before'));
afterEach(async () => {
  await put('after');
  expect(cluster.member(0).pid).toBe(pid);
  expect(cluster.member(0).isRunning).toBe(true);
});

const callOf = (path: string): HeaderPair[] =>
  REQUEST.map(([name, value]) => [name, name === ':path' ? path : value]);
const RANGE = callOf(KVService.range.path);

function residentBytes(): number {
  const [, kib] = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Number(kib) * 1024;
}

test.each<[string, Uint8Array]>([
  ['a field number of zero', Uint8Array.of(0x02, 0x01, 0x61)],
  ['a length that runs past the end', Uint8Array.of(0x0a, 0x7f, 0x61)],
  ['a varint without an end', new Uint8Array(16).fill(0xff)],
  ['a wire type that does not exist', Uint8Array.of(0x0f, 0x00)],
])('protobuf with %s fails with Internal', async (_what, bytes) => {
  const client = await RawClient.open(port);
  client.send(headersFrame(1, RANGE), messageFrame(1, bytes));
  const status = await client.status(1);
  expect(status?.['grpc-status']).toBe('13');
  expect(status?.['grpc-message']).toMatch(/not a valid protobuf message/);
  client.send(
    headersFrame(3, RANGE),
    messageFrame(3, encode(RangeRequest, RangeRequest.create({ key: Uint8Array.of(1) }))),
  );
  expect((await client.status(3))?.['grpc-status']).toBe('0');
  client.close();
});

test.each<[string, Buffer, number]>([
  [
    'an oversized frame',
    frame(FrameType.Data, 0, 1, Buffer.alloc(20_000)),
    ErrorCode.FrameSizeError,
  ],
  ['DATA on a stream that is not open', frame(FrameType.Data, 0, 1, 'x'), ErrorCode.ProtocolError],
  [
    'a broken header block',
    frame(FrameType.Headers, 4, 1, Buffer.of(0xff, 0xff)),
    ErrorCode.CompressionError,
  ],
  [
    'a window update of zero',
    frame(FrameType.WindowUpdate, 0, 0, uint32(0)),
    ErrorCode.ProtocolError,
  ],
])('%s closes the connection with the matching code', async (_what, bytes, code) => {
  const client = await RawClient.open(port);
  client.send(bytes);
  expect((await client.goAway())?.code).toBe(code);
});

/** Connects, sends `bytes`, and collects what the member sends back. */
async function sendRaw(bytes: Uint8Array): Promise<{ socket: Socket; received(): Buffer }> {
  const socket = connect(port, '127.0.0.1');
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', () => undefined);
  await once(socket, 'connect');
  socket.write(bytes);
  return { socket, received: () => Buffer.concat(chunks) };
}

test.each<[string, Buffer]>([
  ['the start of a TLS handshake', Buffer.from('1603010200010001fc0303', 'hex')],
  ['garbage', Buffer.alloc(100_000, 0xa5)],
])('%s on a plaintext port makes the member close the connection', async (_what, bytes) => {
  const { socket, received } = await sendRaw(bytes);
  // Shorter than the 30 s after which any silent connection is closed.
  await expect.poll(() => socket.closed, { timeout: 20_000 }).toBe(true);
  expect(received().toString('latin1')).toMatch(/^$|^HTTP\/1\.1 400 /);
});

test('partial requests wait for their rest without holding up other clients', async () => {
  const http1 = await sendRaw(Buffer.from('GET /version HTTP/1.1\r\nHost: x\r\nX: '));
  const http2 = await sendRaw(CLIENT_PREFACE.subarray(0, 10));
  await put('meanwhile');
  for (const { socket, received } of [http1, http2])
    expect([socket.closed, received().length]).toEqual([false, 0]);

  http1.socket.write('y\r\n\r\n');
  http2.socket.write(CLIENT_PREFACE.subarray(10));
  await expect.poll(() => http1.received().toString()).toMatch(/^HTTP\/1\.1 200 /);
  // The fourth byte of a frame is its type.
  await expect.poll(() => http2.received()[3]).toBe(FrameType.Settings);
  for (const { socket } of [http1, http2]) socket.destroy();
});

test('5000 streams on 20 connections with unread 1 MiB responses use bounded memory, repeatedly', async () => {
  await put('big', MIB);
  const before = residentBytes();
  const growths: number[] = [];
  for (let round = 0; round < 2; round++) {
    growths.push((await leaveUnread()) - before);
  }
  console.log(`5000 unread answers of 1 MiB hold ${growths.map(inMib).join(', then ')} MiB`);
  expect(Math.max(...growths)).toBeLessThan(256 * MIB);
});

const inMib = (bytes: number): number => Math.round(bytes / MIB);

/**
 * Requests 5000 MiB on 20 connections with closed flow-control windows, while a well-behaved client
 * writes and reads without failures. Returns the peak size of the process.
 */
async function leaveUnread(): Promise<number> {
  const request = encode(RangeRequest, RangeRequest.create({ key: utf8FromText('big') }));
  const clients = await Promise.all(
    Array.from({ length: 20 }, () => RawClient.open(port, [[4, 0]])),
  );
  for (const client of clients) client.socket.pause();
  let most = 0;
  for (let wave = 0; wave < 50; wave++) {
    for (const client of clients) {
      for (let i = 0; i < 5; i++) {
        const id = 2 * (5 * wave + i) + 1;
        client.send(headersFrame(id, RANGE), messageFrame(id, request));
      }
    }
    await sleep(50);
    await put('meanwhile');
    await caller.unary(KVService.range, { key: utf8FromText('meanwhile') });
    most = Math.max(most, residentBytes());
  }
  for (const client of clients) client.close();
  return most;
}

test('header bombs fail with ENHANCE_YOUR_CALM and retain no memory', async () => {
  const before = residentBytes();
  for (let round = 0; round < 10; round++) {
    const client = await RawClient.openSilent(port);
    client.send(CLIENT_PREFACE, settingsFrame([]));
    client.send(frame(FrameType.Headers, 0, 1, Buffer.of(0x82)));
    const more = frame(FrameType.Continuation, 0, 1, Buffer.alloc(16_000, 0x82));
    for (let i = 0; i < 200 && !client.closed; i++) client.send(more);
    expect((await client.goAway())?.code).toBe(ErrorCode.EnhanceYourCalm);
  }
  expect(residentBytes() - before).toBeLessThan(GREEDY_LIMIT_BYTES);
});

test('unread watch streams use bounded memory under heavy writes', async () => {
  // Restart, because memory left over from earlier tests would hide what the watchers add.
  await cluster.member(0).restart();
  await cluster.untilHealthy();
  pid = cluster.member(0).pid;
  const createRequest = WatchCreateRequest.create({ key: utf8FromText('hot') });
  const create = encode(WatchRequest, WatchRequest.create({ createRequest }));
  const clients = await Promise.all(
    Array.from({ length: 20 }, () => RawClient.open(port, [[4, 0]])),
  );
  for (const client of clients) {
    client.socket.pause();
    for (let i = 0; i < 10; i++) {
      const id = 2 * i + 1;
      client.send(
        headersFrame(id, callOf(WatchService.watch.path)),
        frame(FrameType.Data, 0, id, grpcMessage(create)),
      );
    }
  }
  await eventually('all watchers', async () => {
    const metrics = await cluster.get(cluster.member(0), '/metrics');
    return /^etcd_debugging_mvcc_watcher_total 200$/m.test(metrics);
  });
  const before = residentBytes();
  for (let i = 0; i < 100; i++) await put('hot', 300_000);
  await sleep(200);
  const growth = residentBytes() - before;
  console.log(`200 unread watchers of 30 MB hold ${Math.round(growth / MIB)} MiB`);
  for (const client of clients) client.close();
  expect(growth).toBeLessThan(GREEDY_LIMIT_BYTES);
});
