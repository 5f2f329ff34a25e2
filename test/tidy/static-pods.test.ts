// The backup pod's manifest, and that commands on the node read the same settings from it.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { nodeBackup } from '../../node/src/operations/kubeadm/backup-settings.ts';
import { parseLine } from '../../node/src/tools/terminal/flags.ts';
import { BACKUP_AGENT } from '../../node/src/tools/cli/kubeadm/backup-agent.ts';
import { manifestOf } from '../../node/src/tools/control-plane/static-pods/generate.ts';

const generate = (backup: object, more = {}): string =>
  manifestOf(JSON.stringify({ name: 'prod', backup: { enabled: true, ...backup }, ...more }), {
    path: 'backup.yaml',
    image: 'example.com/etcd:1',
    certificatesDir: '/srv/pki',
  });
const directory = (path: string) => ({ destination: { kind: 'directory', path } });

function containerOf(manifest: string) {
  const { spec } = parse(manifest) as {
    spec: {
      containers: {
        command: string[];
        volumeMounts: { mountPath: string; readOnly?: boolean }[];
      }[];
    };
  };
  return spec.containers[0]!;
}

test('every backup setting reaches the agent', () => {
  const { command } = containerOf(
    generate({
      destination: { kind: 's3', s3: { bucket: 'backups', region: 'eu-west-1' } },
      schedule: '*/5 * * * *',
      continuous: true,
      archive: { interval: '500ms', recoveryWindow: '30d' },
      retention: { count: 3, days: 2 },
      encryption: { keyFile: '/etc/kubernetes/binnacle/key' },
      verify: false,
      compression: 'zstd',
    }),
  );
  const { flags } = parseLine(command.slice(2), BACKUP_AGENT.commands[0]!.flags!);
  expect(flags.text('destination')).toMatch(/^s3:\/\/backups\/prod.*region=eu-west-1/);
  const names = [
    'cluster-name',
    'schedule',
    'continuous',
    'interval',
    'window',
    'keep',
    'keep-days',
    'encryption-key-file',
    'skip-verify',
    'compression',
  ];
  expect(names.map((name) => flags.text(name)).join('|')).toBe(
    'prod|*/5 * * * *|true|500ms|30d|3|2|/etc/kubernetes/binnacle/key|true|zstd',
  );
});

test('each directory is mounted once, and only the destination and the state are writable', () => {
  const mounts = (...args: Parameters<typeof generate>) =>
    containerOf(generate(...args)).volumeMounts.map(
      (one) => `${one.mountPath}${one.readOnly ? ' ro' : ''}`,
    );
  expect(
    mounts({ ...directory('/mnt/b'), encryption: { keyFile: '/etc/kubernetes/binnacle/key' } }),
  ).toEqual([
    ...[
      '/var/lib/binnacle-backup',
      '/mnt/b',
      '/srv/pki/etcd/binnacle',
      '/srv/pki/etcd ro',
      '/etc/kubernetes/manifests ro',
    ],
    ...['/etc/kubernetes/binnacle ro', '/tmp'],
  ]);
  const nfs = {
    extraVolumes: [{ name: 'nfs', nfs: { server: 'files', path: '/' } }],
    extraVolumeMounts: [{ name: 'nfs', mountPath: '/nfs' }],
  };
  expect(mounts(directory('/nfs/b'), nfs).filter((path) => path.startsWith('/nfs'))).toEqual([
    '/nfs',
  ]);
});

test.each([
  '/mnt/b',
  '/mnt/Büro 2',
  '/mnt/a: b',
  '/mnt/a #b',
  `/mnt/"it's": \\`,
  '/mnt/a ',
  '/mnt/a#b',
])('commands on the node find the destination %j', (path) => {
  const root = mkdtempSync(join(tmpdir(), 'binnacle-node-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'manifests'));
  writeFileSync(join(root, 'manifests/binnacle-backup.yaml'), generate(directory(path)));
  expect(nodeBackup({ kubernetesDir: root, commandLineFile: '', workingDir: root })).toMatchObject({
    destination: path,
    clusterName: 'prod',
    retention: { count: 28, days: 7 },
  });
});

const SECRET_VARIABLE = { name: 'A', valueFrom: { secretKeyRef: { name: 'a', key: 'a' } } };

test.each([
  [{ enabled: false }, {}, 'backup.enabled: must be true'],
  [{}, {}, 'backup.destination.kind: a static pod cannot use a PersistentVolumeClaim'],
  [
    { destination: { kind: 's3', s3: { bucket: 'abc', credentialsSecret: 'a' } } },
    {},
    '/etc/kubernetes/binnacle/credentials',
  ],
  [{ ...directory('/b'), encryption: { secret: 'a' } }, {}, 'set encryption.keyFile'],
  [{ ...directory('/b'), encryption: { keyFile: '/etc/key' } }, {}, '/etc cannot be mounted'],
  [directory('backups'), {}, 'must be an absolute path'],
  [directory('/var/lib/etcd/backups'), {}, 'which kubeadm reset empties'],
  [directory('/mnt/$(HOME)'), {}, 'contains $'],
  [directory('/mnt/a\n- --keep=1'), {}, 'control character'],
  [
    directory('/b'),
    { extraEnv: [SECRET_VARIABLE] },
    'extraEnv: a static pod cannot refer to a Secret',
  ],
])('%j %j is rejected', (backup, more, message) => {
  expect(() => generate(backup, more)).toThrow(message);
});
