// A minimal API server for Helm. It cannot patch, so upgrades and rollbacks need --force.
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import protobuf from 'protobufjs';
import type { KubernetesObject } from '../../objects/index.ts';
import { CHART, helm, NAMESPACE, objectsIn, RELEASE, type Values } from './helm.ts';

const KINDS: Readonly<Record<string, readonly string[]>> = {
  v1: [
    'Namespace',
    'Pod',
    'PersistentVolumeClaim',
    'ConfigMap',
    'Secret',
    'Service',
    'ServiceAccount',
  ],
  'apps/v1': ['StatefulSet', 'Deployment'],
  'batch/v1': ['Job', 'CronJob'],
  'policy/v1': ['PodDisruptionBudget'],
  'networking.k8s.io/v1': ['NetworkPolicy'],
  'rbac.authorization.k8s.io/v1': ['Role', 'RoleBinding'],
};

const resourceOf = (kind: string): string => `${kind.toLowerCase()}s`;
const rootOf = (version: string): string => (version === 'v1' ? '/api/v1' : `/apis/${version}`);

const groups = Object.keys(KINDS)
  .slice(1)
  .map((groupVersion) => ({
    name: groupVersion.split('/')[0],
    versions: [{ groupVersion, version: 'v1' }],
  }));
const DISCOVERY: Record<string, object> = {
  '/version': { major: '1', minor: '36', gitVersion: 'v1.36.0' },
  '/api': { kind: 'APIVersions', versions: ['v1'] },
  '/apis': { kind: 'APIGroupList', apiVersion: 'v1', groups },
};
for (const [groupVersion, kinds] of Object.entries(KINDS)) {
  const resources = kinds.map((kind) => ({
    name: resourceOf(kind),
    kind,
    namespaced: kind !== 'Namespace',
  }));
  DISCOVERY[rootOf(groupVersion)] = { kind: 'APIResourceList', groupVersion, resources };
}

type Reply = readonly [status: number, body: object];

const failure = (code: number, reason: string): Reply => [
  code,
  { apiVersion: 'v1', kind: 'Status', status: 'Failure', code, reason, message: reason },
];

/** Helm sends its release Secrets as protobuf. */
const ENVELOPE = protobuf
  .parse(
    `syntax = "proto3";
  message Envelope { Secret secret = 2; }
  message Secret { Metadata metadata = 1; map<string, bytes> data = 2; }
  message Metadata { string name = 1; map<string, string> labels = 11; }`,
  )
  .root.lookupType('Envelope');

function objectOf(body: Buffer): KubernetesObject {
  if (body.toString('latin1', 0, 3) !== 'k8s') return JSON.parse(String(body)) as KubernetesObject;
  const secret = ENVELOPE.decode(body.subarray(4)).toJSON()['secret'] as KubernetesObject;
  return { ...secret, apiVersion: 'v1', kind: 'Secret' };
}

export class LiveCluster implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-chart-'));
  objects: readonly KubernetesObject[];
  private readonly server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const [status, reply] = this.respond(request, body);
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(reply));
    });
  });

  constructor(objects: readonly KubernetesObject[] = []) {
    this.objects = objects;
  }

  async helm(args: readonly string[], values?: Values): Promise<string> {
    if (!this.server.listening) await once(this.server.listen(0, '127.0.0.1'), 'listening');
    const { port } = this.server.address() as AddressInfo; // listens on TCP
    const config = {
      'current-context': 'test',
      clusters: [{ name: 'test', cluster: { server: `http://127.0.0.1:${port}` } }],
      contexts: [{ name: 'test', context: { cluster: 'test' } }],
    };
    const KUBECONFIG = join(this.directory, 'config');
    writeFileSync(KUBECONFIG, JSON.stringify(config));
    const environment = { KUBECONFIG, KUBECACHEDIR: this.directory, HELM_QPS: '1000' };
    return helm([...args, '-n', NAMESPACE], values, environment);
  }

  /** Renders as `helm diff upgrade --dry-run=server` does. */
  preview(values: Values, chart = CHART): Promise<string> {
    return this.helm(['template', RELEASE, chart, '--dry-run=server', '--is-upgrade'], values);
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true });
    this.server.closeAllConnections();
    this.server.close();
  }

  private respond({ method, url = '' }: IncomingMessage, body: Buffer): Reply {
    const { pathname } = new URL(url, 'http://localhost');
    if (pathname in DISCOVERY) return [200, DISCOVERY[pathname]!];
    const path = pathname.replace(`/namespaces/${NAMESPACE}/`, '/');
    const [, apiVersion = '', resource, name] = /^\/apis?\/(.*?v1)\/(\w+)\/?(.*)/.exec(path) ?? [];
    const kind = KINDS[apiVersion]?.find((one) => resourceOf(one) === resource);
    const items = this.objects.filter((one) => one.kind === kind);
    const found = items.find(({ metadata }) => metadata.name === name);
    if (kind === undefined || (name && !found)) return failure(404, 'NotFound');
    if (method === 'GET')
      return [200, found ?? { apiVersion, kind: `${kind}List`, metadata: {}, items }];
    const sent = method === 'DELETE' ? undefined : objectOf(body);
    if (kind === 'Job' && found && sent && !isDeepStrictEqual(found['spec'], sent['spec']))
      return failure(422, 'field is immutable');
    this.objects = this.objects.filter((one) => one !== found).concat(sent ?? []);
    return [200, sent ?? found!];
  }
}

/** The objects that `helm upgrade` would apply to a cluster that contains `live`. */
export async function upgradeOf(
  live: readonly KubernetesObject[],
  values: Values,
  chart = CHART,
): Promise<KubernetesObject[]> {
  using cluster = new LiveCluster(live);
  return objectsIn(await cluster.preview(values, chart));
}
