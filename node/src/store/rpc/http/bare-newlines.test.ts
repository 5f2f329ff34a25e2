import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { sleep } from '../../../foundation/platform/testing/waiting.ts';
import { ProcessBudget } from '../memory/budget.ts';
import { recordingLogger, testClock } from '../testing/fixture.ts';
import { withStrictProbe } from './bare-newlines.ts';
import { Http1Front } from './http1.ts';

const WRITE = 'POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n';

/** Sends the parts one at a time, and reads until the server closes the connection. */
async function send(...parts: string[]) {
  const handled: string[] = [];
  const front = new Http1Front({
    handler: (request, responder) => {
      handled.push(request.url);
      responder.respond(200, {}, 'ok');
    },
    upgrade: undefined,
    clock: testClock,
    logger: recordingLogger(),
    budget: new ProcessBudget({ minBytes: 1 << 30, clock: testClock }),
  });
  const peer = { remoteAddress: '', certificateCommonName: undefined, isSecure: false };
  const server = createServer({ pauseOnConnect: true }, (socket) => front.accept(socket, peer));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').setNoDelay();
  let text = '';
  client.on('error', () => {}).on('data', (part) => (text += String(part)));
  const closed = new Promise((resolve) => client.on('close', resolve));
  for (const part of parts) {
    client.write(part);
    await sleep(2);
  }
  await closed;
  front.close();
  server.close();
  return { handled, status: text.split(' ')[1] };
}

test.each([
  'GET /health HTTP/1.0\n\n',
  'GET /health?serializable=true HTTP/1.0\n\n\n',
  'GET /readyz HTTP/1.1\nHost: x\nConnection: keep-alive\n\n',
  'HEAD /livez HTTP/1.1\r\nHost: x\r\n\n',
])('%j gets a response, whole or byte by byte', async (probe) => {
  const expected = { handled: [probe.split(' ')[1]], status: '200' };
  expect(await send(probe)).toEqual(expected);
  expect(await send(...probe.split(''))).toEqual(expected);
});

test.each(['1.0', '1.1'])('no request can follow a probe of HTTP/%s', async (version) => {
  const probe = `GET /health HTTP/${version}\nHost: x\nConnection: keep-alive\n\n`;
  expect((await send(probe + WRITE)).handled).toEqual(['/health']);
  expect((await send(probe, WRITE)).handled).toEqual(['/health']);
});

test.each([
  'POST /health HTTP/1.0\n\n',
  'GET /v3/watch HTTP/1.0\n\n',
  'GET /health/../v3/watch HTTP/1.0\n\n',
  'GET /health HTTP/1.0\nContent-Length: 5\n\n',
  'GET /health HTTP/1.1\r\nHost: x\nTransfer-Encoding: chunked\r\n\r\n',
  'GET /health HTTP/1.0\nA: b\rContent-Length: 5\n\n',
  'GET /health HTTP/1.0\nA: b\n folded\n\n',
  `GET /health HTTP/1.0\nA: ${'b'.repeat(5000)}\n\n`,
])('other requests with bare newlines are rejected (%#)', async (request) => {
  expect(await send(request + WRITE)).toEqual({ handled: [], status: '400' });
});

test('a well-formed request and what follows it are not changed', () => {
  const bytes = Buffer.from(`GET /health HTTP/1.1\r\nHost: x\r\n\r\n${WRITE}\n\n`);
  expect(withStrictProbe(bytes)).toBe(bytes);
});
