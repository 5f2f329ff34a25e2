// Members move to other nodes and zones.
import assert from 'node:assert/strict';
import { nextImageTag } from '../cluster/images.ts';
import { cluster, WORKERS } from '../cluster/kind.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { failNode } from '../store/faults.ts';
import { assertVolumes, begin, createClass } from '../store/operations.ts';

scenario('change everything in one commit, and revert it', { all: ['helm4'] }, async (db) => {
  const POOL = 'binnacle.test/pool';
  for (const node of WORKERS)
    await cluster.run('label', `node/${node}`, `${POOL}=${node === WORKERS[0] ? 'old' : 'new'}`);
  await createClass('fast');
  await db.install({
    placement: { nodeSelector: { [POOL]: 'old' } },
    storage: { class: '', generation: 1 },
  });

  const before = db.config;
  const commit = {
    image: { tag: await nextImageTag() },
    members: 4,
    placement: { nodeSelector: { [POOL]: 'new' } },
    storage: { class: 'fast', size: '3Gi', generation: 2 },
  };
  await db.step('revert it halfway', {}, async () => {
    await begin(db, commit);
    await db.namespace.untilEvent('VolumeReplacement', 'replace the volume of binnacle-1');
    await begin(db, before);
    await db.untilApplied();
  });
  await db.change(commit);
  await assertVolumes(db);
});

// Only an administrator can read the zones of the nodes.
scenario(
  'spread the members over three zones, and lose one',
  { all: ['helm'], disruptsNodes: true, needsAdministrator: true },
  async (db) => {
    const { namespace, members } = db;
    await db.install({ placement: { nodeSelector: { 'topology.kubernetes.io/zone': 'zone-1' } } });
    await db.change({ placement: { nodeSelector: {}, whenUnsatisfiable: 'DoNotSchedule' } });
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
