import { KeyObject, X509Certificate, webcrypto } from 'node:crypto';
import * as fs from 'node:fs';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import * as tls from 'node:tls';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { LogFields } from '../../foundation/base/logger.ts';
import { SILENT_LOGGER } from '../../foundation/base/logger.ts';
import 'reflect-metadata';
import { X509CertificateGenerator } from '@peculiar/x509';
import { ensureSelfSigned } from '../../foundation/pki/self-signed.ts';
import { eventually } from '../../foundation/platform/testing/waiting.ts';
import { TlsFiles } from './tls-files.ts';
import { parseTlsSettings } from '../server-flags/tls-settings.ts';

let directory = '';
let warnings: { message: string; fields: LogFields | undefined }[] = [];
const closers: (() => void)[] = [];
const logger = {
  ...SILENT_LOGGER,
  warn: (message: string, fields?: LogFields) => void warnings.push({ message, fields }),
};

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-tls-'));
  warnings = [];
});
afterEach(() => {
  for (const close of closers.splice(0)) close();
  fs.rmSync(directory, { recursive: true, force: true });
});

async function issue(name: string): Promise<{ certFile: string; keyFile: string }> {
  const options = { hosts: ['127.0.0.1:2379', 'localhost:1'], validityYears: 1, forClients: true };
  return ensureSelfSigned(join(directory, name), options, SILENT_LOGGER);
}

function watch(certFile: string, keyFile: string): TlsFiles {
  const files = new TlsFiles(
    { certFile, keyFile, trustedCaFile: certFile, pollIntervalMs: 10 },
    logger,
  );
  closers.push(() => files.close());
  return files;
}

/** Connects to a server with `files`. */
async function connected(files: TlsFiles, how: tls.ConnectionOptions): Promise<tls.TLSSocket> {
  const plain = net.createServer((socket) => {
    const secured = new tls.TLSSocket(socket, {
      isServer: true,
      secureContext: files.secureContext(),
    });
    secured.on('error', () => {});
  });
  await new Promise<void>((resolve) => plain.listen(0, '127.0.0.1', resolve));
  const address = plain.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  const client = tls.connect({
    host: '127.0.0.1',
    port: address.port,
    ...how,
  });
  closers.push(() => client.destroy());
  await new Promise((resolve, reject) => {
    client.once('secureConnect', resolve);
    client.once('error', reject);
  });
  plain.close();
  return client;
}

/** Serial number of the certificate that a server with `files` shows. */
async function servedSerial(files: TlsFiles): Promise<string> {
  const client = await connected(files, { secureContext: files.clientContext() });
  expect(client.authorized).toBe(true);
  return client.getPeerCertificate().serialNumber;
}

const serialOf = (certFile: string): string =>
  new X509Certificate(fs.readFileSync(certFile)).serialNumber;

const nextReload = (files: TlsFiles): Promise<void> =>
  new Promise((resolve) => files.onReload(resolve));

const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 80));

test('a self-signed pair is created once, lists its hosts, and works', async () => {
  const made = await issue('own');
  expect(await issue('own')).toEqual(made);
  const certificate = new X509Certificate(fs.readFileSync(made.certFile));
  expect(certificate.subjectAltName).toContain('IP Address:127.0.0.1');
  expect(certificate.subjectAltName).toContain('DNS:localhost');
  expect(certificate.ca).toBe(true);
  expect(certificate.subject).toBe('O=etcd');
  expect(fs.statSync(made.keyFile).mode & 0o777).toBe(0o600);
  expect(await servedSerial(watch(made.certFile, made.keyFile))).toBe(serialOf(made.certFile));
});

test('a self-signed pair that lacks a file is issued again', async () => {
  const { certFile, keyFile } = await issue('own');
  for (const lost of [certFile, keyFile]) {
    const before = serialOf(certFile);
    fs.rmSync(lost);
    await issue('own');
    expect(await servedSerial(watch(certFile, keyFile))).not.toBe(before);
  }
});

test('a client cannot renegotiate', async () => {
  const { certFile, keyFile } = await issue('own');
  const how = { ca: fs.readFileSync(certFile), maxVersion: 'TLSv1.2' } as const;
  const client = await connected(watch(certFile, keyFile), how);
  const refusal = new Promise((resolve) => client.on('error', resolve));
  client.renegotiate({}, () => {});
  expect(String(await refusal)).toContain('no renegotiation');
});

test('a replaced pair is used for new connections, and listeners are notified', async () => {
  const first = await issue('1');
  const second = await issue('2');
  const files = watch(first.certFile, first.keyFile);
  let reloads = 0;
  files.onReload(() => reloads++);
  fs.copyFileSync(second.certFile, first.certFile);
  fs.copyFileSync(second.keyFile, first.keyFile);
  await eventually('the reload', () => reloads === 1);
  expect(await servedSerial(files)).toBe(serialOf(second.certFile));
  await pause();
  expect(reloads).toBe(1);
  expect(warnings).toEqual([]);
});

test('an early poll finds a replaced pair before the next period', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  closers.push(() => vi.useRealTimers());
  const [first, second] = [await issue('first'), await issue('second')];
  const files = new TlsFiles(first, logger);
  closers.push(() => files.close());
  const nextPoll = async () => {
    vi.advanceTimersToNextTimer();
    await untilScheduled();
  };
  const untilScheduled = async () => {
    while (vi.getTimerCount() === 0) await setImmediate();
  };
  await nextPoll();
  await nextPoll();

  fs.copyFileSync(second.certFile, first.certFile);
  fs.copyFileSync(second.keyFile, first.keyFile);
  const old = files.credentials().cert;
  files.pollEarly();
  await untilScheduled();
  // A change is loaded only if the files then stay the same for a while.
  files.pollEarly();
  await untilScheduled();
  expect(files.credentials().cert).toBe(old);
  await nextPoll();
  expect(files.credentials().cert).toBe(fs.readFileSync(second.certFile, 'utf8'));
});

test('half a pair keeps the old one, with one warning, until the other half comes', async () => {
  const first = await issue('1');
  const second = await issue('2');
  const before = serialOf(first.certFile);
  const files = watch(first.certFile, first.keyFile);
  fs.copyFileSync(second.certFile, first.certFile);
  await eventually('the reload', () => warnings.length > 0);
  await pause();
  expect(warnings).toHaveLength(1);
  expect(String(warnings[0]?.fields?.['error'])).toContain('does not match the certificate');
  expect(await servedSerial(files)).toBe(before);
  fs.copyFileSync(second.keyFile, first.keyFile);
  await nextReload(files);
  expect(await servedSerial(files)).toBe(serialOf(second.certFile));
});

test('a truncated, emptied, damaged or missing file keeps the old set', async () => {
  const first = await issue('1');
  const files = watch(first.certFile, first.keyFile);
  const pem = fs.readFileSync(first.certFile, 'utf8');
  const damaged = pem.replace(/MII[A-Za-z0-9+/]{20}/, 'MII' + 'A'.repeat(20));
  for (const content of [pem.slice(0, -40), '', damaged, pem + pem.slice(0, 100)]) {
    warnings = [];
    fs.writeFileSync(first.certFile, content);
    await eventually('the reload', () => warnings.length > 0);
    expect(String(warnings[0]?.fields?.['error'])).toContain(first.certFile);
  }
  warnings = [];
  fs.rmSync(first.certFile);
  await eventually('the reload', () => warnings.length > 0);
  await pause();
  expect(warnings).toHaveLength(1);
  fs.writeFileSync(first.certFile, pem);
  expect(await servedSerial(files)).toBe(serialOf(first.certFile));
});

test('a swapped symbolic link, as Kubernetes mounts Secrets, is followed', async () => {
  await issue('..1');
  const second = await issue('..2');
  fs.symlinkSync('..1', join(directory, '..data'));
  for (const name of ['cert.pem', 'key.pem'])
    fs.symlinkSync(join('..data', name), join(directory, name));
  const files = watch(join(directory, 'cert.pem'), join(directory, 'key.pem'));
  fs.symlinkSync('..2', join(directory, '..data_tmp'));
  fs.renameSync(join(directory, '..data_tmp'), join(directory, '..data'));
  await nextReload(files);
  expect(await servedSerial(files)).toBe(serialOf(second.certFile));
  expect(warnings).toEqual([]);
});

test('the initial files must be valid', async () => {
  const first = await issue('1');
  const second = await issue('2');
  expect(() => watch(first.certFile, second.keyFile)).toThrow('does not match');
  expect(() => watch(join(directory, 'none'), first.keyFile)).toThrow('ENOENT');
  expect(() => watch(first.certFile, first.certFile)).toThrow('no valid private key');
});

test('a key that is too short for TLS is rejected with its certificate’s path', async () => {
  const keys = await webcrypto.subtle.generateKey(
    {
      name: 'RSASSA-PKCS1-v1_5',
      modulusLength: 1024,
      publicExponent: Buffer.of(1, 0, 1),
      hash: 'SHA-256',
    },
    true,
    ['sign', 'verify'],
  );
  const certificate = await X509CertificateGenerator.createSelfSigned({ keys });
  const certFile = join(directory, 'short.crt');
  const keyFile = join(directory, 'short.key');
  fs.writeFileSync(certFile, certificate.toString('pem'));
  const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
  fs.writeFileSync(keyFile, key);
  expect(() => watch(certFile, keyFile)).toThrow(
    `${certFile} cannot be used: ee key too small: the certificate and its CA need RSA keys of at least 2048 bits`,
  );
});

test('versions and cipher suites are translated, or rejected with etcd’s messages', () => {
  const usual = parseTlsSettings('', '', []);
  expect(usual).toMatchObject({ minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' });
  expect(usual.ciphers).toMatch(/^ECDHE-.*:TLS_AES_128_GCM_SHA256:TLS_AES_256_/);
  const chosen = parseTlsSettings('TLS1.2', 'TLS1.2', [
    'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
    'TLS_AES_128_GCM_SHA256',
  ]);
  expect(chosen.ciphers).toBe('ECDHE-RSA-AES128-GCM-SHA256');
  const both = parseTlsSettings('', '', ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384']);
  expect(both.ciphers).toMatch(/^ECDHE-ECDSA-AES256-GCM-SHA384:TLS_AES_/);
  expect(() => parseTlsSettings('TLS1.1', '', [])).toThrow(
    'the TLS version "TLS1.1" is not supported; use TLS1.2 or TLS1.3',
  );
  expect(() => parseTlsSettings('TLS1.3', 'TLS1.2', [])).toThrow(
    '--tls-min-version=TLS1.3 and --tls-max-version=TLS1.2 allow no version',
  );
  expect(() => parseTlsSettings('TLS1.3', '', ['TLS_AES_128_GCM_SHA256'])).toThrow(
    '--cipher-suites applies only to TLS 1.2',
  );
  expect(() => parseTlsSettings('', '', ['NULL'])).toThrow(
    '--cipher-suites: "NULL" is not a known suite',
  );
});
