// With default flags, a member whose disk is empty or old must not cost the cluster a write.
import { cpSync, existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';

/** Longer than --vouch-timeout and an election. */
const TIMEOUT_MS = 4_500;
const EXISTING = ['--initial-cluster-state=existing'];

let cluster: TestCluster;
afterEach(() => cluster.stop());

async function on<T>(member: TestMember, work: (client: Client) => Promise<T>): Promise<T> {
  const client = new Client({ endpoints: [member.clientUrl] });
  return work(client).finally(() => client.close());
}

const put = (member: TestMember, value: string) => on(member, (one) => one.put('balance', value));
const read = (member: TestMember) => on(member, async (one) => (await one.get('balance'))?.text());
const logOf = ({ logFile }: TestMember) => readFileSync(logFile, 'utf8');
const statesOf = (member: TestMember) => cluster.get(member, '/binnacle/states').catch(() => '');
const waits = (member: TestMember) =>
  eventually('the stale disk', async () => (await statesOf(member)).includes('"stale-disk"'));
const hasLed = (member: TestMember, from: number) =>
  logOf(member).slice(from).includes('became leader');

/** Returns a function that puts the copy back. */
function copyDisk({ dataDir }: TestMember): () => void {
  cpSync(dataDir, `${dataDir}-copy`, { recursive: true });
  return () => {
    rmSync(dataDir, { recursive: true });
    renameSync(`${dataDir}-copy`, dataDir);
  };
}

async function add(name: string, start = true): Promise<TestMember> {
  const added = await cluster.join(name);
  await on(cluster.member(0), (one) => one.cluster.add([added.peerUrl]));
  if (start) added.start();
  if (start) await cluster.untilHealthy();
  return added;
}

const LOSSES = {
  'is empty':
    async ({ dataDir }: TestMember) =>
    () =>
      rmSync(dataDir, { recursive: true }),
  'is from before its last start': async (member: TestMember) => {
    await member.stop();
    const putBack = copyDisk(member);
    member.start();
    await cluster.untilHealthy();
    return putBack;
  },
  'was copied while it ran': async (member: TestMember) => {
    member.pause();
    const putBack = copyDisk(member);
    member.resume();
    const file = join(cluster.member(2).dataDir, 'member/peer-positions');
    const { raftIndex, header } = await on(member, async (one) => {
      await one.put('other', '');
      return one.maintenance.status(member.clientUrl);
    });
    await eventually('the position to be stored', async () => {
      const positions = JSON.parse(readFileSync(file, 'utf8').split('\n')[1]!);
      return positions[header.memberId.toString(16)]?.index >= raftIndex;
    });
    return putBack;
  },
};

/** The first two members acknowledge a write and crash. The second then loses its state. */
async function loseWrite(loss: keyof typeof LOSSES) {
  cluster = await startCluster({ members: 3 });
  const [holder, stale, lagging] = cluster.members as [TestMember, TestMember, TestMember];
  await put(holder, 'old');
  const lose = await LOSSES[loss](stale);
  await put(lagging, 'old');
  await lagging.stop();
  await put(holder, 'new');
  await Promise.all([holder.kill(), stale.kill()]);
  lose();
  return { holder, stale, lagging };
}

async function startBoth(lagging: TestMember, stale: TestMember): Promise<void> {
  lagging.start();
  await eventually('the peer port', () => fetch(`${lagging.peerUrl}/members`).then(({ ok }) => ok));
  stale.start(EXISTING);
  await waits(stale);
}

test.each(variants(Object.keys(LOSSES) as (keyof typeof LOSSES)[]))(
  'a member whose disk %s waits for the holder of a write, also after a restart',
  async (loss) => {
    const { holder, stale, lagging } = await loseWrite(loss);
    const from = logOf(lagging).length;
    await startBoth(lagging, stale);
    await stale.kill();
    // The evidence must not depend on the peer any more.
    rmSync(join(lagging.dataDir, 'member/peer-positions'));
    await lagging.restart();
    await eventually('its port', () => fetch(`${lagging.peerUrl}/members`).then(({ ok }) => ok));
    stale.start(EXISTING);
    await waits(stale);
    await sleep(TIMEOUT_MS);
    expect(hasLed(lagging, from)).toBe(false);
    const advice = /stale disk detected: .*Without a quorum, run `binnacle recover`/;
    await expect.poll(() => logOf(stale)).toMatch(advice);
    holder.start();
    await cluster.untilHealthy();
    expect(await read(stale)).toBe('new');
    await expect.poll(() => existsSync(join(stale.dataDir, 'member/lost-state'))).toBe(false);
  },
);

test('the evidence counts even if its peer starts after the timeout', async () => {
  const { holder, stale, lagging } = await loseWrite('is from before its last start');
  const from = logOf(stale).length;
  stale.start();
  await eventually('the timeout', async () => logOf(stale).slice(from).includes('check timed out'));
  lagging.start();
  await waits(stale);
  holder.start();
  await cluster.untilHealthy();
  expect(await read(lagging)).toBe('new');
});

test('doctor names a way out that works without a quorum', async () => {
  const { stale, lagging } = await loseWrite('is empty');
  await startBoth(lagging, stale);
  const doctor = await runBinnacle(['doctor', `--endpoints=${cluster.endpoints.join()}`]);
  expect(doctor.stdout).toMatch(/m2 .* its data directory was empty.*waiting for m1/);
  expect(doctor.stdout).toContain('Without a quorum, run `binnacle recover`');
  const clusterId = (await fetch(`${lagging.peerUrl}/members`)).headers.get('x-etcd-cluster-id');
  await Promise.all([stale.stop(), lagging.stop()]);
  const recover = await runBinnacle([
    'recover',
    stale.dataDir,
    lagging.dataDir,
    `--yes=${clusterId}`,
  ]);
  expect(recover.stdout).toContain('including the lost data of');
  lagging.start();
  await cluster.untilHealthy();
  expect(await read(lagging)).toBe('old');
});

test('two intact members need no third, even after a crash or a move', async () => {
  cluster = await startCluster({ members: 3 });
  const [, moved, crashed] = cluster.members as [TestMember, TestMember, TestMember];
  await put(moved, 'new');
  await Promise.all(cluster.members.map((member) => member.kill()));
  copyDisk(moved)();
  for (const member of [moved, crashed]) member.start();
  await cluster.untilHealthy();
  expect(await read(moved)).toBe('new');
  expect(logOf(moved) + logOf(crashed)).not.toContain('has lost');
});

test.each(variants(['is from before its last start', 'is empty']))(
  'the first member of a grown cluster does not elect itself if its disk %s',
  async (loss) => {
    cluster = await startCluster({ flags: ['--strict-reconfig-check=false'] });
    const first = cluster.member(0);
    await put(first, 'old');
    const lose = await LOSSES[loss](first);
    const second = await add('m2');
    const third = await add('m3');
    await put(first, 'new');
    await first.stop();
    await put(second, 'new');
    third.pause();
    lose();
    const from = logOf(first).length;
    first.start();
    await waits(first);
    // Without any peer, only the disk can remind it.
    second.pause();
    await first.kill();
    first.start();
    await waits(first);
    expect(hasLed(first, from)).toBe(false);
    second.resume();
    third.resume();
    await cluster.untilHealthy();
    expect(await read(first)).toBe('new');
  },
);

test('two restored members elect a leader while the third still runs', async () => {
  cluster = await startCluster({ members: 3 });
  const [first, second, third] = cluster.members as [TestMember, TestMember, TestMember];
  const snapshot = join(cluster.directory, 'snapshot.db');
  await put(first, 'old');
  await runBinnacle(['ctl', `--endpoints=${first.clientUrl}`, 'snapshot', 'save', snapshot]);
  await put(first, 'new');
  const initial = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
  // The first meets the old second one. The old members have no quorum, which would stop it.
  third.pause();
  for (const member of [first, second]) {
    await member.kill();
    if (member === second) third.resume();
    rmSync(member.dataDir, { recursive: true });
    const { name, dataDir, peerUrl } = member;
    const identity = [`--name=${name}`, `--data-dir=${dataDir}`, `--initial-cluster=${initial}`];
    const url = `--initial-advertise-peer-urls=${peerUrl}`;
    await runBinnacle(['util', 'snapshot', 'restore', snapshot, ...identity, url]);
    member.start();
    await eventually('the old member to respond', async () => (await statesOf(member)) !== '');
  }
  await expect.poll(() => read(first).catch(String)).toBe('old');
});

test('a joiner that is killed before its first entry restarts after the members changed', async () => {
  cluster = await startCluster({ members: 3, flags: ['--strict-reconfig-check=false'] });
  const [first, second, third] = cluster.members as [TestMember, TestMember, TestMember];
  await put(first, 'new');
  const joiner = await add('m4', false);
  // Without a leader, it gets the member list but no entry.
  await Promise.all([second.kill(), third.kill()]);
  await eventually('no leader', async () => {
    const health = await cluster.get(first, '/health');
    return health.includes('NO LEADER');
  });
  joiner.start();
  await eventually('its log', async () => logOf(joiner).includes('starting a new member'));
  await joiner.kill();
  for (const member of [second, third]) member.start();
  await cluster.untilHealthy();
  await add('m5', false);
  joiner.start();
  await cluster.untilHealthy();
  expect(logOf(joiner)).toContain('discarding the WAL of an interrupted first start');
  expect(await read(joiner)).toBe('new');
});

test.each(variants(['a snapshot restore', '--force-new-cluster']))(
  'after %s, a member that the data never knew does not stop the cluster',
  async (declaration) => {
    cluster = await startCluster();
    const first = cluster.member(0);
    const snapshot = join(cluster.directory, 'snapshot.db');
    await put(first, 'old');
    await runBinnacle(['ctl', 'snapshot', 'save', snapshot, `--endpoints=${first.clientUrl}`]);
    await first.stop();
    const putBack = copyDisk(first);
    first.start();
    await cluster.untilHealthy();
    const former = await add('former');
    await Promise.all([first.kill(), former.kill()]);
    if (declaration === '--force-new-cluster') {
      putBack();
      first.start([declaration]);
    } else {
      rmSync(first.dataDir, { recursive: true });
      const flags = [
        `--name=${first.name}`,
        `--data-dir=${first.dataDir}`,
        `--initial-cluster=${first.name}=${first.peerUrl}`,
        `--initial-advertise-peer-urls=${first.peerUrl}`,
      ];
      await runBinnacle(['util', 'snapshot', 'restore', snapshot, ...flags]);
      first.start();
    }
    await put(first, 'declared');
    await first.stop();
    first.start();

    former.start();
    const rejection = 'as it was before a restore or a recovery';
    await eventually('the former member to call', () => logOf(first).includes(rejection));
    await put(first, 'new');
    expect(await statesOf(first)).not.toContain('stale-disk');
  },
);
