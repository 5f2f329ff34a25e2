// Control plane nodes that have backups and require authentication.
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startNodes, type TestNode } from './nodes.ts';

const TIMEOUT_MS = 120_000;
export const sharedFiles = (node: TestNode) => join(node.directory, 'pki/etcd/binnacle');

export async function protectedNodes(members: number, continuous: boolean) {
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
  const path = join(cluster.directory, 'backups');
  const file = join(cluster.directory, 'backup.yaml');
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

export function untilDoctor(node: TestNode, code: number, text: string): Promise<string> {
  const attempt = async (): Promise<string> => {
    const outcome = await node.run('doctor');
    if (outcome.code === code && outcome.stdout.includes(text)) return outcome.stdout;
    throw new Error(outcome.stdout + outcome.stderr + node.log.slice(-1_000));
  };
  return eventually(`doctor to print ${text}`, attempt, TIMEOUT_MS);
}

export async function expectRejection(node: TestNode, text: string): Promise<void> {
  expect(await node.run('recover-node')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(text),
  });
}
