// The faults of a mixed cluster. Each ends with all members running.
import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import type { Place, TestCluster } from '../../support/cluster.ts';
import { TestMember } from '../../support/member.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import type { SimRandom } from '../../simulation/world/random.ts';
import { moveLeaderTo } from '../leadership.ts';
import type { Load } from '../load/load.ts';
import type { BadNetwork } from '../network/bad-network.ts';
import { restartOf } from '../under-load.ts';

export const ELECTION_MS = 500;
/** More than any server keeps in memory with the test's flags. */
const SNAPSHOT_WRITES = 150;

export interface Stage {
  readonly cluster: TestCluster;
  readonly load: Load;
  readonly random: SimRandom;
  readonly network: BadNetwork | undefined;
  readonly leader: TestMember;
  /** A follower that runs another server than the leader. */
  readonly follower: TestMember;
  /** Where a fourth member runs, with the server of `follower`. */
  readonly spare: Place;
}

const victimOf = ({ random, leader, follower }: Stage) => random.pick([leader, leader, follower]);
const aWhile = ({ random }: Stage) => sleep(random.between(ELECTION_MS, 3 * ELECTION_MS));

async function kill(stage: Stage): Promise<void> {
  const victim = victimOf(stage);
  await victim.kill();
  await aWhile(stage);
  victim.start();
}

async function pause(stage: Stage): Promise<void> {
  const victim = victimOf(stage);
  victim.pause();
  await aWhile(stage);
  victim.resume();
}

/** Cuts one member's links: to one peer or both, in one direction or both. */
async function partition(stage: Stage): Promise<void> {
  const { cluster, network, random } = stage;
  if (network === undefined) return;
  const victim = cluster.members.indexOf(victimOf(stage));
  const others = random.shuffled([0, 1, 2].filter((index) => index !== victim));
  const direction = random.pick(['in', 'out', 'both']);
  for (const other of others.slice(random.below(2))) {
    if (direction !== 'in') await network.cut(victim, other);
    if (direction !== 'out') await network.cut(other, victim);
  }
  await aWhile(stage);
  await network.mend();
}

async function snapshot({ cluster, load, follower }: Stage): Promise<void> {
  const count = () => readFileSync(follower.logFile, 'utf8').split('applied snapshot').length;
  const before = count();
  // etcd does not compact its log for 30 s after it has sent a snapshot.
  await eventually(
    `${follower.name} to need a snapshot`,
    async () => {
      await follower.kill();
      for (let written = 0; written < SNAPSHOT_WRITES; written += 3)
        await Promise.all([load.write(), load.write(), load.write()]);
      await restartOf([follower], cluster);
      return eventually('the log line', () => count() > before, 2_000);
    },
    180_000,
  );
}

/** A learner joins, is promoted, may become the leader, and is removed. */
async function membership({ cluster, random, spare }: Stage): Promise<void> {
  using client = new Client({ endpoints: cluster.endpoints });
  const guest = await describeGuest(cluster, spare);
  // A change that failed may still have been applied, so the member list decides.
  const listedAfter = async (change: Promise<unknown>) => {
    await change.catch(() => {});
    const { members } = await client.cluster.list();
    return members.find(({ peerUrls }) => peerUrls.includes(guest.peerUrl));
  };
  const { id } = await eventually('the learner', () =>
    listedAfter(client.cluster.addLearner([guest.peerUrl])),
  );
  try {
    await eventually('its promotion', async () => {
      // It exits if the first peer that it contacts has not applied its addition yet.
      if (!guest.isRunning) guest.start();
      return (await listedAfter(client.cluster.promote(id)))?.isLearner === false;
    });
    if (random.onceIn(2)) await moveLeaderTo(guest, cluster);
    await eventually(
      'its removal',
      async () => (await listedAfter(client.cluster.remove(id))) === undefined,
    );
  } finally {
    await guest.kill();
    await rm(guest.dataDir, { recursive: true, force: true });
  }
}

async function describeGuest(
  { directory, members }: TestCluster,
  { address = '127.0.0.1', launch }: Place,
): Promise<TestMember> {
  const [clientUrl = '', peerUrl = ''] = (await freePorts(2)).map(
    (port) => `http://${address}:${port}`,
  );
  const dataDir = join(directory, 'guest');
  const guest = { name: 'guest', dataDir, logFile: `${dataDir}.log`, clientUrl, peerUrl };
  const initial = [...members, guest].map((one) => `${one.name}=${one.peerUrl}`).join(',');
  const args = [
    ...['--name', guest.name, '--data-dir', dataDir],
    ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
    ...['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl],
    ...['--initial-cluster', initial, '--initial-cluster-state', 'existing'],
  ];
  return new TestMember(guest, args, launch);
}

export const FAULTS = [snapshot, kill, pause, partition, membership];
