/**
 * Runs a three-node Kubernetes cluster on Binnacle while the leader is killed repeatedly.
 *
 * Requires Linux, Go, Docker, kind and kubectl. The last line is `N passed, N failed`.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import {
  conformanceDirectory,
  removeScratchDirectories,
  scratchDirectory,
} from '../support/paths.ts';
import { run } from '../support/process.ts';
import { Report } from '../support/report.ts';
import { testBigNamespace } from './big-namespace.ts';
import { ComponentLeases, components, currentLeases, renewalLimitMs } from './component-leases.ts';
import { Kubernetes } from './control-plane.ts';
import { startStore, type Store } from './store.ts';
import { startWorkloads, testCronJob, testWorkloads } from './workloads.ts';

const report = new Report();
await report.part('Kubernetes', async () => {
  const built = await run(join(conformanceDirectory, 'build-oracles.sh'), ['etcdctl'], {
    timeoutMs: 20 * 60_000,
    echo: true,
  });
  if (built.code !== 0) throw new Error('etcdctl could not be built');
  const directory = scratchDirectory('kubernetes');
  console.log(`  the store's data and logs: ${directory}`);
  const store = await startStore(directory);
  const kubernetes = new Kubernetes(directory);
  try {
    await kubernetes.start(store);
    await testCluster(kubernetes, store);
  } finally {
    await kubernetes.stop().finally(() => store.stop());
  }
});
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

async function testCluster(kubernetes: Kubernetes, store: Store): Promise<void> {
  await report.test('three nodes are Ready', async () => {
    const nodes = await kubernetes.kubectl('get', 'nodes', '--no-headers');
    assert.equal(nodes.match(/ Ready /g)?.length, 3, nodes);
  });
  const before = await currentLeases(kubernetes);
  const leases = new ComponentLeases(kubernetes);
  const killLeader = async (): Promise<void> => {
    await store.untilHealthy();
    const { endpoint, leaderlessMs } = await store.killLeader();
    console.log(`  killed the leader ${endpoint}; writes went on after ${leaderlessMs} ms`);
  };
  await startWorkloads(kubernetes);
  await testWorkloads(report, kubernetes, killLeader);
  await testBigNamespace(report, kubernetes, store, killLeader);
  await testCronJob(report, kubernetes);
  await testLeases(kubernetes, leases, before);
  await report.test('hashes agree on all members at the end', async () => {
    await store.untilHealthy();
    // Use a fixed revision, because the API server keeps writing.
    const { header } = JSON.parse(await store.etcdctl('get', '/registry/health', '-w', 'json')) as {
      header: { revision: number };
    };
    const output = await store.etcdctl('endpoint', 'hashkv', `--rev=${header.revision}`);
    const hashes = output.split('\n').map((line) => line.split(', ')[1]);
    assert.equal(new Set(hashes).size, 1, output);
  });
}

async function testLeases(
  kubernetes: Kubernetes,
  leases: ComponentLeases,
  before: Awaited<ReturnType<typeof currentLeases>>,
): Promise<void> {
  const after = await currentLeases(kubernetes);
  const histories = leases.read();
  for (const name of components) {
    await report.test(`${name} kept its lease`, async () => {
      const [then, now] = [before, after].map((all) =>
        all.find((each) => each.metadata.name === name),
      );
      assert.equal(now?.spec.holderIdentity, then?.spec.holderIdentity);
      assert.equal(now?.spec.leaseTransitions, then?.spec.leaseTransitions);
      const history = histories.get(name);
      assert.ok(history !== undefined && history.renewals > 10, 'the watch saw it renewed');
      console.log(
        `  ${name}: ${history.renewals} renewals, longest gap ${history.longestGapMs} ms`,
      );
      assert.equal(history.holders.size, 1);
      assert.ok(
        history.longestGapMs < renewalLimitMs,
        `${history.longestGapMs} ms without renewal`,
      );
    });
  }
  await leases.stop();
}
