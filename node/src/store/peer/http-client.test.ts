import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createPeerAgent } from './http-client.ts';
import { peerGet, peerPost } from './testing/requests.ts';

let server: Server;
let url: string;

beforeEach(async () => {
  server = createServer((request, response) => {
    request.setEncoding('utf8');
    let body = '';
    request.on('data', (part: string) => (body += part));
    request.on('end', () => response.end(`${request.method} ${body}`));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

test('a GET with a body, as used for hashes, arrives intact and leaves the connection usable', async () => {
  const agent = createPeerAgent(undefined);
  for (const revision of [7, 8]) {
    const body = Buffer.from(`{"revision":${revision}}`);
    const response = await peerGet(url, '/members/hashkv', { agent, body });
    expect(response.status).toBe(200);
    expect(Buffer.from(response.body).toString()).toBe(`GET {"revision":${revision}}`);
  }
  agent.close();
});

test('an at-most-once request is not retried when its connection breaks before the response', async () => {
  const posts: string[] = [];
  server.prependListener('request', (request) => {
    if (request.method !== 'POST') return;
    posts.push(request.url ?? '');
    request.socket.resetAndDestroy();
  });
  const agent = createPeerAgent(undefined);
  const post = async (path: string, isOnce: boolean): Promise<unknown> => {
    await peerGet(url, '/', { agent }); // leaves a connection that can be used again
    return peerPost(url, path, new Uint8Array(1), 'application/protobuf', { agent, isOnce });
  };
  await expect(post('/once', true)).rejects.toThrow();
  await expect(post('/again', false)).rejects.toThrow();
  expect(posts.filter((path) => path === '/once')).toHaveLength(1);
  expect(posts.filter((path) => path === '/again').length).toBeGreaterThan(1);
  agent.close();
});
