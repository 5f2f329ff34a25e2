// Doctor's advice for damaged, stale and conflicting data.
import {
  cpSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test, vi } from 'vitest';
import { withoutChecksums } from '../../../node/src/store/storage/backend/testing/raw-file.ts';
import { replaceText } from '../../support/damage.ts';
import type { TestMember } from '../../support/member.ts';
import { GOOD, TEST_MS, operate, type Operator } from './operator.ts';

vi.setConfig({ testTimeout: TEST_MS });

const BAD = 'balance=9000';
const kill = (...members: TestMember[]) => Promise.all(members.map((member) => member.kill()));
const start = (...members: TestMember[]) => members.forEach((member) => member.start());

/** Returns a function that puts the copy back. */
function copyDisk({ dataDir }: TestMember): () => void {
  cpSync(dataDir, `${dataDir}-copy`, { recursive: true });
  return () => {
    rmSync(dataDir, { recursive: true });
    renameSync(`${dataDir}-copy`, dataDir);
  };
}

/** A defragmentation commits the database. */
const commit = (operator: Operator, member: TestMember, value: string) =>
  operator.on(member, async (client) => {
    await client.put('latest', value);
    await client.maintenance.defragment(member.clientUrl);
  });

async function alterUnnoticed(member: TestMember): Promise<void> {
  await member.stop();
  const path = join(member.dataDir, 'member/snap/db');
  writeFileSync(path, withoutChecksums(readFileSync(path)));
  replaceText(member.dataDir, GOOD, BAD);
}

test('a damaged single member', async () => {
  const { cluster, operator, m1 } = await operate({ flags: ['--data-check'] });
  const backups = join(cluster.directory, 'backups');
  await operator.run('backup', 'run', backups, `--status-file=${backups}.json`);
  replaceText(m1.dataDir, GOOD, BAD);
  await operator.try(['ctl', 'snapshot', 'save', `${backups}.db`]);
  await operator.sees('damaged-alone', 'restore --in-place --no-safety-backup');
  await operator.run(
    'restore',
    `--from=${backups}`,
    '--in-place',
    '--no-safety-backup',
    '--yes=binnacle',
  );
  await operator.hasHealthyCluster();
});

test('a damaged member whose peers are down', async () => {
  const flags = ['--data-check', '--snapshot-count=5', '--snapshot-catchup-entries=1'];
  const { operator, m1, m2, m3 } = await operate({ members: 3, flags });
  await commit(operator, m1, '');
  await operator.on(m1, async (client) => {
    await client.get('account');
    await kill(m2, m3);
    replaceText(m1.dataDir, GOOD, BAD);
    await buffer(client.maintenance.snapshot({ endpoint: m1.clientUrl })).catch(() => {});
  });
  await operator.sees('damaged', 'start any member that is down');
  start(m2, m3);
  await operator.hasHealthyCluster();

  await kill(m1, m2, m3);
  replaceText(m2.dataDir, GOOD, BAD);
  start(m2);
  await operator.sees('rebuilding', 'start any member that is down');
  start(m1, m3);
  await operator.hasHealthyCluster();
});

test('data that differs where there is no checksum', async () => {
  const { operator, m1, m3 } = await operate({ members: 3, flags: ['--data-check'] });
  await commit(operator, m3, '');
  await alterUnnoticed(m3);
  for (const member of [m1, m3]) await member.restart();
  await operator.sees('no-majority', 'compare the members and choose');
  await operator.run('util', 'rebuild', m3.dataDir, '--from', m1.name);
  await m3.restart();
  await operator.hasHealthyCluster();
});

test('a CORRUPT alarm', async () => {
  const { operator, m1, m3 } = await operate({ members: 3, flags: ['--corrupt-check-time=2s'] });
  await commit(operator, m3, '');
  await alterUnnoticed(m3);
  start(m3);
  const finding = await operator.sees('corrupt', 'add it again with an empty disk');
  await operator.replaces(m3, m1);
  await operator.on(m3, (client) => client.cluster.list());
  await operator.follows(finding);
  await operator.hasHealthyCluster();
});

test('data that differs while no check is enabled', async () => {
  const { cluster, operator, m1, m3 } = await operate({ members: 3 });
  await commit(operator, m3, '');
  await alterUnnoticed(m3);
  start(m3);
  await operator.reads("members' data differs", 'back up each version');
  for (const { name, clientUrl } of [m1, m3])
    await operator.savesSnapshot(clientUrl, join(cluster.directory, `${name}.db`));
  await operator.replaces(m3, m1);
  await operator.hasHealthyCluster();
});

test('a disk that was rolled back', async () => {
  // The leader must keep its quorum, and with it the record of what m3 has acknowledged.
  const { operator, m1, m2, m3 } = await operate({ members: 5 });
  await kill(m3);
  const rollBack = copyDisk(m3);
  start(m3);
  await operator.makesLeader(m1);
  await commit(operator, m3, 'first');
  await kill(m2, m3);
  rollBack();
  start(m3);
  await operator.sees('stale-disk', 'start those members');
  start(m2);
  await operator.hasHealthyCluster();
});

test('a log that has lost its end', async () => {
  const { operator, m1, m2, m3 } = await operate({ members: 3 });
  await kill(m2);
  await commit(operator, m3, 'ACKNOWLEDGED');
  await kill(m1, m3);
  const directory = join(m3.dataDir, 'member/wal');
  const log = join(
    directory,
    readdirSync(directory).findLast((one) => one.endsWith('.wal'))!,
  );
  truncateSync(log, readFileSync(log).indexOf('ACKNOWLEDGED'));
  start(m2, m3);
  await operator.sees('missing-entries', 'start the members that are down');
  start(m1);
  await operator.hasHealthyCluster();
});

test('two histories', async () => {
  const { operator, m1, m2, m3 } = await operate({ members: 3 });
  for (const member of [m2, m3]) await commit(operator, member, '');
  await kill(m1, m2, m3);
  const rollBack = copyDisk(m3);
  start(m1, m3);
  await commit(operator, m1, 'one');
  await kill(m1, m3);
  rollBack();
  start(m2, m3);
  await commit(operator, m2, 'another');
  await kill(m2, m3);
  start(m1, m2);
  await operator.sees('history-conflict', 'start the members that are down');
  start(m3);
  await operator.sees('diverged', 'before you replace it');
  await operator.replaces(m1, m2);
  await operator.hasHealthyCluster();
});
