// Faults that heartbeats and reads do not show, as an operator sees them with authentication
// enabled.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Client } from '../../node/src/foundation/client/index.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import { LOGIN, TEST_MS, operate } from './advice/operator.ts';
import { LossyDisks } from './disk/lossy-cluster.ts';
import { compile, noCompiler } from './native/compile.ts';
import { BadNetwork, noBadNetwork } from './network/bad-network.ts';

vi.setConfig({ testTimeout: TEST_MS });

const WAIT_MS = 60_000;
const LARGE = 'x'.repeat(4_000);

async function onLossyDisks() {
  const library = compile('lossy-disk.so');
  onTestFinished(() => library.remove());
  const disks = new LossyDisks(library.path);
  const started = await operate({ members: 3, place: disks.place });
  await started.operator.makesLeader(started.m1);
  const delayThirdDisk = (seconds: number) => disks.of(2).set('syncDelayUs', seconds * 1e6);
  return { ...started, delayThirdDisk };
}

test('a member with a hung disk is no backup source, and does not count toward the quorum', async ({
  skip,
}) => {
  skip(noCompiler() !== undefined, noCompiler());
  const { cluster, operator, m1, m2, m3, delayThirdDisk } = await onLossyDisks();
  delayThirdDisk(1_000);
  onTestFinished(() => m3.kill());
  await operator.on(m1, (client) => client.put('key', 'value'));
  await operator.reads('m3 is stalled; one more failure', 'check the disk', '--skip-hash');

  using client = new Client({ endpoints: [m1.clientUrl], timeoutMs: WAIT_MS, ...LOGIN });
  const { members } = await client.cluster.list();
  const healthy = members.find(({ name }) => name === 'm2')!;
  await expect(client.cluster.remove(healthy.id)).rejects.toThrow('unhealthy cluster');
  const backups = join(cluster.directory, 'backups');
  const backup = await operator.try(['backup', 'run', backups, `--status-file=${backups}.json`]);
  expect(backup).toMatchObject({ code: 0 });
  expect(backup.stdout + backup.stderr).toMatch(/copying m[12]/);
  expect(backup.stdout + backup.stderr).not.toContain('copying m3');

  await m2.kill();
  await expect(client.put('key', 'lost', { timeoutMs: 1_000 })).rejects.toThrow();
  await eventually(
    '/health to fail',
    async () => (await cluster.get(m1, '/health')).includes('"false"'),
    WAIT_MS,
  );
  expect(await cluster.get(m1, '/metrics')).toMatch(/^etcd_server_has_leader 0$/m);
  const findings = await operator.finds(
    (all) => all.some(({ what }) => what.includes('cannot commit writes')) && all,
    ['--skip-hash'],
  );
  expect(findings[0]?.severity).toBe('critical');
  expect(JSON.stringify(findings)).not.toMatch(/one more failure|recover|restore/);
});

test('a learner with a slow disk can be promoted as soon as it is ready', async ({ skip }) => {
  skip(noCompiler() !== undefined, noCompiler());
  const { operator, m1, m3, delayThirdDisk } = await onLossyDisks();
  const readyLines = () => readFileSync(m3.logFile, 'utf8').split('ready to serve client').length;
  const before = readyLines();
  await m3.kill();
  delayThirdDisk(0.4);
  await operator.replaces(m3, m1, 'addLearner');
  using client = new Client({ endpoints: [m1.clientUrl], timeoutMs: WAIT_MS, ...LOGIN });
  const learner = (await client.cluster.list()).members.find(({ isLearner }) => isLearner)!;
  await eventually('the learner to be ready', () => readyLines() > before, WAIT_MS);
  const { members } = await client.cluster.promote(learner.id);
  expect(members.map(({ isLearner }) => isLearner)).toEqual([false, false, false]);
});

test('links drop large packets, and then one member is cut off', async ({ skip }) => {
  const reason = noBadNetwork();
  skip(reason !== undefined, reason);
  const network = await BadNetwork.start(3, 1);
  onTestFinished(() => network.close());
  const { cluster, operator, m1, m2 } = await operate({ members: 3, place: network.place });
  await operator.makesLeader(m1);
  const smallOnly = { maxBytes: 1_400 };

  await network.link(0, 1, smallOnly);
  await network.link(1, 0, smallOnly);
  await operator.on(m2, (client) => client.put('large', LARGE));
  await operator.reads('from m1 to m2 drops large packets', 'compare the MTU');
  await operator.reads('from m2 to m1 drops large packets', 'compare the MTU');

  await network.link(2, 1, smallOnly);
  await operator.on(m1, (client) => client.put('large', LARGE));
  const isRedirecting = async () =>
    /^binnacle_server_redirecting_clients 1$/m.test(await cluster.get(m2, '/metrics'));
  await eventually('m2 to send its clients away', isRedirecting, WAIT_MS);
  await operator.sees('not-advancing', 'MTU');

  await network.partition([[0, 2], [1]]);
  const findings = await operator.finds(
    (all) => all.some(({ what }) => what.includes('m2 is cut off')) && all,
  );
  expect(JSON.stringify(findings)).not.toMatch(
    /they have no leader|quorum is lost|recover|restore/,
  );
  await network.mend();
  await operator.hasHealthyCluster();
});
