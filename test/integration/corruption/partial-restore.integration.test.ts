// A snapshot restore with the same names and token keeps the cluster's IDs. Members must still
// share a log only if they start it from the same data.
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { ETCD, MixedCluster, NOT_BUILT, logOf } from '../migration/mixed-cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

async function snapshotWith({ cluster }: MixedCluster, value: string): Promise<string> {
  using client = new Client({ endpoints: [cluster.member(0).clientUrl] });
  await eventually('a write', () => client.put('key', value));
  const file = join(cluster.directory, `${value}.db`);
  await writeFile(file, client.maintenance.snapshot());
  return file;
}

async function restore({ cluster }: MixedCluster, member: TestMember, file: string) {
  await member.kill();
  await rm(member.dataDir, { recursive: true });
  const { stderr, code } = await runBinnacle([
    ...['util', 'snapshot', 'restore', file, '--name', member.name, '--data-dir', member.dataDir],
    `--initial-cluster=${cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()}`,
    `--initial-advertise-peer-urls=${member.peerUrl}`,
    TOKEN,
  ]);
  expect(code, stderr).toBe(0);
}

async function expectStopped(member: TestMember): Promise<void> {
  const from = (await logOf(member)).length;
  member.start();
  await member.ended();
  const log = (await logOf(member)).slice(from);
  expect(log).toMatch(/contradicts the cluster's history.*not (all )?restored/);
  expect(log).not.toContain('ready to serve');
}

const TOKEN = '--initial-cluster-token=same';

test.for(['binnacle', '3.7'] as const)(
  'a restored member with %s peers',
  { timeout: 240_000 },
  async (other, { skip }) => {
    skip(other !== 'binnacle' && ETCD[other] === undefined, NOT_BUILT);
    await using mixed = await MixedCluster.start([other, other, 'binnacle'], [TOKEN]);
    const last = mixed.cluster.member(2);
    const peers = mixed.cluster.members.slice(0, 2);
    const older = await snapshotWith(mixed, 'older');
    const newer = await snapshotWith(mixed, 'newer');
    await restore(mixed, last, newer);
    await expectStopped(last);

    await Promise.all(peers.map((peer) => restore(mixed, peer, newer)));
    for (const peer of peers) peer.start();
    await snapshotWith(mixed, 'after');
    if (other === 'binnacle') {
      await restore(mixed, last, older);
      await expectStopped(last);
    }

    await restore(mixed, last, newer);
    last.start();
    await mixed.untilHealthy();
    using client = new Client({ endpoints: [last.clientUrl] });
    expect((await client.get('key'))?.text()).toBe('after');
  },
);
