// Pages without a checksum: members that differ raise an alert, and only an operator overwrites
// one.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { withoutChecksums } from '../../../node/src/storage/backend/testing/raw-file.ts';
import { keptDatabases, replaceText } from '../../support/damage.ts';
import type { TestMember } from '../../support/member.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { BAD, DamagedCluster, GOOD, TIMEOUT, logOf } from './damaged-cluster.ts';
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

test(
  'a good copy survives a wrong majority, and the operator rebuilds from it',
  TIMEOUT,
  async () => {
    const members = await beginStopped();
    const [good, ...wrong] = members;
    for (const { dataDir } of wrong) replaceText(dataDir, GOOD, BAD);
    for (const member of members) member.start();
    await it.untilMetric(good, 'data_check_no_majority');
    await it.cluster.untilHealthy();
    expect(await Promise.all(members.map((one) => it.valueAt(one)))).toEqual([GOOD, BAD, BAD]);
    await expect(it.backupFrom(good)).rejects.toThrow("its data differs from another member's");
    const findings = await it.doctor();
    expect(findings).toContain(`${good.name} has data that no majority confirms`);
    expect(findings).toMatch(/pages of .* have a checksum/);

    for (const member of wrong) {
      const { code } = await runBinnacle(['util', 'rebuild', member.dataDir, '--from', good.name]);
      expect(code).toBe(0);
      await member.stop();
      member.start();
      await it.untilRebuilt(member);
    }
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
