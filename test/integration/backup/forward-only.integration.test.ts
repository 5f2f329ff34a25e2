// Access, revisions and leases only move forward, on each path that takes the data back in time.
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { Manifest } from '../../../node/src/operations/backup/index.ts';
import { variants } from '../../../node/src/foundation/platform/testing/variants.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster } from '../../support/cluster.ts';
import { AccessHistory } from '../../support/forward-only.ts';
import type { TestMember } from '../../support/member.ts';
import { run } from '../../support/process.ts';

const ownFlags = ({ name, peerUrl }: TestMember) => [
  `--name=${name}`,
  `--initial-advertise-peer-urls=${peerUrl}`,
];

async function afterChanges(seed: number) {
  const cluster = await startCluster({ flags: ['--bcrypt-cost=4'] });
  onTestFinished(() => cluster.stop());
  const member = cluster.member(0);
  const history = new AccessHistory({ endpoints: cluster.endpoints, timeoutMs: 60_000 });
  const binnacle = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await run(BINARY, args, { cwd: cluster.directory });
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  };
  const asRoot = (...args: string[]) =>
    binnacle(...args, `--endpoints=${member.clientUrl}`, `--user=${history.rootLogin}`);
  const restart = async (meanwhile: () => unknown, flags: string[] = []) => {
    await member.stop();
    await meanwhile();
    member.start(flags);
  };
  const replaceData = (...args: string[]) =>
    restart(() => {
      rmSync(member.dataDir, { recursive: true });
      const initial = `--initial-cluster=${member.name}=${member.peerUrl}`;
      return binnacle(...args, `--data-dir=${member.dataDir}`, initial);
    });

  await history.begin();
  const [backup] = JSON.parse(await asRoot('backup', 'save', 'backups', '-w', 'json')) as [
    Manifest,
  ];
  const copy = join(cluster.directory, 'copy');
  await restart(() => cpSync(member.dataDir, copy, { recursive: true }));
  await history.changeAccess(seed);
  const putBack = () => {
    rmSync(member.dataDir, { recursive: true });
    cpSync(copy, member.dataDir, { recursive: true });
  };
  return { member, history, backup, binnacle, asRoot, restart, replaceData, putBack };
}

test.each(variants([1, 2, 3]))(
  'a restore in place, and then twice after a loss (%i)',
  async (seed) => {
    const { history, backup, asRoot, replaceData } = await afterChanges(seed);
    const selection = ['restore', '--from=backups', `--name=${backup.name}`];
    await asRoot(...selection, '--in-place', '--yes=binnacle');
    await history.expectForwardOnly();
    // No restored cluster is backed up before it is lost.
    for (let losses = 0; losses < 2; losses++) {
      await replaceData(...selection);
      await history.expectForwardOnly();
    }
  },
  300_000,
);

test.each(variants(['a snapshot file', 'recover', '--force-new-cluster']))(
  '%s, which has no record of later users',
  async (path) => {
    const { member, history, backup, binnacle, restart, replaceData, putBack } =
      await afterChanges(4);
    if (path === 'a snapshot file') {
      const file = `${member.dataDir}.db`;
      cpSync(join(member.dataDir, '../backups', backup.data.object), file);
      await replaceData('util', 'snapshot', 'restore', file, ...ownFlags(member));
    } else if (path === 'recover') {
      await restart(async () => {
        putBack();
        const yes = `--yes=${backup.cluster.id}`;
        await binnacle('recover', member.dataDir, '--force', yes);
      });
    } else await restart(putBack, [path]);
    await history.expectForwardOnly({ knowsAccess: false });
  },
  300_000,
);

test.each(variants(['a snapshot file among the backups', 'recover --from']))(
  '%s, which shows later users',
  async (path) => {
    const { member, history, backup, binnacle, asRoot, restart, replaceData, putBack } =
      await afterChanges(6);
    await asRoot('backup', 'save', 'backups');
    const file = `backups/${backup.data.object}`;
    if (path === 'recover --from') {
      await restart(async () => {
        putBack();
        const yes = `--yes=${backup.cluster.id}`;
        await binnacle('recover', member.dataDir, '--force', '--from=backups', yes);
      });
    } else {
      await replaceData('util', 'snapshot', 'restore', file, ...ownFlags(member));
      await history.expectForwardOnly();
      await replaceData('util', 'snapshot', 'restore', file, ...ownFlags(member));
    }
    await history.expectForwardOnly();
  },
  300_000,
);

test('members that are restored one at a time agree, each time', async () => {
  const { backup, binnacle } = await afterChanges(5);
  const initial = '--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2';
  const restore = async (name: string, round: number) => {
    const target = [`--member=${name}`, `--data-dir=${name}${round}`, initial];
    const printed = await binnacle('restore', '--from=backups', backup.name, ...target);
    return Number(/revision (\d+)/.exec(printed)?.[1]);
  };
  const revisions = [
    await restore('a', 1),
    await restore('b', 1),
    await restore('b', 2),
    await restore('a', 2),
  ];
  const raised = revisions.map((revision) => (revision - backup.content.revision) / 1e9);
  expect(raised).toEqual([1, 1, 2, 2]);
});
