// Volumes are expanded and replaced.
import assert from 'node:assert/strict';
import { until } from '../commands.ts';
import type { Config } from '../installers/installer.ts';
import { scenario } from '../scenario.ts';
import { failNode } from '../store/faults.ts';
import { assertVolumes, begin, createClass } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

/** Checks throughout that the cluster has at least the configured number of voters. */
async function withAllVoters(db: Store, work: Promise<unknown>): Promise<void> {
  using client = db.members.connect();
  const counts: number[] = [];
  const count = async () =>
    counts.push((await client.cluster.list()).members.filter(({ isLearner }) => !isLearner).length);
  const timer = setInterval(() => void count().catch(() => undefined), 200);
  await work.finally(() => clearInterval(timer));
  assert.equal(Math.min(...counts), db.config.members);
}

// The data survives only if the move itself has copied it.
scenario('move a single member to a new volume', { all: ['helm', 'pulumi'] }, async (db) => {
  await db.install({ members: 1, clients: { web: { permissions: [{ prefix: '/web/' }] } } });
  const before = await db.members.volumes();
  await withAllVoters(db, db.change({ storage: { generation: 2 } }));
  assert.notDeepEqual(await db.members.volumes(), before);
  await assertVolumes(db);
});

scenario('expand the volumes', { all: ['helm', 'pulumi'] }, async (db) => {
  const { namespace } = db;
  await createClass('expandable', { allowVolumeExpansion: true });
  await db.install({ members: 1, storage: { class: 'expandable' } });
  const uid = await namespace.field('statefulset/binnacle', '.metadata.uid');
  // A stand-in for a CSI driver's resizer, which kind lacks.
  const resize = async () => {
    await namespace.wait('jsonpath={.spec.resources.requests.storage}=3Gi', 'pvc/data-binnacle-0');
    await namespace.run(
      'patch',
      'pvc/data-binnacle-0',
      '--subresource=status',
      '-p={"status":{"capacity":{"storage":"3Gi"}}}',
    );
  };
  await Promise.all([db.change({ storage: { size: '3Gi' } }, { keepsPods: true }), resize()]);
  assert.equal(await namespace.field('statefulset/binnacle', '.metadata.uid'), uid);
});

scenario(
  'replace volumes despite mistakes and failures',
  { all: ['helm'], disruptsNodes: true },
  async (db) => {
    const { namespace, members } = db;
    const changesNothing = async (mistake: Config['storage'], reason: string, text: string) => {
      const { storage } = db.config;
      const volumes = await members.volumes();
      const processes = await members.processes();
      await begin(db, { storage: mistake });
      await namespace.untilEvent(reason, text);
      await db.change({ storage });
      assert.deepEqual([await members.volumes(), await members.processes()], [volumes, processes]);
    };
    await createClass('encrypted');
    await db.install({ storage: { class: '', generation: 1 } });
    await changesNothing(
      { class: 'missing', generation: 2 },
      'VolumeReplacementWaiting',
      '"missing" not found',
    );
    await changesNothing(
      { size: '200Mi', generation: 2 },
      'ReconcileFailed',
      'too small for the database',
    );

    const shrink = async () => {
      await begin(db, { storage: { class: 'encrypted', size: '1Gi', generation: 2 } });
      for (const text of ['delete the old volume', 'replace the volume of binnacle-1']) {
        await namespace.untilEvent('VolumeReplacement', text);
        await namespace.run(
          'delete',
          'pods',
          '-l=app.kubernetes.io/component in (reconcile,reconciler)',
          '--force',
        );
      }
      await db.untilApplied();
      await assertVolumes(db);
    };
    await db.step('shrink them, with the reconciler killed twice', {}, () =>
      withAllVoters(db, shrink()),
    );
    await changesNothing({ class: 'standard' }, 'VolumeClassIgnored', 'Raise storage.generation');
    await changesNothing(
      { class: '', size: '2Gi', generation: 1 },
      'ReconcileFailed',
      'cannot expand',
    );

    const [, ...others] = await members.volumes();
    await db.step('lose a volume', {}, () =>
      namespace.run('delete', 'pvc/data-binnacle-0', 'pod/binnacle-0'),
    );
    await assertVolumes(db);
    assert.deepEqual((await members.volumes()).slice(1), others);

    await db.step('a node fails during a replacement', { disruption: 'outage' }, async () => {
      await begin(db, { storage: { generation: 3 } });
      await until('a deleted volume', async () => !(await members.volumes()).includes(others[1]!));
      await failNode(db, (await members.pods()).at(-1)!.spec.nodeName);
      await db.untilApplied();
      await assertVolumes(db);
    });
  },
);
