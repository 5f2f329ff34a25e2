// `binnacle doctor` names the cause when a member rejects requests or does not serve.
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/client/index.ts';
import { startCluster, type ClusterOptions } from '../../support/cluster.ts';
import { doctorFinding } from '../../support/doctor.ts';

async function started(options: ClusterOptions) {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());
  return cluster;
}

test('a member that rejects new keys for lack of memory', async () => {
  const env = { NODE_OPTIONS: '--max-old-space-size=64' };
  const cluster = await started({ place: () => ({ launch: () => ({ env }) }) });
  const client = new Client({ endpoints: cluster.endpoints });
  onTestFinished(() => client.close());
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 2_000; i++) await client.put(String(i).padEnd(50_000), '');
  };
  await expect(fill()).rejects.toThrow('low on memory');
  expect(await doctorFinding(cluster, 'memory-full')).toMatch(/^m1 is low on memory/);
});

test('with TLS, members that fail to start or wait for their peers', async () => {
  const cluster = await started({ members: 3, tls: true });
  const first = cluster.member(0);
  const second = cluster.member(1);
  const third = cluster.member(2);
  await third.stop();
  third.start([`--auth-token=jwt,pub-key=${third.dataDir}/missing.pem,sign-method=RS256`]);
  await third.ended();
  expect(await doctorFinding(cluster, 'start-failed')).toMatch(
    /^m3 failed to start: .*missing.pem/,
  );
  await Promise.all([first.kill(), second.kill()]);

  first.start();
  expect(await doctorFinding(cluster, 'waiting-for-quorum')).toMatch(/^m1 .* reach m2, m3$/);
  second.start(['--vouch-timeout=0s']);
  expect(await doctorFinding(cluster, 'stale-disk-check')).toMatch(/^m2 .* waiting for m3$/);
  third.start();
  await cluster.untilHealthy();
});
