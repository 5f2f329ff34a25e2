// Large JSON responses: the bytes, their framing, and the memory that they hold.
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { connect as h2connect } from 'node:http2';
import { connect } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import type { BidiStreamHandler } from '../../../foundation/base/call.ts';
import { encode } from '../../../foundation/wire/codec.ts';
import { SharedMessage, encodedMessage, orEncoded } from '../../../foundation/wire/encoded.ts';
import { Event, KeyValue } from '../../../foundation/wire/gen/kv.ts';
import {
  RangeRequest,
  RangeResponse,
  WatchRequest,
  WatchResponse,
} from '../../../foundation/wire/gen/rpc.ts';
import { JsonWriter } from '../../../foundation/wire/json/json-writer.ts';
import { SharedFields } from '../../../foundation/wire/json/shared-fields.ts';
import { jsonFromMessage } from '../../../foundation/wire/json/to-json.ts';
import { method, startServer, textOf, type Fixture } from '../testing/fixture.ts';

const kvs = (count: number, valueBytes: number) =>
  Array.from({ length: count }, (_, index) =>
    KeyValue.create({ key: Buffer.from(`key/${index}`), value: Buffer.alloc(valueBytes, index) }),
  );

let fixture: Fixture;
afterEach(() => fixture.close());

async function serveList(count: number, valueBytes: number) {
  const bytes = encode(RangeResponse, RangeResponse.create({ kvs: kvs(count, valueBytes), count }));
  const release = vi.fn();
  const half = bytes.length >> 1;
  const list = () => encodedMessage([bytes.subarray(0, half), bytes.subarray(half)], release);
  fixture = await startServer(
    [method('/etcdserverpb.KV/Range', 'unary', list, RangeRequest, orEncoded(RangeResponse))],
    { servesJson: true },
  );
  return { bytes, release };
}

async function post(path: string, headers = {}): Promise<IncomingMessage> {
  const options = { host: '127.0.0.1', port: fixture.port, path, method: 'POST', agent: false };
  const [response] = await once(request({ ...options, headers }).end('{}'), 'response');
  return response as IncomingMessage;
}

test('a large list has its length and the same bytes, over HTTP/1.1 and HTTP/2', async () => {
  const { bytes, release } = await serveList(5_000, 100);
  const expected = jsonFromMessage('etcdserverpb.RangeResponse', bytes);
  const response = await post('/v3/kv/range');
  expect(response.headers['content-length']).toBe(`${expected.length}`);
  expect(await textOf(response)).toBe(expected);

  const session = h2connect(`http://127.0.0.1:${fixture.port}`);
  const stream = session.request({ ':method': 'POST', ':path': '/v3/kv/range' }).end('{}');
  expect(Buffer.concat(await stream.toArray()).toString()).toBe(expected);
  session.close();
  await expect.poll(() => release).toHaveBeenCalledTimes(2);
});

test('a list is charged at its binary size, and converted only as the client reads', async () => {
  const { bytes, release } = await serveList(400, 100_000);
  const response = await post('/v3/kv/range');
  await expect.poll(() => fixture.server.heldBytes).toBeGreaterThan(bytes.length + 30_000);
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(fixture.server.heldBytes).toBeLessThan(bytes.length + 500_000);
  expect(release).not.toHaveBeenCalled();

  response.destroy();
  await expect.poll(() => release).toHaveBeenCalledOnce();
  await expect.poll(() => fixture.server.heldBytes).toBe(0);
});

test('a deadline does not cut off a list that has begun', async () => {
  await serveList(200, 100_000);
  const response = await post('/v3/kv/range', { 'grpc-timeout': '1500m' });
  await new Promise((resolve) => setTimeout(resolve, 1_600));
  // On a very busy machine, the deadline passes before the first byte.
  expect(JSON.parse(await textOf(response))).toMatchObject(
    response.statusCode === 200 ? { count: '200' } : { code: 4 },
  );
});

/** Each call gets the same large response, and then a small one. */
async function serveEvents() {
  const field = (init: Partial<WatchResponse>) => encode(WatchResponse, WatchResponse.create(init));
  const events = kvs(300, 1_000).map((kv) => field({ events: [Event.create({ kv })] }));
  const parts = [field({ watchId: 7n }), field({}), field({ fragment: true }), ...events];
  const watch: BidiStreamHandler<WatchRequest, unknown> = (_requests, _call, responses) => {
    responses.send(new SharedMessage(parts));
    responses.send(WatchResponse.create({ canceled: true }));
    return Promise.resolve();
  };
  fixture = await startServer(
    [
      method(
        '/etcdserverpb.Watch/Watch',
        'bidiStream',
        watch,
        WatchRequest,
        orEncoded(WatchResponse),
      ),
    ],
    { servesJson: true },
  );
  const large = jsonFromMessage('etcdserverpb.WatchResponse', Buffer.concat(parts));
  return [`{"result":${large}}`, '{"result":{"canceled":true}}'];
}

test('each response of a stream is one HTTP chunk, in order', async () => {
  const expected = await serveEvents();
  const socket = connect(fixture.port, '127.0.0.1');
  socket.write(
    'POST /v3/watch HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 0\r\n\r\n',
  );
  const text = Buffer.concat(await socket.toArray()).toString();
  const chunks = expected.map((line) => `${(line.length + 1).toString(16)}\r\n${line}\n\r\n`);
  expect(text.slice(text.indexOf('\r\n\r\n') + 4)).toBe(`${chunks.join('')}0\r\n\r\n`);
});

test('each response is one WebSocket text message, and watchers share the conversion', async () => {
  const expected = await serveEvents();
  using base64 = vi.spyOn(JsonWriter.prototype, 'base64');
  // The conversions are kept for a second, which a busy machine could exceed.
  using _ = vi.spyOn(SharedFields.prototype, 'clear').mockReturnValue();
  const received = await Promise.all(
    [1, 2, 3, 4].map(async () => {
      const socket = new WebSocket(`ws://127.0.0.1:${fixture.port}/v3/watch`);
      const messages: string[] = [];
      socket.on('message', (data: Buffer, isBinary) => messages.push(isBinary ? '' : String(data)));
      await once(socket, 'close');
      return messages;
    }),
  );
  expect(received).toEqual([expected, expected, expected, expected]);
  // A key and a value for each event, each measured and then written.
  expect(base64).toHaveBeenCalledTimes(300 * 2 * 2);
});
