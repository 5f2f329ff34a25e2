// A member that is started as `etcd` with kubeadm's files maintains itself, and commands find it.
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { mountSmallDisk, unmount } from '../../support/small-disk.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startNodes } from './nodes.ts';

const MIB = 1024 * 1024;

test('three members check their data, and recover from NOSPACE one at a time', async () => {
  const flags = [`--quota-backend-bytes=${16 * MIB}`, `--max-request-bytes=${8 * MIB}`];
  flags.push('--auto-compaction-mode=revision', '--auto-compaction-retention=1');
  const { cluster } = await startNodes({ members: 3, flags });
  const client = new Client({ endpoints: cluster.endpoints, tls: cluster.clientTls! });
  onTestFinished(async () => {
    client.close();
    await cluster.stop();
  });
  const sizes = () =>
    Promise.all(
      cluster.endpoints.map(async (url) => (await client.maintenance.status(url)).dbSize),
    );
  for (const member of cluster.members)
    await eventually(`the data check of ${member.name}`, async () =>
      /^binnacle_data_check_last_success_timestamp_seconds [1-9]/m.test(
        await cluster.get(member, '/metrics'),
      ),
    );
  while (Math.min(...(await sizes())) < 10 * MIB) await client.put('history', 'x'.repeat(50_000));
  const large = 'x'.repeat(7_000_000);
  await expect(client.put('large', large)).rejects.toThrow('database space exceeded');
  await eventually(
    'the alarm to be disarmed',
    async () => (await client.maintenance.alarms()).length === 0,
    120_000,
  );
  expect(Math.max(...(await sizes()))).toBeLessThan(2 * MIB);
  await client.put('large', large);

  const steps = cluster.members
    .flatMap(({ logFile }) => readFileSync(logFile, 'utf8').split('\n'))
    .filter((line) => /"(defragmenting m\d |defragmented the database)/.test(line))
    .map((line) => JSON.parse(line) as { ts: string; msg: string })
    .sort((a, b) => a.ts.localeCompare(b.ts));
  const starts = steps.flatMap(({ msg }, at) => (msg.startsWith('defragmenting') ? [at] : []));
  // A small database can be done before the leader has logged the start.
  expect(starts.map((at) => Math.floor(at / 2))).toEqual([0, 1, 2]);
}, 300_000);

test('commands need no flags, and a data directory that is a mount point is restored in place', async ({
  skip,
}) => {
  const root = mkdtempSync(join(tmpdir(), 'binnacle-node-'));
  const dataDir = join(root, 'etcd');
  const backups = join(root, 'backups');
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(dataDir);
  const problem = mountSmallDisk(dataDir, 1024 * MIB);
  if (problem !== undefined) skip(`cannot mount a file system: ${problem}`);
  onTestFinished(() => unmount(dataDir));
  const { cluster, nodes } = await startNodes({ place: () => ({ dataDir }) });
  onTestFinished(() => cluster.stop());
  const node = nodes[0]!;

  await node.succeed('ctl', 'put', 'key', 'saved');
  expect((await node.run('doctor')).stdout).toContain('1 of 1 members responded');
  await node.succeed('top', '--once');
  await node.succeed('backup', 'run', backups, `--status-file=${root}/status.json`);
  const name = readdirSync(backups)
    .find((one) => one.endsWith('.json'))!
    .replace('.json', '');
  for (const generation of [2, 3]) {
    await node.succeed('ctl', 'put', 'key', 'mistake');
    await node.succeed('restore', name, '--from', backups, '--in-place', '--yes=binnacle');
    expect(await node.succeed('ctl', 'get', 'key', '--print-value-only')).toBe('saved\n');
    expect(readFileSync(join(dataDir, 'generation'), 'utf8')).toBe(`${generation}\n`);
  }
  expect(readdirSync(dataDir).join(' ')).toMatch(/^generation member( old-\S+)+$/);
  expect(readdirSync(root)).toEqual(['backups', 'etcd', 'status.json']);
}, 300_000);
