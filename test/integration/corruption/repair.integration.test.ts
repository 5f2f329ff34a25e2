// A member with a damaged page is rebuilt from an intact one, and never serves or sends the page.
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { commandsOf, withValues } from '../../support/manual.ts';
import type { ClusterOptions } from '../../support/cluster.ts';
import { breakPage, databaseHas, keptDatabases, replaceText } from '../../support/damage.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { runInShell, shellFor } from '../../support/shell.ts';
import { mountSmallDisk, unmount } from '../../support/small-disk.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Writer } from '../../support/writer.ts';
import {
  BAD,
  DamagedCluster,
  FREQUENT_SNAPSHOTS,
  GOOD,
  TIMEOUT,
  damageStopped,
  logOf,
} from './damaged-cluster.ts';
import { databaseFile } from './stopped-member.ts';

const SMALL_DISK_BYTES = 32 * 1024 * 1024;

let it: DamagedCluster;

const begin = async (options?: ClusterOptions) => (it = await DamagedCluster.start(options));
afterEach(() => it.stop());

test('a follower is rebuilt three times in a row, each in one start', TIMEOUT, async () => {
  const { client } = await begin({ flags: FREQUENT_SNAPSHOTS });
  const [leader, follower] = await it.roles();
  const ids = async () => (await client.cluster.list()).members.map(({ id }) => id);
  const idsBefore = await ids();
  const healthy = new Client({ endpoints: [leader.clientUrl] });
  const writer = new Writer(healthy, { timeoutMs: 4_000 });

  await damageStopped(follower, GOOD, BAD);
  await it.untilRebuilt(follower);
  expect(keptDatabases(follower.dataDir)[0]?.includes(BAD)).toBe(true);
  // The applied index is in the root page, with the member list.
  await damageStopped(follower, 'consistent_index', 'consistent_index\0\0\0\0\0\x10');
  await it.untilRebuilt(follower, 2);
  await follower.stop();
  rmSync(databaseFile(follower.dataDir));
  const snapDirectory = join(follower.dataDir, 'member/snap');
  writeFileSync(join(snapDirectory, 'tmp-7-rebuilt.db'), 'an interrupted download');
  follower.start();
  await it.untilRebuilt(follower, 3);

  await writer.stop();
  healthy.close();
  const written = await client.count('written/', { prefix: true, endpoint: follower.clientUrl });
  expect(writer.written).toBeGreaterThan(0);
  expect(written).toBeGreaterThanOrEqual(writer.written);
  expect(await ids()).toEqual(idsBefore);
  expect(logOf(follower)).not.toContain('"fatal"');
  expect(readdirSync(snapDirectory).filter((name) => name.includes('rebuilt'))).toEqual([]);
  expect(await it.doctor()).toContain(`${follower.name} had a corrupt database`);
});

test('a damaged leader sends nothing wrong, and waits for the intact member', TIMEOUT, async () => {
  const { client } = await begin({ flags: FREQUENT_SNAPSHOTS });
  const [leader, lagging, intact] = await it.roles();
  await lagging.stop();
  for (let i = 0; i < 30; i++) await client.put(`later/${i}`, 'x');
  await client.get('later/29', { endpoint: intact.clientUrl });
  await intact.kill();
  replaceText(leader.dataDir, GOOD, BAD);
  lagging.start();
  await it.untilMetric(leader, 'database_damaged');
  await expect(it.backupFrom(leader)).rejects.toThrow('its database is damaged');
  expect(logOf(leader)).not.toContain('rebuilt the database');

  intact.start();
  await it.untilRebuilt(leader);
  expect([await it.valueAt(lagging), await it.valueAt(intact)]).toEqual([GOOD, GOOD]);
  expect(databaseHas(lagging.dataDir, BAD)).toBe(false);
  expect(keptDatabases(intact.dataDir)).toEqual([]);
  expect((await it.backupFrom(leader)).includes(GOOD)).toBe(true);
});

test('two members are rebuilt from the third, with TLS and authentication', TIMEOUT, async () => {
  const flags = ['--data-check-interval=1s', '--bcrypt-cost=4'];
  const { client, cluster } = await begin({ tls: true, flags });
  await client.auth.addRole('auditors');
  await client.auth.addUser('root', 'secret');
  await client.auth.grantRole('root', 'root');
  await client.auth.enable();
  client.close();
  const { endpoints, clientTls } = cluster;
  it.client = new Client({ endpoints, tls: clientTls!, user: 'root', password: 'secret' });
  const [first, second, third] = await it.roles();
  await eventually('a commit', () => databaseHas(first.dataDir, 'auditors'));
  await Promise.all(cluster.members.map((member) => member.stop()));
  replaceText(first.dataDir, 'auditors', 'auditorz');
  replaceText(second.dataDir, GOOD, BAD);
  for (const member of cluster.members) member.start();
  await it.untilRebuilt(first);
  await it.untilRebuilt(second);
  expect(keptDatabases(third.dataDir)).toEqual([]);

  breakPage(third.dataDir, GOOD);
  await it.untilRebuilt(third);
});

test('a salvage combines three members that are all damaged', TIMEOUT, async () => {
  const { cluster } = await begin();
  await Promise.all(cluster.members.map((member) => member.kill()));
  for (const [i, text] of [GOOD, 'filler/9', 'filler/15'].entries())
    replaceText(cluster.member(i).dataDir, text, 'DAMAGED');
  const output = join(cluster.directory, 'salvaged.db');
  const dataDirs = cluster.members.map(({ dataDir }) => dataDir);
  const salvage = ['util', 'salvage', ...dataDirs, '--output', output];
  const { stdout, stderr } = await runBinnacle(salvage);
  expect(stderr).not.toContain('Error');
  expect(stdout).toContain('Saved 21 keys at revision 22');
  expect(stdout).toContain('Nothing is lost.');
});

test(
  "a single member with etcd's flags serves its other keys, and is salvaged",
  TIMEOUT,
  async () => {
    const { client, cluster } = await begin({ members: 1, flags: ['--data-check=false'] });
    const member = cluster.member(0);
    await it.untilMetric(member, 'database_checksum_coverage_ratio');
    await eventually('a checkpoint', () =>
      it.metric(member, 'index_checkpoint_size_bytes').then(Boolean),
    );
    await member.kill();
    replaceText(member.dataDir, GOOD, 'DAMAGED');
    member.start();
    await cluster.untilHealthy();
    await it.untilMetric(member, 'database_damaged');
    await expect(it.valueAt(member)).rejects.toThrow(/damaged: .*checksum mismatch/);
    await expect(it.backupFrom(member)).rejects.toThrow('its database is damaged');
    expect((await client.get('filler/12'))?.text()).toHaveLength(1_000);
    await client.put('still', 'writable');
    expect(logOf(member)).toMatch(/newest backup or archive point.*binnacle util salvage/);
    const values = { '/var/lib/binnacle': member.dataDir };
    const [doctor = '', salvage = ''] = [
      'repair-a-damaged-database',
      'salvage-damaged-databases',
    ].map((anchor) => withValues(commandsOf(`disaster-recovery#${anchor}`), values));
    const shell = shellFor(cluster);
    const findings = await runInShell(doctor, shell);
    expect(findings.stdout).toMatch(/m1 has a damaged database[^]*binnacle util salvage/);

    await member.kill();
    const output = join(cluster.directory, 'salvaged.db');
    const { stdout } = await runInShell(salvage, shell);
    expect(stdout).toContain('lost: account (revision 2, missing)');
    const restored = join(cluster.directory, 'restored');
    const identity = ['--name', 'm1', '--initial-cluster', `m1=${member.peerUrl}`];
    const advertised = ['--initial-advertise-peer-urls', member.peerUrl];
    const restore = ['util', 'snapshot', 'restore', output, '--data-dir', restored];
    expect((await runBinnacle([...restore, ...identity, ...advertised])).code).toBe(0);
    member.start(['--data-dir', restored]);
    await cluster.untilHealthy();
    expect((await client.get('still'))?.text()).toBe('writable');
    expect(await it.valueAt(member)).toBeUndefined();
  },
);

test('a rebuild waits for free space, and keeps the corrupt database', TIMEOUT, async (context) => {
  await begin();
  const [, follower] = await it.roles();
  await follower.stop();
  const saved = `${follower.dataDir}.saved`;
  renameSync(follower.dataDir, saved);
  mkdirSync(follower.dataDir);
  const refusal = mountSmallDisk(follower.dataDir, SMALL_DISK_BYTES);
  if (refusal !== undefined) {
    console.warn(`skipped: a tmpfs cannot be mounted here: ${refusal}`);
    context.skip(`a tmpfs cannot be mounted: ${refusal}`);
  }
  try {
    cpSync(saved, follower.dataDir, { recursive: true });
    replaceText(follower.dataDir, GOOD, BAD);
    const ballast = join(follower.dataDir, 'ballast');
    expect(() => writeFileSync(ballast, new Uint8Array(SMALL_DISK_BYTES))).toThrow('ENOSPC');
    follower.start();
    await follower.ended();
    expect(logOf(follower)).toContain('Expand the volume');
    expect(databaseHas(follower.dataDir, BAD)).toBe(true);
    rmSync(ballast);
    follower.start();
    await it.untilRebuilt(follower);
  } finally {
    await follower.kill();
    unmount(follower.dataDir);
  }
});
