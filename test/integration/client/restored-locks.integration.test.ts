// Random locks and elections through every kind of restore, with members killed in between.
import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { randomFrom } from '../../../node/src/operations/reconcile/testing/random.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { APP, enableAuth, ROOT } from '../../support/prefix-user.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { PREFIX, Workers } from './restored-locks.ts';

/** Long enough for sessions to outlive a restart of all members. */
const TTLS = [15, 15, 18, 21];
const TIMEOUT_MS = 300_000;
const random = randomFrom(Number(process.env['PROPERTY_SEED']) || 1);

let cluster: TestCluster;
let witness: Client;
let workers: Workers;
let backups: string;
let hasAuth: boolean;

async function binnacle(...args: string[]): Promise<void> {
  const { code, stderr } = await runBinnacle(args, {}, TIMEOUT_MS);
  expect(code, `${args.join(' ')}: ${stderr}`).toBe(0);
}

const login = () => (hasAuth ? ['--user', `${ROOT.user}:${ROOT.password}`] : []);
const endpoints = () => ['--endpoints', cluster.endpoints.join(','), ...login()];
const initialCluster = () => cluster.members.map((one) => `${one.name}=${one.peerUrl}`).join(',');

async function untilAllWork(): Promise<void> {
  const before = [...workers.tenures];
  await expect
    .poll(() => workers.tenures.every((count, worker) => count > before[worker]! + 2))
    .toBe(true);
}

async function restartMember(): Promise<void> {
  const member = cluster.member(Math.floor(random() * 3));
  await member.kill();
  member.start();
  await cluster.untilHealthy();
}

/** Restarts the members on the directories that `restore` creates in `parent`. */
async function replaceData(restore: (parent: string) => Promise<unknown>): Promise<void> {
  const parent = join(cluster.directory, 'restored');
  await restore(parent);
  await Promise.all(cluster.members.map((member) => member.kill()));
  for (const member of cluster.members) {
    rmSync(member.dataDir, { recursive: true });
    renameSync(join(parent, member.name), member.dataDir);
    member.start();
  }
  rmSync(parent, { recursive: true });
}

const restorePrefix = (onConflict: string) => () =>
  binnacle(
    'restore',
    '--from',
    backups,
    ...endpoints(),
    '--prefix',
    PREFIX,
    '--on-conflict',
    onConflict,
    '--expired-leases=regrant',
    '--yes=binnacle',
  );

const RESTORES: Record<string, (snapshot: string) => Promise<void>> = {
  'in place': () =>
    binnacle('restore', '--from', backups, ...endpoints(), '--in-place', '--yes=binnacle'),
  'to new directories': () =>
    replaceData((parent) =>
      binnacle(
        'restore',
        '--from',
        backups,
        '--data-dir',
        parent,
        '--initial-cluster',
        initialCluster(),
      ),
    ),
  // The cluster ID follows from the arguments, so the second such restore keeps it.
  'of a snapshot, without a bump': (snapshot) =>
    replaceData(async (parent) => {
      for (const { name, peerUrl } of cluster.members)
        await binnacle(
          'util',
          'snapshot',
          'restore',
          snapshot,
          '--bump-revision=0',
          '--name',
          name,
          '--data-dir',
          join(parent, name),
          '--initial-cluster',
          initialCluster(),
          '--initial-advertise-peer-urls',
          peerUrl,
        );
    }),
  'of a prefix, keeping newer keys': restorePrefix('keep'),
  'of a prefix, deleting newer keys': restorePrefix('exact'),
};

describe.each([
  ['without authentication', false],
  ['with a role for one prefix', true],
])('%s', (_, auth) => {
  beforeAll(async () => {
    hasAuth = auth;
    cluster = await startCluster({ members: 3, flags: ['--bcrypt-cost', '4'] });
    if (auth) await enableAuth(cluster.endpoints, PREFIX);
    witness = new Client({ endpoints: cluster.endpoints, timeoutMs: 60_000, ...(auth && ROOT) });
    backups = join(cluster.directory, 'backups');
  }, TIMEOUT_MS);
  afterAll(async () => {
    witness.close();
    await cluster.stop();
  });
  beforeEach(async () => {
    for (const id of await witness.leases.list()) await witness.leases.revoke(id).catch(() => {});
    workers = new Workers({ endpoints: cluster.endpoints, ...(auth && APP) }, TTLS, random);
    await untilAllWork();
  });
  afterEach(() => workers.stop());

  test.each(Object.keys(RESTORES))(
    'two restores %s leave no lock in a false state',
    async (kind) => {
      for (let round = 0; round < 2; round++) {
        const snapshot = join(cluster.directory, 'snapshot.db');
        await binnacle(
          'backup',
          'run',
          backups,
          ...endpoints(),
          '--status-file',
          `${backups}.json`,
        );
        await binnacle(
          'ctl',
          'snapshot',
          'save',
          snapshot,
          '--endpoints',
          cluster.endpoints[0]!,
          ...login(),
        );
        if (random() < 0.5) await restartMember();
        await untilAllWork();

        workers.isFrozen = true;
        await RESTORES[kind]!(snapshot);
        await cluster.untilHealthy();
        // The promise allows the longest TTL. The rest is for a busy machine.
        const timeout = 2 * 1000 * Math.max(...TTLS);
        await expect.poll(() => workers.violations(witness), { timeout }).toEqual([]);
        workers.isFrozen = false;
        await untilAllWork();
      }
    },
    TIMEOUT_MS,
  );

  test('a compaction or a new leader ends no session and no lock', async () => {
    workers.isFrozen = true;
    await expect.poll(() => workers.violations(witness)).toEqual([]);
    await sleep(500);
    const tenures = [...workers.tenures];
    await witness.compact((await witness.put('other', '')).revision);
    const leader = await witness.maintenance.leaderEndpoint();
    await cluster.members.find(({ clientUrl }) => clientUrl === leader)!.kill();
    await sleep(1000 * Math.max(...TTLS));
    expect([workers.lostSessions, workers.tenures]).toEqual([0, tenures]);
    expect(await workers.violations(witness)).toEqual([]);
  });
});
