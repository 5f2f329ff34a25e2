// Replacing etcd with Binnacle and back, while the cluster version is kept.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Client } from '../../../node/src/foundation/client/index.ts';
import { ArchiverProcess } from '../backup/archiver-process.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Writer } from '../../support/writer.ts';
import { ETCD, MixedCluster, NOT_BUILT, logOf } from './mixed-cluster.ts';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';

const ROOT = { user: 'root', password: 'secret' };
const AS_ROOT = '--user=root:secret';
const FLAGS = ['--snapshot-count=40', '--bcrypt-cost=4', '--experimental-initial-corrupt-check'];
const TIMEOUT_MS = 300_000;

/** Makes the members write every kind of entry and file. Returns the ID of a lease with a key. */
async function useEveryFeature(mixed: MixedCluster, root: Client): Promise<bigint> {
  const directory = join(mixed.cluster.directory, 'archive');
  const endpoints = mixed.cluster.endpoints.join(',');
  using archiver = new ArchiverProcess([
    directory,
    `--endpoints=${endpoints}`,
    AS_ROOT,
    '--skip-verify',
  ]);
  await archiver.logged('saved base backup');
  const { id } = await root.leases.grant(3600);
  await root.put('leased', 'value', { lease: id });
  await root.auth.addUser('app', 'password');
  await root.auth.addRole('app');
  await root.auth.grantRole('app', 'app');
  for (let i = 0; i < 50; i++) await root.put('history', String(i));
  const { header } = await root.delete('history');
  await root.compact(header.revision, { physical: true });
  for (const endpoint of mixed.cluster.endpoints) await root.maintenance.defragment(endpoint);
  // The archive's latest entries stay in the log, after the last snapshot.
  await root.put('last', 'value');
  await eventually('the archive', async () => (await root.archive.status())?.lagMs === 0);
  return id;
}

test.for(variants(['3.5', '3.6']))(
  'etcd %s is replaced one member at a time under load, and starts again on the same data',
  { timeout: TIMEOUT_MS },
  async (version, { skip }) => {
    skip(ETCD[version] === undefined, NOT_BUILT);
    await using mixed = await MixedCluster.start([version, version, version], FLAGS);
    await mixed.untilVersion(version);
    using client = mixed.client();
    const writer = new Writer(client, { timeoutMs: 4_000 });

    await mixed.replace(0, 'drop-in');
    // The initial corruption check compares the hashes of both programs.
    await client.put('deleted', 'value');
    await client.compact((await client.delete('deleted')).header.revision, { physical: true });
    await mixed.replace(1, version);
    const rejected = await mixed.run('migrate', 'finalize');
    expect(rejected.stderr).toContain(`member m2 runs etcd ${version}.`);
    expect(rejected.code).toBe(1);
    // One member that keeps the version is enough.
    await mixed.replace(1, 'binnacle');
    await mixed.replace(2, 'binnacle');
    await writer.stop();

    await client.auth.addUser(ROOT.user, ROOT.password);
    await client.auth.grantRole('root', 'root');
    await client.auth.enable();
    using root = mixed.client(ROOT);
    const leaseId = await useEveryFeature(mixed, root);
    const { stdout: report } = await mixed.run('doctor', AS_ROOT);
    expect(report).toContain(`Cluster version: ${version}, reversible`);
    expect(report).toContain('if etcd runs without peer TLS');

    // Killed, so that etcd has to replay what Binnacle wrote to the log.
    await Promise.all(mixed.cluster.members.slice(1).map((member) => member.kill()));
    await mixed.switchTo(1, version);
    await mixed.replace(2, version);
    await mixed.replace(0, version);
    await mixed.untilVersion(version);

    using again = mixed.client(ROOT);
    expect((await again.get('leased'))?.lease).toBe(leaseId);
    expect(await again.auth.rolesOf('app')).toEqual(['app']);
    const { header } = await again.put('after', 'value');
    const hashes = await eventually('hashes', () =>
      Promise.all(
        mixed.cluster.endpoints.map(
          async (url) => (await again.maintenance.hashKv(url, { revision: header.revision })).hash,
        ),
      ),
    );
    expect(new Set(hashes).size).toBe(1);
    await again.auth.disable();
    expect(writer.written).toBeGreaterThan(0);
    expect(await writer.violations()).toEqual([]);
  },
);

test('finalizing holds after a restart, and a downgrade leads back to etcd', async ({ skip }) => {
  skip(ETCD['3.6'] === undefined, NOT_BUILT);
  await using mixed = await MixedCluster.start(['3.6']);
  await mixed.untilVersion('3.6');
  const stateOf = async () =>
    (JSON.parse((await mixed.run('migrate', 'status', '-w', 'json')).stdout) as { state: string })
      .state;
  expect((await mixed.run('migrate', 'status')).stderr).toContain('they run etcd');
  await mixed.replace(0, 'drop-in');
  expect(await stateOf()).toBe('reversible');
  for (let i = 0; i < 2; i++)
    expect((await mixed.run('migrate', 'finalize')).stdout).toContain('3.7, finalized');
  await mixed.replace(0, 'drop-in');
  expect(await stateOf()).toBe('finalized');

  expect((await mixed.run('ctl', 'downgrade', 'enable', '3.6')).code).toBe(0);
  const member = mixed.cluster.member(0);
  await eventually('the downgrade', async () =>
    (await logOf(member)).includes('ready to downgrade'),
  );
  expect((await mixed.run('migrate', 'finalize')).stderr).toContain('downgrade cancel');
  await mixed.replace(0, '3.6');
});

test('a cluster that Binnacle created has nothing to keep', async () => {
  await using mixed = await MixedCluster.start(['drop-in']);
  await mixed.untilVersion('3.7');
  expect((await mixed.run('doctor')).stdout).toContain('Cluster version: 3.7, finalized');
});
