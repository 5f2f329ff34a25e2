// Failures are hidden from clients, and the mechanisms that hide them leave a healthy cluster
// alone.
import { expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { OUTAGE_NAMES, outageScenario } from '../faults/outages.ts';
import { runScenario } from '../run.ts';
import { memberOn, Story } from '../testing/story.ts';
import { SimRandom } from '../world/random.ts';
import type { Host } from './host.ts';

const put = PutRequest.create({ key: utf8FromText('counter') });

test.for([...OUTAGE_NAMES.map((how) => ({ how, members: 3 })), { how: 'partial', members: 5 }])(
  'requests meet their bound during the outage $how with $members members',
  async ({ how, members }) => {
    const { violations, faults } = await runScenario(outageScenario(1, how, members));
    expect(violations).toEqual([]);
    expect(faults).toEqual({ outage: 2 });
  },
);

test('requests meet their bound while links flap faster than heartbeats are sent', async () => {
  const { violations } = await runScenario(outageScenario(5, 'flapping', 5));
  expect(violations).toEqual([]);
});

test('through 200 leader failures, every write on a surviving member is applied exactly once', async () => {
  const story = new Story({ members: 3 });
  const { hosts } = story.cluster;
  const random = new SimRandom(1);
  await story.start(hosts);
  let acknowledged = 0;
  const increment = async (host: Host): Promise<void> => {
    for (let count = 0; count < 4; count++, acknowledged++) await memberOn(host).propose({ put });
  };
  for (let failures = 0; failures < 200; failures++) {
    await story.forMs(150);
    const { leader } = story;
    const writes = Promise.all(hosts.filter((host) => host !== leader).map(increment));
    await story.forMs(random.fraction() * 15);
    leader.kill(random.onceIn(4) ? 'power' : 'process');
    await story.result(writes);
    await story.start([leader]);
  }
  expect([acknowledged, story.exits.size]).toEqual([1_600, 0]);
  // Each put adds one revision.
  for (const host of hosts) expect(memberOn(host).store.revision).toBe(1 + acknowledged);
});

const NEAR = { latencyMs: 1, jitterMs: 1, lossOneIn: 0, duplicateOneIn: 0, reorderOneIn: 0 };

function closeAll(hosts: readonly Host[]): void {
  for (const { process } of hosts)
    for (const { name } of hosts) process?.transport?.connectionClosed(name, false);
}

test.each<[string, typeof NEAR, number, (shuffled: Host[]) => void]>([
  [
    'CPU throttling',
    NEAR,
    100,
    (hosts) => hosts.forEach((host, at) => host.pauseFor(95 - 10 * at)),
  ],
  ['pauses of 500 ms', NEAR, 730, ([host]) => host!.pauseFor(500)],
  ['a round trip of 100 ms with jitter', { ...NEAR, latencyMs: 25, jitterMs: 50 }, 300, () => {}],
  ['a proxy that closes connections', NEAR, 730, closeAll],
  [
    'a member that wrongly takes its peers for dead',
    NEAR,
    730,
    ([host, ...peers]) =>
      peers.forEach(({ name }) => host!.process?.transport?.connectionClosed(name, true)),
  ],
])('there is no election with %s', async (_, network, periodMs, disturb) => {
  const story = new Story({ members: 3, network });
  const { hosts } = story.cluster;
  const random = new SimRandom(1);
  await story.start(hosts);
  const termsNow = () => hosts.map((host) => memberOn(host).replica.status.term);
  const before = termsNow();
  const writes: Promise<unknown>[] = [];
  for (let elapsedMs = 0; elapsedMs < 30_000; elapsedMs += periodMs) {
    writes.push(memberOn(random.pick(hosts)).propose({ put }));
    disturb(random.shuffled(hosts));
    await story.forMs(periodMs);
  }
  await story.result(Promise.all(writes));
  expect(termsNow()).toEqual(before);
});
