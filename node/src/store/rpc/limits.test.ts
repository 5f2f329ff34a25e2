// A hostile client gets the right error, ties up a bounded amount of memory and does not affect
// others.
import * as fc from 'fast-check';
import { gzipSync } from 'node:zlib';
import { afterEach, expect, test } from 'vitest';
import type { CallContext, RequestStream, ResponseStream } from '../../foundation/base/call.ts';
import { encode } from '../../foundation/wire/codec.ts';
import { PutRequest } from '../../foundation/wire/gen/rpc.ts';
import { settingsFrame } from './h2/frames.ts';
import { CLIENT_PREFACE, ErrorCode, Flag, FrameType } from './h2/protocol.ts';
import type { HeaderPair } from './hpack/encoder.ts';
import type { HttpHandler } from './http/exchange.ts';
import type { RpcServerOptions } from './options.ts';
import { type Fixture, method, startServer } from './testing/fixture.ts';
import {
  RawClient,
  REQUEST,
  frame,
  grpcMessage,
  headersFrame,
  messageFrame,
  uint32,
} from './testing/raw-client.ts';

const MIB = 1024 * 1024;
let fixture: Fixture;
let running = 0;
let waited: PromiseWithResolvers<PutRequest>;
const message = encode(PutRequest, PutRequest.create({ key: Buffer.from('k') }));
const big = PutRequest.create({ value: Buffer.alloc(MIB) });

afterEach(async () => {
  await fixture.close();
});

async function start(options: Partial<RpcServerOptions> = {}): Promise<void> {
  running = 0;
  waited = Promise.withResolvers();
  fixture = await startServer(
    [
      method('/t.S/Echo', 'unary', (request: unknown) => request, PutRequest, PutRequest),
      method('/t.S/Big', 'unary', () => big, PutRequest, PutRequest),
      method('/t.S/Wait', 'unary', () => {
        running++;
        return waited.promise;
      }),
      method('/t.S/Deaf', 'bidiStream', async () => new Promise(() => {})),
      method(
        '/t.S/Flood',
        'serverStream',
        async (_request: unknown, call: CallContext, responses: ResponseStream<unknown>) => {
          while (!call.canceled) if (!responses.send(big)) await responses.drained();
        },
        PutRequest,
        PutRequest,
      ),
      method(
        '/t.S/Count',
        'bidiStream',
        async (
          requests: RequestStream<unknown>,
          _call: CallContext,
          responses: ResponseStream<unknown>,
        ) => {
          let count = 0n;
          for await (const _request of requests) count++;
          responses.send(PutRequest.create({ lease: count }));
        },
        PutRequest,
        PutRequest,
      ),
    ],
    options,
  );
}

const to = (name: string, ...more: HeaderPair[]): HeaderPair[] => [
  ...REQUEST.map(([key, value]): HeaderPair => [key, key === ':path' ? `/t.S/${name}` : value]),
  ...more,
];

async function expectServes(): Promise<void> {
  const client = await RawClient.open(fixture.port);
  client.send(headersFrame(1, REQUEST), messageFrame(1, message));
  expect((await client.status(1))?.['grpc-status']).toBe('0');
  client.close();
}

test('rapid reset ends with ENHANCE_YOUR_CALM after starting few handlers', async () => {
  await start({ maxConcurrentStreams: 100 });
  const client = await RawClient.open(fixture.port);
  for (let i = 0; i < 5000; i++) {
    const id = 2 * i + 1;
    client.send(
      headersFrame(id, to('Wait')),
      messageFrame(id, message),
      frame(FrameType.RstStream, 0, id, uint32(8)),
    );
  }
  expect((await client.goAway())?.code).toBe(ErrorCode.EnhanceYourCalm);
  expect(running).toBeLessThanOrEqual(100);
  await expectServes();
});

test.each<[string, () => Buffer, number]>([
  ['pings', () => frame(FrameType.Ping, 0, 0, Buffer.alloc(8)), 10],
  ['ping acks', () => frame(FrameType.Ping, 1, 0, Buffer.alloc(8)), 20_000],
  ['settings', () => settingsFrame([[4, 1000]]), 3000],
  ['priorities', () => frame(FrameType.Priority, 0, 1, Buffer.alloc(5)), 20_000],
  ['unknown frames', () => frame(0x77, 0, 0), 20_000],
  ['window updates', () => frame(FrameType.WindowUpdate, 0, 0, uint32(1)), 20_000],
  ['refused requests', () => headersFrame(1, [['X', 'y']]), 0],
])('a flood of %s ends with ENHANCE_YOUR_CALM', async (name, make, count) => {
  await start();
  const client = await RawClient.open(fixture.port);
  if (count > 0) client.send(...Array.from({ length: count }, make));
  else {
    const ids = Array.from({ length: 2000 }, (_, i) => 2 * i + 1);
    client.send(...ids.map((id) => headersFrame(id, [['X', 'y']])));
  }
  const end = await client.goAway();
  expect(end?.code).toBe(ErrorCode.EnhanceYourCalm);
  if (name === 'pings') expect(end?.text).toBe('too_many_pings');
  await expectServes();
});

test.each([
  ['empty DATA frames', frame(FrameType.Data, 0, 1)],
  ['DATA frames of nothing but padding', frame(FrameType.Data, Flag.Padded, 1, Buffer.of(0))],
])('%s end with ENHANCE_YOUR_CALM', async (_name, nothing) => {
  await start();
  const client = await RawClient.open(fixture.port);
  client.send(headersFrame(1, to('Deaf')), ...Array.from({ length: 20_000 }, () => nothing));
  expect((await client.goAway())?.code).toBe(ErrorCode.EnhanceYourCalm);
});

test('a CONTINUATION flood is stopped, with small and with large frames', async () => {
  await start();
  for (const size of [1, 16_384]) {
    const client = await RawClient.open(fixture.port);
    client.send(frame(FrameType.Headers, 0, 1, Buffer.of(0x82)));
    const crumb = frame(FrameType.Continuation, 0, 1, Buffer.alloc(size));
    for (let i = 0; i < 100; i++) client.send(crumb);
    expect((await client.goAway())?.code).toBe(ErrorCode.EnhanceYourCalm);
  }
  await expectServes();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

test('a header list that decodes to more than the limit is rejected, and the connection stays open', async () => {
  await start();
  const client = await RawClient.open(fixture.port);
  const entry = Buffer.concat([
    Buffer.from([0x40, 1, 0x61, 0x7f, 0x81, 0x1e]),
    Buffer.alloc(4000, 'a'),
  ]);
  client.send(frame(FrameType.Headers, 5, 1, Buffer.concat([entry, Buffer.alloc(10_000, 0xbe)])));
  expect(await client.reset(1)).toBe(ErrorCode.FrameSizeError);
  client.send(headersFrame(3, REQUEST), messageFrame(3, message));
  expect((await client.status(3))?.['grpc-status']).toBe('0');
  client.close();
});

test('streams over the limit are refused', async () => {
  await start({ maxConcurrentStreams: 3 });
  const client = await RawClient.open(fixture.port);
  for (const id of [1, 3, 5, 7]) client.send(headersFrame(id, to('Wait')));
  expect(await client.reset(7)).toBe(ErrorCode.RefusedStream);
  client.send(
    frame(FrameType.RstStream, 0, 1, uint32(8)),
    headersFrame(9, REQUEST),
    messageFrame(9, message),
  );
  expect((await client.status(9))?.['grpc-status']).toBe('0');
  client.close();
});

test('a stream limit of 0 means unlimited', async () => {
  await start({ maxConcurrentStreams: 0 });
  await expectServes();
});

/** Each field takes 4 bytes on the wire and about 100 in memory. */
const LONG_HEAD = Array.from({ length: 1800 }, (): HeaderPair => ['a', '']);

test.each([
  ['handlers run', 'Wait'],
  ['answers are not read', 'Echo'],
])('request headers are charged while %s', async (_name, path) => {
  await start({ heldBytes: 4 * MIB });
  const client = await RawClient.open(fixture.port, [[4, 0]]);
  const ids = Array.from({ length: 20 }, (_, i) => 2 * i + 1);
  for (const id of ids) {
    client.send(headersFrame(id, to(path, ...LONG_HEAD)), messageFrame(id, message));
  }
  expect(await client.reset(39)).toBe(ErrorCode.RefusedStream);
  client.send(...ids.map((id) => frame(FrameType.RstStream, 0, id, uint32(8))));
  client.send(headersFrame(41, REQUEST, true));
  expect(await client.status(41)).toBeDefined();
  client.close();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

test('unfinished bodies use bounded memory', async () => {
  await start({ heldBytes: 4 * MIB });
  const client = await RawClient.open(fixture.port);
  for (let i = 0; i < 300; i++) {
    const id = 2 * i + 1;
    client.send(
      headersFrame(id, to('Echo')),
      frame(FrameType.Data, 0, id, grpcMessage(Buffer.alloc(MIB)).subarray(0, 16_384)),
    );
  }
  // This client ignores the narrowed window, so its requests cannot wait.
  const refused = await client.until(
    (got) => got.headers['grpc-status'] === '8' || got.type === FrameType.RstStream,
  );
  expect(refused?.headers['grpc-message'] ?? refused?.payload.readUInt32BE()).toBeOneOf([
    'etcdserver: too many requests',
    ErrorCode.RefusedStream,
  ]);
  expect(fixture.server.heldBytes).toBeLessThanOrEqual(4 * MIB);
  await expectServes();
  client.close();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

test('empty messages are charged until the handler consumes them', async () => {
  await start();
  const client = await RawClient.open(fixture.port);
  const empty = frame(FrameType.Data, 0, 1, Buffer.alloc(5 * 3000));
  client.send(headersFrame(1, to('Deaf')), empty, empty, empty);
  await expect.poll(() => fixture.server.heldBytes).toBeGreaterThan(MIB);
  client.close();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

test('a stream’s window opens only as the handler reads', async () => {
  await start();
  const client = await RawClient.open(fixture.port);
  const chunk = grpcMessage(Buffer.alloc(16_000));
  client.send(
    headersFrame(1, to('Deaf')),
    ...Array.from({ length: 4 }, () => frame(FrameType.Data, 0, 1, chunk)),
  );
  await expect.poll(() => fixture.server.heldBytes).toBeGreaterThan(64_000);
  await new Promise((resolve) => setTimeout(resolve, 50));
  const opened = client.frames
    .filter((got) => got.type === FrameType.WindowUpdate && got.streamId === 1)
    .reduce((sum, { payload }) => sum + payload.readUInt32BE(), 0);
  expect(opened).toBe(0);
  client.send(frame(FrameType.Data, 0, 1, chunk));
  expect(await client.reset(1)).toBe(ErrorCode.FlowControlError);
  client.close();
});

test('padding does not use up the window of a stream', async () => {
  await start();
  const client = await RawClient.open(fixture.port);
  const padded = Buffer.concat([Buffer.of(255), grpcMessage(Buffer.alloc(0)), Buffer.alloc(255)]);
  const many = Array.from({ length: 250 }, () => frame(FrameType.Data, Flag.Padded, 1, padded));
  client.send(headersFrame(1, to('Count')), ...many);
  await client.until(({ type, streamId }) => type === FrameType.WindowUpdate && streamId === 1);
  client.close();
});

test.each(['Big', 'Flood'])('a client that never reads uses bounded memory: %s', async (name) => {
  await start({ heldBytes: 12 * MIB });
  const client = await RawClient.open(fixture.port, [[4, 0x7fff_ffff]]);
  client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(0x7000_0000)));
  client.socket.pause();
  for (let i = 0; i < 500; i++)
    client.send(headersFrame(2 * i + 1, to(name)), messageFrame(2 * i + 1, message));
  await expect.poll(() => fixture.server.heldBytes).toBeGreaterThan(4 * MIB);
  await new Promise((resolve) => setTimeout(resolve, 100));
  expect(fixture.server.heldBytes).toBeLessThan(12 * MIB);
  await expectServes();
  client.close();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

/** All requests arrive before the first response. */
const slowResponse: HttpHandler = async (_request, responder) => {
  running++;
  await new Promise((resolve) => setTimeout(resolve, 50));
  responder.respond(200, {}, Buffer.alloc(MIB));
};
const noResponse: HttpHandler = () => {
  running++;
  return new Promise(() => {});
};

test('a plain HTTP/2 client that never reads uses bounded memory', async () => {
  await start({ heldBytes: 12 * MIB, http1: slowResponse });
  const client = await RawClient.open(fixture.port, [[4, 0]]);
  const get = REQUEST.filter(([name]) => name !== 'content-type');
  client.send(...Array.from({ length: 50 }, (_, i) => headersFrame(2 * i + 1, get, true)));
  expect(await client.reset(99)).toBe(ErrorCode.EnhanceYourCalm);
  expect(fixture.server.heldBytes).toBeLessThan(12 * MIB);
  client.close();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

test.each<[string, HttpHandler, number]>([
  ['answers', slowResponse, 50],
  ['requests', noResponse, 10_000],
])('a client that accumulates %s over HTTP/1.1 is disconnected', async (_what, http1, count) => {
  await start({ heldBytes: 12 * MIB, http1 });
  const client = await RawClient.openSilent(fixture.port);
  client.socket.pause();
  client.send(Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(count)));
  await expect.poll(() => running).toBeGreaterThan(0);
  await expect.poll(() => fixture.server.connectionCount).toBe(0);
  expect(fixture.server.heldBytes).toBe(0);
  client.close();
});

test('gzip requests are inflated up to the limit', async () => {
  await start({ maxRequestBytes: MIB });
  const client = await RawClient.open(fixture.port);
  const zip: HeaderPair = ['grpc-encoding', 'gzip'];
  const body = (id: number, bytes: Uint8Array): Buffer =>
    frame(FrameType.Data, 1, id, grpcMessage(gzipSync(bytes), 1));
  client.send(headersFrame(1, to('Echo', zip)), body(1, message));
  expect((await client.status(1))?.['grpc-status']).toBe('0');
  client.send(headersFrame(3, to('Echo', zip)), body(3, Buffer.alloc(10 * MIB)));
  expect(await client.status(3)).toMatchObject({ 'grpc-status': '8' });
  client.send(
    headersFrame(5, to('Echo', zip)),
    frame(FrameType.Data, 1, 5, grpcMessage(Buffer.from('junk'), 1)),
  );
  expect(await client.status(5)).toMatchObject({ 'grpc-status': '13' });
  client.send(headersFrame(7, to('Echo', ['grpc-encoding', 'zstd'])));
  expect(await client.status(7)).toMatchObject({
    'grpc-status': '12',
    'grpc-message': 'grpc: Decompressor is not installed for grpc-encoding "zstd"',
  });
  client.send(headersFrame(9, to('Echo')), frame(FrameType.Data, 1, 9, grpcMessage(message, 1)));
  expect(await client.status(9)).toMatchObject({
    'grpc-message':
      'the message has the compressed flag 1; use 0, or 1 with the header grpc-encoding: gzip',
  });
  client.close();
});

test('decompressed gzip requests are charged', async () => {
  await start({ heldBytes: 8 * MIB });
  const client = await RawClient.open(fixture.port);
  const zip: HeaderPair = ['grpc-encoding', 'gzip'];
  const bomb = grpcMessage(gzipSync(encode(PutRequest, big)), 1);
  for (let i = 0; i < 20; i++) {
    client.send(
      headersFrame(2 * i + 1, to('Wait', zip)),
      frame(FrameType.Data, 1, 2 * i + 1, bomb),
    );
  }
  const waiting = () => [...fixture.server.budget.accounts][0]?.waiters ?? 0;
  await expect.poll(() => running + waiting()).toBe(20);
  expect(running).toBeLessThan(8);
  expect(fixture.server.heldBytes).toBeGreaterThan(running * MIB);
  await expectServes();
  client.close();
  waited.resolve(big);
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

test('streamed gzip requests are charged only until the handler consumes them', async () => {
  await start({ heldBytes: 8 * MIB });
  const client = await RawClient.open(fixture.port);
  const bomb = grpcMessage(gzipSync(encode(PutRequest, big)), 1);
  client.send(
    headersFrame(1, to('Count', ['grpc-encoding', 'gzip'])),
    ...Array.from({ length: 10 }, (_, i) => frame(FrameType.Data, i === 9 ? 1 : 0, 1, bomb)),
  );
  expect((await client.status(1))?.['grpc-status']).toBe('0');
  client.close();
});

test.each<[string, HeaderPair[], Record<string, string>]>([
  [
    'a malformed timeout',
    to('Echo', ['grpc-timeout', '1x']),
    { ':status': '400', 'grpc-status': '13' },
  ],
  [
    'a timeout of zero',
    to('Echo', ['grpc-timeout', '0S']),
    { ':status': '200', 'grpc-status': '4' },
  ],
  [
    'GET',
    to('Echo').map(([key, value]) => [key, key === ':method' ? 'GET' : value]),
    { ':status': '405', 'grpc-status': '13' },
  ],
  [
    'no authority',
    to('Echo').filter(([key]) => key !== ':authority'),
    { ':status': '400', 'grpc-status': '13' },
  ],
  [
    'a path without a method',
    to('Echo').map(([key, value]) => [key, key === ':path' ? '/x' : value]),
    { 'grpc-status': '12', 'grpc-message': 'the path "/x" is not /SERVICE/METHOD' },
  ],
])('%s gets the status that gRPC clients expect', async (_name, head, expected) => {
  await start();
  const client = await RawClient.open(fixture.port);
  client.send(headersFrame(1, head, true));
  expect(await client.status(1)).toMatchObject(expected);
  client.close();
});

test('an undecodable message results in Internal', async () => {
  await start();
  const client = await RawClient.open(fixture.port);
  client.send(headersFrame(1, REQUEST), messageFrame(1, Buffer.from([0x0a, 0xff])));
  const status = await client.status(1);
  expect(status?.['grpc-status']).toBe('13');
  expect(status?.['grpc-message']).toMatch(/^the request is not a valid protobuf message/);
  client.close();
});

test('random and mutated input never crashes the process or affects other clients', async () => {
  await start();
  const witness = await RawClient.open(fixture.port);
  const good = Buffer.concat([
    CLIENT_PREFACE,
    settingsFrame([[4, 70_000]]),
    headersFrame(1, REQUEST),
    messageFrame(1, message),
    headersFrame(3, to('Count')),
    messageFrame(3, message, false),
    frame(FrameType.WindowUpdate, 0, 0, uint32(100)),
    messageFrame(3, message),
    headersFrame(5, to('Flood')),
    messageFrame(5, message),
  ]);
  const mutation = fc.tuple(fc.nat(good.length - 1), fc.nat(255));
  const mutated = fc.array(mutation, { maxLength: 8 }).map((changes) => {
    const bytes = Buffer.from(good);
    for (const [at, value] of changes) bytes[at] = value;
    return bytes;
  });
  const noise = fc
    .uint8Array({ maxLength: 400 })
    .map((bytes) => Buffer.concat([CLIENT_PREFACE, settingsFrame([]), bytes]));
  await fc.assert(
    fc.property(fc.oneof(mutated, noise), async (bytes) => {
      const client = await RawClient.openSilent(fixture.port);
      client.send(bytes);
      client.socket.end();
      await new Promise((resolve) => setTimeout(resolve, 2));
      client.close();
    }),
    { numRuns: 400 },
  );
  witness.send(headersFrame(1, REQUEST), messageFrame(1, message));
  expect((await witness.status(1))?.['grpc-status']).toBe('0');
  witness.close();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
  expect(fixture.logger.lines.filter(({ level }) => level === 'error')).toEqual([]);
});
