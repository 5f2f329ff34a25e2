// Joins, removals and restores on the peer port are recorded, and the routes still receive the full
// request.
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { textFromUtf8 } from '../../../foundation/base/index.ts';
import type { PeerRoute } from '../../peer/index.ts';
import { sendJson, sendText } from '../../peer/http-responses.ts';
import { readBody } from '../../../foundation/platform/http.ts';
import { realClock } from '../../../foundation/platform/index.ts';
import { recordedRoutes } from './peer-records.ts';
import { Policy } from './policy.ts';
import { Records } from './records.ts';

const BODY = JSON.stringify({ peerUrls: ['http://10.0.0.9:2380'] });

const echo: PeerRoute = (request, response) => {
  void readBody(request, 1_000).then((body) => sendText(response, 200, textFromUtf8(body) ?? ''));
};

/** Returns the status, response and records of a POST to `path`. */
async function post(path: string, writer: object, isBlocking: boolean, serve = echo) {
  const lines: string[] = [];
  const records = new Records({ clock: realClock, member: 'm1', start: 'x', isBlocking });
  const add = (line: string) => lines.push(line) > 0;
  records.writeTo({ add, settled: async () => {}, lastSeq: 7, ...writer });
  const policy = new Policy({ rules: [{ level: 'metadata' }] });
  const routes = recordedRoutes({ [path]: serve }, records, () => policy);
  const server = createServer((request, response) => routes[path]?.(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const reply = await fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', body: BODY });
  const text = await reply.text();
  server.close();
  server.closeAllConnections();
  await once(server, 'close');
  return { status: reply.status, text: text.trim(), lines };
}

test('adding a member records the caller and the member', async () => {
  const { status, text, lines } = await post('/binnacle/members/add', {}, false);
  expect([status, text]).toEqual([200, BODY]);
  expect(lines).toEqual([expect.stringContaining('"verb":"member-add"')]);
  expect(lines[0]).toContain('10.0.0.9');
  expect(lines[0]).toContain('"code":"OK"');
});

test.each([
  [(response) => sendText(response, 412, 'not in sync'), 'not in sync'],
  [(response) => sendJson(response, 409, { code: 'X', message: 'too "many"' }), 'too "many"'],
] satisfies [(response: ServerResponse) => void, string][])(
  'a rejection records the reason',
  async (refuse, reason) => {
    const serve: PeerRoute = (request, response) => {
      request.resume();
      refuse(response);
    };
    const { lines } = await post('/members/promote/', {}, false, serve);
    expect(JSON.parse(`{${lines[0]}}`)).toMatchObject({
      address: expect.stringMatching(/^127\.0\.0\.1:/),
      error: reason,
    });
  },
);

test('routine requests between members are not recorded', async () => {
  const { status, lines } = await post('/leases', {}, false);
  expect([status, lines]).toEqual([200, []]);
});

test('in blocking mode, nothing is executed before it is recorded', async () => {
  const written = await post('/binnacle/restore/', { settled: async () => {} }, true);
  expect(written).toMatchObject({ status: 200, text: BODY });
  expect(written.lines).toEqual([
    expect.stringContaining('"stage":"asked"'),
    expect.stringContaining('"of":7'),
  ]);
  const settled = () => Promise.reject(new Error('ENOSPC'));
  const refused = await post('/binnacle/restore/', { settled }, true);
  expect(refused).toMatchObject({
    status: 503,
    text: expect.stringContaining('the request was not executed'),
  });
});
