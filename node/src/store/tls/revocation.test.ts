// Revoked certificates, on each port that requests client certificates.
import type { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { TestMember } from '../peer/testing/harness.ts';
import {
  expiredCrl,
  extension,
  issue,
  type Issued,
  type Wanted,
} from '../../foundation/platform/testing/certificate-issuer.ts';
import { RpcServer, type HttpHandler } from '../rpc/index.ts';
import { testClock } from '../rpc/testing/fixture.ts';
import { clientSecurity, openCertificates, peerTlsOf, type Certificates } from './certificates.ts';
import { revocationCheck } from './revocation.ts';
import type { ServerConfig } from '../server-flags/config.ts';
import { buildConfig } from '../server-flags/build-config.ts';

const URL_OF_CLIENTS = 'https://127.0.0.1:1';
const LIMITS = {
  maxRequestBytes: 1024,
  maxConcurrentStreams: 10,
  keepaliveMinTimeMs: 5000,
  keepaliveIntervalMs: 0,
  keepaliveTimeoutMs: 20_000,
  warningUnaryRequestMs: 300,
};

let directory = '';
const read = (name: string): string => readFileSync(join(directory, name), 'utf8');

async function write(name: string, wanted: Wanted): Promise<Issued> {
  const issued = await issue({ name: `CN=${name}`, ...wanted });
  writeFileSync(join(directory, `${name}.crt`), issued.cert);
  writeFileSync(join(directory, `${name}.key`), issued.key);
  return issued;
}

/** Root → department → good, bad; root → closed → orphan. */
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-revocation-'));
  const ca = [extension.ca(), extension.keyUsage('keyCertSign', 'cRLSign')];
  const root = await write('root', { extensions: ca });
  const department = await write('department', { issuer: root, extensions: ca });
  const closed = await write('closed', { issuer: root, extensions: ca });
  const leaf = [extension.names('ip:127.0.0.1')];
  await write('good', { issuer: department, extensions: leaf });
  const bad = await write('bad', { issuer: department, extensions: leaf });
  await write('orphan', { issuer: closed, extensions: leaf });
  writeFileSync(join(directory, 'without-bad.crl'), await expiredCrl(department, bad));
  writeFileSync(join(directory, 'without-closed.crl'), await expiredCrl(root, closed));
});
afterAll(() => rmSync(directory, { recursive: true }));

let closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers) await close();
  closers = [];
});

async function configured(crlFile: string): Promise<[ServerConfig, Certificates]> {
  writeFileSync(join(directory, 'chain.crt'), read('good.crt') + read('department.crt'));
  const flags = ['', 'peer-'].flatMap((prefix) => [
    [`${prefix}cert-file`, join(directory, 'chain.crt')],
    [`${prefix}key-file`, join(directory, 'good.key')],
    [`${prefix}trusted-ca-file`, join(directory, 'root.crt')],
    [`${prefix === '' ? 'client-' : prefix}crl-file`, join(directory, crlFile)],
  ]);
  flags.push(['listen-client-urls', URL_OF_CLIENTS], ['advertise-client-urls', URL_OF_CLIENTS]);
  const config = buildConfig(new Map(flags as [string, string][])); // pairs, as written here
  const certificates = await openCertificates(config, SILENT_LOGGER);
  closers.push(() => certificates.close());
  return [config, certificates];
}

const http: HttpHandler = (_request, responder) => responder.respond(200, {}, '');

/** Each opens a listener and resolves with its port. */
const PORTS = {
  async clients(config: ServerConfig, certificates: Certificates) {
    const server = new RpcServer({
      clock: testClock,
      logger: SILENT_LOGGER,
      ...LIMITS,
      http1: http,
    });
    closers.push(() => server.close({ graceMs: 0 }));
    const security = clientSecurity(config, certificates, URL_OF_CLIENTS);
    return (await server.listen({ host: '127.0.0.1', ...security })).port;
  },
  async peers(config: ServerConfig, certificates: Certificates) {
    const member = new TestMember(1n, { tls: peerTlsOf(config, certificates) });
    closers.push(() => member.transport.stop(0));
    await member.listen('https://127.0.0.1:0');
    return Number(new URL(member.url).port);
  },
};

/** The response to a client that presents these certificates. */
function askedBy(port: number | undefined, name: string, issuer: string): Promise<string> {
  const cert = read(`${name}.crt`) + read(`${issuer}.crt`);
  const options = { cert, key: read(`${name}.key`), ca: read('root.crt'), agent: false };
  return new Promise((resolve) => {
    https
      .get({ host: '127.0.0.1', port, path: '/raft/probing', ...options }, (response) => {
        response.resume();
        resolve(String(response.statusCode));
      })
      .on('error', () => resolve('refused'));
  });
}

test.each(Object.entries(PORTS))(
  'for %s an expired CRL from one of several CAs rejects only the certificates that it lists',
  async (_name, open) => {
    const port = await open(...(await configured('without-bad.crl')));
    expect(await askedBy(port, 'good', 'department')).toBe('200');
    expect(await askedBy(port, 'orphan', 'closed')).toBe('200');
    expect(await askedBy(port, 'bad', 'department')).toBe('refused');
  },
);

test.each(Object.entries(PORTS))(
  'for %s revoking a CA revokes everything that it issued',
  async (_name, open) => {
    const port = await open(...(await configured('without-closed.crl')));
    expect(await askedBy(port, 'good', 'department')).toBe('200');
    expect(await askedBy(port, 'orphan', 'closed')).toBe('refused');
  },
);

test('a file that is not a CRL is rejected by name', async () => {
  await expect(configured('root.key')).rejects.toThrow('root.key is not a valid certificate rev');
  await expect(configured('root.crt')).rejects.toThrow('root.crt is not a valid certificate rev');
  const list = readFileSync(join(directory, 'without-bad.crl'));
  writeFileSync(join(directory, 'half.crl'), list.subarray(0, list.length / 2));
  await expect(configured('half.crl')).rejects.toThrow('half.crl is not a valid certificate rev');
});

/** From `openssl ca -gencrl`. It revokes the serial number 0A1B. */
const VERSION_1_LIST = `-----BEGIN X509 CRL-----
MIGXMEswBQYDK2VwMA0xCzAJBgNVBAMMAmNhFw0yMDAxMDEwMDAwMDBaFw0yMDAx
MDIwMDAwMDBaMBUwEwICChsXDTIwMDEwMTAwMDAwMFowBQYDK2VwA0EAoqNdTF8d
SBn+qVt0to+Yg0qEv0xXkekn1wSHSmlEA8D8dJ78XlBiJae6zurqkxyAjR7WshcN
tyqlYw0RjKRXAQ==
-----END X509 CRL-----`;

test("OpenSSL's default list, which has no version field, is read", () => {
  const check = revocationCheck('list.pem', Buffer.from(VERSION_1_LIST));
  const shown = (serialNumber: string) => ({ serialNumber }) as X509Certificate;
  expect(check(shown('0A1B'))).toContain('0a1b revoked');
  expect(check(shown('0A1C'))).toBeUndefined();
});
