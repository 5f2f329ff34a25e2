// A call that may have made a change must never end with a status that triggers a client retry.
import { afterEach, expect, test } from 'vitest';
import type { CallContext } from '../../foundation/base/call.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { DRAIN_PING } from './h2/control-frames.ts';
import { pingFrame, resetFrame } from './h2/frames.ts';
import { ErrorCode, FrameType } from './h2/protocol.ts';
import type { RpcServerOptions } from './options.ts';
import { method, startServer, testClock, type Fixture } from './testing/fixture.ts';
import { REQUEST, RawClient, frame, headersFrame, messageFrame } from './testing/raw-client.ts';

const PUT = '/etcdserverpb.KV/Put';
const RANGE = '/etcdserverpb.KV/Range';
const WRITES = [
  PUT,
  '/etcdserverpb.KV/Txn',
  '/etcdserverpb.KV/DeleteRange',
  '/etcdserverpb.Cluster/MemberAdd',
  '/etcdserverpb.Auth/UserAdd',
  '/v3lockpb.Lock/Lock',
  '/added.Later/Method',
];

let fixture: Fixture;
let client: RawClient;

afterEach(async () => {
  client.close();
  await fixture.close();
});

/** Starts a server with a fake clock and handlers that never respond. */
async function start(options: Partial<RpcServerOptions> = {}) {
  const time = new FakeClock();
  const clock = {
    ...testClock,
    monotonicMs: () => time.monotonicMs(),
    after: (delayMs: number, callback: () => void) => time.after(delayMs, callback),
  };
  const calls: CallContext[] = [];
  const pending = (_request: unknown, call: CallContext) => new Promise(() => calls.push(call));
  const methods = [RANGE, ...WRITES].map((path) => method(path, 'unary', pending));
  fixture = await startServer(methods, { clock, ...options });
  client = await RawClient.open(fixture.port);
  return { time, calls };
}

function head(streamId: number, path: string, timeout = '1S'): Buffer {
  const pairs = REQUEST.map(([name, value]) => [name, name === ':path' ? path : value] as const);
  return headersFrame(streamId, [...pairs, ['grpc-timeout', timeout]]);
}

const request = (streamId: number, path: string, timeout?: string): Buffer =>
  Buffer.concat([head(streamId, path, timeout), messageFrame(streamId, new Uint8Array())]);

/** Resolves once both sides have read everything sent so far. */
async function roundTrip(streamId: number): Promise<void> {
  client.send(request(streamId, '/no.Such/Method'));
  await client.status(streamId);
}

const lastStreamIds = (): number[] =>
  client.frames
    .filter(({ type }) => type === FrameType.GoAway)
    .map(({ payload }) => payload.readUInt32BE(0));

test.each(WRITES)('%s ends with "request timed out" after its deadline', async (path) => {
  const { time } = await start();
  client.send(request(1, path));
  await roundTrip(3);
  time.advance(2000);
  expect(await client.status(1)).toMatchObject({
    'grpc-status': '14',
    'grpc-message': 'etcdserver: request timed out',
  });
});

test('at the deadline a write is canceled, and the client has time to notice the deadline itself', async () => {
  const { time, calls } = await start();
  client.send(request(1, PUT));
  await roundTrip(3);
  time.advance(1000);
  expect(calls.map(({ canceled }) => canceled)).toEqual([true]);
  client.send(resetFrame(1, ErrorCode.Cancel));
  await roundTrip(5);
  time.advance(1000);
  await roundTrip(7);
  expect(client.frames.filter(({ streamId }) => streamId === 1)).toEqual([]);
});

test('a read, and a write whose request is incomplete, end with DEADLINE_EXCEEDED', async () => {
  const { time, calls } = await start();
  client.send(request(1, RANGE), head(3, PUT));
  await roundTrip(5);
  time.advance(1000);
  expect(await client.status(1)).toMatchObject({ 'grpc-status': '4' });
  expect(await client.status(3)).toMatchObject({ 'grpc-status': '4' });
  client.send(messageFrame(3, new Uint8Array()));
  await roundTrip(7);
  expect(calls.map(({ path }) => path)).toEqual([RANGE]);
});

test('a refused stream never reaches its handler', async () => {
  const { calls } = await start({ maxConcurrentStreams: 1 });
  client.send(request(1, PUT), request(3, PUT));
  expect(await client.reset(3)).toBe(ErrorCode.RefusedStream);
  expect(calls).toHaveLength(1);
});

test('GOAWAY covers every call that was started, no later one starts, and its last stream ID never grows', async () => {
  const { calls } = await start();
  client.send(request(1, PUT));
  await roundTrip(3);
  void fixture.server.close({ graceMs: 60_000 });
  await client.goAway();
  const protocolError = frame(FrameType.PushPromise, 0, 1);
  client.send(request(5, PUT), pingFrame(true, DRAIN_PING), request(7, PUT), protocolError);
  await expect.poll(lastStreamIds).toHaveLength(3);
  expect(lastStreamIds()).toEqual([2 ** 31 - 1, 5, 5]);
  expect(calls).toHaveLength(2);
});

test('GOAWAY for a protocol error covers the calls before it, and none after it starts', async () => {
  const { calls } = await start();
  client.send(request(1, PUT), frame(FrameType.PushPromise, 0, 1), request(3, PUT));
  await client.goAway();
  expect(lastStreamIds()).toEqual([1]);
  expect(calls).toHaveLength(1);
});
