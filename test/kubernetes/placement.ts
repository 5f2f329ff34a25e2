/**
 * Lets the real scheduler place the members on nodes that exist only as objects.
 *
 * KUBERNETES_CACHE names the directory whose bin/ has kube-apiserver, kube-scheduler and kubectl,
 * unless they are on PATH.
 */
import assert from 'node:assert/strict';
import type { ClusterConfigInput } from '../../node/src/operations/cluster-config/index.ts';
import { removeScratchDirectories, scratchDirectory } from '../support/paths.ts';
import { killChildren } from '../support/process.ts';
import { Report } from '../support/report.ts';
import { exitWithoutApiServer } from '../support/api-server.ts';
import { startScheduler, TestNodes, type NodeSpec } from './scheduler.ts';

const STRICT: ClusterConfigInput = { placement: { whenUnsatisfiable: 'DoNotSchedule' } };
const INSTALLATIONS = 4;

/** @param busy the share of each node's CPU and memory that other pods have requested */
const zone = (name: string, count: number, busy = 0): NodeSpec[] =>
  Array.from({ length: count }, () => ({ zone: name, busy }));
const EVEN = [...zone('a', 3), ...zone('b', 3), ...zone('c', 3)];
const UNEVEN = [...zone('a', 6), ...zone('b', 1, 0.9), ...zone('c', 1, 0.9)];
const NO_ZONES = [...zone('', 1), ...zone('', 2, 0.9)];

/** The expected members per zone and per node, largest first, and how many stay Pending. */
const CASES: [string, NodeSpec[], number, ClusterConfigInput, string][] = [
  ['three zones', EVEN, 3, {}, 'zones 111, nodes 111'],
  ['five members', EVEN, 5, {}, 'zones 221, nodes 11111'],
  ['one large zone and two small, busy ones', UNEVEN, 3, {}, 'zones 111, nodes 111'],
  ['five members in those', UNEVEN, 5, {}, 'zones 221, nodes 2111'],
  [
    'a full zone',
    [...zone('a', 2), ...zone('b', 2), ...zone('c', 2, 1)],
    3,
    {},
    'zones 21, nodes 111',
  ],
  ['one node', zone('a', 1), 3, {}, 'zones 3, nodes 3'],
  ['nodes without zones', NO_ZONES, 3, {}, 'zones 3, nodes 111'],
  ['GKE Autopilot', EVEN, 3, { platform: 'gke-autopilot' }, 'zones 111, nodes 111'],
  ['DoNotSchedule', EVEN, 5, STRICT, 'zones 221, nodes 11111'],
  ['DoNotSchedule on one node', zone('a', 1), 3, STRICT, 'zones 1, nodes 1, 2 Pending'],
  ['DoNotSchedule on three nodes', NO_ZONES, 5, STRICT, 'zones 3, nodes 111, 2 Pending'],
  [
    'DoNotSchedule for two zones',
    [...zone('a', 3), ...zone('b', 3)],
    3,
    { placement: { ...STRICT.placement, topologyKey: 'topology.kubernetes.io/zone' } },
    'zones 11, nodes 11, 1 Pending',
  ],
];

exitWithoutApiServer();
const report = new Report();
await report.part('placement by the scheduler', async () => {
  const api = await startScheduler(scratchDirectory('scheduler'));
  for (const [title, specs, members, config, expected] of CASES)
    await report.test(title, async () => {
      const nodes = await TestNodes.create(api, specs);
      for (let copy = 0; copy < INSTALLATIONS; copy++) {
        const cluster = nodes.install(config);
        await cluster.add(...Array.from({ length: members }, (_, ordinal) => ordinal));
        assert.equal(await cluster.summary(), expected);
      }
    });

  await report.test('scaling, and a member that is replaced', async () => {
    const cluster = (await TestNodes.create(api, UNEVEN)).install({});
    for (const added of [[0], [1, 2]]) await cluster.add(...added);
    for (const ordinal of [0, 1, 2]) {
      await cluster.remove(ordinal);
      await cluster.add(ordinal);
      assert.equal(await cluster.summary(), 'zones 111, nodes 111');
    }
    await cluster.add(3, 4);
    assert.match(await cluster.summary(), /^zones 221/);
  });

  for (const config of [{}, STRICT])
    await report.test(
      `new volumes move members out of one zone: ${JSON.stringify(config)}`,
      async () => {
        const cluster = (await TestNodes.create(api, EVEN)).install(config);
        await cluster.addInZone('a', 0, 1, 2);
        assert.equal(await cluster.summary(), 'zones 3, nodes 111');
        for (const ordinal of [2, 1, 0]) await cluster.replaceVolume(ordinal);
        assert.equal(await cluster.summary(), 'zones 111, nodes 111');
      },
    );
});
await killChildren();
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);
