// Finds the leader and measures failover time.
import { Client } from '../../node/src/foundation/client/index.ts';
import { MaintenanceService, type StatusResponse } from '../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../support/caller.ts';
import type { TestCluster } from '../support/cluster.ts';
import type { TestMember } from '../support/member.ts';
import { eventually, sleep } from '../../node/src/foundation/platform/testing/waiting.ts';

const PROBE_INTERVAL_MS = 20;
const PROBE_TIMEOUT_MS = 3_000;
const GIVE_UP_MS = 10_000;

export function statusOf(member: TestMember, { clientTls }: TestCluster): Promise<StatusResponse> {
  const caller = new Caller(member.clientUrl, clientTls);
  return caller.unary(MaintenanceService.status, {}, 1_000).finally(() => caller.close());
}

export async function moveLeaderTo(target: TestMember, cluster: TestCluster): Promise<void> {
  await eventually(`${target.name} to lead`, async () => {
    const { header, leader } = await statusOf(target, cluster);
    const targetId = header?.memberId ?? 0n;
    if (leader === targetId) return true;
    const caller = new Caller((await findLeader(cluster)).clientUrl, cluster.clientTls);
    await caller.unary(MaintenanceService.moveLeader, { targetId }).finally(() => caller.close());
    return false;
  });
}

/** Returns the leader that all running members agree on. */
export function findLeader(cluster: TestCluster, timeoutMs = 10_000): Promise<TestMember> {
  return eventually(
    'one leader',
    async () => {
      const running = cluster.members.filter((member) => member.isRunning);
      const seen = await Promise.all(
        running.map(async (member) => {
          const { header, leader } = await statusOf(member, cluster);
          return { member, id: header?.memberId ?? 0n, leader };
        }),
      );
      const leader = seen[0]?.leader ?? 0n;
      if (leader === 0n || seen.some((one) => one.leader !== leader)) return undefined;
      return seen.find((one) => one.id === leader)?.member;
    },
    timeoutMs,
  );
}

/** Milliseconds until a write that starts after this call is acknowledged. */
export async function timeUntilServing(
  { members, clientTls }: TestCluster,
  giveUpMs = GIVE_UP_MS,
  asked: readonly TestMember[] = members,
): Promise<number> {
  const endpoints = asked.map((member) => member.clientUrl);
  const startMs = performance.now();
  using client = new Client({
    endpoints,
    timeoutMs: PROBE_TIMEOUT_MS,
    ...(clientTls && { tls: clientTls }),
  });
  let servedMs: number | undefined;
  const attempts: Promise<void>[] = [];
  const attempt = () =>
    client.put('probe', 'x').then(
      () => void (servedMs ??= performance.now() - startMs),
      () => undefined,
    );
  while (servedMs === undefined && performance.now() - startMs < giveUpMs) {
    attempts.push(attempt());
    await sleep(PROBE_INTERVAL_MS);
  }
  await Promise.all(attempts);
  if (servedMs === undefined) throw new Error(`no new leader serves within ${giveUpMs} ms`);
  return servedMs;
}

/** Summarizes failover times in one line. */
export function distributionOf(timesMs: readonly number[]): string {
  const sorted = timesMs.toSorted((a, b) => a - b).map(Math.round);
  const at = (share: number) => sorted[Math.floor(share * (sorted.length - 1))];
  return `${sorted.length} failovers: shortest ${at(0)} ms, median ${at(0.5)} ms, p90 ${at(0.9)} ms, longest ${at(1)} ms`;
}
