// Revoked certificates, on each port that requests client certificates.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { SILENT_LOGGER } from '../base/index.ts';
import { TestMember } from '../peer/testing/harness.ts';
import { RpcServer, type HttpHandler } from '../rpc/index.ts';
import { testClock } from '../rpc/testing/fixture.ts';
import { clientSecurity, openCertificates, peerTlsOf, type Certificates } from './certificates.ts';
import type { ServerConfig } from '../server-flags/config.ts';
import { buildConfig } from '../server-flags/build-config.ts';

const URL_OF_CLIENTS = 'https://127.0.0.1:1';
const NEW_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
const LIMITS = {
  maxRequestBytes: 1024,
  maxConcurrentStreams: 10,
  keepaliveMinTimeMs: 5000,
  keepaliveIntervalMs: 0,
  keepaliveTimeoutMs: 20_000,
  warningUnaryRequestMs: 300,
};

let directory = '';
const openssl = (...words: string[]): void =>
  void execFileSync('openssl', words, { cwd: directory, stdio: 'pipe' });
const read = (name: string): string => readFileSync(join(directory, name), 'utf8');

function issue(name: string, issuer: string, extensions: string): void {
  const request = ['-keyout', `${name}.key`, '-out', `${name}.csr`, '-subj', `/CN=${name}`];
  openssl('req', ...NEW_KEY, ...request);
  writeFileSync(join(directory, `${name}.ext`), extensions);
  const by = ['-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`, '-CAcreateserial'];
  const files = ['-in', `${name}.csr`, '-out', `${name}.crt`, '-extfile', `${name}.ext`];
  openssl('x509', '-req', '-days', '2', ...by, ...files);
}

/** Writes a long-expired CRL in DER, the format that etcd reads. */
function revoke(name: string, issuer: string): void {
  const settings = `[ca]\ndefault_ca=own\n[own]\ndatabase=${issuer}.index\ndefault_md=sha256\n`;
  writeFileSync(join(directory, 'ca.conf'), settings);
  writeFileSync(join(directory, `${issuer}.index`), '');
  const by = ['-config', 'ca.conf', '-keyfile', `${issuer}.key`, '-cert', `${issuer}.crt`];
  openssl('ca', ...by, '-revoke', `${name}.crt`);
  const times = ['-crl_lastupdate', '20200101000000Z', '-crl_nextupdate', '20200102000000Z'];
  openssl('ca', ...by, '-gencrl', ...times, '-out', 'list.pem');
  openssl('crl', '-in', 'list.pem', '-outform', 'DER', '-out', `without-${name}.crl`);
}

/** Root → department → good, bad; root → closed → orphan. */
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-revocation-'));
  openssl(
    'req',
    '-x509',
    ...NEW_KEY,
    '-keyout',
    'root.key',
    '-out',
    'root.crt',
    '-subj',
    '/CN=root',
  );
  const authority = 'basicConstraints=CA:TRUE\nkeyUsage=keyCertSign,cRLSign\n';
  for (const name of ['department', 'closed']) issue(name, 'root', authority);
  const leaf = 'subjectAltName=IP:127.0.0.1\n';
  for (const name of ['good', 'bad']) issue(name, 'department', leaf);
  issue('orphan', 'closed', leaf);
  revoke('bad', 'department');
  revoke('closed', 'root');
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
