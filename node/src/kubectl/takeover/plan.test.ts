// What a takeover concludes from the objects of an etcd.
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { Kubectl } from '../kubectl.ts';
import { rolloutObstacles, versionObstacles } from './back.ts';
import { readCredentials } from './credentials.ts';
import { EtcdPod, type MemberSet, type PodSpec } from './etcd-pod.ts';
import type { Installation } from './installation.ts';
import { obstaclesOf } from './obstacles.ts';
import { warningsOf } from './plan.ts';
import type { TakeoverRecord } from './record.ts';
import { isFor, replacing, type SelectingObject } from './selectors.ts';
import { upgradeProblem } from './upgrade.ts';
import { valuesFor } from './values.ts';

const INSTANCE = { 'app.kubernetes.io/instance': 'my' };
const LABELS = { ...INSTANCE, 'app.kubernetes.io/name': 'etcd' };
const ENV = {
  ETCD_DATA_DIR: '/bitnami/etcd/data',
  ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
  ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://$(POD).my-etcd-headless.db.svc.example.org:2380',
};
const PASSWORD = { ETCD_ROOT_PASSWORD_FILE: '/secrets/etcd-root-password' };
const HOOK = { preStop: { exec: { command: ['/opt/bitnami/scripts/etcd/prestop.sh'] } } };

function podSpec(env: object = {}, container: object = {}): PodSpec {
  const variables = Object.entries({ ...ENV, ...env }).map(([name, value]) => ({ name, value }));
  const volumeMounts = [
    { name: 'data', mountPath: '/bitnami/etcd' },
    ...['secrets', 'token', 'tls'].map((name) => ({ name, mountPath: `/${name}/` })),
  ];
  return {
    securityContext: { fsGroup: 1001 },
    containers: [{ name: 'etcd', env: variables, volumeMounts, ...container }],
    volumes: [
      { name: 'secrets', projected: { sources: [{ secret: { name: 'my-etcd' } }] } },
      { name: 'token', secret: { secretName: 'jwt' } },
      { name: 'tls', secret: { secretName: 'certificates' } },
    ],
  };
}

function installation({
  spec = podSpec(),
  running = spec,
  set = {},
  metadata = {},
  alias = '',
  ready = 'True',
}: {
  spec?: PodSpec;
  running?: PodSpec;
  set?: object;
  metadata?: object;
  alias?: string;
  ready?: string;
} = {}): Installation {
  const pod = {
    metadata: { labels: LABELS },
    spec: running,
    status: { conditions: [{ type: 'Ready', status: ready }] },
  };
  const setSpec = {
    replicas: 3,
    serviceName: 'my-etcd-headless',
    selector: { matchLabels: LABELS },
    template: { spec },
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    ...set,
  };
  return {
    name: 'my-etcd',
    namespace: 'db',
    set: { metadata, spec: setSpec },
    template: new EtcdPod(spec),
    pods: [pod, pod, pod],
    service: { metadata: {}, spec: { ports: [{ port: 2379 }] } },
    release: { name: 'my', revision: 4, alias },
  };
}

const withEnv = (env: object, alias = '') => installation({ spec: podSpec(env), alias });

test.each([
  ['defaults', installation()],
  ['a password', withEnv(PASSWORD)],
  ['a subchart', installation({ alias: 'etcd' })],
  ['a hook that only waits', installation({ spec: podSpec({}, { lifecycle: { preStop: {} } }) })],
  [
    'a disabled hook',
    installation({ spec: podSpec({ ETCD_DISABLE_PRESTOP: 'yes' }, { lifecycle: HOOK }) }),
  ],
])('an installation with %s can be taken over', (_, found) => {
  expect(obstaclesOf(found)).toEqual([]);
});

test.each([
  [
    'Argo CD',
    installation({ metadata: { annotations: { 'argocd.argoproj.io/tracking-id': '' } } }),
  ],
  ['Flux', installation({ metadata: { labels: { 'helm.toolkit.fluxcd.io/name': 'my' } } })],
  ['no deployed release', { ...installation(), release: undefined }],
  ['Raise replicaCount', installation({ set: { replicas: 2 } })],
  ['no persistent volumes', installation({ set: { volumeClaimTemplates: undefined } })],
  ['Not all data', withEnv({ ETCD_DATA_DIR: '/bitnami/etcd/other' })],
  ['Not all data', withEnv({ ETCD_WAL_DIR: '/wal' })],
  ['addresses differ', withEnv({ ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:4001' })],
  ['addresses differ', withEnv({ ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://10.0.0.1:2380' })],
  ['useAutoTLS', withEnv({ ETCD_PEER_AUTO_TLS: 'true' })],
  ['Only the client port', withEnv({ ETCD_CERT_FILE: '/tls/cert.pem' })],
  ['Only the peer port', withEnv({ ETCD_PEER_CERT_FILE: '/tls/cert.pem' })],
  ['removeMemberOnContainerTermination', installation({ spec: podSpec({}, { lifecycle: HOOK }) })],
  ['until every pod has restarted', installation({ running: podSpec({}, { lifecycle: HOOK }) })],
  ['separate release', withEnv(PASSWORD, 'etcd')],
  ['Not ready: my-etcd-0', installation({ ready: 'False' })],
])('a refusal mentions "%s"', (text, found) => {
  expect(obstaclesOf(found)).toEqual([expect.stringContaining(text)]);
});

describe('the values', () => {
  const stored: Record<string, Record<string, string>> = {
    'my-etcd': { 'etcd-root-password': 'pässword' },
    jwt: { 'key.pem': 'the key' },
    certificates: { 'cert.pem': 'leaf', 'key.pem': 'private', 'ca.crt': 'CA' },
  };
  const kubectl = {
    get: async (_kind: string, name: string) => {
      const entries = Object.entries(stored[name] ?? {});
      const encoded = entries.map(([key, text]) => [key, Buffer.from(text).toString('base64')]);
      return { data: Object.fromEntries(encoded) };
    },
  } as unknown as Kubectl; // nothing else is called

  async function converted(found: Installation) {
    const credentials = await readCredentials(kubectl, found.name, found.template, '');
    return { ...credentials, values: parse(valuesFor(found, credentials)) };
  }

  test('keep the password, the tokens and the limits', async () => {
    const { secrets, values } = await converted(
      withEnv({
        ...PASSWORD,
        ETCD_AUTH_TOKEN: 'jwt,priv-key=/token/key.pem,sign-method=RS256,ttl=10m',
        ETCD_MAX_TXN_OPS: '500',
        ETCD_QUOTA_BACKEND_BYTES: '4294967296',
        ETCD_AUTO_COMPACTION_RETENTION: '2',
      }),
    );
    expect(Object.fromEntries(secrets)).toEqual({
      'my-etcd-login': { username: 'root', password: 'pässword' },
      'my-etcd-token-key': { 'priv-key': 'the key' },
    });
    expect(values).toMatchObject({
      clusterDomain: 'example.org',
      tls: { mode: 'plain' },
      storage: { quota: '4096MiB' },
      autoCompaction: { mode: 'periodic', retention: '2' },
      extraFlags: [
        '--keep-cluster-version',
        '--auth-token=jwt,priv-key=/etc/etcd-token/priv-key,sign-method=RS256,ttl=10m',
        '--max-txn-ops=500',
      ],
    });
  });

  test.each([
    ['server', {}],
    ['mutual', { ETCD_TRUSTED_CA_FILE: '/tls/ca.crt' }],
  ])('have the TLS mode %s', async (mode, env) => {
    const files = { ETCD_CERT_FILE: '/tls/cert.pem', ETCD_KEY_FILE: '/tls/key.pem' };
    const { secrets, values } = await converted(withEnv({ ...files, ...env }));
    expect(values.tls).toMatchObject({ mode, provided: { serverSecret: 'my-etcd-etcd-server' } });
    const copy = { 'tls.crt': 'leaf', 'tls.key': 'private', 'ca.crt': 'CA' };
    expect(secrets.get('my-etcd-etcd-server')).toEqual(copy);
  });

  test("of a subchart are under the parent's key, with the pods' user", async () => {
    const spec = podSpec({}, { securityContext: { runAsUser: 1001 } });
    const { values } = await converted(installation({ spec, alias: 'store' }));
    expect(values.store.podSpec).toEqual({ securityContext: { runAsUser: 1001, fsGroup: 1001 } });
  });
});

describe('selectors', () => {
  const service = (name: string, selector: object) =>
    ({ kind: 'Service', metadata: { name }, spec: { selector } }) as SelectingObject;

  test("are replaced wherever they mean etcd's pods, and nowhere else", () => {
    const peers = [INSTANCE, LABELS].map((matchLabels) => ({ podSelector: { matchLabels } }));
    const policy = {
      kind: 'NetworkPolicy',
      metadata: {},
      spec: { podSelector: {}, ingress: [{}, { from: peers }], egress: [{ to: peers }] },
    };
    const paths = replacing(policy, (labels) => isFor(labels, LABELS), {});
    expect(paths.filter((_, at) => at % 2 === 1)).toMatchObject([
      { path: '/spec/ingress/1/from/1/podSelector/matchLabels' },
      { path: '/spec/egress/0/to/1/podSelector/matchLabels' },
    ]);
  });

  test('that the user must change cause a warning', () => {
    const record = { etcdSelector: LABELS, release: { name: 'my' }, tlsMode: 'plain' };
    const objects = [
      service('own', LABELS),
      service('wide', INSTANCE),
      service('parent', { ...INSTANCE, 'app.kubernetes.io/name': 'apisix' }),
    ];
    expect(warningsOf(installation(), record as never, objects)).toEqual([
      expect.stringMatching(/^Service own is not part of the release/),
      expect.stringMatching(/^Service wide .* is not changed/),
    ]);
  });
});

test.each([
  [undefined, {}],
  ['5 replicas instead of 3', { replicas: 5 }],
  ['lack the flag --keep-cluster-version', { args: ['--auth-token=jwt'] }],
  ['lack the flag --auth-token', { args: ['--keep-cluster-version'] }],
  ['has not set the TLS mode', { policy: '' }],
  ['mutual instead of plain', { policy: '{"accept":"mutual"}' }],
])('the first pod is replaced only after a fitting upgrade: %s', (problem, change) => {
  const flags = ['--keep-cluster-version', '--auth-token=jwt'];
  const given = { replicas: 3, args: flags, policy: '{"accept":"plain"}', ...change };
  const template = { spec: { containers: [{ name: 'binnacle', args: given.args }] } };
  const set = {
    metadata: {},
    spec: { replicas: given.replicas, template },
  } as unknown as MemberSet;
  const record = { members: 3, tlsMode: 'plain', values: flags.join() } as TakeoverRecord;
  const found = upgradeProblem(record, set, {
    metadata: {},
    data: { 'policy.json': given.policy },
  });
  expect(found).toEqual(problem && expect.stringContaining(problem));
});

test('the way back needs a cluster version that etcd can open', () => {
  const counts = ['3.5', '3.6', '3.7', '3.10', undefined].map(
    (version) => versionObstacles(version, '3.6').length,
  );
  expect(counts).toEqual([0, 0, 1, 1, 1]);
});

test('the way back starts with a pod that is down, or not at all', () => {
  expect(rolloutObstacles(['a', 'b', 'c'], ['a', 'b'])).toEqual([]);
  expect(rolloutObstacles(['a', 'b', 'c'], ['a', 'c'])).toEqual([expect.stringMatching(/^b is/)]);
});
