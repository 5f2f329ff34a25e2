import { request as httpRequest, type IncomingMessage } from 'node:http';
import { afterEach, expect, test } from 'vitest';
import { startServer, type Fixture } from '../testing/fixture.ts';
import type { HttpAccess } from './access.ts';

let fixture: Fixture | undefined;
afterEach(() => fixture?.close());

async function ask(
  access: HttpAccess,
  headers: Record<string, string>,
  method = 'GET',
): Promise<IncomingMessage> {
  await fixture?.close();
  fixture = await startServer([], {
    httpAccess: access,
    http1: (_request, responder) => responder.respond(200, { 'x-from': 'handler' }, 'hello'),
  });
  const { port } = fixture;
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path: '/health', method, headers };
    httpRequest(options, (response) => resolve(response.resume()))
      .on('error', reject)
      .end();
  });
}

const ANY = ['*'];

test('requests from listed origins are allowed', async () => {
  const access = { origins: ['https://a.example'], hostnames: ANY };
  const welcome = await ask(access, { origin: 'https://a.example' });
  expect(welcome.headers).toMatchObject({
    'access-control-allow-origin': 'https://a.example',
    'x-from': 'handler',
  });
  const stranger = await ask(access, { origin: 'https://b.example' });
  expect(stranger.headers).not.toHaveProperty('access-control-allow-origin');
  const anybody = await ask({ origins: ANY, hostnames: ANY }, { origin: 'https://b.example' });
  expect(anybody.headers['access-control-allow-origin']).toBe('*');
});

test('a preflight request does not reach the handler', async () => {
  const response = await ask({ origins: ANY, hostnames: ANY }, {}, 'OPTIONS');
  expect(response.statusCode).toBe(200);
  expect(response.headers).not.toHaveProperty('x-from');
  expect(response.headers['access-control-allow-headers']).toContain('authorization');
});

test.each([
  ['etcd.example:2379', 200],
  ['etcd.example', 200],
  ['[::1]:2379', 200],
  ['evil.example:2379', 421],
])('without TLS a request to %s gets %i', async (host, status) => {
  const access = { origins: ANY, hostnames: ['etcd.example', '::1'] };
  expect((await ask(access, { host })).statusCode).toBe(status);
});
