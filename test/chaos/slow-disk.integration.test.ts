// Real members whose syncs are delayed. test/simulation/cluster/slow-disk.slow.test.ts checks the
// latencies.
import { describe, expect, onTestFinished, test } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { startCluster } from '../support/cluster.ts';
import type { TestMember } from '../support/member.ts';
import { runBinnacle } from '../support/run-binnacle.ts';
import { eventually, sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { LossyDisks } from './disk/lossy-cluster.ts';
import { findLeader } from './leadership.ts';
import { compile, noCompiler } from './native/compile.ts';

const WAIT_MS = 60_000;
const reason = noCompiler();
if (reason !== undefined) console.warn(`skipped: slow disks: ${reason}`);

const page = async ({ clientUrl }: TestMember, path: string): Promise<string> =>
  (await fetch(clientUrl + path, { signal: AbortSignal.timeout(2_000) })).text();

describe.skipIf(reason !== undefined)('a failing disk', () => {
  test('loses leadership when it is slow, and readiness when it stalls', async () => {
    const library = compile('lossy-disk.so');
    onTestFinished(() => library.remove());
    const disks = new LossyDisks(library.path);
    const cluster = await startCluster({ members: 3, place: disks.place });
    onTestFinished(() => cluster.stop());
    const slow = await findLeader(cluster, WAIT_MS);
    const disk = disks.of(cluster.members.indexOf(slow));
    const endpoints = cluster.members.filter((one) => one !== slow).map((one) => one.clientUrl);
    using client = new Client({ endpoints });
    const whileWriting = (what: string, isDone: () => Promise<boolean>) =>
      eventually(
        what,
        async () => {
          const writes = Array.from({ length: 10 }, async (_, i) => {
            await sleep(50 * i);
            await client.put('key', 'value');
          });
          await Promise.all(writes);
          return isDone();
        },
        WAIT_MS,
      );
    const doctor = async () => (await runBinnacle(['doctor', '--endpoints', endpoints[0]!])).stdout;

    disk.set('syncDelayUs', 400_000);
    await whileWriting('a leadership transfer', async () =>
      /^binnacle_slow_disk_leader_transfers_total 1$/m.test(await page(slow, '/metrics')),
    );
    expect(await findLeader(cluster, WAIT_MS)).not.toBe(slow);
    expect(await doctor()).toContain(`the disk of ${slow.name} is slow`);

    disk.set('syncDelayUs', 600_000_000);
    await whileWriting('a failed readiness check', async () =>
      (await page(slow, '/readyz')).includes('the disk is stalled'),
    );
    expect(await page(slow, '/livez')).toBe('ok\n');
    await slow.kill();
  });
});
