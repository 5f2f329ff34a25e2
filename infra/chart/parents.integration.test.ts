// The chart as a replacement for Bitnami's etcd in parent charts, with their values and the address
// that they compute unchanged.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { VERSION } from '../../node/src/operations/cluster-config/index.ts';
import type { KubernetesObject } from '../objects/index.ts';
import { CHART, helm, needsHelm, objectsIn } from './testing/helm.ts';
import { parseKitFile } from '../../node/src/operations/cluster-config/kit-reader.ts';

interface Parent {
  /** The section `etcd` of its values. */
  readonly etcd: object;
  readonly address: string;
}

const APISIX: Parent = {
  etcd: {
    enabled: true,
    image: { registry: 'docker.io', repository: 'bitnamilegacy/etcd', tag: 'latest' },
    prefix: '/apisix',
    timeout: 30,
    auth: {
      rbac: { create: false, rootPassword: '' },
      tls: { enabled: false, existingSecret: '', certFilename: '', verify: true, sni: '' },
    },
    containerSecurityContext: { enabled: false },
    service: { port: 2379 },
    replicaCount: 3,
    autoCompactionRetention: '1h',
    autoCompactionMode: 'periodic',
  },
  address:
    'http{{ if .Values.etcd.auth.tls.enabled }}s{{ end }}://{{ .Release.Name }}-etcd.{{ .Release.Namespace }}.svc.{{ .Values.etcd.clusterDomain }}:{{ .Values.etcd.service.port }}',
};

const MILVUS: Parent = {
  etcd: {
    enabled: true,
    name: 'etcd',
    replicaCount: 3,
    pdb: { create: false },
    image: { repository: 'milvusdb/etcd', tag: '3.5.25-r1', pullPolicy: 'IfNotPresent' },
    service: { type: 'ClusterIP', port: 2379, peerPort: 2380 },
    auth: { rbac: { enabled: false, create: false }, token: { enabled: false } },
    persistence: { enabled: true, storageClass: null, accessMode: 'ReadWriteOnce', size: '10Gi' },
    livenessProbe: { enabled: true, timeoutSeconds: 10 },
    autoCompactionMode: 'revision',
    autoCompactionRetention: '1000',
    extraEnvVars: [
      { name: 'ETCD_QUOTA_BACKEND_BYTES', value: '4294967296' },
      { name: 'ETCD_HEARTBEAT_INTERVAL', value: '500' },
    ],
  },
  address:
    'http://{{ if contains .Values.etcd.name .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-{{ .Values.etcd.name }}{{ end }}:{{ .Values.etcd.service.port }}',
};

const MAYASTOR: Parent = {
  etcd: {
    localpvScConfig: { name: 'mayastor-etcd-localpv', basePath: '/var/{{ .Release.Name }}' },
    podLabels: { app: 'etcd', 'openebs.io/logging': 'true' },
    replicaCount: 3,
    client: { secureTransport: false },
    peer: { secureTransport: false },
    persistence: { enabled: true, storageClass: 'local', size: '2Gi', reclaimPolicy: 'Delete' },
    autoCompactionMode: 'revision',
    autoCompactionRetention: 100,
    extraEnvVars: [{ name: 'ETCD_QUOTA_BACKEND_BYTES', value: '8589934592' }],
    auth: { rbac: { create: false, enabled: false, allowNoneAuthentication: true } },
    volumePermissions: { enabled: true },
    podAntiAffinityPreset: 'hard',
    service: { type: 'ClusterIP', port: 2379, nodePorts: { clientPort: 31379, peerPort: '' } },
  },
  address: 'http://{{ .Release.Name }}-etcd:{{ .Values.etcd.service.port }}',
};

const directories = new Map<Parent, string>();
beforeAll(() => {
  for (const parent of [APISIX, MILVUS, MAYASTOR]) {
    const directory = mkdtempSync(join(tmpdir(), 'binnacle-parent-'));
    const dependency = `{ name: binnacle, alias: etcd, version: ${VERSION}, condition: etcd.enabled }`;
    directories.set(parent, directory);
    mkdirSync(join(directory, 'templates'));
    cpSync(CHART, join(directory, 'charts/binnacle'), { recursive: true });
    writeFileSync(
      join(directory, 'Chart.yaml'),
      `apiVersion: v2\nname: app\nversion: 1.0.0\ndependencies: [${dependency}]\n`,
    );
    writeFileSync(join(directory, 'values.yaml'), JSON.stringify({ etcd: parent.etcd }));
    writeFileSync(
      join(directory, 'templates/client.yaml'),
      `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: client }\ndata: { address: "${parent.address}" }\n`,
    );
  }
});
afterAll(() => {
  for (const directory of directories.values()) rmSync(directory, { recursive: true });
});

/**
 * The manifest of `helm install RELEASE`, with the user's `etcd` values merged over the parent's.
 */
async function render(parent: Parent, etcd = {}, release = 'my'): Promise<KubernetesObject[]> {
  const directory = directories.get(parent) ?? '';
  return objectsIn(await helm(['template', release, directory, '-n', 'shop'], { etcd }));
}

const find = (objects: readonly KubernetesObject[], kind: string, name: string) =>
  objects.find((each) => each.kind === kind && each.metadata.name === name);

/** The mode in which members serve, as the reconciler reads it. */
function kitFileOf(objects: readonly KubernetesObject[], name: string) {
  const config = find(objects, 'ConfigMap', `${name}-config`) as { data?: Record<string, string> };
  return parseKitFile(config.data?.['kit.json'] ?? '', 'kit.json');
}

describe.concurrent.each([
  ['APISIX', APISIX, 'http://my-etcd.shop.svc.cluster.local:2379', '60m'],
  ['Milvus', MILVUS, 'http://my-etcd:2379', '1000'],
  ['Mayastor', MAYASTOR, 'http://my-etcd:2379', '100'],
] as const)('the chart of %s', (_, parent, address, retention) => {
  it('finds the store at its etcd address, with the same member count', async (test) => {
    needsHelm(test);
    const objects = await render(parent);
    expect(find(objects, 'ConfigMap', 'client')).toMatchObject({ data: { address } });
    expect(find(objects, 'Service', 'my-etcd')).toMatchObject({
      spec: { ports: [{ port: 2379 }] },
    });
    expect(kitFileOf(objects, 'my-etcd')).toMatchObject({ members: 3, tls: { mode: 'plain' } });
    const members = JSON.stringify(find(objects, 'StatefulSet', 'my-etcd'));
    expect(members).toContain(`"image":"localhost/binnacle:${VERSION}"`);
    expect(members).toContain(`--auto-compaction-retention=${retention}`);
    expect(find(await render(parent, { replicaCount: 1 }), 'StatefulSet', 'my-etcd')).toMatchObject(
      {
        spec: { replicas: 1 },
      },
    );
  });

  it('lets users override it with Binnacle’s own keys', async (test) => {
    needsHelm(test);
    const objects = await render(parent, {
      members: 5,
      tls: { mode: 'mutual' },
      autoCompaction: { mode: 'none' },
      image: { registry: 'registry.example.com' },
    });
    expect(kitFileOf(objects, 'my-etcd')).toMatchObject({ members: 5, tls: { mode: 'mutual' } });
    const members = JSON.stringify(find(objects, 'StatefulSet', 'my-etcd'));
    expect(members).toContain(`"image":"registry.example.com/binnacle:${VERSION}"`);
    expect(members).toContain('--auto-compaction-retention=0');
  });

  it('is rejected if it expects authentication or another port', async (test) => {
    needsHelm(test);
    await expect(render(parent, { auth: { rbac: { create: true } } })).rejects.toThrow(
      'auth.rbac.create: this chart does not create users',
    );
    await expect(render(parent, { service: { port: 12379 } })).rejects.toThrow(
      'service.port: must be 2379',
    );
  });
});

it('finds the store when the release name contains the chart name', async (test) => {
  needsHelm(test);
  const objects = await render(MILVUS, {}, 'etcd-test');
  const address = 'http://etcd-test:2379';
  expect(find(objects, 'ConfigMap', 'client')).toMatchObject({ data: { address } });
  expect(find(objects, 'Service', 'etcd-test')).toBeDefined();
});

it('gives Milvus the quota that it requests', async (test) => {
  needsHelm(test);
  const members = JSON.stringify(find(await render(MILVUS), 'StatefulSet', 'my-etcd'));
  expect(members).toContain('--quota-backend-bytes=4294967296');
  expect(members).toContain('"storage":"10Gi"');
  const set = find(
    await render(MILVUS, { persistence: { enabled: false } }),
    'StatefulSet',
    'my-etcd',
  );
  expect(JSON.stringify(set)).toContain('emptyDir":{"sizeLimit":"10Gi"');
});

it('enables TLS when APISIX does', async (test) => {
  needsHelm(test);
  const objects = await render(APISIX, { auth: { tls: { enabled: true } } });
  expect(kitFileOf(objects, 'my-etcd')).toMatchObject({ tls: { mode: 'mutual' } });
});
