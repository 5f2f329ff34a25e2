// Each test of this directory creates states that doctor reports, follows the advice, and ends with
// a healthy cluster.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Operator, TEST_MS, operate } from './operator.ts';

test('a full database, a limit and a blocked audit log', { timeout: TEST_MS }, async () => {
  const logs = mkdtempSync(join(tmpdir(), 'binnacle-audit-'));
  onTestFinished(() => rmSync(logs, { recursive: true, force: true }));
  const audit = [`--audit-log-path=${logs}/audit.log`, '--audit-log-mode=blocking'];
  const { operator, m1 } = await operate({ flags: ['--quota-backend-bytes=4000000', ...audit] });
  const fill = () =>
    operator.on(m1, async (client) => {
      while (await client.put('junk', 'x'.repeat(100_000)).catch(() => false));
      expect(await client.maintenance.alarms()).toHaveLength(1);
    });
  const deleteJunk = async () =>
    (await operator.on(m1, (one) => one.delete('junk'))).header.revision;
  await fill();
  await operator.sees('nospace-quota', 'delete unneeded');
  await operator.follows(
    await operator.sees('nospace-quota', `compaction ${await deleteJunk()}\``),
  );
  await operator.hasHealthyCluster();

  await fill();
  await operator.run('ctl', 'compaction', '--physical', `${await deleteJunk()}`);
  await operator.run('ctl', 'defrag');
  await operator.follows(await operator.sees('nospace-resolved', 'disarm'));

  await operator.run('limits', 'set', 'prefix', 'filler/', '--keys=1');
  await operator.on(m1, (client) =>
    expect(client.put(`filler/${Date.now()}`, '')).rejects.toThrow('filler/'),
  );
  await operator.follows(await operator.sees('limit-rejections', 'limits list'));

  await eventually('a file in place of the directory', () => {
    rmSync(logs, { recursive: true });
    writeFileSync(logs, '');
    return true;
  });
  await operator.sees('audit-blocking', 'repair the disk');
  rmSync(logs);
  await operator.hasHealthyCluster();
});

test('an empty cluster has replaced one that has only backups', { timeout: TEST_MS }, async () => {
  const { cluster, operator, m1 } = await operate();
  const backups = join(cluster.directory, 'backups');
  const file = join(cluster.directory, 'status');
  const status = `--backup-status-file=${file}`;
  const backUp = () =>
    operator.run('backup', 'run', backups, `--status-file=${file}`, '--keep=1', '--keep-days=0');
  await backUp();
  await m1.kill();
  rmSync(m1.dataDir, { recursive: true });
  m1.start();
  await cluster.untilHealthy();
  await operator.sees('cluster-replaced', 'restore', status);

  // It has the same ID, and soon a higher revision.
  await operator.run('ctl', 'put', 'other', 'data');
  await Operator.of(cluster.endpoints);
  await operator.run('ctl', 'del', 'account');
  await backUp();
  await backUp();
  const restore = ['restore', `--from=${backups}`, '--in-place', '--yes=binnacle'];
  expect((await operator.try(restore)).stderr).toContain('belongs to a new cluster');
  const { what } = await operator.sees('cluster-replaced', '--in-place` and --name', status);
  await operator.run(...restore, `--name=${what.split(' ').at(-1)}`);
  await operator.hasHealthyCluster(status);
  await backUp();
  expect(readdirSync(backups).filter((name) => name.endsWith('.json'))).toHaveLength(1);
});
