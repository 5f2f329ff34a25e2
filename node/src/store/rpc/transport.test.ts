// gRPC, HTTP/2 and HTTP/1.1 on one port, with and without TLS, and server shutdown.
import { randomBytes } from 'node:crypto';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect as h2connect, type ClientHttp2Session } from 'node:http2';
import { request as httpsRequest } from 'node:https';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as tlsConnect, createSecureContext, type ConnectionOptions } from 'node:tls';
import * as grpc from '@grpc/grpc-js';
import { afterEach, beforeAll, expect, test } from 'vitest';
import type { CallContext, ResponseStream } from '../../foundation/base/call.ts';
import { decode, encode } from '../../foundation/wire/codec.ts';
import { PutRequest } from '../../foundation/wire/gen/rpc.ts';
import { FrameType } from './h2/protocol.ts';
import { bodyOf, type HttpHandler } from './http/exchange.ts';
import type { MethodEntry } from './grpc/environment.ts';
import type { RpcServerOptions } from './options.ts';
import type { TlsOptions } from './tls.ts';
import { RpcServer } from './server.ts';
import { type Certificates, makeCertificates } from './testing/certificates.ts';
import { method, recordingLogger, testClock, textOf } from './testing/fixture.ts';
import {
  RawClient,
  REQUEST,
  frame,
  headersFrame,
  messageFrame,
  uint32,
} from './testing/raw-client.ts';

let certificates: Certificates;
let server: RpcServer;
const closers: (() => void)[] = [];

beforeAll(async () => {
  certificates = await makeCertificates();
});
afterEach(async () => {
  for (const close of closers.splice(0)) close();
  await server.close({ graceMs: 0 });
});

const http1: HttpHandler = async (request, responder) => {
  if (request.url === '/stream') {
    responder.start(200, { 'content-type': 'text/plain' });
    for (let i = 0; i < 200; i++)
      if (!responder.write('0123456789'.repeat(1000))) await responder.drained();
    responder.end();
    return;
  }
  if (request.url === '/bug') throw new Error('a bug');
  const body = await bodyOf(request, 100_000);
  const user = request.certificateCommonName ?? '-';
  const seen = `${request.httpVersion} ${request.method} ${request.url} ${user} ${Buffer.from(body).toString()}`;
  responder.respond(
    200,
    { 'content-type': 'text/plain', 'x-test': request.headers['x-test'] ?? '' },
    seen,
  );
};

const echo = method('/t.S/Echo', 'unary', (request: unknown) => request, PutRequest, PutRequest);
const whoami = method(
  '/t.S/Who',
  'unary',
  (_request: unknown, call: CallContext) =>
    PutRequest.create({ key: Buffer.from(call.certificateCommonName ?? '-') }),
  PutRequest,
  PutRequest,
);

function newServer(
  options: Partial<RpcServerOptions> = {},
  methods: MethodEntry[] = [echo, whoami],
) {
  const logger = recordingLogger();
  server = new RpcServer({ clock: testClock, logger, maxRequestBytes: 1 << 20, http1, ...options });
  server.register(methods);
  return logger;
}

const tlsOptions = (options: Partial<TlsOptions> = {}): TlsOptions => ({
  secureContext: () => createSecureContext({ ...certificates.server, ca: certificates.ca }),
  clientCertificate: 'required',
  ...options,
});

async function listen(tls?: TlsOptions): Promise<number> {
  const { port = 0 } = await server.listen({ host: '127.0.0.1', ...(tls && { tls }) });
  return port;
}

function get(
  port: number,
  path: string,
  body = '',
  tls?: ConnectionOptions,
): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const options = {
      host: '127.0.0.1',
      port,
      path,
      method: body === '' ? 'GET' : 'POST',
      agent: false,
      ...tls,
    };
    const request = (tls === undefined ? httpRequest : httpsRequest)(options, (response) => {
      textOf(response).then((text) => resolve({ status: response.statusCode ?? 0, text }), reject);
    });
    request.on('error', reject);
    request.end(body);
  });
}

function session(url: string, options = {}): ClientHttp2Session {
  const client = h2connect(url, options);
  client.on('error', () => {});
  closers.push(() => client.destroy());
  return client;
}

function h2get(
  client: ClientHttp2Session,
  path: string,
  body?: string,
): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const stream = client.request({
      ':path': path,
      ':method': body === undefined ? 'GET' : 'POST',
      'x-test': 'yes',
    });
    let status = 0;
    let text = '';
    stream.on('response', (headers) => {
      status = Number(headers[':status']);
    });
    stream.on('data', (part) => {
      text += String(part);
    });
    stream.on('end', () => resolve({ status, text }));
    stream.on('error', reject);
    stream.end(body);
  });
}

function grpcCall(
  port: number,
  path: string,
  credentials = grpc.credentials.createInsecure(),
  request = PutRequest.create(),
): Promise<PutRequest> {
  const client = new grpc.Client(`localhost:${port}`, credentials);
  closers.push(() => client.close());
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      (message: PutRequest) => Buffer.from(encode(PutRequest, message)),
      (bytes) => decode(PutRequest, bytes),
      request,
      { deadline: Date.now() + 5000 },
      // There is a value then.
      (error, value) => (error === null ? resolve(value as PutRequest) : reject(error)),
    );
  });
}

test('HTTP/1.1, HTTP/2 and gRPC share a plain port', async () => {
  const logger = newServer();
  const port = await listen();
  expect(await get(port, '/health')).toEqual({ status: 200, text: '1.1 GET /health - ' });
  expect(await get(port, '/v3/x', 'body')).toEqual({ status: 200, text: '1.1 POST /v3/x - body' });
  const client = session(`http://127.0.0.1:${port}`);
  expect(await h2get(client, '/health')).toEqual({ status: 200, text: '2 GET /health - ' });
  expect(await h2get(client, '/v3/x', 'body')).toEqual({
    status: 200,
    text: '2 POST /v3/x - body',
  });
  const long = Array.from({ length: 10_000 }, (_, i) => i).join();
  expect(await h2get(client, '/v3/x', long)).toEqual({
    status: 200,
    text: `2 POST /v3/x - ${long}`,
  });
  expect((await get(port, '/stream')).text.length).toBe(2_000_000);
  expect((await h2get(client, '/stream')).text.length).toBe(2_000_000);
  expect((await get(port, '/bug')).status).toBe(500);
  expect((await h2get(client, '/bug')).status).toBe(500);
  expect((await h2get(client, '/v3/x', 'x'.repeat(300_000))).status).toBe(500);
  await grpcCall(port, '/t.S/Echo');
  expect(logger.lines.filter(({ message }) => message === 'HTTP handler failed').length).toBe(3);
});

test('without an HTTP handler, a non-gRPC request gets the same response as from grpc-go', async () => {
  server = new RpcServer({ clock: testClock, logger: recordingLogger(), maxRequestBytes: 1 });
  const port = await listen();
  const client = await RawClient.open(port);
  client.send(headersFrame(1, [...REQUEST.slice(0, 4), ['content-type', 'text/plain']]));
  expect(await client.status(1)).toEqual({
    ':status': '415',
    'content-type': 'application/grpc',
    'grpc-status': '3',
    'grpc-message': 'the content-type must be application/grpc, not "text/plain"',
  });
  client.close();
});

test('under TLS all three work, and the common name reaches the handler', async () => {
  newServer();
  const port = await listen(tlsOptions());
  const { ca, client } = certificates;
  const identity = { ca, ...client };
  expect((await get(port, '/health', '', identity)).text).toBe('1.1 GET /health alice ');
  const h2 = session(`https://127.0.0.1:${port}`, identity);
  expect((await h2get(h2, '/health')).text).toBe('2 GET /health alice ');
  const credentials = grpc.credentials.createSsl(
    Buffer.from(ca),
    Buffer.from(client.key),
    Buffer.from(client.cert),
  );
  const response = await grpcCall(port, '/t.S/Who', credentials);
  expect(Buffer.from(response.key).toString()).toBe('alice');
  for (const close of closers.splice(0)) close();
  await expect.poll(() => server.connectionCount).toBe(0);
});

test.each(['plain', 'TLS'])('%s: messages of any size arrive as they were sent', async (kind) => {
  newServer();
  const { ca, client } = certificates;
  const identity = [ca, client.key, client.cert].map((text) => Buffer.from(text));
  const isPlain = kind === 'plain';
  const port = isPlain ? await listen() : await listen(tlsOptions());
  const credentials = isPlain
    ? grpc.credentials.createInsecure()
    : grpc.credentials.createSsl(identity[0], identity[1], identity[2]);
  const values = Array.from({ length: 60 }, (_, i) => randomBytes((i * i * 331) % 900_000));
  const responses = await Promise.all(
    values.map((value) => grpcCall(port, '/t.S/Echo', credentials, PutRequest.create({ value }))),
  );
  const wrong = responses.filter(({ value }, i) => Buffer.compare(value, values[i]!) !== 0);
  expect(wrong).toEqual([]);
});

test('HTTP/2 is recognized without ALPN', async () => {
  newServer();
  const port = await listen(tlsOptions({ clientCertificate: 'none' }));
  const socket = tlsConnect({ host: '127.0.0.1', port, ca: certificates.ca });
  await new Promise((resolve) => socket.once('secureConnect', resolve));
  const client = session('https://127.0.0.1', { createConnection: () => socket });
  expect((await h2get(client, '/health')).status).toBe(200);
});

test.each([
  ['no certificate', {}],
  ['a certificate of a stranger', 'stranger'],
])('a client with %s is rejected and logged', async (_name, who) => {
  const logger = newServer();
  const port = await listen(tlsOptions());
  const identity = { ca: certificates.ca, ...(who === 'stranger' ? certificates.stranger : {}) };
  await expect(get(port, '/health', '', identity)).rejects.toThrow();
  await expect
    .poll(() =>
      logger.lines.filter((line) => line.message === 'rejected connection on client endpoint'),
    )
    .toMatchObject([
      {
        fields: {
          'remote-addr': expect.stringContaining('127.0.0.1:') as unknown,
          // Node's hint only helps users who start Node themselves.
          error: expect.not.stringContaining('Node.js') as unknown,
        },
      },
    ]);
});

test.each([
  ['no certificate', 'none', {}, 'certificate required'],
  ['a certificate of a stranger', 'stranger', {}, 'unknown ca'],
  ['a certificate that has ended', 'expired', {}, 'certificate expired'],
  ['a revoked certificate', 'client', { revocationOf: () => 'revoked' }, 'certificate revoked'],
  ['a name that is not allowed', 'client', { allowedHostnames: ['bob'] }, 'bad certificate'],
] as const)('a client with %s is told so', async (_name, who, options, alert) => {
  newServer();
  const port = await listen(tlsOptions(options));
  const identity = who === 'none' ? {} : certificates[who];
  for (const cipher of ['AES_128_GCM_SHA256', 'AES_256_GCM_SHA384', 'CHACHA20_POLY1305_SHA256']) {
    const ciphers = `TLS_${cipher}`;
    const socket = tlsConnect({
      host: '127.0.0.1',
      port,
      ca: certificates.ca,
      ciphers,
      ...identity,
    });
    // More than the server reads before checking the certificate.
    socket.write('x'.repeat(100_000));
    const [error] = (await once(socket, 'error')) as [Error];
    expect(error.message.toLowerCase()).toContain(`alert ${alert}`);
  }
  await expect.poll(() => server.connectionCount).toBe(0);
});

test.each([
  [{ allowedHostnames: ['other.test', 'client.test'] }, true],
  [{ allowedHostnames: ['other.test'] }, false],
  [{ allowedHostnames: ['client.test'] }, true],
])('allowed names %j: %s', async (options, allowed) => {
  newServer();
  const port = await listen(tlsOptions(options));
  const response = get(port, '/health', '', { ca: certificates.ca, ...certificates.client });
  if (allowed) expect((await response).status).toBe(200);
  else await expect(response).rejects.toThrow();
});

test('new certificates apply to new connections, and old connections stay open', async () => {
  newServer();
  let pair = certificates.server;
  const port = await listen(
    tlsOptions({ clientCertificate: 'none', secureContext: () => createSecureContext(pair) }),
  );
  const served = async (): Promise<string> => {
    const socket = tlsConnect({ host: '127.0.0.1', port, ca: certificates.ca });
    await new Promise((resolve) => socket.once('secureConnect', resolve));
    const name = String(socket.getPeerCertificate().subject.CN);
    socket.destroy();
    return name;
  };
  const old = session(`https://127.0.0.1:${port}`, { ca: certificates.ca });
  await h2get(old, '/health');
  expect(await served()).toBe('server');
  pair = certificates.secondServer;
  expect(await served()).toBe('second');
  expect((await h2get(old, '/health')).status).toBe(200);
});

test('renegotiation does not admit a client twice, and repeated renegotiation closes the connection', async () => {
  newServer();
  const port = await listen(tlsOptions({ clientCertificate: 'none' }));
  const { ca } = certificates;
  const socket = tlsConnect({ host: '127.0.0.1', port, ca, maxVersion: 'TLSv1.2' });
  closers.push(() => socket.destroy());
  socket.on('error', () => {});
  let text = '';
  socket.on('data', (part) => (text += String(part)));
  const responds = async (count: number): Promise<void> => {
    socket.write('GET /health HTTP/1.1\r\nHost: x\r\n\r\n');
    await expect.poll(() => text.split('HTTP/1.1 200 ')).toHaveLength(count + 1);
  };
  const renegotiated = (): Promise<void> =>
    new Promise((resolve) => void socket.renegotiate({}, () => resolve()));
  await responds(1);
  await renegotiated();
  await responds(2);
  await responds(3);
  // node:tls allows three in ten minutes, and reports the excess only to listeners.
  void renegotiated().then(renegotiated).then(renegotiated);
  await expect.poll(() => server.connectionCount).toBe(0);
});

test('an invalid handshake is rejected without affecting other clients', async () => {
  const logger = newServer();
  const port = await listen(tlsOptions({ clientCertificate: 'none' }));
  const client = await RawClient.openSilent(port);
  client.send(Buffer.from('GET / HTTP/1.1\r\n\r\n'));
  await expect.poll(() => client.closed).toBe(true);
  expect(
    logger.lines.some((line) => line.message === 'rejected connection on client endpoint'),
  ).toBe(true);
  expect((await get(port, '/health', '', { ca: certificates.ca })).status).toBe(200);
});

const TCP_TABLE = '/proc/net/tcp';
const hasTable = existsSync(TCP_TABLE);
if (!hasTable)
  console.warn(`skipped: whether clients are looked after, as ${TCP_TABLE} is missing`);

/** Whether the kernel has a keepalive timer running for the connection from `clientPort`. */
function isKeptAlive(port: number, clientPort: number): boolean {
  const inHex = (one: number): string => one.toString(16).toUpperCase().padStart(4, '0');
  const line = readFileSync(TCP_TABLE, 'utf8')
    .split('\n')
    .find((each) => each.includes(`:${inHex(port)} 0100007F:${inHex(clientPort)} `));
  return line?.trim().split(/\s+/)[5]?.startsWith('02:') === true;
}

test.runIf(hasTable).each(['plain', 'TLS'])(
  '%s: TCP keepalive is enabled to detect dead clients',
  async (kind) => {
    newServer();
    const port = await listen(
      kind === 'TLS' ? tlsOptions({ clientCertificate: 'none' }) : undefined,
    );
    const socket = connect(port, '127.0.0.1');
    closers.push(() => socket.destroy());
    await once(socket, 'connect');
    await expect.poll(() => server.connectionCount).toBe(1);
    expect(isKeptAlive(port, socket.localPort ?? 0)).toBe(true);
  },
);

test('serves on a Unix socket', async () => {
  newServer();
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-rpc-'));
  closers.push(() => rmSync(directory, { recursive: true }));
  const socketPath = join(directory, 's');
  await server.listen({ socketPath });
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    httpRequest({ socketPath, path: '/health' }, resolve).on('error', reject).end();
  });
  expect(await textOf(response)).toBe('1.1 GET /health - ');
});

test('closing lets a running call finish and rejects new ones', async () => {
  let release = (): void => {};
  const gate = new Promise<void>((resolve) => {
    release = resolve;
  });
  newServer({}, [
    method(
      '/t.S/Slow',
      'unary',
      async (request: unknown) => {
        await gate;
        return request;
      },
      PutRequest,
      PutRequest,
    ),
  ]);
  const port = await listen();
  const client = await RawClient.open(port);
  client.send(
    headersFrame(1, [...REQUEST.slice(0, 2), [':path', '/t.S/Slow'], ...REQUEST.slice(3)]),
    messageFrame(1, Buffer.alloc(0)),
  );
  await expect.poll(() => server.heldBytes).toBeGreaterThan(0);
  const closed = server.close({ graceMs: 10_000 });
  expect(await client.goAway()).toEqual({ code: 0, text: 'graceful_stop' });
  await expect(get(port, '/health')).rejects.toThrow();
  release();
  expect((await client.status(1))?.['grpc-status']).toBe('0');
  await closed;
  await expect.poll(() => client.closed).toBe(true);
});

test('closing gives a slow client time to read its last response', async () => {
  const value = Buffer.alloc(128 * 1024);
  newServer({}, [
    method('/t.S/Echo', 'unary', () => PutRequest.create({ value }), PutRequest, PutRequest),
  ]);
  const port = await listen();
  const client = await RawClient.open(port, [[4, 0x7fff_ffff]]);
  client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(0x7000_0000)));
  client.socket.pause();
  // Continue until the kernel buffers are full and the end of the last response is still queued.
  let lastId = -1;
  const isFull = async (): Promise<boolean> => {
    await new Promise((resolve) => setTimeout(resolve, 20));
    return server.heldBytes > value.length / 2;
  };
  while (!((await isFull()) && (await isFull()) && (await isFull()))) {
    lastId += 2;
    client.send(headersFrame(lastId, REQUEST), messageFrame(lastId, Buffer.alloc(0)));
  }
  const closed = server.close({ graceMs: 10_000 });
  await new Promise((resolve) => setTimeout(resolve, 2500));
  client.socket.resume();
  expect((await client.status(lastId))?.['grpc-status']).toBe('0');
  await closed;
});

test('closing cancels calls that do not finish in time', async () => {
  let canceled = false;
  newServer({}, [
    method(
      '/t.S/Forever',
      'serverStream',
      (_request: unknown, call: CallContext, _responses: ResponseStream<unknown>) => {
        call.onCancel(() => {
          canceled = true;
        });
        return new Promise<void>(() => {});
      },
    ),
  ]);
  const port = await listen();
  const client = await RawClient.open(port);
  client.send(
    headersFrame(1, [...REQUEST.slice(0, 2), [':path', '/t.S/Forever'], ...REQUEST.slice(3)]),
    messageFrame(1, Buffer.alloc(0)),
  );
  await expect.poll(() => server.heldBytes).toBeGreaterThan(0);
  await server.close({ graceMs: 50 });
  await expect.poll(() => canceled).toBe(true);
});
