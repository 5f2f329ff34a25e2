// Migrations from etcd 3.6 on Kubernetes. Bitnami's chart and images need a registry, so etcd-chart
// stands in for them.
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadImage } from '../../e2e/cluster/images.ts';
import { until } from '../../e2e/commands.ts';
import { changeTlsMode } from '../../e2e/store/operations.ts';
import type { Store } from '../../e2e/store/store.ts';
import { PASSWORD } from '../../support/manual.ts';
import { oracle } from '../../support/paths.ts';
import { backupNameIn, type Reader } from '../reader.ts';
import { assertKeys, deploying, restoreWith, useDefaults, type OnKubernetes } from './site.ts';

const STEP = 'migrate-with-an-outage';

export async function loadEtcd(reader: Reader): Promise<void> {
  mkdirSync(reader.path('image'));
  copyFileSync(oracle('etcd-last-release'), reader.path('image/etcd'));
  writeFileSync(reader.path('image/Dockerfile'), 'FROM scratch\nCOPY etcd /etcd\n');
  const image = 'localhost/etcd:manual-test';
  await reader.type(`docker build --tag ${image} image`);
  await loadImage(image);
}

async function installEtcd(reader: Reader, db: Store): Promise<void> {
  await reader.type(`helm install my-etcd '${join(import.meta.dirname, 'etcd-chart')}' --wait`);
  reader.env['ETCDCTL_ENDPOINTS'] =
    `http://${await db.namespace.field('pod/my-etcd-0', '.status.podIP')}:2379`;
  // A new cluster is ready at version 3.0, until its leader has reached every member.
  await until('cluster version 3.6', async () => {
    const response = await fetch(`${reader.env['ETCDCTL_ENDPOINTS']}/version`);
    assert.match(await response.text(), /"etcdcluster":"3\.6/);
  });
}

export const snapshotImport: OnKubernetes = {
  title: 'import a snapshot of etcd',
  blocks: { 'migrate-from-etcd': ['import-a-snapshot-on-kubernetes'] },
  async run(reader, db) {
    await useDefaults(db);
    await loadEtcd(reader);
    await installEtcd(reader, db);
    await reader.type('etcdctl put /from-etcd value');
    await db.install({ members: 1, backup: { enabled: true } });
    reader.values['old-etcd'] = 'my-etcd-headless';
    const [first = '', ...rest] = reader.take('import-a-snapshot-on-kubernetes').split('\n');
    const name = backupNameIn(await reader.type(first));
    await restoreWith(db, () => reader.type(rest.join('\n').replace('NAME', name)), 0);
    await assertKeys(db, ['/from-etcd']);
  },
};

export const bitnami: OnKubernetes = {
  title: "reuse the volumes of Bitnami's chart, and migrate back",
  blocks: {
    'migrate-from-bitnami': [
      STEP,
      ...[2, 3, 5, 6, 8].map((number) => `${STEP}/${number}`),
      'migrate-back',
      'migrate-back/2',
    ],
  },
  release: 'my-etcd',
  async run(reader, db) {
    reader.values['CHART'] = 'helm/binnacle';
    await useDefaults(db);
    await loadEtcd(reader);
    await installEtcd(reader, db);
    await reader.type('etcdctl put /from-etcd value; etcdctl user add root; etcdctl auth enable');
    reader.env['ETCDCTL_USER'] = `root:${PASSWORD}`;
    await reader.follow(STEP);
    await reader.follow(`${STEP}/2`);
    await db.configure({ tls: { mode: 'plain' } });
    await db.restartClients();
    await db.oldClient.untilProgress();
    await reader.follow(`${STEP}/3`);
    await db.install({}, { disruption: 'outage', by: () => reader.follow(`${STEP}/5`) });
    assert.match(await reader.follow('migrate-back'), /3\.6, reversible/);
    assert.match(await reader.follow(`${STEP}/6`), /3\.7, finalized/);
    await db.exec('ctl', 'put', '/from-binnacle', 'value');
    await changeTlsMode(db, 'mutual', deploying(reader, db, `${STEP}/8`));
    await assertKeys(db, ['/from-binnacle', '/from-etcd']);

    const [enable = '', status = '', ...rest] = reader.take('migrate-back/2').split('\n');
    await reader.type(enable);
    await until('storage version 3.6', async () =>
      assert.equal((await reader.type(status)).match(/3\.7\.\d+ . +3\.6\.0/g)?.length, 3),
    );
    await reader.type(rest.join('\n'));
    reader.values['tls.mode=mutual'] = 'tls.mode=plain';
    await changeTlsMode(db, 'plain', deploying(reader, db, `${STEP}/8`));
    await db.uninstall(() => reader.follow(`${STEP}/3`));
    await installEtcd(reader, db);
    await db.restartClients();
    for (const each of db.bystanders) await db.members.call((client) => each.verify(client, false));
    assert.match(await reader.type('etcdctl get / --prefix'), /from-binnacle[^]*from-etcd/);
  },
};
