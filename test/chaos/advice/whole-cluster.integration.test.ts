// Doctor's advice about the quorum, the membership, backups, certificates and alarms.
import { appendFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { Authority } from '../../../node/src/foundation/platform/testing/certificates.ts';
import { ArchiverProcess } from '../../integration/backup/archiver-process.ts';
import { oracle } from '../../support/oracle.ts';
import { LOGIN, TEST_MS, operate } from './operator.ts';

vi.setConfig({ testTimeout: TEST_MS });

test('two of three disks are lost, and a replacement never starts', async () => {
  const { operator, m1, m2, m3 } = await operate({ members: 3 });
  await operator.on(m1, (client) => client.get('account'));
  for (const member of [m2, m3]) {
    await member.kill();
    rmSync(member.dataDir, { recursive: true });
  }
  await operator.reads('has no leader', 'permanently lost, run `binnacle recover`');
  await m1.stop();
  await operator.reads('no member is reachable', 'check that the members are running');
  const { stderr } = await operator.try(['recover', m1.dataDir]);
  await operator.run('recover', m1.dataDir, `--yes=${/add --yes (\w+)/.exec(stderr)?.[1]}`);
  m1.start();
  await operator.reads('only one voting member', 'run 3 members');

  await operator.on(m1, ({ cluster }) => cluster.addLearner([m3.peerUrl]));
  await operator.follows(await operator.reads('never started', 'member remove'));

  await operator.on(m1, ({ cluster }) => cluster.add([m2.peerUrl]));
  m2.start([
    '--initial-cluster-state=existing',
    `--initial-cluster=m1=${m1.peerUrl},m2=${m2.peerUrl}`,
  ]);
  await operator.reads('2 voting members tolerate', 'run 1 or 3 members');
  await operator.on(m1, ({ cluster }) => cluster.add([m3.peerUrl]));
  m3.start(['--initial-cluster-state=existing']);
  await operator.hasHealthyCluster();
});

test('a CORRUPT alarm without a majority', async () => {
  const { cluster, operator, m1 } = await operate({ members: 3 });
  const backups = join(cluster.directory, 'backups');
  await operator.run('backup', 'run', backups, `--status-file=${backups}.json`);
  const post = async (path: string, body: object, authorization = '') => {
    const request = { method: 'POST', body: JSON.stringify(body), headers: { authorization } };
    return (await (await fetch(`${m1.clientUrl}/v3/${path}`, request)).json()) as { token: string };
  };
  const { token } = await post('auth/authenticate', { name: LOGIN.user, ...LOGIN });
  await post('maintenance/alarm', { action: 'ACTIVATE', alarm: 'CORRUPT' }, token);
  const finding = await operator.reads('for the whole cluster', 'back up each version');
  await operator.savesSnapshot(m1.clientUrl, join(cluster.directory, 'm1.db'));
  for (const [, command = ''] of finding.advice.matchAll(/`binnacle (.*?)`/g)) {
    const flags = command.startsWith('restore') ? [`--from=${backups}`, '--yes=binnacle'] : [];
    await operator.run(...command.split(' '), ...flags);
  }
  expect(finding.advice).toContain('`binnacle restore --in-place');
  await operator.hasHealthyCluster();
});

test('a database that fills up is still backed up and restored', async () => {
  const { cluster, operator, m1 } = await operate({ flags: ['--quota-backend-bytes=4000000'] });
  const backups = join(cluster.directory, 'backups');
  const write = (times: number) =>
    operator.on(m1, async (client) => {
      while (times-- > 0 && (await client.put('junk', 'x'.repeat(100_000)).catch(() => false)));
      return (await client.delete('junk')).header.revision;
    });
  const revision = await write(32);
  await operator.reads('of its quota', 'compact the history');
  await operator.run('ctl', 'compaction', '--physical', `${revision}`);
  await operator.follows(await operator.reads('of its quota', 'ctl defrag'));
  await operator.hasHealthyCluster();

  await operator.run('backup', 'run', backups, `--status-file=${backups}.json`);
  await write(Infinity);
  await operator.sees('nospace-quota', 'delete unneeded');
  await operator.run('backup', 'run', `${backups}-full`, `--status-file=${backups}.json`);
  await operator.run('restore', `--from=${backups}`, '--in-place', '--yes=binnacle');
  await operator.hasHealthyCluster();
});

test('the destination of backups and the archive fails', async () => {
  const { cluster, operator, m1 } = await operate();
  const backups = join(cluster.directory, 'backups');
  const file = join(cluster.directory, 'status');
  const status = `--backup-status-file=${file}`;
  const backUp = ['backup', 'run', backups, `--status-file=${file}`];
  const login = `--user=${LOGIN.user}:${LOGIN.password}`;
  await operator.run(...backUp);
  using archiver = new ArchiverProcess([backups, `--endpoints=${m1.clientUrl}`, login]);
  await operator.hasHealthyCluster(status);

  process.kill(archiver.pid, 'SIGSTOP');
  rmSync(backups, { recursive: true });
  writeFileSync(backups, '');
  process.kill(archiver.pid, 'SIGCONT');
  await operator.run('ctl', 'put', 'unarchived', '');
  expect((await operator.try(backUp)).code).toBe(1);
  await operator.reads('the last backup failed', 'check the log', status);
  await operator.reads('the archive is', 'can write to its destination');
  rmSync(backups);
  await operator.run(...backUp);
  await operator.hasHealthyCluster(status);
});

test('a certificate is about to expire', async () => {
  const { cluster, operator } = await operate({ tls: true });
  const { caFile, serverCertFile, serverKeyFile } = cluster.certificates!;
  const authority = await Authority.create('second');
  appendFileSync(caFile, `\n${authority.pem}`);
  const install = async (days: [number, number]) => {
    const { certificate, key } = await authority.issueServer('server', undefined, { days });
    writeFileSync(serverKeyFile, key);
    writeFileSync(serverCertFile, certificate);
  };
  await install([-360, 5]);
  await operator.reads('expires in 4 days', 'replace the certificate');
  await install([-1, 364]);
  await operator.hasHealthyCluster();
});

test('pages that etcd wrote have no checksum', async ({ skip }) => {
  const etcd = oracle('etcd');
  if (etcd === undefined) return skip('etcd is not installed');
  const launch: { binary?: string } = { binary: etcd };
  const { operator, m1 } = await operate({ place: () => ({ launch: () => launch }) });
  await m1.stop();
  delete launch.binary;
  m1.start(['--data-check']);
  await operator.follows(await operator.reads('have a checksum', 'defragmentation'));
  await operator.finds((all) => all.every(({ what }) => !what.includes('have a checksum')));
  await operator.hasHealthyCluster();
});
