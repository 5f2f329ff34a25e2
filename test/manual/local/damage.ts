// A damaged database, and a member whose history differs from the cluster's.
import assert from 'node:assert/strict';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { replaceText } from '../../support/damage.ts';
import { backupNameIn, type Scenario } from '../reader.ts';
import { dataOf, put, startMembers, withClient } from './members.ts';

export const corruption: Scenario = {
  title: 'salvage and restore a damaged member',
  blocks: {
    'disaster-recovery': [
      'repair-a-damaged-database',
      'restore-over-a-damaged-member',
      'salvage-damaged-databases',
      'salvage-damaged-databases/2',
    ],
  },
  async run(reader) {
    const cluster = await startMembers(reader, {});
    const member = cluster.member(0);
    await put(cluster, '/account', 'balance=100');
    for (let i = 0; i < 20; i++) await put(cluster, `filler/${i}`, 'x'.repeat(1_000));
    await reader.type('binnacle backup run backups');
    await put(cluster, '/later', 'kept');
    await member.stop();
    replaceText(member.dataDir, 'balance=100', 'DAMAGED');

    reader.values['/var/lib/binnacle'] = member.dataDir;
    assert.match(await reader.follow('salvage-damaged-databases'), /lost: \/account/);
    member.start();
    await cluster.untilHealthy();
    await assert.rejects(reader.type('binnacle ctl get /account'), /damaged/);
    await assert.rejects(reader.follow('repair-a-damaged-database'), /m1 has a damaged database/);
    const name = backupNameIn(await reader.follow('salvage-damaged-databases/2'));

    await reader.follow('restore-over-a-damaged-member');
    assert.deepEqual(await dataOf(cluster), { '/account': 'balance=100' });
    await reader.type(`${reader.take('restore-over-a-damaged-member')} --name ${name}`);
    assert.deepEqual(await dataOf(cluster), { '/later': 'kept' });
  },
};

export const diverged: Scenario = {
  title: 'find the writes that only a diverged member has',
  blocks: { 'disaster-recovery': ['find-the-lost-writes', 'find-the-lost-writes/2'] },
  async run(reader) {
    const cluster = await startMembers(reader, { members: 3 });
    const absent = cluster.member(0);
    const holder = cluster.member(1);
    const victim = cluster.member(2);
    await Promise.all(cluster.members.map((member) => member.kill()));
    cpSync(victim.dataDir, `${victim.dataDir}-old`, { recursive: true });
    for (const member of [holder, victim]) member.start();
    const ofHolder = { endpoints: [holder.clientUrl] };
    await put(ofHolder, '/balance', 'ACKNOWLEDGED');
    await withClient(ofHolder, (client) =>
      client.maintenance.defragment(holder.clientUrl).then(() => true),
    );
    await Promise.all([holder.kill(), victim.kill()]);
    rmSync(victim.dataDir, { recursive: true });
    renameSync(`${victim.dataDir}-old`, victim.dataDir);
    for (const member of [absent, victim]) member.start();
    await put(cluster, '/balance', 'REPLACEMENT');
    for (let i = 0; i < 30; i++) await put(cluster, 'filler', `${i}`);
    holder.start();
    await holder.ended();

    const [clientPort, peerPort] = await freePorts(2);
    Object.assign(reader.values, {
      '/var/lib/m1': holder.dataDir,
      ':32379': `:${clientPort}`,
      ':32380': `:${peerPort}`,
    });
    reader.start('find-the-lost-writes');
    await dataOf({ endpoints: [`http://127.0.0.1:${clientPort}`] });
    // diff reports differences with its exit status.
    await assert.rejects(
      reader.follow('find-the-lost-writes/2'),
      /^< ACKNOWLEDGED$[^]*^> REPLACEMENT$/m,
    );
  },
};
