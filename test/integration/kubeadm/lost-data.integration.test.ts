// A control plane node loses its data directory and its backup mount.
import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { trackStates } from '../../support/doctor-states.ts';
import { expectRejection, protectedNodes, sharedFiles, untilDoctor } from './protected-nodes.ts';

const recordState = trackStates();

test('a single node waits for its backup mount and a restore, and starts empty only after a reset', async () => {
  const { cluster, nodes, path, loseData, expectHealthy } = await protectedNodes(1, true);
  const node = nodes[0]!;
  await untilDoctor(node, 0, 'restorable until');

  renameSync(path, `${path}.unmounted`);
  mkdirSync(path);
  expect((await node.run('backup', 'save')).stderr).toContain('is not mounted');
  await loseData(node);
  expect(await untilDoctor(node, 1, '`binnacle recover-node`')).toContain('is not mounted');
  expect(JSON.parse((await node.run('doctor', '-w', 'json')).stdout)).toContainEqual(
    expect.objectContaining({ state: 'data-lost' }),
  );
  recordState('data-lost');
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
  expect(await untilDoctor(node, 1, 'started empty')).toContain('nothing is being archived');
  await node.succeed('ctl', 'put', 'new', 'cluster');
  node.startAgent(join(cluster.directory, 'binnacle-backup.yaml'));
  await untilDoctor(node, 1, 'started empty: timeline');
  await node.succeed('backup', 'accept');
  await untilDoctor(node, 0, 'restorable until');
  expect(await node.succeed('restore', '--plan')).toContain('--timeline=0003-');
}, 600_000);
