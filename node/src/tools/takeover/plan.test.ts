// What a takeover concludes from the objects of an etcd.
import { describe, expect, test } from 'vitest';
import { rolloutObstacles, versionObstacles } from './back.ts';
import { sourcesOf } from './certificates.ts';
import { readCopies } from './credentials.ts';
import type { MemberSet } from './etcd-pod.ts';
import { lostSelectors } from './lost-selectors.ts';
import { obstaclesOf, toolFindings } from './obstacles.ts';
import type { TakeoverRecord } from './record.ts';
import { objectsIn } from './release.ts';
import { isFor, replacing } from './selectors.ts';
import {
  INSTANCE,
  LABELS,
  OWN_PODS,
  inContainer,
  inSet,
  inTemplate,
  installation,
  withEnv,
} from './testing/installation.ts';
import { upgradeProblem } from './upgrade.ts';

const HOOK = inContainer({
  lifecycle: { preStop: { exec: { command: ['/scripts/prestop.sh'] } } },
});
const TLS = '/opt/bitnami/etcd/certs';

test.each([
  ['one member', installation(inSet({ spec: { replicas: 1 } }))],
  ['a hook that only waits', installation(inContainer({ lifecycle: { preStop: {} } }))],
  ['a disabled hook', installation(HOOK, withEnv({ ETCD_DISABLE_PRESTOP: 'yes' }))],
])('an installation with %s can be taken over', (_, found) => {
  expect(obstaclesOf(found)).toEqual([]);
});

const ofHelm = inSet({ metadata: { annotations: { 'meta.helm.sh/release-name': 'my' } } });

test.each([
  ['no deployed release', { ...installation(ofHelm), release: undefined }],
  ['Not all data', installation(withEnv({ ETCD_DATA_DIR: '/bitnami/etcd/other' }))],
  ['Not all data', installation(inContainer({ args: ['--wal-dir=/wal'] }))],
  [
    'addresses differ',
    installation(withEnv({ ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://10.0.0.1:2380' })),
  ],
  ['until every pod has restarted', { ...installation(), pods: installation(HOOK).pods }],
  ['Not ready: my-etcd-0', { ...installation(), pods: [undefined] }],
])('a refusal mentions "%s"', (text, found) => {
  expect(obstaclesOf(found)).toEqual([expect.stringContaining(text)]);
});

test.each([
  [
    'Argo CD',
    installation(inSet({ metadata: { annotations: { 'argocd.argoproj.io/tracking-id': '' } } })),
  ],
  ['Flux', installation(inSet({ metadata: { labels: { 'helm.toolkit.fluxcd.io/name': 'my' } } }))],
  ['Another tool', { ...installation(), release: undefined }],
])('%s must be paused', (tool, found) => {
  expect(toolFindings(found)).toEqual([{ name: 'tool', text: expect.stringContaining(tool) }]);
});

test('the password and a binary token key are copied byte for byte', async () => {
  const key = Buffer.from([0xff, 0xfe, 0, 0x80]);
  const password = Buffer.from('pässword');
  const stored: Record<string, Record<string, string>> = {
    'my-etcd': { 'etcd-root-password': password.toString('base64') },
    token: { key: key.toString('base64') },
  };
  const kubectl = { get: async (_: string, name: string) => ({ data: stored[name] ?? {} }) };
  const { template } = installation(
    withEnv({
      ETCD_ROOT_PASSWORD_FILE: '/opt/bitnami/etcd/secrets/etcd-root-password',
      ETCD_AUTH_TOKEN: `jwt,priv-key=${TLS}/token/key,sign-method=HS256`,
    }),
  );
  expect(Object.fromEntries(await readCopies(kubectl, 'my-etcd', template))).toEqual({
    'my-etcd-login': { username: Buffer.from('root'), password },
    'my-etcd-token-key': { 'priv-key': key },
  });
});

test("certificates stay in the user's Secrets, under their own keys", () => {
  const files = {
    ETCD_CERT_FILE: `${TLS}/client/cert.pem`,
    ETCD_KEY_FILE: `${TLS}/client/key.pem`,
  };
  const { template } = installation(withEnv(files));
  const server = {
    secret: 'client',
    keys: { certificate: 'cert.pem', key: 'key.pem', ca: 'ca.crt' },
  };
  expect(sourcesOf(template, { clientSecret: '', peerSecret: '' })).toEqual({
    server,
    client: server,
  });
});

test('the key of a subchart is the path of its templates', () => {
  const sources = [
    'etcd/templates/a',
    'shop/charts/store/templates/a',
    'all/charts/shop/charts/store/templates/a',
  ];
  const manifest = sources.map((source) => `---\n# Source: ${source}\nkind: A\nkind: A\n`).join('');
  expect(objectsIn(manifest).map(({ path }) => path.join())).toEqual(['', 'store', 'shop,store']);
});

describe('selectors', () => {
  const service = (name: string, selector: object) => ({
    kind: 'Service',
    metadata: { name },
    spec: { selector },
  });
  const policy = (name: string, peer: object, namespace = 'db') => ({
    kind: 'NetworkPolicy',
    metadata: { name, namespace },
    spec: { podSelector: { matchLabels: { app: 'web' } }, egress: [{ to: [peer] }] },
  });

  test("are replaced wherever they mean etcd's pods, and nowhere else", () => {
    const peers = [INSTANCE, LABELS].map((matchLabels) => ({ podSelector: { matchLabels } }));
    const spec = { podSelector: {}, ingress: [{}, { from: peers }], egress: [{ to: peers }] };
    const paths = replacing(
      { kind: 'NetworkPolicy', metadata: {}, spec },
      (one) => isFor(one, LABELS),
      {},
    );
    expect(paths.filter((_, at) => at % 2 === 1)).toMatchObject([
      { path: '/spec/ingress/1/from/1/podSelector/matchLabels' },
      { path: '/spec/egress/0/to/1/podSelector/matchLabels' },
    ]);
  });

  test('that would no longer match stop the takeover', () => {
    const byName = {
      matchExpressions: [{ key: 'app.kubernetes.io/name', operator: 'In', values: ['etcd'] }],
    };
    const inNamespace = (name: string) => ({
      podSelector: OWN_PODS,
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
    });
    const selecting = [
      service('own', LABELS),
      service('wide', INSTANCE),
      service('by-pod-label', { tier: 'store' }),
      service('parent', { ...INSTANCE, 'app.kubernetes.io/name': 'apisix' }),
      policy('by-expression', { podSelector: byName }),
    ];
    const elsewhere = [
      policy('to-here', inNamespace('db'), 'shop'),
      policy('to-another', inNamespace('test'), 'shop'),
      policy('to-its-own', { podSelector: OWN_PODS }, 'shop'),
    ];
    const found = installation(
      { selecting },
      inTemplate({ metadata: { labels: { tier: 'store' } } }),
    );
    const { findings = [], notes } = lostSelectors(found, elsewhere);
    expect(findings.map(({ name }) => name)).toEqual([
      'Service/wide',
      'NetworkPolicy/by-expression',
      'shop/NetworkPolicy/to-here',
    ]);
    expect(notes).toEqual([expect.stringMatching(/^Service\/own is not part of the release/)]);
    expect(lostSelectors(installation(), undefined).notes).toEqual([
      expect.stringContaining('were not checked'),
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
  const set: MemberSet = {
    metadata: {},
    spec: { replicas: given.replicas, serviceName: '', selector: {}, template },
  };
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
