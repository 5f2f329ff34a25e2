// Healthy clients want more memory than a small member has for them. All are served.
import { once } from 'node:events';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { Client, op } from '../../../node/src/foundation/client/index.ts';
import { grpcMessage } from '../../../node/src/store/rpc/testing/raw-client.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import { encode, type Codec } from '../../../node/src/foundation/wire/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';

const MB = 1_000_000;
/** Nine tenths of the heap. */
const BUDGET_BYTES = 90 * MB;
const CLIENTS = 160;
const LIST = rpc.RangeRequest.create({ key: Buffer.from('list/'), rangeEnd: Buffer.from('list0') });

let cluster: TestCluster;
let client: Client;
let url: string;

beforeAll(async () => {
  const launch = () => ({ env: { NODE_OPTIONS: '--max-old-space-size=96' } });
  cluster = await startCluster({ place: () => ({ launch }) });
  url = cluster.member(0).clientUrl;
  client = new Client({ endpoints: [url], timeoutMs: 60_000 });
  await client.put('large', Buffer.alloc(MB));
  for (let from = 0; from < 1100; from += 100) {
    const putOf = (_: unknown, i: number) => op.put(`list/${from + i}`, Buffer.alloc(1000));
    await client
      .txn()
      .thenDo(...Array.from({ length: 100 }, putOf))
      .commit();
  }
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

const times = <T>(count: number, run: (i: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length: count }, (_, i) => run(i)));

async function metric(name: string): Promise<number> {
  const lines = (await (await fetch(`${url}/metrics`)).text()).split('\n');
  const values = lines.filter((line) => line.startsWith(name)).map((line) => line.split(' ')[1]);
  return values.map(Number).reduce((sum, value) => sum + value);
}

function newSession(): ClientHttp2Session {
  const session = connect(url, { maxSessionMemory: 1000 }).on('error', () => {});
  onTestFinished(() => session.destroy());
  return session;
}

function call<T>(
  method: { path: string; request: Codec<T> },
  fields: Partial<T>,
  session = newSession(),
): ClientHttp2Stream {
  return session
    .request({ ':method': 'POST', ':path': method.path, 'content-type': 'application/grpc' })
    .on('error', () => {})
    .end(grpcMessage(encode(method.request, method.request.create(fields))));
}

async function post(path: string, body: object): Promise<AsyncIterable<Uint8Array>> {
  const response = await fetch(url + path, { method: 'POST', body: JSON.stringify(body) });
  expect(response.status).toBe(200);
  // Locks the body, which fetch would otherwise cancel when the Response is garbage collected.
  return response.body!.values();
}

/** Rejects if the response ends before it has this size. */
async function read(response: AsyncIterable<Uint8Array>, wantedBytes: number): Promise<void> {
  let bytes = 0;
  for await (const { length } of response) if ((bytes += length) >= wantedBytes) return;
  throw new Error(`the response ended after ${bytes} bytes`);
}

const { range, rangeStream, txn, put } = rpc.KVService;
const LARGE = rpc.RangeRequest.create({ key: Buffer.from('large') });

test.each<[string, (session?: ClientHttp2Session) => ClientHttp2Stream]>([
  ['long lists', (session) => call(range, LIST, session)],
  ['pages', (session) => call(range, { ...LIST, limit: 1000 }, session)],
  ['large values', (session) => call(range, LARGE, session)],
  ['streamed lists', (session) => call(rangeStream, LIST, session)],
  [
    'transactions',
    (session) => call(txn, { success: [rpc.RequestOp.create({ requestRange: LARGE })] }, session),
  ],
])('%s arrive, on many connections and on a shared one', async (_name, start) => {
  const shared = newSession();
  await times(CLIENTS, (i) => read(start(i % 2 === 0 ? shared : undefined), MB));
});

test('lists arrive as JSON', async () => {
  const list = { key: btoa('list/'), range_end: btoa('list0') };
  await times(CLIENTS / 2, async () => read(await post('/v3/kv/range', list), MB));
});

test('every watcher receives every large event', async () => {
  const createRequest = rpc.WatchCreateRequest.create({ key: Buffer.from('w'), prevKv: true });
  const watches = await times(CLIENTS, async (i) => {
    if (i % 4 === 0)
      return post('/v3/watch', { create_request: { key: btoa('w'), prev_kv: true } });
    const stream = call(rpc.WatchService.watch, { createRequest });
    await once(stream, 'response');
    return stream;
  });
  const writes = times(2, () => client.put('w', Buffer.alloc(MB / 2)));
  await Promise.all([writes, ...watches.map((watch) => read(watch, 1.5 * MB))]);
});

test('large writes all succeed', async () => {
  const value = Buffer.alloc(MB);
  const json = { key: btoa('up'), value: value.toString('base64') };
  await times(CLIENTS, async (i) =>
    read(
      i % 4 === 0 ? await post('/v3/kv/put', json) : call(put, { key: Buffer.from('up'), value }),
      1,
    ),
  );
});

test('a watch without TLS counts half toward the connection limit', async () => {
  const body = '{"create_request":{"key":"aw=="}}';
  const watch = (): Promise<unknown> => {
    const socket = connectTcp(Number(new URL(url).port), '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    socket.write(
      `POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
    );
    return Promise.race([once(socket, 'data'), once(socket, 'close')]);
  };
  await times(200, watch);
  // One connection per 72 KiB of the heap would be 1,365.
  expect(await metric('binnacle_connections_limit')).toBeGreaterThanOrEqual(1_365 + 100);
});

test('only clients that have stopped reading are disconnected, and they are counted', async () => {
  expect(await metric('binnacle_memory_evictions_total')).toBe(0);
  for (let i = 0; i < CLIENTS; i++) call(range, LIST);
  await expect.poll(() => metric('binnacle_connections_waiting')).toBeGreaterThan(CLIENTS / 2);
  expect(await metric('binnacle_connections_held_bytes')).toBeLessThan(BUDGET_BYTES);
  await client.get('list/1');
  await read(call(range, LIST), MB);
  expect(await metric('binnacle_memory_evictions_total{reason="not_reading"}')).toBeGreaterThan(0);
});
