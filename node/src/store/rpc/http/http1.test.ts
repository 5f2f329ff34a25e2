// Request targets, chunks and idle timeouts of HTTP/1.1 connections.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { ProcessBudget } from '../memory/budget.ts';
import { recordingLogger, testClock } from '../testing/fixture.ts';
import { bodyOf, type HttpHandler } from './exchange.ts';
import { Http1Front } from './http1.ts';

const TIMEOUT_MS = 100;
const LONG = Buffer.alloc(30 * 1024 * 1024);

let front: Http1Front;
let server: Server;
let client: Socket;
let text: string;
/** Requests whose client disconnected. */
let gone: string[];

const handler: HttpHandler = async (request, responder) => {
  responder.onClose(() => gone.push(request.url));
  await bodyOf(request, 1000);
  if (request.url === '/stream') {
    responder.start(200, {});
    for (const part of ['one', Buffer.from('two'), 'three']) responder.write(part);
    return responder.end();
  }
  if (request.method === 'GET') return responder.respond(200, {}, `<${request.url}>`);
  if (request.url === '/slow') await new Promise((done) => setTimeout(done, 4 * TIMEOUT_MS));
  responder.respond(200, {}, request.url === '/long' ? LONG : 'answer');
};

beforeEach(async () => {
  text = '';
  gone = [];
  front = new Http1Front({
    handler,
    upgrade: undefined,
    clock: testClock,
    logger: recordingLogger(),
    budget: new ProcessBudget({ minBytes: 1 << 30, clock: testClock }),
  });
  front.server.timeout = TIMEOUT_MS;
  const peer = { remoteAddress: '', certificateCommonName: undefined, isSecure: false };
  server = createServer({ pauseOnConnect: true }, (socket) => front.accept(socket, peer));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  client = connect((server.address() as AddressInfo).port, '127.0.0.1'); // of a TCP server
  client.on('error', () => {});
  client.on('data', (part) => (text += String(part)));
});
afterEach(() => {
  client.destroy();
  front.close();
  server.close();
});

const ask = (path: string, more = ''): boolean =>
  client.write(`POST ${path} HTTP/1.1\r\nHost: x\r\n${more}\r\n`);

test('each write is a chunk of its own, also within one tick', async () => {
  ask('/stream');
  await expect.poll(() => text).toContain('3\r\none\r\n3\r\ntwo\r\n5\r\nthree\r\n0\r\n');
});

test.each([
  ['http://store:2379/health?serializable=true', '/health?serializable=true'],
  ['HTTPS://[::1]:2379//v3/kv/range', '//v3/kv/range'],
  ['http://store', '/'],
  ['http://store?next=http://other/', '/?next=http://other/'],
  ['/to/http://store/', '/to/http://store/'],
])('the target %s is %s', async (target, url) => {
  client.write(`GET ${target} HTTP/1.1\r\nHost: x\r\n\r\n`);
  await expect.poll(() => text).toContain(`<${url}>`);
});

test('a slow handler does not time out', async () => {
  ask('/slow');
  await expect.poll(() => text).toContain('answer');
});

test('a client that stalls in the middle of its request is disconnected', async () => {
  ask('/quick', 'Content-Length: 10\r\n');
  await expect.poll(() => client.closed).toBe(true);
  expect(text).toBe('');
});

test('a client that does not read its response is disconnected', async () => {
  client.pause();
  ask('/long');
  await expect.poll(() => gone).toEqual(['/long']);
});
