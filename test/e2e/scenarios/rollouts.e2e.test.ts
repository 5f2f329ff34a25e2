// Rolling updates. A pod template that does not start costs one member at most.
import assert from 'node:assert/strict';
import { imageNamed, nextImageTag } from '../cluster/images.ts';
import { MEMBERS } from '../cluster/kubectl.ts';
import { until } from '../commands.ts';
import type { Helm } from '../installers/helm.ts';
import { scenario } from '../scenario.ts';
import { whileCordoned } from '../store/faults.ts';
import { backUp } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

async function deployMissingImage(db: Store<Helm>, ...flags: string[]): Promise<void> {
  // Long enough for the leader to replace a pod that is down.
  const upgrade = db.installer.upgrade(
    '--set=image.tag=missing',
    '--wait',
    '--timeout=15s',
    ...flags,
  );
  await assert.rejects(upgrade, /deadline exceeded/);
}

async function untilBroken(db: Store, pod: string): Promise<void> {
  const image = () => db.namespace.field(`pod/${pod}`, '.spec.containers[0].image');
  await until(`the missing image in ${pod}`, async () => (await image()) === imageNamed('missing'));
  // The controller would stop the next pod within this time.
  await db.oldClient.untilProgress();
}

scenario(
  'roll out a missing image, a new image and a restart',
  { all: ['helm', 'helm4'] },
  async (db) => {
    const { namespace, members } = db;
    await db.install();
    const [first, second] = await members.processes();
    await deployMissingImage(db);
    await untilBroken(db, 'binnacle-2');
    await db.change({});
    assert.deepEqual((await members.processes()).slice(0, 2), [first, second]);
    const gates = await namespace.field(
      'deployments',
      '..spec.replicas',
      '-l=app.kubernetes.io/component=rollout',
    );
    assert.match(gates, /^0( 0)*$/);

    await db.change(
      { image: { tag: await nextImageTag() } },
      { by: () => db.installer.upgrade('--wait') },
    );

    await db.step('kubectl rollout restart', {}, async () => {
      const before = await members.processes();
      await namespace.asUser('kubectl', ['rollout', 'restart', 'statefulset/binnacle']);
      await until(
        'new pods',
        async () => !(await members.processes()).some((each) => before.includes(each)),
      );
    });
  },
);

scenario(
  'force a missing image while a member is down',
  { all: ['helm'], disruptsNodes: true },
  async (db) => {
    const { namespace, members, installer } = db;
    await db.install();
    const [first] = await members.pods();
    const [, ...others] = await members.processes();
    await whileCordoned(first!.spec.nodeName, async () => {
      await namespace.run('delete', 'pod', 'binnacle-0');
      await deployMissingImage(db, '--force');
      // As Argo CD's Replace=true does, but with the annotations by which Helm recognizes the
      // object.
      const owner = `$&\n    meta.helm.sh/release-name: binnacle\n    meta.helm.sh/release-namespace: ${namespace.namespace}`;
      const input = (await installer.run('get', 'manifest', 'binnacle'))
        .split(/^---$/m)
        .find((each) => /^kind: StatefulSet$/m.test(each))!
        .replace(/^ {2}annotations:$/m, owner);
      await namespace.asUser('kubectl', ['replace', '-f', '-'], { input });
      await untilBroken(db, 'binnacle-0');
    });
    await db.change({});
    assert.deepEqual((await members.processes()).slice(1), others);
  },
);

scenario('sync a revert, an image, a replacement and a stop', { all: ['argo'] }, async (db) => {
  const { namespace, installer } = db;
  await db.install({ backup: { enabled: true } });
  await db.change({ tls: { mode: 'server' } });
  await db.change({ tls: { mode: 'mutual' } });

  const readiness = '{.metadata.name} {.metadata.uid} {.status.containerStatuses[0].ready}{"\\n"}';
  const watch = namespace.background('get', 'pods', MEMBERS, '--watch', `-o=jsonpath=${readiness}`);
  await watch.until((output) => output !== '');
  await db.change({ image: { tag: await nextImageTag() } }).finally(() => watch.stop());
  // A pod that is created just after a sync has the old template, and must never become ready.
  assert.equal(new Set(watch.output.match(/.* true$/gm)).size, 6, 'each member restarts once');

  await backUp(db);
  await db.change({}, { keepsPods: true, by: () => installer.deploy('-replace') });

  await db.configure({ stopped: true });
  await installer.deploy();
  await namespace.wait('delete', 'pods', MEMBERS);
  await db.change({ stopped: false }, { disruption: 'outage' });
});
