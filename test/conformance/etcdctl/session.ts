/**
 * Runs every etcdctl command against three members with mutual TLS. The same session also tests
 * `binnacle ctl`.
 */
import { join } from 'node:path';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { repositoryDirectory, scratchDirectory, serverBinary } from '../../support/paths.ts';
import type { Report } from '../../support/report.ts';
import { testConcurrency } from './concurrency.ts';
import { testKv } from './kv.ts';
import {
  testAlarms,
  testCheckPerf,
  testCompaction,
  testMirror,
  testSnapshot,
} from './maintenance.ts';
import { testEndpoints, testMembers, testMoveLeader } from './members.ts';
import { testLease, testWatch } from './watch-and-lease.ts';

export const etcdctlSession = (report: Report): Promise<void> => session(report);

export const binnacleCtlSession = (report: Report): Promise<void> =>
  session(report, [join(repositoryDirectory, 'node_modules/.bin/binnacle'), 'ctl']);

/** Takes a minute on an idle machine. */
export async function checkPerfSession(report: Report): Promise<void> {
  const directory = scratchDirectory('check-perf');
  const cluster = await EtcdctlCluster.start({ binary: serverBinary, members: 3, directory });
  await testCheckPerf(report, cluster).finally(() => cluster.stop());
}

async function session(report: Report, ctl?: readonly string[]): Promise<void> {
  const directory = scratchDirectory('etcdctl');
  console.log(`  data and logs: ${directory}`);
  const options = { binary: serverBinary, members: 3, directory };
  const cluster = await EtcdctlCluster.start(ctl === undefined ? options : { ...options, ctl });
  try {
    await testKv(report, cluster);
    await testWatch(report, cluster);
    await testLease(report, cluster);
    await testEndpoints(report, cluster);
    await testMoveLeader(report, cluster);
    await testMembers(report, cluster);
    await testConcurrency(report, cluster);
    await testCompaction(report, cluster);
    await testSnapshot(report, cluster, directory);
    await testMirror(report, cluster, directory);
    await testAlarms(report, serverBinary, directory);
  } finally {
    await cluster.stop();
  }
}
