// A minimal API server that serves Helm's `lookup` calls for existing objects.
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { KubernetesObject } from '../../objects/index.ts';
import { CHART, helm, NAMESPACE, objectsIn, RELEASE, type Values } from './helm.ts';

const APPS = { groupVersion: 'apps/v1', version: 'v1' };

const resourceOf = (kind: string): string => `${kind.toLowerCase()}s`;

const resourcesWith = (groupVersion: string, ...kinds: string[]): object => ({
  kind: 'APIResourceList',
  groupVersion,
  resources: kinds.map((kind) => ({
    name: resourceOf(kind),
    kind,
    namespaced: kind !== 'Namespace',
    verbs: ['get'],
  })),
});

function collectionOf(apiVersion: string, kind: string): string {
  if (kind === 'Namespace') return '/api/v1/namespaces';
  const root = apiVersion.includes('/') ? '/apis' : '/api';
  return `${root}/${apiVersion}/namespaces/${NAMESPACE}/${resourceOf(kind)}`;
}

const pathOf = ({ apiVersion, kind, metadata }: KubernetesObject): string =>
  `${collectionOf(apiVersion, kind)}/${metadata.name}`;

function responds(live: readonly KubernetesObject[]): Record<string, unknown> {
  const group = { name: 'apps', versions: [APPS], preferredVersion: APPS };
  const listOf = (apiVersion: string, kind: string): object => ({
    apiVersion,
    kind: `${kind}List`,
    metadata: {},
    items: live.filter((object) => object.kind === kind),
  });
  return {
    '/version': { major: '1', minor: '36', gitVersion: 'v1.36.0' },
    '/api': { kind: 'APIVersions', versions: ['v1'] },
    '/apis': { kind: 'APIGroupList', apiVersion: 'v1', groups: [group] },
    '/api/v1': resourcesWith('v1', 'Namespace', 'PersistentVolumeClaim'),
    '/apis/apps/v1': resourcesWith('apps/v1', 'StatefulSet', 'Deployment'),
    [collectionOf('apps/v1', 'StatefulSet')]: listOf('apps/v1', 'StatefulSet'),
    [collectionOf('apps/v1', 'Deployment')]: listOf('apps/v1', 'Deployment'),
    [collectionOf('v1', 'PersistentVolumeClaim')]: listOf('v1', 'PersistentVolumeClaim'),
    ...Object.fromEntries(live.map((object) => [pathOf(object), object])),
  };
}

/** The objects that `helm upgrade` would apply to a cluster that contains `live`. */
export async function upgradeOf(
  live: readonly KubernetesObject[],
  values: Values,
  chart = CHART,
): Promise<KubernetesObject[]> {
  const known = responds(live);
  const server = createServer((request, response) => {
    const reply = known[new URL(request.url ?? '/', 'http://localhost').pathname];
    response.writeHead(reply === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(reply ?? { kind: 'Status', status: 'Failure', code: 404 }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo; // listens on TCP
  const kubeconfig = join(tmpdir(), `binnacle-chart-${process.pid}-${port}.json`);
  try {
    writeFileSync(kubeconfig, JSON.stringify(configFor(`http://127.0.0.1:${port}`)));
    const args = ['template', RELEASE, chart, '-n', NAMESPACE, '--dry-run=server', '--is-upgrade'];
    return objectsIn(await helm(args, values, { KUBECONFIG: kubeconfig }));
  } finally {
    rmSync(kubeconfig, { force: true });
    server.closeAllConnections();
    server.close();
  }
}

function configFor(server: string): object {
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    clusters: [{ name: 'test', cluster: { server } }],
    users: [{ name: 'test', user: {} }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  };
}
