// Clusters of older releases are upgraded, moved and rolled back.
import assert from 'node:assert/strict';
import { nextImageTag } from '../cluster/images.ts';
import { cluster, WORKERS } from '../cluster/kind.ts';
import { MEMBERS } from '../cluster/kubectl.ts';
import { TEAM } from '../cluster/policies.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { failNode } from '../store/faults.ts';
import { assertVolumes, backUp, begin, createClass, rotateCa } from '../store/operations.ts';

scenario('upgrade 0.5.0 under the label policy', { all: ['helm', 'pulumi'] }, async (db) => {
  await db.useVersion('0.5.0');
  const clients = { web: { permissions: [{ prefix: '/web/' }] } };
  await db.install({ commonLabels: undefined, backup: { enabled: true }, clients });
  await db.changeVersion('current', { commonLabels: TEAM });
  await rotateCa(db);
  await backUp(db);
});

scenario(
  'change everything in one commit, revert it, and return to 0.5.0',
  { all: ['helm4'] },
  async (db) => {
    const POOL = 'binnacle.test/pool';
    for (const node of WORKERS)
      await cluster.run('label', `node/${node}`, `${POOL}=${node === WORKERS[0] ? 'old' : 'new'}`);
    await createClass('fast');
    // For the members, the Job and the rollout gate, as the manual of 0.5.0 says.
    await db.namespace.add('ResourceQuota', 'tight', { spec: { hard: { pods: 5 } } });
    await db.useVersion('0.5.0');
    await db.install({
      placement: { nodeSelector: { [POOL]: 'old' } },
      storage: { class: '', generation: 1 },
    });
    await db.changeVersion('current');
    await db.namespace.run('delete', 'quota', 'tight');

    const upgraded = db.config;
    const commit = {
      image: { tag: await nextImageTag() },
      members: 4,
      placement: { nodeSelector: { [POOL]: 'new' } },
      storage: { class: 'fast', size: '3Gi', generation: 2 },
    };
    await db.step('revert it halfway', {}, async () => {
      await begin(db, commit);
      await db.namespace.untilEvent('VolumeReplacement', 'replace the volume of binnacle-1');
      await begin(db, upgraded);
      await db.untilApplied();
    });
    await db.change(commit);
    await assertVolumes(db);
    await db.changeVersion('0.5.0');
  },
);

// Only an administrator can read the zones of the nodes.
scenario(
  'spread the members of 0.4.0 over three zones, and lose one',
  { all: ['helm'], disruptsNodes: true, needsAdministrator: true },
  async (db) => {
    const { namespace, members } = db;
    await db.useVersion('0.4.0');
    // That version lets all members share the only node that matches.
    await db.install({
      placement: {
        whenUnsatisfiable: 'DoNotSchedule',
        nodeSelector: { 'topology.kubernetes.io/zone': 'zone-1' },
      },
    });
    await db.changeVersion('current', { placement: { nodeSelector: {} } });
    const findings = await db.report('doctor');
    for (const domain of ['node', 'zone'])
      assert.match(findings, new RegExp(`${domain} \\S+ runs 3 of 3 members`));
    await db.step('restart a member whose volume violates the constraint', {}, async () => {
      await until(
        'the end of the exemption',
        async () => (await namespace.list('pods', '-l=binnacle.dev/spread-exempt')).length === 0,
      );
      await namespace.run('delete', 'pod', 'binnacle-0');
    });

    await db.change({ storage: { generation: 2 } });
    assert.equal(new Set((await db.plugin('status')).match(/zone-\d/g)).size, 3);
    assert.match(await db.report('doctor'), /no single node or zone/);
    const { nodeName } = (await members.leader()).spec;
    await db.step("lose the leader's zone", { disruption: 'outage' }, () => failNode(db, nodeName));
  },
);

// The members of 0.4.0 do not know the temporary member, whose volume has the only copy.
scenario(
  'roll back to 0.4.0 while a single member moves, and strand it',
  { all: ['helm'], needsAdministrator: true },
  async (db) => {
    const { namespace, members, installer } = db;
    await db.useVersion('0.4.0');
    await db.install({ members: 1, backup: { enabled: true } });
    await namespace.runCronJob('binnacle-backup');
    await begin(db, { bootstrap: { from: { destination: { kind: 'backup' } } } });

    await db.step(
      'roll back while the new volume fails to provision',
      { disruption: 'outage' },
      async () => {
        await createClass('scarce');
        await db.useVersion('current');
        await namespace.requireLabel(false);
        await begin(db, { storage: { class: 'scarce', generation: 2 } });
        await namespace.untilEvent('Scheduled', 'binnacle-9');
        await cluster.run('delete', 'storageclass', 'scarce');
        await namespace.untilEvent('VolumeReplacement', 'create the new volume');
        await installer.run('rollback', 'binnacle');
        await until('a pod of 0.4.0', async () =>
          (await members.pods())[0]!.spec.containers[0].image.endsWith('0.4.0'),
        );
        await createClass('scarce');
        await namespace.untilEvent('OrderWithdrawn', 'bootstrap.from was canceled');
        await installer.upgrade();
        await db.untilApplied();
        await assertVolumes(db);
      },
    );

    // The backup volume is on a node too, and is not moved.
    await db.change({ backup: { enabled: false }, bootstrap: { from: {} } });
    await db.step('select another node while stopped', { disruption: 'outage' }, async () => {
      const { nodeName } = (await members.leader()).spec;
      const nodeSelector = { 'kubernetes.io/hostname': WORKERS.find((node) => node !== nodeName)! };
      await begin(db, { stopped: true, placement: { nodeSelector } });
      await namespace.wait('delete', 'pods', MEMBERS);
      await begin(db, { stopped: false });
      await until("doctor's advice", async () =>
        assert.match(await db.report('doctor'), /raise storage.generation/),
      );
      await begin(db, { storage: { generation: 3 } });
      // The canceled restore has left its placeholder on the volume.
      await namespace.untilEvent('ReconcileFailed', 'discard-old-data');
      await namespace.run('annotate', 'pvc/data-binnacle-0', 'binnacle.dev/discard-old-data=true');
      await db.untilApplied();
    });
  },
);
