// Doctor's advice for a new member whose disk is too small for the leader's snapshot.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { sizeText } from '../../../node/src/foundation/base/index.ts';
import { readMetric } from '../../../node/src/foundation/client/member-pages.ts';
import type { Finding } from '../../../node/src/tools/status/finding.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { mountSmallDisk, unmount } from '../../support/small-disk.ts';
import { LOGIN, TEST_MS, operate } from './operator.ts';

const MIB = 1024 * 1024;
const FLAGS = ['--snapshot-count=5', '--snapshot-catchup-entries=1'];

test('a learner cannot store the snapshot', { timeout: TEST_MS }, async ({ skip }) => {
  const disk = mkdtempSync(join(tmpdir(), 'binnacle-small-disk-'));
  onTestFinished(() => rmSync(disk, { recursive: true }));
  const refusal = mountSmallDisk(disk, 8 * MIB);
  skip(refusal !== undefined, `a tmpfs cannot be mounted: ${refusal}`);
  onTestFinished(() => unmount(disk));
  const { cluster, operator, m1, m2, m3 } = await operate({ members: 3, flags: FLAGS });
  await operator.makesLeader(m1);
  await m3.kill();
  await operator.on(m1, async (client) => {
    for (let i = 0; i < 8; i++) await client.put(`large/${i}`, new Uint8Array(MIB));
    const { members } = await client.cluster.list();
    const old = members.find(({ name }) => name === 'm3');
    if (old !== undefined) await client.cluster.remove(old.id);
    await client.cluster.addLearner([m3.peerUrl]);
  });
  const metricsUrl = `unix://${cluster.directory}/metrics`;
  const metric = (name: string) =>
    readMetric(`binnacle_server_${name}`, metricsUrl, undefined, TEST_MS);
  const metrics = () => Promise.all(['snapshot_not_stored', 'started'].map(metric));
  m3.start([
    '--initial-cluster-state=existing',
    `--data-dir=${disk}/data`,
    `--listen-metrics-urls=${metricsUrl}`,
  ]);

  const found = await operator.sees('snapshot-not-stored', 'enlarge its volume');
  expect(await metrics()).toEqual([1, 0]);
  const cause = /^m3 .*ENOSPC.*snap\.db\); the snapshot has (.*), and [\d.]+ MB are free$/;
  const sent = readFileSync(m1.logFile, 'utf8').matchAll(/sending a snapshot.*"bytes":(\d+)/g);
  expect([...sent].map(([, bytes]) => sizeText(Number(bytes)))).toContain(
    cause.exec(found.what)?.[1],
  );

  // The learner has announced its client URL through the leader, without applying that entry.
  const login = `--user=${LOGIN.user}:${LOGIN.password}`;
  const { stdout } = await runBinnacle(['doctor', '-w=json', `--endpoints=${m2.clientUrl}`, login]);
  const named = (JSON.parse(stdout) as Finding[]).filter(({ what }) => /^(m3|member) /.test(what));
  expect(named).toMatchObject([{ state: 'snapshot-not-stored', severity: 'critical' }]);

  execFileSync('mount', ['-o', `remount,size=${256 * MIB}`, disk]);
  await operator.follows(await operator.sees('learner', 'promote'));
  await operator.hasHealthyCluster();
  expect(await metrics()).toEqual([0, 1]);
});
