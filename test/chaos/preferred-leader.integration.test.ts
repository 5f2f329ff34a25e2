// Real members with --preferred-leader. Each test waits for the calm minute, so they run together.
import { describe, test, type TestContext } from 'vitest';
import { eventually, sleep } from '../../node/src/foundation/platform/testing/waiting.ts';
import { KVService } from '../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../support/caller.ts';
import { startCluster, type Place, type TestCluster } from '../support/cluster.ts';
import type { TestMember } from '../support/member.ts';
import { LossyDisks } from './disk/lossy-cluster.ts';
import { findLeader, moveLeaderTo } from './leadership.ts';
import { compile, noCompiler } from './native/compile.ts';
import { BadNetwork, noBadNetwork } from './network/bad-network.ts';
import { OTHER_SERVERS } from '../support/other-servers.ts';

/** The calm minute, and time for a transfer. */
const SETTLED_MS = 75_000;
const ROUND_TRIP_MS = 30;
const PREFERRED = { ETCD_PREFERRED_LEADER: 'true' };

type Placement = (index: number, directory: string) => Place;

/** Three members, of which the first is preferred, and the last is the leader. */
async function start({ onTestFinished }: TestContext, placeOf: Placement) {
  const place = (index: number, directory: string): Place => {
    const given = placeOf(index, directory);
    const launch = () => {
      const { env, ...rest } = given.launch?.() ?? {};
      return { ...rest, env: { ...env, ...(index === 0 && PREFERRED) } };
    };
    return { ...given, launch };
  };
  const cluster = await startCluster({ members: 3, place });
  onTestFinished(() => cluster.stop());
  await moveLeaderTo(cluster.member(2), cluster);
  return cluster;
}

/** Writes and reads through a member without retries, until `stop`. */
function startClient({ clientUrl }: TestMember, pauseMs: number) {
  const caller = new Caller(clientUrl);
  const key = Buffer.from('key');
  const failures: string[] = [];
  const putsMs: number[] = [];
  let isRunning = true;
  const done = (async () => {
    for (; isRunning; await sleep(pauseMs)) {
      try {
        const sentMs = performance.now();
        await caller.unary(KVService.put, { key });
        putsMs.push(performance.now() - sentMs);
        await caller.unary(KVService.range, { key });
      } catch (error) {
        failures.push(String(error));
      }
    }
    caller.close();
  })();
  const stop = async (): Promise<string[]> => {
    isRunning = false;
    await done;
    return failures;
  };
  return { putsMs, stop };
}

async function medianPutMs(member: TestMember): Promise<string> {
  const { putsMs, stop } = startClient(member, 10);
  await sleep(10_000);
  await stop();
  return putsMs.toSorted((a, b) => a - b)[putsMs.length >> 1]!.toFixed(1);
}

const untilFirstLeads = (cluster: TestCluster) =>
  eventually(
    'the preferred member to lead',
    async () => (await findLeader(cluster)) === cluster.member(0),
    2 * SETTLED_MS,
  );

describe.concurrent('a preferred member', { timeout: 4 * SETTLED_MS }, () => {
  test('takes over from a distant leader, and no request fails', async (context) => {
    const reason = noBadNetwork();
    if (reason !== undefined) return context.skip(`cannot inject the fault: ${reason}`);
    const network = await BadNetwork.start(3, 1);
    context.onTestFinished(() => network.close());
    for (const nearby of [0, 1]) {
      await network.link(nearby, 2, { delayMs: ROUND_TRIP_MS / 2 });
      await network.link(2, nearby, { delayMs: ROUND_TRIP_MS / 2 });
    }
    const cluster = await start(context, network.place);
    const beforeMs = await medianPutMs(cluster.member(1));

    const clients = cluster.members.flatMap((member) =>
      Array.from({ length: 4 }, () => startClient(member, 5)),
    );
    await untilFirstLeads(cluster);
    await sleep(1_000);
    const failures = await Promise.all(clients.map(({ stop }) => stop()));
    context.expect(failures.flat()).toEqual([]);

    const afterMs = await medianPutMs(cluster.member(1));
    console.log(`median put through a nearby follower: ${beforeMs} ms, and then ${afterMs} ms`);
  });

  test('does not take over while its disk is slow', async (context) => {
    const reason = noCompiler();
    if (reason !== undefined) return context.skip(`cannot inject the fault: ${reason}`);
    const library = compile('lossy-disk.so');
    context.onTestFinished(() => library.remove());
    const disks = new LossyDisks(library.path);
    const cluster = await start(context, disks.place);
    disks.of(0).set('syncDelayUs', 300_000);
    const client = startClient(cluster.member(1), 400);
    await sleep(SETTLED_MS);
    context.expect(await client.stop()).toEqual([]);
    context.expect(await findLeader(cluster)).toBe(cluster.member(2));
    const metrics = await cluster.get(cluster.member(0), '/metrics');
    context.expect(metrics).toMatch(/^binnacle_server_is_preferred_leader 0$/m);
  });

  test.for(['etcd 3.7', 'the last release'] as const)(
    'leaves leadership with %s, but takes over from this version next to it',
    async (name, context) => {
      const binary = await OTHER_SERVERS[name]();
      if (binary === undefined) return context.skip(`not available: ${name}`);
      const cluster = await start(context, (index) => ({
        launch: () => (index === 2 ? { binary, env: PREFERRED } : {}),
      }));
      await sleep(SETTLED_MS);
      context.expect(await findLeader(cluster)).toBe(cluster.member(2));
      await moveLeaderTo(cluster.member(1), cluster);
      await untilFirstLeads(cluster);
    },
  );
});
