import { expect, test } from 'vitest';
import { createSecureContext } from 'node:tls';
import type { TlsFiles } from './tls-files.ts';
import type { TlsPolicy } from '../server-flags/tls-policy.ts';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import {
  clientSecurity,
  metricsSecurity,
  openCertificates,
  peerTlsOf,
  type Certificates,
} from './certificates.ts';
import type { LiveTls } from './tls-policy.ts';
import { buildConfig } from '../server-flags/build-config.ts';

const config = (flags: Record<string, string> = {}) =>
  buildConfig(new Map(Object.entries({ 'tls-dir': '/tls', ...flags })));

const context = createSecureContext();
// Only these fields are used.
const files = { secureContext: () => context, clientContext: () => context } as TlsFiles;

function certificatesUnder(accept: TlsPolicy['accept'], loaded = true): Certificates {
  const advertise = accept === 'plain' ? 'http' : 'https';
  const side = { current: loaded ? files : undefined };
  // Only these fields are used.
  const live = { current: { accept, advertise }, server: side, peer: side } as LiveTls;
  return { live, client: undefined, peer: undefined, close() {} };
}

test.each([
  ['plain', true, undefined],
  ['both', true, 'optional'],
  ['server', false, 'none'],
  ['mutual', false, 'required'],
] as const)(
  'under %s the client port accepts plaintext: %s, TLS: %s',
  (accept, plain, clientCertificate) => {
    const { acceptance } = clientSecurity(config(), certificatesUnder(accept), 'http://a:2379');
    expect(acceptance?.().plain).toBe(plain);
    expect(acceptance?.().tls?.clientCertificate).toBe(clientCertificate);
  },
);

test('without certificates, no connection that requires TLS is accepted', () => {
  const security = clientSecurity(config(), certificatesUnder('mutual', false), 'http://a:2379');
  expect(security.acceptance?.()).toEqual({ plain: false, tls: undefined });
});

test('metrics URLs follow their scheme and request no certificate', () => {
  const certificates = certificatesUnder('mutual');
  expect(metricsSecurity(config(), certificates, 'http://a:2381')).toEqual({});
  const { acceptance } = metricsSecurity(config(), certificates, 'https://a:2381');
  expect(acceptance?.()).toMatchObject({ plain: false, tls: { clientCertificate: 'none' } });
});

test.each([
  ['plain', 'plain', ['http://a:1']],
  ['both', 'both', ['https://a:1', 'http://a:1']],
  ['server', 'tls', ['https://a:1']],
  ['mutual', 'tls', ['https://a:1']],
] as const)('under %s peers accept %s and dial %j', (accept, accepts, dialed) => {
  const tls = peerTlsOf(config(), certificatesUnder(accept));
  expect(tls?.accepts?.()).toBe(accepts);
  expect(tls?.dialUrls?.(['https://a:1'])).toEqual(dialed);
});

test('peers are verified by address and flags, or on Kubernetes by the release’s common name', () => {
  const certificates = certificatesUnder('mutual');
  expect(peerTlsOf(config(), certificates)).toMatchObject({
    requestClientCertificate: true,
    skipClientSanVerification: false,
    allowedCommonName: [],
  });
  const kubernetes = { 'discovery-mode': 'kubernetes', 'kubernetes-statefulset': 'demo' };
  expect(peerTlsOf(config(kubernetes), certificates)).toMatchObject({
    skipClientSanVerification: true,
    allowedCommonName: ['demo-peer'],
  });
  const named = config({ ...kubernetes, 'peer-cert-allowed-cn': 'other' });
  expect(peerTlsOf(named, certificates)?.allowedCommonName).toEqual(['other']);
});

test('a peer without certificates dials without one and is rejected', () => {
  expect(peerTlsOf(config(), certificatesUnder('both', false))?.clientOptions()).toEqual({});
});

test.each([
  [{}, 'none'],
  [{ 'client-cert-auth': 'true' }, 'required'],
  [{ 'trusted-ca-file': 'ca' }, 'required'],
])('with %j a client’s certificate is %s', (flags, clientCertificate) => {
  const byFiles = buildConfig(
    new Map(Object.entries({ 'cert-file': 'a', 'key-file': 'b', ...flags })),
  );
  const certificates: Certificates = { live: undefined, client: files, peer: files, close() {} };
  for (const securityOf of [clientSecurity, metricsSecurity]) {
    const { tls } = securityOf(byFiles, certificates, 'https://a:1');
    expect(tls?.clientCertificate).toBe(clientCertificate);
  }
});

test('--tls-dir conflicts with the certificate flags', () => {
  expect(() => config({ 'cert-file': 'a', 'key-file': 'b' })).toThrow('cannot be used together');
  expect(() => config({ 'peer-auto-tls': 'true' })).toThrow('--tls-dir and --peer-auto-tls');
  expect(
    config({ 'listen-client-urls': 'https://0.0.0.0:1', 'advertise-client-urls': 'https://a:1' })
      .tlsDir,
  ).toBe('/tls');
});

test('a new member that found its peers only through DNS requires certificates for the domain', () => {
  const options = (flags: Record<string, string>, isNew: boolean) => {
    const all = { 'discovery-srv': 'example.com', 'peer-cert-file': 'c', 'peer-key-file': 'k' };
    const found = buildConfig(new Map(Object.entries({ ...all, ...flags })));
    const certificates = { live: undefined, client: undefined, peer: files, close() {} };
    return peerTlsOf(found, certificates, isNew)?.clientOptions().servername;
  };
  expect(options({}, true)).toBe('example.com');
  // Later, the member's own data lists its peers. A private CA is trusted for any name that it
  // signs.
  expect(options({}, false)).toBeUndefined();
  expect(options({ 'peer-trusted-ca-file': 'ca' }, true)).toBeUndefined();
});

test('the client certificate is opened only if a URL uses it', async () => {
  const open = (flags: Record<string, string>) =>
    openCertificates(
      config({ 'tls-dir': '', 'cert-file': 'missing.crt', ...flags }),
      SILENT_LOGGER,
    );
  expect((await open({})).client).toBeUndefined();
  const secure = { 'key-file': 'missing.key', 'listen-metrics-urls': 'https://127.0.0.1:9' };
  await expect(open(secure)).rejects.toThrow('missing.crt');
});
