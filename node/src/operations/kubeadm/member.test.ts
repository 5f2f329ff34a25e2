// Finding the member that kubeadm runs, on the node and in its pod.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { kubeadmMember, soleMember } from './member.ts';
import type { NodePaths } from './pod-flags.ts';

/** As kubeadm issues it: CN=cp-1, for cp-1, localhost, 2001:db8::7, 127.0.0.1 and ::1. */
const PEER_CERTIFICATE = `-----BEGIN CERTIFICATE-----
MIIBvDCCAWGgAwIBAgIUQUZosoicR3fOwwW0msqM0ggtN50wCgYIKoZIzj0EAwIw
DzENMAsGA1UEAwwEY3AtMTAeFw0yNjEyMjcwNzE1MjRaFw0yNzAxMjYwNzE1MjRa
MA8xDTALBgNVBAMMBGNwLTEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAATDsYo3
+2kKSdcAYjY1ZzSmLiY9MXrvegKESi5l9/SpLKzqxgHBLa/G1CkLz0IxAAJMs7+x
hr4I1y0FIHGKbFpuo4GaMIGXMB0GA1UdDgQWBBR4iqAGL1wv4z2YS7/KEVHwLpWe
dTAfBgNVHSMEGDAWgBR4iqAGL1wv4z2YS7/KEVHwLpWedTAPBgNVHRMBAf8EBTAD
AQH/MEQGA1UdEQQ9MDuCBGNwLTGCCWxvY2FsaG9zdIcQIAENuAAAAAAAAAAAAAAA
B4cEfwAAAYcQAAAAAAAAAAAAAAAAAAAAATAKBggqhkjOPQQDAgNJADBGAiEAytoV
LCIfzTF3gTf20/X6JOK4vtbaz08Vm8dExQ1swt8CIQDadH+eK1L9pvicUT8JY1Pm
W/EbmIJQc+pw0kI7bKpRig==
-----END CERTIFICATE-----
`;

let root = '';
let paths: NodePaths;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'binnacle-node-'));
  paths = { kubernetesDir: root, commandLineFile: join(root, 'cmdline'), workingDir: root };
});
afterEach(() => rmSync(root, { recursive: true }));

function write(name: string, text = ''): void {
  mkdirSync(dirname(join(root, name)), { recursive: true });
  writeFileSync(join(root, name), text);
}

const flags = (): string[] => [
  '--advertise-client-urls=https://10.0.0.7:3379',
  '--initial-advertise-peer-urls=https://10.0.0.7:3380',
  '--initial-cluster=cp-0=https://10.0.0.6:3380,cp-1=https://10.0.0.7:3380',
  '--listen-client-urls=https://10.0.0.7:3379,https://[::1]:3379',
  '--name=cp-1',
  `--trusted-ca-file=${root}/my certs/ca.crt`,
];
const manifest = (item: (flag: string) => string): string =>
  `spec:\n  containers:\n  - command:\n    - etcd\n${flags()
    .map((flag) => `    - ${item(flag)}\n`)
    .join('')}    # - --name=old\n`;

test.each([
  ['manifests/etcd.yaml', () => manifest((flag) => flag)],
  ['manifests/etcd.yaml', () => manifest((flag) => `"${flag}" # edited\r`)],
  ['manifests/.stopped/etcd.yaml', () => manifest((flag) => `'${flag}'`)],
  ['cmdline', () => ['node', '/usr/local/bin/etcd', ...flags(), ''].join('\0')],
])('other ports and certificate directories are read from %s', (file, text) => {
  write(file, text());
  write('my certs/healthcheck-client.key');
  const member = kubeadmMember(paths)!;
  expect(member.endpoint).toBe('https://[::1]:3379');
  expect(member.client.certFile).toBe(join(root, 'my certs/healthcheck-client.crt'));
  expect(soleMember(member)).toBe('cp-1=https://10.0.0.7:3380');
});

test("without the manifest, kubeadm's defaults and the peer certificate are used", () => {
  write('cmdline', '/sbin/init\0--name=other\0');
  write('pki/etcd/healthcheck-client.key');
  const member = kubeadmMember(paths)!;
  expect(member.endpoint).toBe('https://127.0.0.1:2379');
  expect(() => soleMember(member)).toThrow('Set --initial-cluster');
  write('pki/etcd/peer.crt', PEER_CERTIFICATE);
  expect(soleMember(member)).toBe('cp-1=https://[2001:db8::7]:2380');
});

test('there is no member with an external etcd, or in the directory of a local cluster', () => {
  write('pki/etcd/ca.crt');
  expect(kubeadmMember(paths)).toBeUndefined();
  write('pki/etcd/healthcheck-client.key');
  write('.binnacle/state.json');
  expect(kubeadmMember(paths)).toBeUndefined();
});
