import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { collectFlags } from './collect-flags.ts';
import { buildConfig } from './build-config.ts';

const directory = mkdtempSync(join(tmpdir(), 'binnacle-config-file-'));
afterAll(() => rmSync(directory, { recursive: true }));

function read(text: string | Buffer) {
  const path = join(directory, 'etcd.conf.yml');
  writeFileSync(path, text);
  const ignored: string[] = [];
  const values = collectFlags({
    argv: [`--config-file=${path}`],
    environment: {},
    onIgnoredKey: (key) => ignored.push(key),
  });
  return { config: buildConfig(values), ignored };
}

describe('an empty configuration', () => {
  const path = join(directory, 'empty.yml');
  function reported(text: string, argv = [`--config-file=${path}`]) {
    writeFileSync(path, text);
    const paths: string[] = [];
    collectFlags({ argv, environment: {}, onEmptyFile: (empty) => paths.push(empty) });
    return paths;
  }

  test.each(['', ' \n', '# name: m1\n', '---\n', '{}', 'name:\n', 'client-transport-security:\n'])(
    'is reported: %j',
    (text) => expect(reported(text)).toEqual([path]),
  );

  test('is reported if the flag has no path', () => {
    expect(reported('', ['--config-file', ''])).toEqual(['']);
  });

  test('is not reported for a file with a setting, or without the flag', () => {
    expect([...reported('name: m1'), ...reported('', [])]).toEqual([]);
  });
});

/** A typical file from guides for installing Kubernetes manually. */
const FROM_A_GUIDE = `
name: 'master1'
data-dir: /var/lib/etcd
listen-peer-urls: 'https://10.0.0.51:2380'
listen-client-urls: 'https://10.0.0.51:2379,http://127.0.0.1:2379'
cors:
initial-advertise-peer-urls: 'https://10.0.0.51:2380'
advertise-client-urls: 'https://10.0.0.51:2379'
discovery:
discovery-fallback: 'proxy'
discovery-proxy:
discovery-srv:
initial-cluster: 'master1=https://10.0.0.51:2380,'
strict-reconfig-check: false
enable-v2: true
proxy: 'off'
proxy-failure-wait: 5000
client-transport-security:
  ca-file:
  cert-file: '/etc/kubernetes/pki/etcd/etcd.pem'
  key-file: '/etc/kubernetes/pki/etcd/etcd-key.pem'
  client-cert-auth: true
  trusted-ca-file: '/etc/kubernetes/pki/etcd/etcd-ca.pem'
  auto-tls: true
peer-transport-security:
  cert-file: '/etc/kubernetes/pki/etcd/etcd.pem'
  key-file: '/etc/kubernetes/pki/etcd/etcd-key.pem'
  peer-client-cert-auth: true
  trusted-ca-file: '/etc/kubernetes/pki/etcd/etcd-ca.pem'
  auto-tls: true
debug: false
log-package-levels:
log-output: default
log-outputs: [default]
experimental-initial-corrupt-check: true
force-new-cluster: false
`;

test('keys from earlier releases are translated, and unknown keys are reported', () => {
  const { config, ignored } = read(FROM_A_GUIDE);
  expect(config).toMatchObject({
    name: 'master1',
    strictReconfigCheck: false,
    featureGates: { initialCorruptCheck: true },
    clientTls: { clientCertAuth: true, auto: true },
    peerTls: { clientCertAuth: false, auto: true },
  });
  expect(ignored).toEqual([
    'client-transport-security.ca-file',
    'peer-transport-security.peer-client-cert-auth',
  ]);
});

test('sections of etcd 3.7 are read', () => {
  const { config, ignored } = read(`
socket-options: {reuse-port: on, reuse-address: true}
discovery-config:
  token: orders
  client:
    endpoints: [http://10.0.0.5:2379]
    dial-timeout: 3000000000
    secure: {cacert: ca.crt, insecure-transport: false}
    auth: {username: joe, password: '007'}
`);
  expect(ignored).toEqual([]);
  expect(config.discovery).toMatchObject({
    token: 'orders',
    endpoints: ['http://10.0.0.5:2379'],
    connectTimeoutMs: 3000,
    isPlain: false,
    caFile: 'ca.crt',
    user: 'joe',
    password: '007',
  });
  expect(config.inertFlags).toEqual(['socket-reuse-port', 'socket-reuse-address']);
});

describe('values follow YAML 1.1 as Go reads it', () => {
  test.each([
    ['pre-vote: off', { preVote: false }],
    ['pre-vote: N', { preVote: false }],
    ['heartbeat-interval: 0144', { heartbeatIntervalMs: 100 }],
    ['heartbeat-interval: 0o144', { heartbeatIntervalMs: 100 }],
    ['heartbeat-interval: 0x64', { heartbeatIntervalMs: 100 }],
    ['heartbeat-interval: 0b1100100', { heartbeatIntervalMs: 100 }],
    ['heartbeat-interval: 089', { heartbeatIntervalMs: 89 }],
    ['quota-backend-bytes: 8_000_000_000', { quotaBackendBytes: 8e9 }],
    ['quota-backend-bytes: 8e9', { quotaBackendBytes: 8e9 }],
    ['quota-backend-bytes: -1', { quotaBackendBytes: -1 }],
    ['cors: ""', { cors: ['*'] }],
    ['listen-peer-urls: ""', { listenPeerUrls: ['http://localhost:2380'] }],
    ['name: 7', { name: '7' }],
    ['proxy: off', { name: 'default' }],
    ['name: "007"', { name: '007' }],
    ['name: 12:30:45', { name: '12:30:45' }],
    ['name: 12345678901234567890', { name: '12345678901234567890' }],
    ['name: 1a', { name: '1a' }],
    ['name: .', { name: '.' }],
    ['name: ~', { name: 'default' }],
    ['Name: a', { name: 'a' }],
    ['name: a\nname: b', { name: 'b' }],
    ['name: a\nname:', { name: 'default' }],
    ['name: a\n---\nname: b', { name: 'a' }],
    ['x: &x {name: a}\n<<: *x', { name: 'a' }],
    ['', { name: 'default' }],
    ['# nothing', { name: 'default' }],
  ])('%j', (text, expected) => {
    expect(read(text).config).toMatchObject(expected);
  });
});

test.each([
  'name: 010',
  'name: on',
  'data-dir: 2026.10',
  'initial-cluster-token: 1e3',
  'log-outputs: [stderr, 0x1]',
  'x: &x {name: +1}\n<<: *x',
  'client-transport-security: {cert-file: 1_0}',
])('text that YAML would change is rejected: %j', (text) => {
  expect(() => read(text)).toThrow('is not quoted, so YAML changes it');
});

test('a certificate at the top level is ignored only if no client URL uses TLS', () => {
  const pair = 'cert-file: c\nkey-file: k\n';
  expect(read(pair).ignored).toEqual(['cert-file', 'key-file']);
  expect(() => read(`${pair}listen-metrics-urls: HTTPS://127.0.0.1:9`)).toThrow('at the top level');
});

test('a file can set listen-client-urls without advertise-client-urls', () => {
  expect(read('listen-client-urls: http://127.0.0.1:9').config.advertiseClientUrls).toEqual([
    'http://localhost:2379',
  ]);
});

test.each([
  ['advertise-client-url: http://a:1', 'unknown key "advertise-client-url"; did you mean'],
  ['data_dir: x', 'did you mean "data-dir"?'],
  ['dataDir: x', 'did you mean "data-dir"?'],
  ['peer-transport-securiyt: {}', 'did you mean "peer-transport-security"?'],
  ['peer-transport-security: {cert_file: x}', 'in peer-transport-security; did you mean "cert-'],
  ['socket-options: {reuse-prot: true}', 'in socket-options; did you mean "reuse-port"?'],
])('a key with a typo is rejected: %s', (text, message) => {
  expect(() => read(text)).toThrow(message);
});

describe('a file admits the same clients and peers as with etcd, or is rejected', () => {
  const MUTUAL =
    'client-transport-security: {cert-file: c, key-file: k, client-cert-auth: true, trusted-ca-file: ca}\n';

  test.each([
    [`${MUTUAL}client-cert-auth: false`, 'client-cert-auth is at the top level'],
    [`trusted-ca-file: other\n${MUTUAL}`, 'set trusted-ca-file in the section client-transport'],
    [`${MUTUAL}trusted-ca-file: ''`, 'trusted-ca-file is at the top level'],
    [`${MUTUAL}client-transport-security.client-cert-auth: false`, 'is at the top level'],
    ['Client-Cert-Auth: true', 'Client-Cert-Auth is at the top level'],
    ['auto-tls: true', 'auto-tls is at the top level'],
    ['client-crl-file: crl', 'set crlfile in the section clienttlsinfo'],
    ['peer-cert-allowed-cn: [a]', 'set allowed-cn in the section peer-transport-security'],
    ['peer-trusted-ca-file: ca', 'set trusted-ca-file in the section peer-transport-security'],
    ['experimental-peer-skip-client-san-verification: true', 'is at the top level'],
    [`${MUTUAL}Client-Transport-Security: {client-cert-auth: false}`, 'is set twice'],
    ['client-transport-security: {allowed-cn: [a]}', 'allowed-cn is not supported'],
    ['PeerTLSInfo: {AllowedCN: a}', 'AllowedCN is not supported'],
  ])('%j is rejected', (text, message) => {
    expect(() => read(text)).toThrow(message);
  });

  test.each([
    'trusted-ca-file:',
    'client-cert-auth: true\ntrusted-ca-file: ca',
    'peer-client-cert-auth: false\nauto-tls: false',
    'Client-Transport-Security: {trusted-ca-file: , allowed-cn: []}',
  ])('%j changes nothing', (text) => {
    expect(read(MUTUAL + text).config).toEqual(read(MUTUAL).config);
  });

  test('revocation lists are read where etcd reads them', () => {
    const { config } = read(
      `${MUTUAL}ClientTLSInfo: {CRLFile: c.crl}\nPeerTLSInfo: {CRLFile: p.crl}`,
    );
    expect([config.clientTls.crlFile, config.peerTls.crlFile]).toEqual(['c.crl', 'p.crl']);
  });
});

describe('encodings', () => {
  test.each(['utf8', 'utf16le'] as const)('reads %s with a byte order mark', (encoding) => {
    expect(read(Buffer.from('\uFEFFname: Müller\r\n', encoding)).config.name).toBe('Müller');
  });

  test('ignores invalid bytes in a comment, and names the key of a value that has one', () => {
    expect(read(Buffer.from('# Müller\nname: a\n', 'latin1')).config.name).toBe('a');
    expect(() => read(Buffer.from('#\nname: Müller\n', 'latin1'))).toThrow(
      /etcd\.conf\.yml: name .*Windows-1252/,
    );
  });
});

test('a file can have CR line ends, as in etcd', () => {
  expect(read('# the first\rname: m1\rdata-dir: /d\r').config.name).toBe('m1');
});

test.each([
  'name:\u00a0m1\n',
  'name:\u00a0m1\ndata-dir: /d\n',
  'client-transport-security:\n\u00a0\u00a0cert-file: a.crt\n',
])('a no-break space in %j is reported as the cause', (text) =>
  expect(() => read(text)).toThrow(/conf\.yml.* has a no-break space/),
);

test("Binnacle's own flags and variables override the file, and etcd's are reported", () => {
  const path = join(directory, 'migrated.yml');
  writeFileSync(path, 'name: file\nforbid-bootstrap: false\n');
  const ignored: string[] = [];
  const values = collectFlags({
    argv: [`--config-file=${path}`, '--forbid-bootstrap', '--name=argv'],
    environment: { ETCD_KEEP_CLUSTER_VERSION: 'true', ETCD_DATA_DIR: '/data' },
    onIgnoredFlag: (flag) => ignored.push(flag),
  });
  expect(Object.fromEntries(values)).toMatchObject({
    name: 'file',
    'forbid-bootstrap': 'true',
    'keep-cluster-version': 'true',
  });
  expect(values.has('data-dir')).toBe(false);
  expect(ignored).toEqual(['ETCD_DATA_DIR', '--name']);
});
