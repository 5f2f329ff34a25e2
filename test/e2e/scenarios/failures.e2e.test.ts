// Pods, nodes and volumes come and go.
import assert from 'node:assert/strict';
import { cluster } from '../cluster/kind.ts';
import { MEMBERS } from '../cluster/kubectl.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { inVolumes, loseVolumes, signalMember, whileCordoned } from '../store/faults.ts';
import { assertRejected } from '../store/operations.ts';

scenario('scale with kubectl, and down to one member', { all: ['helm4'] }, async (db) => {
  const scale = (members: number) => {
    db.config = { ...db.config, members };
    return db.step(`kubectl scale to ${members}`, {}, () =>
      db.namespace.asUser('kubectl', ['scale', 'statefulset/binnacle', `--replicas=${members}`]),
    );
  };
  await db.install();
  await scale(5);
  await scale(3);
  // kubectl now owns `replicas`, which Helm 4 cannot set until the members release it.
  const owners = () => db.namespace.field('statefulset/binnacle', '..managedFields[*].subresource');
  await until('the release of the field', async () => !(await owners()).includes('scale'));
  await db.change({ members: 1 });
  await db.change({ members: 3 });
});

scenario('drain, kill and lose members', { all: ['helm'], disruptsNodes: true }, async (db) => {
  const { namespace, members } = db;
  await db.install();

  await db.step("drain the leader's node", {}, async () => {
    const { nodeName } = (await members.leader()).spec;
    await whileCordoned(nodeName, async () => {
      await cluster.run(
        'drain',
        nodeName,
        '--delete-emptydir-data',
        '--pod-selector=app.kubernetes.io/name=binnacle',
      );
      await db.oldClient.untilProgress();
    });
  });

  await db.step('kill the leader', { disruption: 'failures' }, async () => {
    const leader = await members.leader();
    await signalMember(leader, 'KILL');
    await namespace.wait(
      'jsonpath={.status.containerStatuses[0].restartCount}=1',
      `pod/${leader.metadata.name}`,
    );
  });

  // It has bootstrapped the cluster, and must not do so again.
  const firstId = async () =>
    (await members.list()).members.find(({ name }) => name === 'binnacle-0')?.id;
  const id = await firstId();
  const [volume] = await members.volumes();
  await db.step('replace the first member', {}, () =>
    db.follow('disaster-recovery#replace-a-member', { 'binnacle-1': 'binnacle-0' }),
  );
  assert.notEqual(await firstId(), id);
  assert.notEqual((await members.volumes())[0], volume);

  await db.step('recover from two lost volumes', { disruption: 'outage' }, async () => {
    // The leader has every acknowledged write, so none may be lost.
    const survivor = (await members.leader()).metadata.name;
    const there = (command: string) => namespace.try(['exec', survivor, '--', 'binnacle', command]);
    await loseVolumes(
      db,
      ['binnacle-0', 'binnacle-1', 'binnacle-2'].filter((name) => name !== survivor),
    );
    await until('the loss of the quorum', async () =>
      assert.match((await there('recover')).stderr, /add --yes/),
    );
    // Of two, if the first was being replaced before the second had stopped.
    assert.match((await there('doctor')).stdout, /quorum is lost: 1 of [23] voting members/);
    assert.match(
      await db.follow('disaster-recovery#recover-from-quorum-loss'),
      /Recovery requested/,
    );
    db.expectRecovered();
  });
});

scenario('put back older copies of all volumes', { all: ['helm'] }, async (db) => {
  const { namespace, members } = db;
  await db.install();
  const pods = await members.pods();
  const roles = () => members.call(({ auth }) => auth.roles());
  const whileStopped = async (command: string) => {
    await db.configure({ stopped: true });
    await db.installer.deploy();
    await namespace.wait('delete', 'pods', MEMBERS);
    const revision = Math.max(...db.acknowledged);
    await inVolumes(db, pods, command);
    await db.configure({ stopped: false });
    return revision;
  };

  await members.call(({ auth }) => auth.addRole('deleted'));
  let copied = 0;
  await db.step('copy the volumes', { disruption: 'outage' }, async () => {
    copied = await whileStopped('cp -a . $PWD-copy');
    await db.installer.deploy();
  });
  await members.call(({ auth }) => auth.deleteRole('deleted'));
  await db.step('put them back', { disruption: 'outage' }, async () => {
    const last = await whileStopped('rm -r ./* && cp -a $PWD-copy/. .');
    db.expectRecovered({ from: copied, to: last });
    await db.installer.deploy();
  });
  assert.ok(!(await roles()).includes('deleted'));
  assert.match(await namespace.field('events', '.items[*].reason'), /VolumesReverted/);
});

scenario(
  'uninstall, and install again on the same volumes',
  { all: ['helm', 'pulumi'] },
  async (db) => {
    const claims = () => db.namespace.field('pvc', '.items[*].metadata.uid');
    await db.install({ backup: { enabled: true } });
    const before = await claims();
    await db.change({ backup: { enabled: false } }, { keepsPods: true });
    await db.change({ backup: { enabled: true } }, { keepsPods: true });
    await db.installer.configure({ ...db.config, name: 'other' }, 'current');
    await assertRejected(
      db,
      () => db.installer.deploy(),
      /(rename the cluster from|manages cluster) binnacle/,
    );
    await db.configure({ name: undefined });
    await db.uninstall();
    await db.install({}, { disruption: 'outage' });
    assert.equal(await claims(), before);
  },
);
