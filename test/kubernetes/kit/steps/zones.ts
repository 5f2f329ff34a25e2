// A cluster that version 0.4.0 placed on one node is upgraded, moved to three zones, and loses one.
import assert from 'node:assert/strict';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import type { Config } from '../installation.ts';
import { whileNodeIsDown } from '../nodes.ts';
import type { Step } from '../step.ts';
import { plugin, tryPlugin } from './backup.ts';
import { singleVolumeReplacement, volumeReplacements } from './replace-volumes.ts';

const LIMIT_MS = 10 * 60_000;

/** Version 0.4.0 lets all members share the only node that matches, even with DoNotSchedule. */
export const IN_ONE_ZONE: Config = {
  storage: { quota: '128MiB' },
  placement: {
    whenUnsatisfiable: 'DoNotSchedule',
    nodeSelector: { 'topology.kubernetes.io/zone': 'zone-1' },
  },
};

const upgrade = (tag: string): Step => ({
  title: 'upgrade from version 0.4.0, with volumes that violate the constraint',
  group: 'zones',
  withoutFailures: true,
  async run(kit) {
    const before = await kit.incarnations();
    await kit.configure({ image: { tag }, placement: { nodeSelector: {} } }, LIMIT_MS);
    await kit.replaced(before, LIMIT_MS);
    await kit.settled(kit.members);
    const { stdout } = await tryPlugin(kit, 'doctor');
    assert.match(stdout, /node \S+ runs 3 of 3 members/);
    assert.match(stdout, /zone zone-1 runs 3 of 3 members/);
  },
});

const restart: Step = {
  title: 'such a member is restarted later',
  group: 'zones',
  withoutFailures: true,
  async run(kit) {
    const exempt = async () => kit.kubectl.list('pods', 'binnacle.dev/spread-exempt');
    await eventually(
      'the labels to go',
      async () => (await exempt()).length === 0 || undefined,
      LIMIT_MS,
    );
    await kit.kubectl.run('delete', 'pod', kit.podName(0));
    await kit.settled(kit.members);
  },
};

const zoneOutage: Step = {
  title: "the leader's zone goes down and returns",
  group: 'zones',
  // A client that is connected to the failed node waits for its own timeout.
  stopsTheCluster: true,
  async run(kit) {
    const status = await plugin(kit, 'status');
    for (const zone of ['zone-1', 'zone-2', 'zone-3']) assert.ok(status.includes(zone), status);
    assert.match((await tryPlugin(kit, 'doctor')).stdout, /no single node or zone/);
    await whileNodeIsDown(kit, (await kit.leader()).pod.spec.nodeName ?? '');
    await kit.settled(kit.members, LIMIT_MS);
  },
};

/** @param tag of the current image */
export const zones = (tag: string): Step[] => [
  upgrade(tag),
  restart,
  ...volumeReplacements,
  zoneOutage,
  singleVolumeReplacement,
];
