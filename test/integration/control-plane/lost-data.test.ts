// Control plane nodes lose their data directories or their backup mount, with authentication enabled.
import { X509Certificate } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/client/index.ts';
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { startNodes, type TestNode } from './nodes.ts';

const TIMEOUT_MS = 120_000;
const sharedFiles = (node: TestNode) => join(node.directory, 'pki/etcd/binnacle');

async function protectedNodes(members: number, continuous: boolean) {
  const { cluster, nodes } = await startNodes({ members });
  const client = new Client({ endpoints: cluster.endpoints, tls: cluster.clientTls! });
  onTestFinished(async () => {
    client.close();
    await Promise.all(nodes.map((node) => node.lose()));
    await cluster.stop();
  });
  const { subject } = new X509Certificate(readFileSync(cluster.clientTls!.certFile));
  for (const user of new Set(['root', /CN=(.*)/.exec(subject)![1]!])) {
    await client.auth.addUser(user, 'secret');
    await client.auth.grantRole(user, 'root');
  }
  await client.auth.enable();
  await client.put('key', 'value');
  const [path, file] = [join(cluster.directory, 'backups'), join(cluster.directory, 'backup.yaml')];
  const destination = { kind: 'directory', path };
  const backup = { enabled: true, continuous, schedule: '@yearly', destination };
  writeFileSync(file, JSON.stringify({ name: 'prod', backup }));
  await nodes[0]!.succeed('static-pods', file, '--image=unused', `--output=${cluster.directory}`);
  for (const node of nodes) node.startAgent(join(cluster.directory, 'binnacle-backup.yaml'));
  const hasBackup = (node: TestNode) => existsSync(join(sharedFiles(node), 'backup-status.json'));
  await eventually('a backup', () => nodes.some(hasBackup), TIMEOUT_MS);

  const loseData = async (...lost: TestNode[]): Promise<void> => {
    for (const { member } of lost) await member.kill();
    for (const { member } of lost) {
      rmSync(member.dataDir, { recursive: true });
      // As kubeadm starts the first node.
      member.start([`--initial-cluster=${member.name}=${member.peerUrl}`]);
    }
    for (const { member } of lost)
      await eventually(
        'the member to wait',
        async () => (await cluster.get(member, '/binnacle/states')).includes('data-lost'),
        TIMEOUT_MS,
      );
  };
  const expectHealthy = async (): Promise<void> => {
    await untilDoctor(
      nodes[0]!,
      0,
      `${members} of ${members} members responded; ${members} voting`,
    );
    expect(await nodes[0]!.succeed('ctl', 'get', 'key')).toBe('key\nvalue\n');
    expect(await nodes[0]!.succeed('ctl', 'auth', 'status')).toContain('Status: true');
  };
  return { cluster, nodes, path, loseData, expectHealthy };
}

function untilDoctor(node: TestNode, code: number, text: string): Promise<string> {
  const attempt = async (): Promise<string> => {
    const outcome = await node.run('doctor');
    if (outcome.code === code && outcome.stdout.includes(text)) return outcome.stdout;
    throw new Error(outcome.stdout + outcome.stderr + node.log.slice(-1_000));
  };
  return eventually(`doctor to print ${text}`, attempt, TIMEOUT_MS);
}

async function expectRejection(node: TestNode, text: string): Promise<void> {
  expect(await node.run('recover-node')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(text),
  });
}

test('a single node waits for its backup mount and a restore, and starts empty only after a reset', async () => {
  const { cluster, nodes, path, loseData, expectHealthy } = await protectedNodes(1, true);
  const node = nodes[0]!;
  await untilDoctor(node, 0, 'restorable until');

  renameSync(path, `${path}.unmounted`);
  mkdirSync(path);
  expect((await node.run('backup', 'save')).stderr).toContain('is not mounted');
  await loseData(node);
  expect(await untilDoctor(node, 1, '`binnacle recover-node`')).toContain('is not mounted');
  await expectRejection(node, 'is not mounted');
  expect(readdirSync(path)).toEqual([]);
  renameSync(`${path}.unmounted`, path);
  await node.succeed('recover-node');
  await expectHealthy();
  await node.succeed('recover-node');
  expect(await cluster.get(node.member, '/metrics')).toMatch(
    /^binnacle_backup_last_verified_keys 1/m,
  );

  await node.lose();
  for (const one of [node.member.dataDir, sharedFiles(node)]) rmSync(one, { recursive: true });
  node.member.start();
  await cluster.untilHealthy();
  await node.succeed('ctl', 'put', 'new', 'cluster');
  expect(await untilDoctor(node, 1, 'started empty')).toContain('nothing is being archived');
  node.startAgent(join(cluster.directory, 'binnacle-backup.yaml'));
  await untilDoctor(node, 1, 'started empty: timeline');
  await node.succeed('backup', 'accept');
  await untilDoctor(node, 0, 'restorable until');
  expect(await node.succeed('restore', '--plan')).toContain('--timeline=0003-');
}, 600_000);

test('one, two and all of three nodes lose their data', async () => {
  const { nodes, loseData, expectHealthy } = await protectedNodes(3, false);
  const [first, second, third] = nodes as [TestNode, TestNode, TestNode];

  await loseData(...nodes);
  await expectRejection(second, 'on m1 first');
  await third.member.kill();
  await expectRejection(first, 'still exists on m3');
  third.member.start();
  await untilDoctor(third, 1, '`binnacle recover-node`');
  for (const node of nodes) await node.succeed('recover-node');

  await first.succeed('restore', '--in-place', '--yes=prod');
  await loseData(first);
  await first.succeed('recover-node');
  await first.succeed('restore', '--in-place', '--yes=prod', '--no-safety-backup');

  await first.succeed('ctl', 'put', 'newer', 'than the backups');
  await third.succeed('ctl', 'get', 'newer');
  await loseData(first, second);
  await expectRejection(first, '--force` on m3');
  await third.succeed('recover-node', '--force');
  for (const node of [first, second]) await node.succeed('recover-node');
  await expectHealthy();
  expect(await second.succeed('ctl', 'get', 'newer')).toContain('than the backups');
}, 900_000);
