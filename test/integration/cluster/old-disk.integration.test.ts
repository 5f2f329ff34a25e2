// A member restarts under its old ID with an outdated or empty disk (etcd #10254, #20269). It has
// lost entries that it acknowledged, which must not cause the cluster to lose them.
import { cp, readFile, rm } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const BATCH = 50;
let cluster: TestCluster;
let written = 0;

beforeAll(async () => {
  cluster = await startCluster({ members: 3, flags: ['--vouch-timeout=0s'] });
});
afterAll(() => cluster?.stop());

/** Makes acknowledged writes that only the running members have. */
async function write(through: TestMember): Promise<void> {
  const client = new Client({ endpoints: [through.clientUrl] });
  try {
    for (let i = 0; i < BATCH; i++) await client.put(`key/${written}`, String(written++));
  } finally {
    client.close();
  }
}

/** Counts the acknowledged writes in a member's local store. */
async function held(member: TestMember): Promise<number> {
  const client = new Client({ endpoints: [member.clientUrl] });
  try {
    const { kvs } = await client.range('key/', { prefix: true, serializable: true });
    return kvs.length;
  } finally {
    client.close();
  }
}

async function holdsAll(member: TestMember): Promise<void> {
  await eventually(`${member.name} to hold all`, async () => (await held(member)) === written);
}

/** What a member has logged since `from`. */
async function logOf(member: TestMember, from = 0): Promise<string> {
  return (await readFile(member.logFile, 'utf8')).slice(from);
}

async function isHealthy(member: TestMember): Promise<boolean> {
  return (await cluster.get(member, '/health').catch(() => '')).includes('"true"');
}

/** Copies the disk of a stopped member, runs `between`, and restores the copy. */
async function rollBack(member: TestMember, between: () => Promise<void>): Promise<void> {
  const copy = `${member.dataDir}-copy`;
  await member.stop();
  await cp(member.dataDir, copy, { recursive: true });
  member.start();
  await cluster.untilHealthy();
  await between();
  await member.stop();
  await rm(member.dataDir, { recursive: true });
  await cp(copy, member.dataDir, { recursive: true });
  await rm(copy, { recursive: true });
}

test('with an outdated disk it does not elect a member that lacks acknowledged writes', async () => {
  // Three were started.
  const [first, second, third] = cluster.members as [TestMember, TestMember, TestMember];
  await write(first);
  await rollBack(third, async () => {
    await second.stop();
    await write(first);
  });
  await first.kill();
  // These two form a quorum, but both lack the last writes, which the stopped member and the third
  // had acknowledged.
  const from = (await logOf(third)).length;
  second.start();
  third.start();
  await eventually('the third to wait', async () =>
    (await logOf(third, from)).includes('waiting for a response from every peer'),
  );
  expect(await isHealthy(second)).toBe(false);
  expect(await isHealthy(third)).toBe(false);
  first.start();
  await cluster.untilHealthy();
  for (const member of cluster.members) await holdsAll(member);
});

test('with an outdated disk under a running leader, it logs the loss and catches up', async () => {
  const [, , third] = cluster.members as [TestMember, TestMember, TestMember]; // three were started
  const client = new Client({ endpoints: cluster.endpoints });
  try {
    if ((await client.maintenance.leaderEndpoint()) === third.clientUrl) {
      await third.restart();
      await cluster.untilHealthy();
    }
  } finally {
    client.close();
  }
  await rollBack(third, () => write(third));
  const from = (await logOf(third)).length;
  third.start();
  await cluster.untilHealthy();
  expect(await logOf(third, from)).toContain('has lost acknowledged entries');
  await write(third);
  for (const member of cluster.members) await holdsAll(member);
});

test('with an empty disk it does not bootstrap, and explains what to do', async () => {
  // Three were started.
  const [first, , third] = cluster.members as [TestMember, TestMember, TestMember];
  await third.stop();
  await rm(third.dataDir, { recursive: true });
  const from = (await logOf(third)).length;
  third.start();
  await third.ended();
  expect(third.exitCode).toBe(1);
  const log = await logOf(third, from);
  expect(log).toContain('has already been bootstrapped');
  expect(log).toContain('member remove');
  await write(first);
});

test('with an empty disk and an existing cluster, it catches up', async () => {
  const [, , third] = cluster.members as [TestMember, TestMember, TestMember]; // three were started
  await rm(third.dataDir, { recursive: true, force: true });
  third.start(['--initial-cluster-state=existing']);
  await cluster.untilHealthy();
  await write(third);
  for (const member of cluster.members) await holdsAll(member);
});
