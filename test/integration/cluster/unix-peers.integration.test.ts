// Peer traffic over Unix sockets, including with etcd members.
import { afterEach, describe, expect, test } from 'vitest';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import {
  ClusterService,
  KVService,
  MaintenanceService,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster, type Place, type TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { oracle } from '../../support/oracle.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

/** Keeps so few entries that a restarted member needs a snapshot. */
const FEW_ENTRIES = ['--snapshot-count', '50', '--snapshot-catchup-entries', '5'];

const etcd = oracle('etcd');
if (etcd === undefined)
  console.warn(`skipped: etcd is not there (test/conformance/build-oracles.sh)`);

let cluster: TestCluster;
afterEach(() => cluster.stop());

async function ask<T>(member: TestMember, question: (caller: Caller) => Promise<T>): Promise<T> {
  const caller = new Caller(member.clientUrl, cluster.clientTls);
  try {
    return await question(caller);
  } finally {
    caller.close();
  }
}

/** Socket paths are relative to the working directory, which is the cluster's directory. */
const socketPlace = (scheme: string, index: number, directory: string): Place => ({
  peerUrl: `${scheme}://localhost:${index + 1}`,
  launch: () => ({ command: ['env', '-C', directory] }),
});

/** The command line that follows starts with binnacle, which sh takes as $0. */
const etcdPlace = (index: number, directory: string): Place => ({
  ...socketPlace('unix', index, directory),
  launch: () => ({ command: ['env', '-C', directory, 'sh', '-c', `exec ${etcd} "$@"`] }),
});

const put = (member: TestMember, count: number): Promise<void> =>
  ask(member, async (caller) => {
    const value = utf8FromText('value');
    for (let i = 0; i < count; i++)
      await caller.unary(KVService.put, { key: utf8FromText(`key ${i}`), value });
  });

const statusOf = (member: TestMember) =>
  ask(member, (caller) => caller.unary(MaintenanceService.status));

async function lead(next: TestMember): Promise<void> {
  const targetId = (await statusOf(next)).header?.memberId ?? 0n;
  await eventually(`${next.name} to lead`, async () => {
    for (const member of cluster.members) {
      const { header, leader } = await statusOf(member);
      if (leader === targetId) return true;
      if (header?.memberId === leader)
        await ask(member, (caller) => caller.unary(MaintenanceService.moveLeader, { targetId }));
    }
    return false;
  });
}

/** Restarts a killed member after the others have compacted the entries that it lacks. */
async function returnsBySnapshot(member: TestMember, other: TestMember): Promise<void> {
  await member.kill();
  await put(other, 200);
  member.start();
  await cluster.untilHealthy();
  // Both implementations log this.
  expect(readFileSync(member.logFile, 'utf8')).toContain('applied snapshot');
}

describe.skipIf(etcd === undefined)('with etcd', () => {
  test('a killed member accepts a snapshot from the other implementation, whichever leads', async () => {
    cluster = await startCluster({
      members: 3,
      flags: FEW_ENTRIES,
      place: (index, directory) =>
        index === 0 ? etcdPlace(index, directory) : socketPlace('unix', index, directory),
    });
    const [theirs, ours, other] = cluster.members as [TestMember, TestMember, TestMember];
    const { members } = await ask(ours, (caller) => caller.unary(ClusterService.memberList));
    const urls = members.flatMap(({ peerUrls }) => peerUrls);
    expect(urls.toSorted()).toEqual([1, 2, 3].map((port) => `unix://localhost:${port}`));
    await lead(other);
    await returnsBySnapshot(theirs, ours);
    await lead(theirs);
    await returnsBySnapshot(ours, other);
  });
});

test('with TLS; a running member’s socket cannot be reused, but a killed member’s can', async () => {
  cluster = await startCluster({
    members: 3,
    tls: true,
    place: (index, directory) => socketPlace('unixs', index, directory),
  });
  const [first, second] = cluster.members as [TestMember, TestMember];
  const file = join(cluster.directory, 'localhost:1');
  const dataDir = join(cluster.directory, 'refused');
  const clientUrl = `unix://${cluster.directory}/client`;
  const outcome = await runBinnacle([
    ...['--data-dir', dataDir, '--listen-peer-urls', `unix://${file}`],
    ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
  ]);
  expect(outcome.stderr).toContain(
    `cannot listen on unix://${file}: the address is already in use by another process`,
  );
  expect(existsSync(dataDir)).toBe(false);
  await first.kill();
  expect(existsSync(file)).toBe(true);
  await put(second, 1);
  first.start();
  await cluster.untilHealthy();
});
