// As a subchart, the chart keeps each protection that Bitnami's values request, or fails.
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import type { KubernetesObject } from '../objects/index.ts';
import { NAMESPACE, needsHelm, objectsIn, valuesAt, type Values } from './testing/helm.ts';
import { LiveCluster } from './testing/live-cluster.ts';
import { ParentChart } from './testing/parent.ts';

const parent = new ParentChart();
afterAll(() => parent[Symbol.dispose]());
beforeEach(needsHelm);

/** Values by dotted path, over those of a parent that has neither TLS nor users. */
const open = (paths: Values) => valuesAt(Object.entries({ 'auth.rbac.create': false, ...paths }));
const variable = (name: string, value = 'hunter2') => ({ extraEnvVars: [{ name, value }] });

const TAKEN_OVER = { 'auth.rbac.takenOver': true };
const MUTUAL = { 'tls.mode': 'mutual' };
const PROVIDED = {
  tls: { issuer: 'provided', provided: { serverSecret: 'a', peerSecret: 'a', clientSecret: 'a' } },
};
const SECRET_VARIABLE = { name: 'A', valueFrom: { secretKeyRef: { name: 'env', key: 'A' } } };
const CLOSED = { 'networkPolicy.allowExternal': false };
const NO_EGRESS = { 'networkPolicy.allowExternalEgress': false };
const WEB = { podSelector: { matchLabels: { app: 'web' } } };

/** Bitnami's values, the start of the error, and the values that resolve it. */
const REQUESTS: readonly (readonly [Values, string, Values?])[] = [
  [{ 'auth.rbac.create': true }, 'auth.rbac.create', TAKEN_OVER],
  [{ 'auth.rbac.enabled': true }, 'auth.rbac.enabled', TAKEN_OVER],
  [{ 'auth.rbac.create': null, 'auth.token.type': 'simple' }, 'auth.rbac.create', MUTUAL],
  [{ 'auth.rbac.create': null, 'auth.client.secureTransport': true }, 'auth.rbac.create', MUTUAL],
  [{ 'auth.rbac.rootPassword': 'hunter2' }, 'auth.rbac.rootPassword', TAKEN_OVER],
  [{ 'auth.rbac.existingSecret': 'root' }, 'auth.rbac.existingSecret', TAKEN_OVER],
  [{ 'auth.rbac.allowNoneAuthentication': false }, 'auth.rbac.allowNoneAuthentication', TAKEN_OVER],
  [{ 'auth.peer.secureTransport': true }, 'auth.peer.secureTransport', { 'tls.mode': 'plain' }],
  [{ 'auth.peer.enableAuthentication': true }, 'auth.peer.enableAuthentication', MUTUAL],
  [{ 'peer.secureTransport': true }, 'peer.secureTransport', { 'auth.tls.enabled': true }],
  [{ 'client.secureTransport': true }, 'client.secureTransport', MUTUAL],
  [{ 'auth.client.existingSecret': 'a' }, 'auth.client.existingSecret', MUTUAL],
  [{ 'auth.peer.existingSecret': 'a' }, 'auth.peer.existingSecret', MUTUAL],
  [{ 'auth.tls': { enabled: true, existingSecret: 'a' } }, 'auth.tls.existingSecret', PROVIDED],
  [{ 'disasterRecovery.enabled': true }, 'disasterRecovery.enabled', { 'backup.enabled': true }],
  [{ configuration: 'cors: hunter2' }, 'configuration', { extraFlags: ['--cors=a'] }],
  [{ configuration: '{{ include "a" . }}' }, 'configuration'],
  [{ existingConfigmap: 'etcd' }, 'existingConfigmap'],
  [variable('ETCD_ROOT_PASSWORD'), 'extraEnvVars: ETCD_ROOT_PASSWORD', TAKEN_OVER],
  [variable('ALLOW_NONE_AUTHENTICATION', 'no'), 'extraEnvVars: ALLOW_NONE', TAKEN_OVER],
  [variable('ETCD_CLIENT_CERT_AUTH', 'true'), 'extraEnvVars: ETCD_CLIENT_CERT_AUTH', MUTUAL],
  [{ ...variable('ETCD_PEER_CRL_FILE'), ...MUTUAL }, 'extraEnvVars: ETCD_PEER_CRL_FILE'],
  [variable('ETCD_CONFIG_FILE'), 'extraEnvVars: ETCD_CONFIG_FILE'],
  [
    variable('ETCD_CIPHER_SUITES'),
    'extraEnvVars: ETCD_CIPHER_SUITES',
    { extraEnv: [{ name: 'ETCD_CIPHER_SUITES', value: 'a' }] },
  ],
  [
    { args: ['etcd', '--tls-min-version', 'TLS1.3'] },
    'args: --tls-min-version',
    { extraFlags: ['--tls-min-version=TLS1.3'] },
  ],
  [{ extraEnvVars: '{{ include "a" . }}' }, 'extraEnvVars'],
  [{ extraEnvVarsCM: 'env' }, 'extraEnvVarsCM'],
  [{ extraEnvVarsSecret: 'env' }, 'extraEnvVarsSecret', { extraEnv: [SECRET_VARIABLE] }],
  [
    { ...CLOSED, 'networkPolicy.extraIngress': '{{ include "a" . }}' },
    'networkPolicy.extraIngress',
    { 'networkPolicy.clients': [WEB] },
  ],
  [
    { ...NO_EGRESS, 'networkPolicy.extraEgress': [{ ports: [{ port: '{{ .Values.a }}' }] }] },
    'networkPolicy.extraEgress',
    { 'networkPolicy.egress': [{ to: [WEB] }] },
  ],
];

it.for(REQUESTS)('rejects %j until it is resolved', async ([request, start, remedy]) => {
  const message = await parent.objects(open(request)).then(() => 'rendered', String);
  expect(message).toContain(`\n  ${start}`);
  expect(message).not.toContain('hunter2');
  if (remedy) await parent.objects(open({ ...request, ...remedy }));
});

it.for([
  variable('ALLOW_NONE_AUTHENTICATION', 'yes'),
  variable('ETCD_CLIENT_CERT_AUTH', 'false'),
  { args: ['--auto-tls=false', '--snapshot-count=9'] },
  { 'auth.rbac.allowNoneAuthentication': true, 'peer.secureTransport': false },
  { ...CLOSED, 'networkPolicy.enabled': false, 'networkPolicy.extraIngress': '{{ 1 }}' },
])('accepts %j, which protects nothing', async (values) => {
  await parent.objects(open(values));
});

describe('the NetworkPolicy', () => {
  const LABELED = { podSelector: { matchLabels: { 'my-etcd-client': 'true' } } };
  const own = expect.anything() as unknown;

  async function policyOf(values: Values) {
    const objects = await parent.objects(open(values));
    const policy = objects.find(({ kind }) => kind === 'NetworkPolicy');
    return policy?.['spec'] as { ingress: { from?: unknown }[]; egress?: unknown[] }; // of that kind
  }

  it.for([
    [{}, [own, LABELED]],
    [{ 'networkPolicy.clients': [WEB] }, [own, WEB]],
    [
      {
        'networkPolicy.ingressNSMatchLabels': { shop: true },
        'networkPolicy.ingressNSPodMatchLabels': { app: 'web' },
      },
      [own, LABELED, { namespaceSelector: { matchLabels: { shop: 'true' } }, ...WEB }],
    ],
    [
      {
        'networkPolicy.extraIngress': [
          { ports: [{ port: 9090 }, { port: 2379, protocol: 'UDP' }] },
          { ports: [{ port: 2000, endPort: 3000 }], from: [WEB] },
        ],
      },
      [own, LABELED, WEB],
    ],
    [{ 'networkPolicy.extraIngress': [{ ports: [{ port: 'client' }] }] }, undefined],
  ] as const)('admits the clients that Bitnami’s does with %j', async ([values, peers]) => {
    expect((await policyOf({ ...CLOSED, ...values })).ingress[1]?.from).toEqual(peers);
  });

  it('restricts egress', async () => {
    expect((await policyOf(NO_EGRESS)).egress).toHaveLength(3);
    const extra = { ...NO_EGRESS, 'networkPolicy.extraEgress': [{ to: [WEB] }] };
    expect((await policyOf(extra)).egress).toEqual([own, own, { to: [WEB] }]);
  });
});

const live = (kind: string, name: string, data?: object): KubernetesObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace: NAMESPACE, labels: {} },
  ...(data ? { data } : { spec: { resources: { requests: { storage: '8Gi' } } } }),
});

async function over(objects: readonly KubernetesObject[], values: Values) {
  using cluster = new LiveCluster(objects);
  const args = ['template', 'my', parent.directory, '--dry-run=server'];
  return objectsIn(await cluster.helm(args, { etcd: open(values) }));
}

it('examines the variables of a Secret that it can read', async () => {
  const values = { extraEnvVarsSecret: 'env' };
  await over([live('Secret', 'env', { TZ: btoa('UTC') })], values);
  await expect(
    over([live('Secret', 'env', { ETCD_ROOT_PASSWORD: btoa('a') })], values),
  ).rejects.toThrow('extraEnvVarsSecret: ETCD_ROOT_PASSWORD');
});

describe('after a takeover with authentication', () => {
  const values = { ...TAKEN_OVER, 'auth.rbac.create': true };
  const data = { 'etcd-root-password': btoa('live') };
  const claim = live('PersistentVolumeClaim', 'data-my-etcd-0');
  const secret = live('Secret', 'my-etcd', data);
  const secretsIn = (objects: readonly KubernetesObject[]) =>
    objects.filter(({ kind }) => kind === 'Secret');

  it('keeps Bitnami’s Secret, also when members are added', async () => {
    const changed = { ...values, 'auth.rbac.rootPassword': 'other', replicaCount: 5 };
    expect(secretsIn(await over([claim, secret], changed))).toMatchObject([
      { metadata: { name: 'my-etcd' }, data },
    ]);
  });

  it('renders the password of the values without cluster access', async () => {
    const objects = await parent.objects(open({ ...values, 'auth.rbac.rootPassword': 'live' }));
    expect(secretsIn(objects)).toMatchObject([{ data }]);
  });

  it('leaves an existing Secret to its owner', async () => {
    const existing = { ...values, 'auth.rbac.existingSecret': 'my-etcd' };
    expect(secretsIn(await over([claim, secret], existing))).toEqual([]);
  });

  it('fails if the Secret is lost', async () => {
    await expect(over([claim], values)).rejects.toThrow('set auth.rbac.rootPassword');
  });

  it('does not install an empty store with the same values', async () => {
    await expect(over([secret], values)).rejects.toThrow('data-my-etcd-0 does not exist');
    const ephemeral = { ...values, 'persistence.enabled': false };
    await expect(over([claim, secret], ephemeral)).rejects.toThrow('needs persistent volumes');
  });
});

describe('common.names.fullname', () => {
  const USER = 'kind: ConfigMap\nmetadata: { name: {{ template "common.names.fullname" %s }} }';
  const chart = (name: string) => `{ apiVersion: v2, name: ${name}, version: 1.0.0 }`;

  async function nameWith(context: string, files: Record<string, string> = {}) {
    using user = new ParentChart({ 'templates/user.yaml': USER.replace('%s', context), ...files });
    const objects = await user.objects({ fullnameOverride: 'store' });
    return objects.find(({ apiVersion }) => !apiVersion)?.metadata.name;
  }

  it('names this chart, and no other', async () => {
    expect(await nameWith('.Subcharts.etcd')).toBe('store');
    await expect(nameWith('.')).rejects.toThrow('as a dependency');
  });

  it('gives way to the library of another dependency', async () => {
    const name = await nameWith('.', {
      'charts/zoo/Chart.yaml': chart('zoo'),
      'charts/zoo/charts/db/Chart.yaml': chart('db'),
      'charts/zoo/charts/db/charts/common/Chart.yaml': chart('common'),
      'charts/zoo/charts/db/charts/common/templates/_names.tpl':
        '{{ define "common.names.fullname" }}library{{ end }}',
    });
    expect(name).toBe('library');
  });
});
