// Clients on the surviving members increment a counter while the leader is killed again and again.
// The counter is the version of a key, so a write that is applied twice shows as a gap.
import { expect, onTestFinished, test } from 'vitest';
import { utf8FromText } from '../../node/src/foundation/base/index.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { KVService } from '../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../support/caller.ts';
import { startCluster } from '../support/cluster.ts';
import type { TestMember } from '../support/member.ts';
import { distributionOf, findLeader } from './leadership.ts';
import { HEALTHY_MS, restartOf } from './under-load.ts';

const KILLS = Number(process.env['CHAOS_KILLS'] ?? 5);
const key = utf8FromText('counter');

test(
  `no increment fails, is lost or is repeated in ${KILLS} leader failures`,
  { timeout: KILLS * HEALTHY_MS },
  async () => {
    const cluster = await startCluster({ members: 3 });
    onTestFinished(() => cluster.stop());
    const versions: number[] = [];
    const pausesMs: number[] = [];

    /** Never retries. Returns the duration of its slowest write. */
    async function increment({ clientUrl }: TestMember, leader: TestMember): Promise<number> {
      const caller = new Caller(clientUrl);
      let slowestMs = 0;
      try {
        for (let afterKill = 0; afterKill < 2; afterKill += leader.isRunning ? 0 : 1) {
          const startMs = performance.now();
          const { prevKv } = await caller.unary(KVService.put, { key, prevKv: true }, HEALTHY_MS);
          versions.push(prevKv?.version ?? 0);
          slowestMs = Math.max(slowestMs, performance.now() - startMs);
        }
        return slowestMs;
      } finally {
        caller.close();
      }
    }

    for (let kills = 0; kills < KILLS; kills++) {
      const leader = await findLeader(cluster, HEALTHY_MS);
      const survivors = cluster.members.filter((member) => member !== leader);
      const before = versions.length;
      const [slowestMs] = await Promise.all([
        Promise.all(survivors.map((member) => increment(member, leader))),
        eventually('some writes', () => versions.length > before + 10).then(() => leader.kill()),
      ]);
      pausesMs.push(Math.max(...slowestMs));
      await restartOf([leader], cluster);
    }
    console.log(`${versions.length} increments, ${distributionOf(pausesMs)}`);
    expect(versions.toSorted((a, b) => a - b)).toEqual([...versions.keys()]);
    for (const { clientUrl } of cluster.members) {
      const caller = new Caller(clientUrl);
      const { kvs } = await caller
        .unary(KVService.range, { key }, HEALTHY_MS)
        .finally(() => caller.close());
      expect(kvs[0]?.version).toBe(versions.length);
    }
  },
);
