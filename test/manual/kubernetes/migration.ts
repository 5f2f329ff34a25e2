// Migrations from etcd 3.6 on Kubernetes. Bitnami's chart and images need a registry, so etcd-chart
// stands in for them.
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadImage } from '../../e2e/cluster/images.ts';
import { until } from '../../e2e/commands.ts';
import type { Store } from '../../e2e/store/store.ts';
import { oracle } from '../../support/paths.ts';
import { backupNameIn, type Reader } from '../reader.ts';
import { assertKeys, restoreWith, useDefaults, type OnKubernetes } from './site.ts';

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
