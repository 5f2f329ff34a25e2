// The client and the adapter, against each other.
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { afterEach, expect, test } from 'vitest';
import { messageOf, utf8FromText } from '../../foundation/base/index.ts';
import { PEER_ROUTES } from '../../foundation/wire/peer-routes.ts';
import { endpoint, jsonLine, plain, withFailure, type Endpoint } from './endpoint.ts';
import { httpRoutes } from './http-adapter.ts';
import { callRoute, callUrl, httpRequester, successText, textOf } from './route-client.ts';

const CLUSTER_ID = 0xc1n;
const timeoutMs = 60_000;
const { hashKv, restore, space } = PEER_ROUTES;

let server: Server;
afterEach(() => server.close().closeAllConnections());

/** Returns the URL. */
async function serve(...[one]: Endpoint[]): Promise<string> {
  server = createServer(httpRoutes([one!], CLUSTER_ID)[one!.route.path]);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function* megabytes(count: number): Generator<Uint8Array> {
  for (let i = 0; i < count; i++) yield new Uint8Array(1 << 20);
}

test('a request has the method, path and content type of its route, and tries each URL', async () => {
  const url = await serve(
    endpoint(hashKv, async ({ method, path, search, ...request }) =>
      jsonLine(200, [
        `${method} ${path} ${search}`,
        request.header('content-type'),
        request.header('x-etcd-cluster-id'),
        (await request.body()).length,
      ]),
    ),
  );
  const requester = httpRequester(undefined);
  const request = { timeoutMs, suffix: '?a=b', clusterId: 0xabn, body: utf8FromText('{}') };
  const response = await callRoute(requester, hashKv, ['unix:///missing/socket', url], request);
  requester.close();
  expect(textOf(response)).toBe('["GET /members/hashkv ?a=b","application/json","ab",2]\n');
  expect(response.headers['x-etcd-cluster-id']).toBe('c1');
});

test('another method is rejected before the handler runs', async () => {
  const url = await serve(endpoint(space, () => plain(200, 'served')));
  const response = await callUrl(space, url, { timeoutMs, method: 'PUT' });
  expect([response.status, response.headers['allow']]).toEqual([405, 'GET']);
  expect(() => successText(response)).toThrow('status 405: Method Not Allowed');
});

test('an upload is not subject to the limit on bodies', async () => {
  const url = await serve(
    endpoint(restore, async (request) => {
      let bytes = 0;
      for await (const chunk of request.chunks()) bytes += chunk.length;
      return plain(200, String(bytes));
    }),
  );
  const upload = () => Readable.from(megabytes(8));
  expect(successText(await callUrl(restore, url, { timeoutMs, upload }))).toBe(String(8 << 20));
});

test("an upload that is rejected unread gets the handler's error", async () => {
  const failure = (error: unknown) => plain(409, messageOf(error));
  const reject = endpoint(restore, () => Promise.reject(new Error('not now')));
  const url = await serve(...withFailure(failure, [reject]));
  const upload = () => Readable.from(megabytes(64));
  const response = await callUrl(restore, url, { timeoutMs, upload });
  expect([response.status, textOf(response)]).toEqual([409, 'not now']);
});
