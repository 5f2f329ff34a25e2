// Pages without a checksum: members that differ raise an alert, and only an operator overwrites
// one.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import { withoutChecksums } from '../../../node/src/store/storage/backend/testing/raw-file.ts';
import { keptDatabases, replaceText } from '../../support/damage.ts';
import type { TestMember } from '../../support/member.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { BAD, DamagedCluster, GOOD, TIMEOUT, WAIT_MS, logOf } from './damaged-cluster.ts';
import { databaseFile } from './stopped-member.ts';

let it: DamagedCluster;

afterEach(() => it.stop());

/** Stops the members, and leaves their files as an older version would have. */
async function beginStopped(): Promise<[TestMember, TestMember, TestMember]> {
  it = await DamagedCluster.start();
  const members = await it.roles();
  await Promise.all(members.map((member) => member.stop()));
  for (const path of members.map(({ dataDir }) => databaseFile(dataDir)))
    writeFileSync(path, withoutChecksums(readFileSync(path)));
  return members;
}

const WAIT = { timeout: WAIT_MS };

async function unconfirmedValueAt({ clientUrl }: TestMember): Promise<string> {
  const flags = ['--consistency=s', '--unconfirmed', '--print-value-only', '--command-timeout=30s'];
  const args = ['ctl', `--endpoints=${clientUrl}`, 'get', 'account', ...flags];
  return (await runBinnacle(args)).stdout.trim();
}

const post = ({ clientUrl }: TestMember, path: string, body: object) =>
  fetch(`${clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });

async function expectNoService(member: TestMember): Promise<void> {
  const key = btoa('account');
  const calls = {
    'kv/range': { key, serializable: true },
    'kv/txn': { success: [{ request_range: { key } }] },
    'kv/put': { key, prev_kv: true },
    watch: { create_request: { key, start_revision: 1 } },
    'lease/leases': {},
    'election/leader': { name: key },
    'auth/user/list': {},
  };
  for (const [path, body] of Object.entries(calls))
    expect(await (await post(member, path, body)).text(), path).toContain('does not serve clients');
  await expect(it.backupFrom(member)).rejects.toThrow('does not provide a snapshot');
  const pinned = { endpoint: member.clientUrl, serializable: true, prefix: true };
  expect(await it.client.count('', pinned)).toBeGreaterThan(20);
  const statusOf = async (path: string) => (await fetch(member.clientUrl + path)).status;
  expect(await Promise.all(['/readyz', '/health', '/livez'].map(statusOf))).toEqual([
    503, 503, 200,
  ]);
  expect((await post(member, 'maintenance/status', {})).status).toBe(200);
}

test('an outvoted member serves nobody until it is rebuilt', TIMEOUT, async () => {
  const [wrong, good, other] = await beginStopped();
  replaceText(wrong.dataDir, GOOD, BAD);
  // Without the third member, neither is outvoted.
  for (const member of [wrong, good]) member.start();
  await it.untilMetric(wrong, 'data_check_no_majority');
  expect(await it.valueAt(wrong)).toBe(BAD);
  await it.client.maintenance.moveLeader(
    (await it.client.maintenance.status(wrong.clientUrl)).header.memberId,
  );
  const watch = await post(wrong, 'watch', { create_request: { key: btoa('account') } });
  other.start();
  await watch.text().catch(() => 'the connection is closed');
  await expectNoService(wrong);
  await expect.poll(() => it.client.maintenance.leaderEndpoint(), WAIT).not.toBe(wrong.clientUrl);
  for (let i = 0; i < 6; i++) {
    await it.client.put('other', '');
    expect((await it.client.get('account'))?.text()).toBe(GOOD);
  }

  // One peer cannot outvote it again, so only the record keeps it from serving.
  await Promise.all([wrong.stop(), other.stop()]);
  wrong.start();
  await it.untilMetric(wrong, 'data_check_no_majority');
  await expectNoService(wrong);

  await runBinnacle(['util', 'rebuild', wrong.dataDir, '--from', good.name]);
  await wrong.stop();
  for (const member of [other, wrong]) member.start();
  await it.untilRebuilt(wrong);
});

if (isFullRun)
  test(
    'a cluster with an outvoted member is backed up and restored in place',
    TIMEOUT,
    async () => {
      const members = await beginStopped();
      const [wrong] = members;
      replaceText(wrong.dataDir, GOOD, BAD);
      for (const member of members) member.start();
      await expect.poll(() => logOf(wrong), WAIT).toContain('serves no clients');
      const flags = [`--endpoints=${members.map(({ clientUrl }) => clientUrl).join()}`];
      const backups = `${wrong.dataDir}-backups`;
      for (const command of [
        ['backup', 'run', backups],
        ['restore', '--from', backups, '--in-place', '--yes=binnacle'],
      ]) {
        const { code, stdout, stderr } = await runBinnacle(
          [...command, ...flags],
          {},
          WAIT_MS,
          undefined,
          dirname(backups),
        );
        expect(code, stdout + stderr).toBe(0);
      }
      await it.cluster.untilHealthy();
      expect(await it.valueAt(wrong)).toBe(GOOD);
    },
  );

test(
  'a good copy survives a wrong majority, and the operator rebuilds from it',
  TIMEOUT,
  async () => {
    const members = await beginStopped();
    const [good, ...wrong] = members;
    for (const { dataDir } of wrong) replaceText(dataDir, GOOD, BAD);
    for (const member of members) member.start();
    await it.untilMetric(good, 'data_check_no_majority');
    expect(await Promise.all(members.map(unconfirmedValueAt))).toEqual([GOOD, BAD, BAD]);
    await expect(it.backupFrom(good)).rejects.toThrow("its data differs from another member's");
    const findings = await it.doctor();
    expect(findings).toContain(`${good.name} has data that no majority confirms`);
    expect(findings).toMatch(/pages of .* have a checksum/);

    for (const member of wrong) {
      const { code } = await runBinnacle(['util', 'rebuild', member.dataDir, '--from', good.name]);
      expect(code).toBe(0);
      await member.stop();
      member.start();
      await expect.poll(() => logOf(member), WAIT).toContain('rebuilt the database from');
      await expect.poll(() => unconfirmedValueAt(member), WAIT).toBe(GOOD);
    }
    for (const member of wrong) await it.untilRebuilt(member);
    await it.untilMetric(good, 'data_check_no_majority', 0);
    expect(keptDatabases(good.dataDir)).toEqual([]);
    await it.client.maintenance.defragment(good.clientUrl);
    expect((await it.backupFrom(good)).includes(GOOD)).toBe(true);
    expect(await it.metric(good, 'database_checksum_coverage_ratio')).toBe(1);
  },
);

test('they are copied for a rebuild only if a majority confirms them', TIMEOUT, async () => {
  const [first, second, damaged] = await beginStopped();
  const marker = join(damaged.dataDir, 'member/quarantined');
  writeFileSync(marker, '');
  first.start();
  damaged.start();
  await expect.poll(() => logOf(damaged)).toContain('no majority confirms them');
  expect(existsSync(marker)).toBe(true);
  await damaged.kill();

  second.start();
  await it.cluster.untilHealthy();
  damaged.start();
  await it.untilRebuilt(damaged);
  expect(existsSync(marker)).toBe(false);
});
