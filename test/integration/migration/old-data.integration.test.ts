// The data of etcd 3.5 and 3.4, whose v2 store holds the membership and may hold keys.
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { jsonFromMember, memberFromJson } from '../../../node/src/store/apply/index.ts';
import { SILENT_LOGGER, formatId, utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { realWorld } from '../../../node/src/foundation/platform/index.ts';
import { Backend } from '../../../node/src/store/storage/index.ts';
import { startCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { ETCD, MixedCluster, NOT_BUILT, logOf } from './mixed-cluster.ts';

const hasNoEtcd = ETCD['3.5'] === undefined;

async function v2(member: TestMember, method: string, path: string): Promise<void> {
  expect((await fetch(`${member.clientUrl}/v2/keys/${path}`, { method })).ok).toBe(true);
}

async function expectStop(member: TestMember, key: string): Promise<void> {
  await member.ended();
  expect(member.exitCode).toBe(1);
  expect(await logOf(member)).toContain(`keys in etcd's v2 store (${key})`);
}

test('v2 keys stop a member until they are deleted or dropped', async ({ skip }) => {
  skip(hasNoEtcd, NOT_BUILT);
  await using mixed = await MixedCluster.start(['3.5'], ['--enable-v2', '--snapshot-count=20']);
  await mixed.untilVersion('3.5');
  const member = mixed.cluster.member(0);
  using client = mixed.client();
  await v2(member, 'PUT', 'network/config?value=1');
  for (let i = 0; i < 25; i++) await client.put('key', 'value');
  await mixed.switchTo(0, 'drop-in');
  await expectStop(member, '/network/config');

  await mixed.replace(0, '3.5');
  await v2(member, 'DELETE', 'network?recursive=true');
  await mixed.replace(0, 'drop-in');

  await mixed.replace(0, '3.5');
  await v2(member, 'PUT', 'only-in-the-log?value=1');
  await mixed.switchTo(0, 'binnacle');
  await expectStop(member, '/only-in-the-log');
  await mixed.replace(0, 'binnacle', ['--v2-deprecation=write-only-drop-data']);
  await mixed.untilVersion('3.7');
  expect((await client.get('key'))?.text()).toBe('value');
});

/**
 * Leaves what etcd before 3.5.20 does: a promoted member as a learner, and one that was removed.
 */
async function spoilMembers({ dataDir }: TestMember): Promise<void> {
  const path = join(dataDir, 'member/snap/db');
  const backend = await Backend.open(realWorld(), path, { logger: SILENT_LOGGER });
  const bucket = backend.bucket('members');
  const members = [memberFromJson('{"id":7,"peerURLs":["http://127.0.0.1:1"]}')];
  bucket.forEach(new Uint8Array(0), undefined, (_, value) => {
    members.push({ ...memberFromJson(Buffer.from(value).toString()), isLearner: true });
  });
  for (const member of members)
    bucket.put(utf8FromText(formatId(member.id)), utf8FromText(jsonFromMember(member)));
  await backend.close();
}

test('a member takes its peers from the v2 store, follows etcd 3.5, and stops at a v2 write', async ({
  skip,
}) => {
  skip(hasNoEtcd, NOT_BUILT);
  const flags = ['--enable-v2', '--snapshot-count=20', '--experimental-snapshot-catchup-entries=5'];
  await using mixed = await MixedCluster.start(['3.5', '3.5', '3.5'], flags);
  await mixed.untilVersion('3.5');
  // Three were started.
  const [first, second, third] = mixed.cluster.members as [TestMember, TestMember, TestMember];
  using client = mixed.client();
  using ofFirst = new Client({ endpoints: [first.clientUrl] });
  const { members } = await client.cluster.list();
  await first.stop();
  await spoilMembers(first);
  await mixed.replace(0, 'drop-in');
  expect((await ofFirst.cluster.list()).members).toEqual(members);

  await first.stop();
  await mixed.cluster.untilHealthy();
  using ofOthers = new Client({ endpoints: [second.clientUrl, third.clientUrl] });
  for (let i = 0; i < 50; i++) await ofOthers.put('key', String(i));
  await mixed.replace(0, 'drop-in');
  expect(await logOf(first)).toContain('applied snapshot');
  expect((await ofFirst.cluster.list()).members).toEqual(members);

  await v2(second, 'PUT', 'written-later?value=1');
  await expectStop(first, '/written-later');
  await mixed.replace(0, '3.5');
});

test('the data directory of etcd 3.4 is served', async () => {
  const cluster = await startCluster({
    members: 0,
    flags: ['--forbid-bootstrap', '--snapshot-count=1'],
  });
  onTestFinished(() => cluster.stop());
  await cluster.describe(1);
  const member = cluster.member(0);
  mkdirSync(member.dataDir);
  const archive = join(import.meta.dirname, 'testdata/etcd-3.4.23.tgz');
  execFileSync('tar', ['-xzf', archive, '-C', member.dataDir]);
  for (let start = 0; start < 2; start++) {
    member.start();
    await cluster.untilHealthy();
    using client = new Client({ endpoints: cluster.endpoints, user: 'root', password: 'secret' });
    expect((await client.get('greeting'))?.text()).toBe('hello');
    expect(await client.count('key', { prefix: true })).toBe(11);
    expect(await client.leases.list()).toContain((await client.get('leased'))?.lease);
    expect(await client.leases.list()).toHaveLength(2);
    await client.put('start', String(start));
    await member.stop();
  }
});
