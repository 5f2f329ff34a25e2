// Moves of a single member, during which one volume has the only copy of the data.
import assert from 'node:assert/strict';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { oracle } from '../../../support/paths.ts';
import { succeed } from '../../kind/checkout.ts';
import { chartBy } from '../chart.ts';
import { RELEASE } from '../kit.ts';
import type { Step } from '../step.ts';
import { tryPlugin } from './backup.ts';
import { untilApplied } from './converge.ts';
import { assertVolumes, createClass, untilEvent } from './replace-volumes.ts';

const FROM_BACKUP = { bootstrap: { from: { destination: { kind: 'backup' } } } } as const;

/** @param old the checkout of 0.4.0, whose members do not know about the temporary member */
export const rollbackDuringMove = (tag: string, old: () => string): Step => ({
  title: 'a rollback to 0.4.0 while the new volume fails to provision',
  group: 'single',
  stopsTheCluster: true,
  async run(kit) {
    const { kubectl } = kit;
    const image = async () => (await kit.pods())[0]?.spec.containers[0]?.image;
    const oldImage = await image();
    await kubectl.run('create', 'job', 'backup', `--from=cronjob/${RELEASE}-backup`);
    await kit.untilJobs();
    await chartBy('helm', kubectl, kit.directory, old()).apply({ ...kit.config, ...FROM_BACKUP });
    await createClass(kit, 'scarce');
    await kit.deploy({
      ...FROM_BACKUP,
      image: { tag },
      storage: { class: 'scarce', generation: 2 },
    });
    await untilEvent(kit, 'Scheduled', `${RELEASE}-9`);
    await kubectl.run('delete', 'storageclass', 'scarce');
    await untilEvent(kit, 'VolumeReplacement', 'create the new volume');
    await succeed(oracle('helm'), ['-n', kit.namespace, 'rollback', RELEASE]);
    await eventually(
      'a pod of 0.4.0',
      async () => (await image()) === oldImage || undefined,
      120_000,
    );
    await createClass(kit, 'scarce');
    await untilEvent(kit, 'OrderWithdrawn', 'bootstrap.from was canceled');
    await kit.deploy({});
    await untilApplied(kit);
    await assertVolumes(kit, 'scarce', '8Gi');
  },
});

export const strandedMember: Step = {
  title: 'another node pool while stopped, and the generation only afterwards',
  group: 'single',
  stopsTheCluster: true,
  async run(kit) {
    const { kubectl } = kit;
    // The backup volume is on a node too, and is not moved.
    await kit.configure({ backup: { enabled: false }, bootstrap: { from: {} } });
    const own = (await kit.pods())[0]?.spec.nodeName;
    const nodes = await kubectl.run('get', 'nodes', '-o=jsonpath={.items[*].metadata.name}');
    const other = nodes.split(' ').findLast((node) => node !== own) ?? '';
    await kit.configure({
      stopped: true,
      placement: { nodeSelector: { 'kubernetes.io/hostname': other } },
    });
    await kit.configure({ stopped: false });
    await untilEvent(kit, 'FailedScheduling', "Pod's node affinity/selector");
    assert.match((await tryPlugin(kit, 'doctor')).stdout, /raise storage.generation/);
    await kit.deploy({ storage: { generation: 3 } });
    // The canceled restore has left its placeholder on the volume.
    await untilEvent(kit, 'ReconcileFailed', 'discard-old-data');
    await kubectl.run(
      'annotate',
      'pvc',
      `data-${kit.podName(0)}`,
      'binnacle.dev/discard-old-data=true',
    );
    await untilApplied(kit);
  },
};
