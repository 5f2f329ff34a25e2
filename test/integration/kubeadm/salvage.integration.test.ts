// The manual's salvage of a control plane node whose member is stopped.
import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commandsOf, withValues } from '../../support/manual.ts';
import { runInShell, shellFor } from '../../support/shell.ts';
import { protectedNodes } from './protected-nodes.ts';

test('salvaged data replaces the data directory, with the writes since the last backup', async () => {
  const { cluster, nodes, expectHealthy } = await protectedNodes(1, false);
  const node = nodes[0]!;
  const { dataDir } = node.member;
  await node.succeed('ctl', 'put', 'newer', 'than the backup');
  await node.member.stop();
  const manifests = join(node.directory, 'manifests');
  mkdirSync(join(manifests, '.stopped'));
  renameSync(join(manifests, 'etcd.yaml'), join(manifests, '.stopped/etcd.yaml'));

  const commands = commandsOf('disaster-recovery#salvage-on-a-kubeadm-node');
  const paths = { '/var/lib/binnacle-backup': node.directory, '/var/lib/etcd': dataDir };
  const variables = { BINNACLE_KUBERNETES_DIR: node.directory, ETCDCTL_ENDPOINTS: undefined };
  const script = `${withValues(commands, paths)}\necho finished`;
  const { stdout, stderr } = await runInShell(script, shellFor(cluster, variables));
  expect(stdout, stderr).toMatch(/finished\n$/);

  renameSync(join(dataDir, 'member'), join(dataDir, 'member.~1~'));
  renameSync(join(node.directory, 'restored/member'), join(dataDir, 'member'));
  renameSync(join(manifests, '.stopped/etcd.yaml'), join(manifests, 'etcd.yaml'));
  node.member.start();
  await expectHealthy();
  expect(await node.succeed('ctl', 'get', 'newer')).toContain('than the backup');
}, 600_000);
