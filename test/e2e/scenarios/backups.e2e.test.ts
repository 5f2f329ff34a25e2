// Backups in S3, the archive, and the loss of every volume.
import assert from 'node:assert/strict';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { onNode } from '../cluster/kind.ts';
import type { Pod } from '../cluster/kubectl.ts';
import type { Namespace } from '../cluster/namespace.ts';
import { createBackupSecret } from '../cluster/s3.ts';
import { attempt, LIMIT_MS, until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { ALL_MEMBERS, loseVolumes, signalMember } from '../store/faults.ts';
import {
  archiveInS3,
  archiveStatus,
  backUp,
  begin,
  restore,
  secondStore,
  untilArchived,
  type Backup,
} from '../store/operations.ts';

scenario(
  'restore an older backup from S3, also after a total loss',
  { all: ['helm'] },
  async (db) => {
    await db.namespace.add('LimitRange', 'defaults', {
      spec: { limits: [{ type: 'Container', default: { 'ephemeral-storage': '1Gi' } }] },
    });
    const { destination } = (await archiveInS3(db)).backup;
    await db.install({ backup: { enabled: true, destination } });
    const older = await backUp(db);
    const newer = await backUp(db);
    for (const args of [
      ['backup', 'lst'],
      ['restore', older.name, newer.name, '--yes'],
    ])
      assert.equal(
        (await attempt('kubectl', ['binnacle', ...args], { env: db.namespace.env })).code,
        128,
      );

    await restore(db, older);
    const [safety, ...others] = JSON.parse(await db.plugin('backup', 'list', '-o', 'json')) as {
      name: string;
      reason: string;
      content: Backup;
    }[];
    assert.deepEqual(
      others.map(({ name }) => name),
      [newer.name, older.name],
    );
    const discarded = db.acknowledged.filter((revision) =>
      db.oldClient.ledger.isRolledBack(revision),
    );
    assert.equal(safety?.reason, 'before-restore');
    assert.ok(safety.content.revision >= Math.max(...discarded), 'the safety backup lacks a write');

    await db.step('lose all volumes, and restore', { disruption: 'outage' }, async () => {
      await loseVolumes(db, ALL_MEMBERS);
      const seen = Math.max(...db.acknowledged);
      await db.namespace.untilEvent('AllVolumesEmpty');
      await db.plugin('restore', older.name, '--yes');
      db.expectRestored({ from: older.revision, to: seen });
    });

    const latest = await backUp(db);
    await db.step('lose the cluster state too, and restore', { disruption: 'outage' }, async () => {
      await loseVolumes(db, ALL_MEMBERS);
      const seen = Math.max(...db.acknowledged);
      await db.namespace.run('delete', 'configmap', 'binnacle-cluster');
      await db.namespace.untilEvent('BackupsFound');
      await db.plugin('restore', latest.name, '--yes');
      db.expectRestored({ from: latest.revision, to: seen });
    });
  },
);

scenario(
  'bootstrap from the archive after a total loss, and clone it',
  { all: ['helm'] },
  async (db) => {
    const { namespace, members } = db;
    const { s3, backup } = await archiveInS3(db);
    const from = { destination: { kind: 'backup' } } as const;
    const untilIdle = () =>
      namespace.wait('jsonpath={.spec.replicas}=0', 'deployment/binnacle-bootstrap');
    await db.install();
    await db.change({ backup, bootstrap: { from } }, { keepsPods: true });
    await untilIdle();
    await until('the base backup', async () =>
      assert.match(await db.report('status'), /backup +verified/),
    );

    await db.step('lose all volumes', { disruption: 'outage' }, async () => {
      const archived = Math.max(...db.acknowledged);
      await untilArchived(db);
      // Otherwise it would upload the last writes while the members shut down.
      const archiver = await namespace.field(
        'pods',
        '.items[0].metadata.name',
        '-l=app.kubernetes.io/component=archive',
      );
      await loseVolumes(db, ALL_MEMBERS, archiver);
      const seen = Math.max(...db.acknowledged);
      await until('the restored cluster', () => members.assertVoters(3));
      const { kvs } = await members.call((client) => client.range('', { prefix: true }));
      const restored = Math.max(
        ...kvs.map(({ modRevision }) => modRevision).filter((each) => each <= seen),
      );
      assert.ok(
        restored >= archived,
        `restored revision ${restored}, but ${archived} was archived`,
      );
      db.expectRestored({ from: restored, to: seen });
      await untilIdle();
    });

    await members.call((client) => client.put('moment', 'before'));
    const time = await untilArchived(db);
    await members.call((client) => client.put('moment', 'after'));
    await untilArchived(db);
    const { timeline } = (await archiveStatus(db))!;
    const clone = await secondStore(db);
    await createBackupSecret(clone.namespace, s3);
    await begin(clone, {
      members: 1,
      backup,
      bootstrap: { from: { ...from, cluster: `${namespace.namespace}/binnacle`, time } },
    });
    await clone.restartClients();
    const first = await eventually(
      'the clone',
      () => clone.members.call((client) => client.range('moment')),
      LIMIT_MS,
    );
    assert.equal(first.kvs[0]?.text(), 'before', 'its first response already has the data');
    await until(
      'its own timeline',
      async () => !['', undefined, timeline].includes((await archiveStatus(clone))?.timeline),
    );
    await db.step('the source keeps its timeline', {}, () => untilArchived(db));
    assert.match(await db.plugin('restore', '--plan'), new RegExp(`--timeline=${timeline}`));
  },
);

interface Stored {
  readonly metadata: {
    readonly name: string;
    readonly labels?: object;
    readonly annotations?: object;
  };
  readonly spec: { readonly volumeName: string; readonly hostPath: { readonly path: string } };
}

/** As a volume snapshot, it has what a power failure would leave. */
async function copyVolume(pod: Pod, from: Namespace, to: Namespace): Promise<void> {
  const name = `data-${pod.metadata.name}`;
  const claim = (await from.get<Stored>('pvc', name))!;
  const { spec } = (await from.get<Stored>('pv', claim.spec.volumeName))!;
  const volumeName = `${claim.spec.volumeName}-copy`;
  const path = `${spec.hostPath.path}-copy`;
  await signalMember(pod, 'STOP');
  await onNode(pod.spec.nodeName, `cp -a ${spec.hostPath.path} ${path}`).finally(() =>
    signalMember(pod, 'CONT'),
  );
  await to.add('PersistentVolume', volumeName, {
    spec: { ...spec, hostPath: { path }, claimRef: { namespace: to.namespace, name } },
  });
  await to.add('PersistentVolumeClaim', name, { spec: { ...claim.spec, volumeName } });
}

scenario('copy the namespace as Velero does, and adopt the copy', { all: ['helm'] }, async (db) => {
  await db.install();
  const copy = await secondStore(db);
  const from = db.namespace;
  const to = copy.namespace;
  const { key, revision } = db.oldClient.ledger.writes.at(-1)!;
  await db.step('copy and adopt', { keepsPods: true }, async () => {
    const objects = await from.list<Stored>(
      'secrets,configmaps',
      '-l=app.kubernetes.io/managed-by=binnacle',
    );
    await to.apply(
      ...objects.map(({ metadata: { name, labels, annotations }, ...rest }) => ({
        ...rest,
        metadata: { name, labels, annotations },
      })),
    );
    for (const pod of await db.members.pods()) await copyVolume(pod, from, to);
    await begin(copy, {});
    for (const pod of ALL_MEMBERS) {
      const probe = () =>
        to.run(
          'get',
          '--raw',
          `/api/v1/namespaces/${to.namespace}/pods/${pod}:2381/proxy/probe/startup`,
        );
      await until(`${pod} to reject its volume`, () =>
        assert.rejects(probe(), new RegExp(`belongs to StatefulSet ${from.namespace}/`)),
      );
    }
    await until("doctor's advice", () =>
      assert.rejects(copy.exec('doctor'), /binnacle recover --adopt/),
    );
    await copy.follow('disaster-recovery#adopt-copied-volumes', { staging: to.namespace });
    await copy.restartClients();
    await copy.untilApplied();
  });
  assert.notEqual(
    (await copy.members.list()).header.clusterId,
    (await db.members.list()).header.clusterId,
  );
  assert.equal((await copy.members.call((client) => client.get(key)))?.modRevision, revision);
  await copy.members.call((client) => client.put('only-in-the-copy', ''));
  assert.equal(await db.members.call((client) => client.get('only-in-the-copy')), undefined);
});
