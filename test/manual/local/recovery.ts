// The backup and recovery pages on a cluster of three members.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { formatId } from '../../../node/src/foundation/base/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { BUCKET, CREDENTIALS, startVersitygw } from '../../integration/backup/versitygw.ts';
import type { TestCluster } from '../../support/cluster.ts';
import { EXAMPLE_TIME } from '../../support/manual.ts';
import { WAIT_MS, type Reader, type Scenario } from '../reader.ts';
import { dataOf, put, startMembers, withClient } from './members.ts';

const GOOD = {
  '/config/flags': 'on',
  '/registry/configmaps/shop/web': 'v1',
  '/registry/namespaces/shop': 'v1',
};
const LATEST = { ...GOOD, '/later': 'kept' };

interface Story {
  readonly reader: Reader;
  readonly cluster: TestCluster;
  readonly isArchiving: boolean;
}

export const recovery = (isArchiving: boolean): Scenario => ({
  title: `back up, restore and recover ${isArchiving ? 'with' : 'without'} an archive`,
  programs: ['versitygw'],
  blocks: {
    'backup-and-restore': [
      ...(isArchiving ? ['archive-continuously', 'check-the-archive', 'check-the-archive/2'] : []),
      'back-up-a-cluster',
      'check-what-can-be-restored',
      'delete-old-backups',
      'save-a-snapshot-or-export-keys',
      'encrypt-backups',
      'rotate-the-key',
      'stop-archiving',
    ],
    'object-storage': ['back-up-to-s3'],
    'restore-data': [
      'select-a-point',
      'restore-only-some-keys',
      'restore-a-kubernetes-namespace',
      'restore-the-whole-cluster',
      'undo-a-restore',
    ],
    'disaster-recovery': [
      'restore-into-a-new-cluster',
      'restore-into-a-new-cluster/2',
      'restore-a-snapshot-file',
      'replace-a-member/2',
      'recover-from-quorum-loss/2',
    ],
  },
  async run(reader) {
    // The strict check rejects a change of members for five seconds after each restart.
    const flags = ['--unsafe-no-fsync', '--strict-reconfig-check=false'];
    const cluster = await startMembers(reader, { members: 3, flags });
    const story = { reader, cluster, isArchiving };
    const archiver = isArchiving ? reader.start('archive-continuously') : undefined;
    await backUp(story);
    await undoMistakes(story);
    await restoreElsewhere(story);

    // It has no key, so it may not write once the backups are encrypted.
    await archiver?.stop('SIGTERM');
    if (archiver !== undefined) assert.match(archiver.log, /archived up to/);
    assert.match(await reader.follow('encrypt-backups'), /^verified \S+ in/m);
    const keys = (await reader.follow('rotate-the-key')).match(/ needed\b.*$/gm);
    assert.deepEqual(keys, [' needed', ' needed: encrypts new data']);

    await reader.follow('stop-archiving');
    assert.deepEqual(await withClient(cluster, async (client) => [await client.archive.status()]), [
      undefined,
    ]);
    await loseMembers(story);
  },
});

export const compression: Scenario = {
  title: 'take a compressed backup',
  blocks: { 'backup-and-restore': ['compress-backups'] },
  async run(reader) {
    await put(await startMembers(reader, {}), '/greeting', 'hello');
    await reader.follow('compress-backups');
    assert.match(await reader.type('ls backups'), /\.snapshot\.zst$/m);
    assert.match(await reader.type('binnacle backup export backups'), /"value":"hello"/);
  },
};

export const replacedCluster: Scenario = {
  title: 'accept a cluster that started empty',
  blocks: { 'backup-and-restore': ['back-up-a-cluster', 'a-new-cluster-has-replaced-the-old-one'] },
  async run(reader) {
    for (const age of ['old', 'new']) {
      await put(await startMembers(reader, {}), '/cluster', age);
      await reader.follow('back-up-a-cluster');
    }
    const plan = () => reader.type('binnacle restore --from backups --plan');
    await assert.rejects(plan(), /cannot choose a backup/);
    reader.values['/var/backups/binnacle'] = 'backups';
    await reader.follow('a-new-cluster-has-replaced-the-old-one');
    await plan();
  },
};

/** Returns a time that restores every earlier write. */
async function untilArchived({ cluster, isArchiving }: Story): Promise<string> {
  const nowMs = Date.now();
  if (!isArchiving) return new Date(nowMs).toISOString();
  return withClient(cluster, async (client) => {
    await client.put('heartbeat', '');
    const { archivedMs = 0, error } = (await client.archive.status()) ?? {};
    assert.ok(archivedMs > nowMs, `the archive is behind: ${error}`);
    return new Date(archivedMs).toISOString();
  });
}

async function backUp(story: Story): Promise<void> {
  const { reader, cluster, isArchiving } = story;
  for (const [key, value] of Object.entries(GOOD)) await put(cluster, key, value);
  await untilArchived(story);
  if (isArchiving) {
    assert.match(await reader.follow('check-the-archive'), /restorable until/);
    assert.match(await reader.follow('check-the-archive/2'), / archive$/m);
    await untilArchived(story);
  }
  assert.match(await reader.follow('back-up-a-cluster'), /^verified \S+ in/m);
  const checked = await reader.follow('check-what-can-be-restored');
  assert.match(checked, / manual$/m);
  assert.equal(checked.includes('Verified timeline'), isArchiving);
  assert.match(await reader.follow('delete-old-backups'), /would delete 0 backups/);

  const s3 = await startVersitygw(reader.directory, { region: 'eu-1' });
  Object.assign(reader.env, CREDENTIALS);
  reader.values['s3://bucket'] = `s3://${BUCKET}`;
  reader.values['https://s3.example.com'] = `http://127.0.0.1:${s3.port}`;
  await reader.follow('back-up-to-s3').finally(() => s3.stop());
  assert.equal(readdirSync(join(s3.directory, 'prefix')).length, 2);

  await reader.follow('save-a-snapshot-or-export-keys');
  assert.match(readFileSync(reader.path('config.ndjson'), 'utf8'), /\/config\/flags/);
}

async function undoMistakes(story: Story): Promise<void> {
  const { reader, cluster, isArchiving } = story;
  reader.values[EXAMPLE_TIME] = await untilArchived(story);
  await withClient(cluster, (client) => client.delete('/', { prefix: true }));
  await put(cluster, '/later', 'kept');
  await untilArchived(story);
  const changes = reader.follow('select-a-point');
  if (isArchiving) assert.match(await changes, / delete .*\/config\/flags$/m);
  else await assert.rejects(changes, /failed:\n[^]*archive/);

  await reader.follow('restore-only-some-keys');
  assert.deepEqual(await dataOf(cluster), { '/config/flags': 'on', '/later': 'kept' });
  await reader.follow('restore-a-kubernetes-namespace');
  assert.deepEqual(await dataOf(cluster), LATEST);

  await reader.follow('restore-the-whole-cluster');
  assert.deepEqual(await dataOf(cluster), GOOD);
  // The archiver's next base backup is newer than the safety backup.
  await untilArchived(story);
  await reader.follow('undo-a-restore');
  assert.deepEqual(await dataOf(cluster), LATEST);
  await untilArchived(story);
}

async function restoreElsewhere({ reader, isArchiving }: Story): Promise<void> {
  const [clientPort, ...peerPorts] = await freePorts(4);
  reader.values['10.0.0.1:2379'] = `127.0.0.1:${clientPort}`;
  for (const [i, port] of peerPorts.entries())
    reader.values[`10.0.0.${i + 1}:2380`] = `127.0.0.1:${port}`;
  const member = reader.start('restore-into-a-new-cluster');
  const restored = await dataOf({ endpoints: [`http://127.0.0.1:${clientPort}`] }).catch(
    () => member.log,
  );
  assert.deepEqual(restored, isArchiving ? LATEST : GOOD);
  await member.stop('SIGKILL');
  await reader.follow('restore-into-a-new-cluster/2');
  assert.deepEqual(readdirSync(reader.path('cluster')), ['m1', 'm2']);
  assert.match(await reader.follow('restore-a-snapshot-file'), /Restored into from-snapshot/);
}

async function loseMembers({ reader, cluster }: Story): Promise<void> {
  const { members } = await withClient(cluster, (client) => client.cluster.list());
  reader.values['8e9e05c52164694d'] = formatId(members.find(({ name }) => name === 'm3')!.id);
  await cluster.member(2).stop();
  await cluster.untilHealthy(WAIT_MS);
  assert.match(await reader.follow('replace-a-member/2'), /ETCD_INITIAL_CLUSTER_STATE="existing"/);

  await Promise.all(cluster.members.map((member) => member.kill()));
  rmSync(cluster.member(1).dataDir, { recursive: true });
  reader.values['/var/lib/m1'] = cluster.member(0).dataDir;
  await reader.follow('recover-from-quorum-loss/2');
  cluster.member(0).start();
  await cluster.untilHealthy(WAIT_MS);
  assert.deepEqual(await dataOf(cluster), LATEST);
}
