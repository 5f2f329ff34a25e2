// The JSON gateway over HTTP/1.1, HTTP/2 and WebSocket. test/conformance compares it with etcd.
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { connect as h2connect } from 'node:http2';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { WebSocket as PingingSocket } from 'ws';
import {
  type BidiStreamHandler,
  type CallContext,
  type ServerStreamHandler,
} from '../../../foundation/base/call.ts';
import { EtcdError, GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';
import {
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  SnapshotRequest,
  SnapshotResponse,
  WatchRequest,
  WatchResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { method, startServer, testClock, type Fixture } from '../testing/fixture.ts';

const MAX_REQUEST_BYTES = 64 * 1024;

/** The calls that the handlers received. */
let calls: CallContext[];
let canceled: Promise<void>;
/** The number of snapshot blobs produced. */
let blobsMade: number;

const BLOBS = 200;
const BLOB_BYTES = 50_000;

const range = async (request: RangeRequest, call: CallContext): Promise<RangeResponse> => {
  calls.push(call);
  const key = Buffer.from(request.key).toString();
  if (key === '') throw new EtcdError('EmptyKey');
  if (key === 'secret') throw new StatusError(GrpcStatus.Unauthenticated, 'who are you');
  if (key === 'bug') throw new Error('a bug');
  if (key === 'slow') await new Promise<void>((resolve) => call.onCancel(resolve));
  const kv = KeyValue.create({ key: request.key, lease: 7587862094480836873n });
  return RangeResponse.create({ kvs: [kv], count: request.key.length });
};

const watch: BidiStreamHandler<WatchRequest, WatchResponse> = async (requests, call, responses) => {
  canceled = new Promise((resolve) => void call.onCancel(resolve));
  for await (const { createRequest, cancelRequest } of requests) {
    if (cancelRequest !== undefined) throw new EtcdError('NoLeader');
    const watchId = createRequest?.watchId ?? 0n;
    responses.send(WatchResponse.create({ created: true, watchId }));
  }
  if (!call.canceled) await canceled;
};

const snapshot: ServerStreamHandler<SnapshotRequest, SnapshotResponse> = async (
  _request,
  _call,
  responses,
) => {
  for (blobsMade = 0; blobsMade < BLOBS; blobsMade++) {
    const blob = new Uint8Array(BLOB_BYTES).fill(blobsMade);
    if (!responses.send(SnapshotResponse.create({ blob }))) await responses.drained();
  }
};

let fixture: Fixture;

beforeEach(async () => {
  calls = [];
  fixture = await startServer(
    [
      method('/etcdserverpb.KV/Range', 'unary', range, RangeRequest, RangeResponse),
      method(
        '/etcdserverpb.KV/Put',
        'unary',
        () => PutResponse.create({}),
        PutRequest,
        PutResponse,
      ),
      method('/etcdserverpb.Watch/Watch', 'bidiStream', watch, WatchRequest, WatchResponse),
      method(
        '/etcdserverpb.Maintenance/Snapshot',
        'serverStream',
        snapshot,
        SnapshotRequest,
        SnapshotResponse,
      ),
    ],
    { servesJson: true, maxRequestBytes: MAX_REQUEST_BYTES },
  );
});
afterEach(() => fixture.close());

const url = (path: string): string => `http://127.0.0.1:${fixture.port}/v3/${path}`;

async function post(path: string, body: string, headers: Record<string, string> = {}) {
  const response = await fetch(url(path), { method: 'POST', body, headers });
  const text = await response.text();
  return { status: response.status, headers: response.headers, text };
}

/** Yields the lines of a response as they arrive. */
async function* linesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<unknown> {
  let text = '';
  for await (const piece of body) {
    const lines = (text + Buffer.from(piece).toString()).split('\n');
    text = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line);
  }
}

test('a call returns JSON', async () => {
  const { status, headers, text } = await post('kv/range', '{"key":"Zm9v"}');
  expect(status).toBe(200);
  expect(headers.get('content-type')).toBe('application/json');
  expect(text).toBe('{"kvs":[{"key":"Zm9v","lease":"7587862094480836873"}],"count":"3"}');
});

test('a large list is converted to JSON in steps that yield to other clients', async () => {
  let steps = 0;
  const clock = { ...testClock, yieldNow: () => (steps++, testClock.yieldNow()) };
  const names = Array.from({ length: 100_000 }, (_, i) => `key ${i}`);
  const list = (): RangeResponse =>
    RangeResponse.create({ kvs: names.map((name) => KeyValue.create({ key: Buffer.from(name) })) });
  const other = await startServer(
    [method('/etcdserverpb.KV/Range', 'unary', list, RangeRequest, RangeResponse)],
    { servesJson: true, clock },
  );
  const response = await fetch(`http://127.0.0.1:${other.port}/v3/kv/range`, { method: 'POST' });
  const { kvs } = (await response.json()) as { kvs: { key: string }[] };
  expect(kvs.map(({ key }) => Buffer.from(key, 'base64').toString())).toEqual(names);
  expect(steps).toBeGreaterThan(10);
  await other.close();
});

test('an error has its gRPC code and the matching HTTP status', async () => {
  const empty = await post('kv/range', '');
  expect(empty).toMatchObject({
    status: 400,
    text: '{"code":3,"message":"etcdserver: key is not provided"}',
  });
  const secret = await post('kv/range', '{"key":"c2VjcmV0"}');
  expect(secret.status).toBe(401);
  expect(secret.headers.get('www-authenticate')).toBe('who are you');
  expect(await post('kv/range', '{"key":"YnVn"}')).toMatchObject({ status: 500 });
  expect(fixture.logger.lines).toMatchObject([{ message: expect.stringContaining('unexpected') }]);
});

test('a request to upgrade to HTTP/2 gets an HTTP/1.1 response', async () => {
  const headers = { Connection: 'Upgrade, HTTP2-Settings', Upgrade: 'h2c', 'HTTP2-Settings': '' };
  const status = await new Promise((resolve, reject) => {
    httpRequest(url('kv/range'), { method: 'POST', headers }, ({ statusCode }) =>
      resolve(statusCode),
    )
      .on('error', reject)
      .end('{"key":"Zm9v"}');
  });
  expect(status).toBe(200);
});

test('only POST requests to known methods are accepted', async () => {
  const { status } = await fetch(url('kv/range'));
  expect(status).toBe(501);
  expect((await post('kv/nothing', '{}')).status).toBe(404);
  expect((await post('lease/grant', '{}')).status).toBe(404);
});

test('a path with an empty segment is redirected, preserving the body', async () => {
  const doubled = url('kv/range').replace('/v3/', '//v3//');
  const request = { method: 'POST', body: '{"key":"Zm9v"}' };
  const first = await fetch(`${doubled}?a=b`, { ...request, redirect: 'manual' });
  expect(first.status).toBe(307);
  expect(first.headers.get('location')).toBe('/v3/kv/range?a=b');
  expect(await (await fetch(doubled, request)).json()).toMatchObject({ count: '3' });
});

test('the token and gRPC metadata reach the handler', async () => {
  await post('kv/range', '{"key":"Zm9v"}', {
    authorization: 'abc.1',
    accept: 'text/plain',
    'Grpc-Metadata-HasLeader': 'true',
  });
  const [call] = calls;
  expect(call?.header('authorization')).toBe('abc.1');
  expect(call?.header('grpcgateway-accept')).toBe('text/plain');
  expect(call?.header('hasleader')).toBe('true');
  expect(call?.header('token')).toBeUndefined();
});

test('a deadline ends the call', async () => {
  const slow = await post('kv/range', '{"key":"c2xvdw=="}', { 'Grpc-Timeout': '20m' });
  expect(slow).toMatchObject({ status: 504 });
  await expect.poll(() => calls[0]?.canceled).toBe(true);
  expect(await post('kv/range', '{}', { 'Grpc-Timeout': 'soon' })).toMatchObject({ status: 400 });
});

test('an oversized request is rejected, and the next one succeeds', async () => {
  const value = Buffer.alloc(MAX_REQUEST_BYTES + 512 * 1024).toString('base64');
  const refused = await post('kv/put', `{"value":"${value}"}`);
  expect(refused.status).toBe(429);
  expect(refused.text).toContain('grpc: received message larger than max');
  expect(await post('kv/put', `"${value}${value}"`)).toMatchObject({ status: 429 });
  expect((await post('kv/put', '{}')).status).toBe(200);
});

test('a watch continues after the request body ends, until the client disconnects', async () => {
  const body = '{"create_request":{"watch_id":1}}{"create_request":{"watch_id":"2"}}';
  const abort = new AbortController();
  const response = await fetch(url('watch'), { method: 'POST', body, signal: abort.signal });
  const lines = linesOf(response.body!);
  expect((await lines.next()).value).toEqual({ result: { created: true, watch_id: '1' } });
  expect((await lines.next()).value).toEqual({ result: { created: true, watch_id: '2' } });
  abort.abort();
  await canceled;
});

test('a stream accepts further requests while responding, over HTTP/1.1', async () => {
  const request = httpRequest(url('watch'), { method: 'POST' });
  const responded = new Promise<AsyncIterable<Uint8Array>>((resolve) =>
    request.on('response', resolve),
  );
  request.write('{"create_request":{"watch_id":1}');
  request.write('}');
  const lines = linesOf(await responded);
  expect((await lines.next()).value).toEqual({ result: { created: true, watch_id: '1' } });
  request.end('{"cancel_request":{}}');
  expect((await lines.next()).value).toEqual({
    error: { code: 14, message: 'etcdserver: no leader' },
  });
  expect((await lines.next()).done).toBe(true);
});

test('a stream accepts further requests while responding, over HTTP/2', async () => {
  const session = h2connect(`http://127.0.0.1:${fixture.port}`);
  const stream = session.request({ ':method': 'POST', ':path': '/v3/watch' }, { endStream: false });
  stream.write('{"create_request":{"watch_id":1}}');
  const lines = linesOf(stream);
  expect((await lines.next()).value).toEqual({ result: { created: true, watch_id: '1' } });
  stream.write('{"create_request":{"watch_id":2}}');
  expect((await lines.next()).value).toEqual({ result: { created: true, watch_id: '2' } });
  session.destroy();
  await canceled;
});

test('a long stream respects backpressure and arrives complete', async () => {
  const response = await fetch(url('maintenance/snapshot'), { method: 'POST' });
  for (let before = -1; before !== blobsMade;) {
    before = blobsMade;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  // The remainder exceeds all socket buffers combined.
  expect(blobsMade).toBeLessThan(BLOBS);
  let blobs = 0;
  for await (const line of linesOf(response.body!)) {
    const { result } = line as { result: { blob: string } };
    expect(Buffer.from(result.blob, 'base64').equals(Buffer.alloc(BLOB_BYTES, blobs))).toBe(true);
    blobs++;
  }
  expect(blobs).toBe(BLOBS);
});

test('each WebSocket message is one object', async () => {
  const socket = new WebSocket(url('watch').replace('http', 'ws'), ['Bearer', 'abc.1']);
  const messages: unknown[] = [];
  let heard = (): void => {};
  socket.onmessage = ({ data }) => {
    messages.push(JSON.parse(String(data)));
    heard();
  };
  const next = (): Promise<void> => new Promise((resolve) => void (heard = resolve));
  await new Promise((resolve) => void (socket.onopen = resolve));
  expect(socket.protocol).toBe('Bearer');
  for (const id of [1, 2]) {
    const responded = next();
    socket.send(`{"create_request":{"watch_id":${id}}}`);
    await responded;
  }
  const closed = new Promise((resolve) => void (socket.onclose = resolve));
  socket.send('{"cancel_request":{}}');
  await closed;
  expect(messages).toEqual([
    { result: { created: true, watch_id: '1' } },
    { result: { created: true, watch_id: '2' } },
    { error: { code: 14, message: 'etcdserver: no leader' } },
  ]);
});

test('closing a WebSocket ends the call', async () => {
  const socket = new WebSocket(url('watch').replace('http', 'ws'));
  const responded = new Promise((resolve) => void (socket.onmessage = resolve));
  await new Promise((resolve) => void (socket.onopen = resolve));
  socket.send('{"create_request":{}}');
  await responded;
  socket.close();
  await canceled;
});

test('WebSocket pings do not accumulate in the budget', async () => {
  const socket = new PingingSocket(url('watch').replace('http', 'ws'));
  await once(socket, 'open');
  for (let n = 0; n < 5; n++) {
    socket.ping('still here');
    await once(socket, 'pong');
  }
  expect(fixture.server.heldBytes).toBe(0);
  socket.terminate();
});

test('an oversized WebSocket message is rejected without a server error', async () => {
  const socket = new WebSocket(url('watch').replace('http', 'ws'));
  await new Promise((resolve) => void (socket.onopen = resolve));
  const closed = new Promise<CloseEvent>((resolve) => void (socket.onclose = resolve));
  socket.send(`{"create_request":{"key":"${'A'.repeat(2_000_000)}"}}`);
  expect((await closed).code).toBe(1009);
  expect(fixture.logger.lines).toEqual([]);
});

test('a WebSocket for an unknown path is rejected', async () => {
  const socket = new WebSocket(url('nothing').replace('http', 'ws'));
  await new Promise((resolve) => void (socket.onerror = resolve));
  expect(socket.readyState).toBe(socket.CLOSED);
});

/** Sends partial watch requests and reports when a response arrives. */
interface Asking {
  send(piece: string): void;
  readonly responded: Promise<unknown>;
  close(): void;
}

function askOverHttp1(): Asking {
  const request = httpRequest(url('watch'), { method: 'POST' }).on('error', () => {});
  const responded = new Promise((resolve) => void request.on('response', resolve));
  return { send: (piece) => request.write(piece), responded, close: () => request.destroy() };
}

function askOverHttp2(): Asking {
  const session = h2connect(`http://127.0.0.1:${fixture.port}`);
  const stream = session.request({ ':method': 'POST', ':path': '/v3/watch' }, { endStream: false });
  const responded = new Promise((resolve) => void stream.on('response', resolve));
  return { send: (piece) => stream.write(piece), responded, close: () => session.destroy() };
}

async function askOverWebSocket(): Promise<Asking> {
  const socket = new WebSocket(url('watch').replace('http', 'ws'));
  const responded = new Promise((resolve) => void (socket.onmessage = resolve));
  await new Promise((resolve) => void (socket.onopen = resolve));
  return { send: (piece) => socket.send(piece), responded, close: () => socket.close() };
}

test.each([
  ['HTTP/1.1', askOverHttp1],
  ['HTTP/2', askOverHttp2],
  ['WebSocket', askOverWebSocket],
])('a partial request is charged until it is complete: %s', async (_protocol, ask) => {
  const asking = await ask();
  const PART_BYTES = 300_000;
  asking.send(`{"create_request":{"key":"${'A'.repeat(PART_BYTES)}`);
  await expect.poll(() => fixture.server.heldBytes).toBeGreaterThan(PART_BYTES);
  asking.send('"}}');
  await asking.responded;
  await expect.poll(() => fixture.server.heldBytes).toBeLessThan(PART_BYTES / 2);
  asking.close();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

test('a WebSocket with too much queued is closed', async () => {
  const small = await startServer(
    [method('/v3lockpb.Lock/Lock', 'unary', () => new Promise(() => {}))],
    { servesJson: true, heldBytes: 400_000 },
  );
  const socket = new WebSocket(`ws://127.0.0.1:${small.port}/v3/lock/lock`);
  await new Promise((resolve) => void (socket.onopen = resolve));
  const closed = new Promise((resolve) => void (socket.onclose = resolve));
  for (let n = 0; n < 20; n++) socket.send(`{"name":"${'A'.repeat(10_000)}"}`);
  await closed;
  await small.close();
});
