// Connections that fail during an upgrade. An unhandled socket error would crash the process, and
// with it the test run.
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as tlsConnect, createSecureContext } from 'node:tls';
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { type Certificates, makeCertificates } from '../testing/certificates.ts';
import { type Fixture, startServer } from '../testing/fixture.ts';

let certificates: Certificates;
let fixture: Fixture;

beforeAll(async () => {
  certificates = await makeCertificates();
});
beforeEach(async () => {
  fixture = await startServer([], { servesJson: true });
});
afterEach(() => fixture.close());

const ASKING =
  'GET /v3/nothing HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n';
const WITHOUT_BODY = `${ASKING}\r\n`;
const WITH_HALF_A_BODY = `${ASKING}Content-Length: 10\r\n\r\nhalf`;

async function secured(raw: Socket): Promise<Socket> {
  const socket = tlsConnect({ socket: raw, ca: certificates.ca, host: '127.0.0.1' });
  socket.on('error', () => {});
  await once(socket, 'secureConnect');
  return socket;
}

test.each([
  ['', WITHOUT_BODY, false],
  [', in the middle of its body,', WITH_HALF_A_BODY, false],
  [', under TLS,', WITHOUT_BODY, true],
  [', under TLS and in the middle of its body,', WITH_HALF_A_BODY, true],
])(
  'a client that requests an upgrade%s and disconnects does not crash the server',
  async (_how, request, isSecure) => {
    const tls = {
      secureContext: () => createSecureContext(certificates.server),
      clientCertificate: 'none',
    } as const;
    const { port = 0 } = await fixture.server.listen({
      host: '127.0.0.1',
      ...(isSecure && { tls }),
    });
    // Both before and after the gateway is loaded.
    for (let round = 0; round < 3; round++) {
      const raw = connect(port, '127.0.0.1');
      await once(raw, 'connect');
      const socket = isSecure ? await secured(raw) : raw;
      await new Promise((resolve) => socket.write(request, resolve));
      await new Promise((resolve) => setTimeout(resolve, 5 * round));
      raw.resetAndDestroy();
      await expect.poll(() => fixture.server.connectionCount).toBe(0);
    }
  },
);

test('an upgrade for an unknown path gets an error and its connection is closed', async () => {
  const socket = connect({ port: fixture.port, host: '127.0.0.1', allowHalfOpen: true });
  socket.write(WITHOUT_BODY);
  const [response] = (await once(socket, 'data')) as [Buffer];
  expect(response.toString()).toMatch(/^HTTP\/1.1 404 /);
  await expect.poll(() => fixture.server.connectionCount).toBe(0);
  socket.destroy();
});
