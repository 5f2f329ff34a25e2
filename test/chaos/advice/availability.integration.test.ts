// Doctor's advice for members that are starting, slow, cut off or out of memory.
import { expect, onTestFinished, test, vi } from 'vitest';
import { formatId } from '../../../node/src/foundation/base/index.ts';
import { readMetrics } from '../../../node/src/foundation/client/member-pages.ts';
import { TestStatefulSet } from '../../support/pods.ts';
import { LossyDisks } from '../disk/lossy-cluster.ts';
import { compile, noCompiler } from '../native/compile.ts';
import { BadNetwork, noBadNetwork } from '../network/bad-network.ts';
import { Operator, TEST_MS, operate } from './operator.ts';

vi.setConfig({ testTimeout: TEST_MS });

test('members that wait for their peers, and an interrupted restore', async () => {
  const { operator, m1, m2, m3 } = await operate({ members: 3 });
  await m3.stop();
  m3.start([`--auth-token=jwt,pub-key=${m3.dataDir}/missing.pem,sign-method=RS256`]);
  await operator.sees('start-failed', 'fix that cause');
  await m2.kill();
  await operator.reads('has no leader', 'start the other members');
  await m1.restart();
  await operator.sees('waiting-for-quorum', 'start the other members');
  m2.start(['--vouch-timeout=0s']);
  await operator.sees('stale-disk-check', 'start those members');
  m3.start();
  await operator.hasHealthyCluster();

  const { header } = await operator.on(m1, (client) => client.cluster.list());
  const headers = {
    'x-etcd-cluster-id': formatId(header.clusterId),
    'x-binnacle-holder': 'interrupted',
    'x-binnacle-hold-ms': '30000',
  };
  await fetch(`${m1.peerUrl}/binnacle/restore/2/hold`, { method: 'POST', headers });
  await operator.sees('writes-suspended', 'writes resume automatically');
  await operator.hasHealthyCluster();
});

async function onSlowDisk(flags: string[]) {
  const library = compile('lossy-disk.so');
  onTestFinished(() => library.remove());
  const disks = new LossyDisks(library.path);
  const started = await operate({ members: 3, place: disks.place, flags });
  await started.operator.makesLeader(started.m1);
  return {
    ...started,
    delaySyncs: (seconds: number) => disks.of(2).set('syncDelayUs', seconds * 1e6),
  };
}

test('a learner starts on a slow disk', async ({ skip }) => {
  skip(noCompiler() !== undefined, noCompiler());
  const { operator, m1, m3, delaySyncs } = await onSlowDisk([
    '--snapshot-count=5',
    '--snapshot-catchup-entries=1',
  ]);
  await m3.kill();
  delaySyncs(6);
  await operator.replaces(m3, m1, 'addLearner');
  await operator.sees('loading', 'wait');
  delaySyncs(3);
  await Promise.all([
    operator.sees('installing-snapshot', 'wait'),
    operator.sees('catching-up', 'wait'),
  ]);
  delaySyncs(0);
  await operator.follows(await operator.sees('learner', 'promote'));
  await operator.hasHealthyCluster();
});

test('a disk stalls under load', async ({ skip }) => {
  skip(noCompiler() !== undefined, noCompiler());
  const { operator, m1, m3, delaySyncs } = await onSlowDisk([
    '--snapshot-count=1000',
    '--snapshot-catchup-entries=1',
  ]);
  delaySyncs(1);
  await operator.reads('the disk of m3 is slow', 'check the disk');
  delaySyncs(20);
  await operator.sees('disk-stalled', 'check the disk');
  delaySyncs(0);
  await operator.on(m3, (client) => client.get('account'));

  // It falls so far behind that it needs a snapshot, which takes long to install.
  m3.pause();
  await operator.reads('m3 is unreachable', 'restart the member');
  await operator.on(m1, async (client) => {
    for (let i = 0; i < 70; i++)
      await Promise.all(Array.from({ length: 100 }, () => client.put('load', '')));
  });
  delaySyncs(6);
  m3.resume();
  await operator.sees('apply-backlog', 'check its disk');
  delaySyncs(0);
  await operator.hasHealthyCluster();
});

test('a member is cut off', async ({ skip }) => {
  const reason = noBadNetwork();
  skip(reason !== undefined, reason);
  const network = await BadNetwork.start(3, 1);
  onTestFinished(() => network.close());
  const { operator } = await operate({ members: 3, place: network.place });
  await network.cut(0, 2);
  await operator.reads('is broken', 'check firewalls');
  await network.mend();
  await operator.hasHealthyCluster();

  await network.partition([[0, 1], [2]]);
  await operator.sees('no-leader', 'check the network');
  await network.mend();
  await operator.hasHealthyCluster();
});

test('a member has less memory than its peers', async () => {
  const env = { NODE_OPTIONS: '--max-old-space-size=64' };
  const place = (index: number) => (index === 2 ? { launch: () => ({ env }) } : {});
  const { operator, m1, m3 } = await operate({ members: 3, place });
  for (const [via, error] of [
    [m3, 'low on memory'],
    [m1, 'space exceeded'],
  ] as const) {
    await operator.on(via, async (client) => {
      const fill = async (): Promise<void> => {
        for (let i = 0; ; i++) await client.put(`junk/${i}`.padEnd(40_000), '');
      };
      await expect(fill()).rejects.toThrow(error);
    });
    const state = via === m3 ? 'memory-full' : 'nospace-memory';
    await operator.sees(state, 'delete unneeded keys');
    await operator.on(m1, (client) => client.delete('junk/', { prefix: true }));
    const { header } = await operator.on(m1, (client) =>
      client.delete(`filler/${via === m3 ? 0 : 1}`),
    );
    // The deletions may have turned the state into a warning.
    const finding = await operator.finds(
      (all) =>
        all.find((one) => one.state === state) ?? all.find((one) => one.what.includes('at 100%')),
    );
    expect(finding.advice).toContain(`compaction ${header.revision} `);
    await operator.follows(finding);
    await operator.hasHealthyCluster();
  }
  await operator.sees('memory-rejections', 'more memory');
  env.NODE_OPTIONS = '';
  await m3.restart();
  await operator.hasHealthyCluster();
  await operator.finds((all) => all.every(({ state }) => state === undefined));
});

test('a recovered pod cannot write to the API server, which is a fake', async () => {
  const set = new TestStatefulSet('127.0.97');
  onTestFinished(() => set.end());
  await set.begin(1);
  await set.untilReady(1);
  const operator = await Operator.of([set.pod(0).clientUrl]);
  await set.pod(0).stop();
  const { generation: from, clusterId } = set.record ?? {};
  const order = {
    kind: 'recover',
    survivor: set.pod(0).name,
    from,
    clusterId,
    generation: Number(from) + 1,
  };
  set.putRecord({ ...set.record, order });
  set.api.fail({ status: 500, reason: 'InternalError', method: 'PUT' });
  set.pod(0).start();
  await operator.sees('not-admitted', 'can reach the Kubernetes API server');
  const metrics = () => readMetrics(`http://${set.pod(0).host}:2381`, undefined, 30_000);
  expect(await metrics()).toContain('\nbinnacle_server_started 0\n');
  set.api.fail(undefined);
  await operator.hasHealthyCluster();
  expect(await metrics()).toContain('\nbinnacle_server_started 1\n');
  expect(await metrics()).toContain('\nbinnacle_ready_members{statefulset="store"} 0\n');
});

test('a clock is three days ahead', async () => {
  const env = {
    NODE_OPTIONS: '--import=data:text/javascript,Date.now=((now)=>()=>now()+259200000)(Date.now)',
  };
  const place = (index: number) => (index === 2 ? { launch: () => ({ env }) } : {});
  const { operator, m3 } = await operate({ members: 3, place });
  await operator.reads('on m3 is 3 days ahead', 'synchronize the clocks');
  env.NODE_OPTIONS = '';
  await m3.restart();
  await operator.hasHealthyCluster();
});
