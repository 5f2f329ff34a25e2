// A damaged member among etcd members, which cannot rebuild it.
import { rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { ETCD, MixedCluster, NOT_BUILT } from '../migration/mixed-cluster.ts';
import { databaseHas, keptDatabases, replaceText } from '../../support/damage.ts';
import { doctorFinding } from '../../support/doctor.ts';
import type { TestMember } from '../../support/member.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { BAD, FREQUENT_SNAPSHOTS, GOOD, TIMEOUT } from './damaged-cluster.ts';

test('a damaged leader lets etcd send the snapshot, and is replaced', TIMEOUT, async ({ skip }) => {
  skip(ETCD['3.7'] === undefined, NOT_BUILT);
  await using mixed = await MixedCluster.start(['drop-in', '3.7', '3.7'], FREQUENT_SNAPSHOTS);
  const { cluster } = mixed;
  const damaged = cluster.member(0);
  const intact = cluster.member(1);
  const lagging = cluster.member(2);
  const client = mixed.client();
  onTestFinished(() => client.close());
  const valueAt = async ({ clientUrl: endpoint }: TestMember) =>
    (
      await eventually('a read', () => client.get('account', { endpoint, timeoutMs: 2_000 }))
    )?.text();
  const { memberId } = (await client.maintenance.status(damaged.clientUrl)).header;
  await client.maintenance.moveLeader(memberId);
  await lagging.stop();
  const atLeader = { endpoint: damaged.clientUrl };
  await client.put('account', GOOD, atLeader);
  for (let i = 0; i < 30; i++) await client.put(`filler/${i}`, 'x'.repeat(1_000), atLeader);
  await eventually('a commit', () => databaseHas(damaged.dataDir, 'filler/29'));
  replaceText(damaged.dataDir, GOOD, BAD);

  lagging.start();
  expect([await valueAt(lagging), await valueAt(intact)]).toEqual([GOOD, GOOD]);
  expect(await doctorFinding(cluster, 'damaged')).toMatch(/^m1 /);
  expect([damaged.isRunning, keptDatabases(damaged.dataDir)]).toEqual([true, []]);

  await damaged.stop();
  await eventually('the removal', () => client.cluster.remove(memberId));
  await eventually('the addition', () => client.cluster.add([damaged.peerUrl]));
  rmSync(damaged.dataDir, { recursive: true });
  damaged.start(['--initial-cluster-state=existing']);
  expect(await valueAt(damaged)).toBe(GOOD);
});
