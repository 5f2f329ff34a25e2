// As a subchart, the chart honors each of Bitnami's values or lists it in the notes.
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { VERSION } from '../../node/src/operations/cluster-config/index.ts';
import {
  OTHER_CHARTS,
  PARENT_VALUES,
} from '../../node/src/operations/cluster-config/other-charts.ts';
import { needsHelm, valuesAt } from './testing/helm.ts';
import { ParentChart } from './testing/parent.ts';

const parent = new ParentChart();
afterAll(() => parent[Symbol.dispose]());
beforeEach(needsHelm);

const MIB = 2 ** 20;
const variable = (name: string, value: unknown) => ({ extraEnvVars: [{ name, value }] });
const quota = (bytes: number) => variable('ETCD_QUOTA_BACKEND_BYTES', String(bytes));

/** TLS alone would admit every client, where Bitnami's chart creates users by default. */
const REQUIRED: Record<string, [string, unknown][]> = {
  'auth.client.secureTransport': [['auth.rbac.create', false]],
};

/** A value for each key that is honored, and the text that it puts in the members' settings. */
const HONORED: readonly (readonly [path: string, value: unknown, effect: string])[] = [
  ['auth.client.enableAuthentication', true, '"mode":"mutual"'],
  ['auth.client.secureTransport', true, '"mode":"server"'],
  ['auth.rbac.create', false, '"mode":"plain"'],
  ['auth.rbac.enabled', false, '"mode":"plain"'],
  ['auth.tls.enabled', true, '"mode":"mutual"'],
  ['autoCompactionMode', 'periodic', 'compaction-mode=periodic'],
  ['autoCompactionRetention', '2h', 'retention=120m'],
  ['extraEnvVars', quota(64 * MIB).extraEnvVars, `bytes=${64 * MIB}`],
  ['persistence.enabled', false, '"sizeLimit":"8Gi"'],
  ['persistence.size', '5Gi', '"storage":"5Gi"'],
  ['persistence.storageClass', 'fast', '"storageClassName":"fast"'],
  ['replicaCount', '5', '"replicas":5'],
  ['service.port', 2379, '"containerPort":2379'],
  ['service.ports.client', 2379, '"containerPort":2379'],
];

/** protections.integration.test.ts shows the effect of these. */
const PROTECTIONS = /^(networkPolicy\.|auth\.rbac\.takenOver)/;

/** These fail the render, because they could hide a protection. */
const OPAQUE = /^(configuration|existingConfigmap|extraEnvVars.+)$/;

/** The other keys in the sections of Bitnami's chart 12 that are partly honored. */
const LISTED = `
  auth.rbac.allowNoneAuthentication auth.rbac.rootPassword
  auth.rbac.existingSecret auth.rbac.existingSecretPasswordKey
  auth.token.enabled auth.token.type auth.token.privateKey auth.token.signMethod auth.token.ttl
  auth.client.useAutoTLS auth.client.existingSecret
  auth.client.certFilename auth.client.certKeyFilename auth.client.caFilename
  auth.peer.secureTransport auth.peer.useAutoTLS
  auth.peer.existingSecret auth.peer.enableAuthentication
  auth.peer.certFilename auth.peer.certKeyFilename auth.peer.caFilename
  persistence.annotations persistence.labels persistence.accessModes persistence.selector
  service.ports.peer service.ports.metrics
  global.security.allowInsecureImages global.compatibility.openshift.adaptSecurityContext`
  .trim()
  .split(/\s+/);

describe('a value of Bitnami’s chart', () => {
  it.for(HONORED)('is honored: %s', async ([path, value, effect]) => {
    const { kit, set, warnings } = await parent.render(
      valuesAt([...(REQUIRED[path] ?? []), [path, value]]),
    );
    expect(JSON.stringify([kit, set])).toContain(effect);
    expect(warnings.filter((text) => text.startsWith(path))).toEqual([]);
  });

  it('is not declared as honored without such a test', () => {
    const honored = PARENT_VALUES.honored.filter((path) => !PROTECTIONS.test(path));
    expect(honored).toEqual(HONORED.map(([path]) => path));
  });

  it('is otherwise listed with its replacement, without its value, and changes nothing', async () => {
    const sections = /^(auth|persistence|service\.ports)$/;
    const honored = new Set(PARENT_VALUES.honored);
    const others = Object.keys(OTHER_CHARTS).filter(
      (key) => !sections.test(key) && !honored.has(key) && !OPAQUE.test(key),
    );
    const advice: Record<string, string> = { ...OTHER_CHARTS, ...PARENT_VALUES.ignored };
    const paths = [...LISTED, ...others];
    const usual = await parent.render({ tls: { mode: 'plain' } });
    const decided = [
      ['tls.mode', 'plain'],
      ['auth.rbac.takenOver', true],
    ] as const;
    const { warnings, ...members } = await parent.render(
      valuesAt([...paths.map((path) => [path, 'hunter2'] as const), ...decided]),
    );
    for (const path of paths)
      expect(
        warnings.find((text) => text.startsWith(`${path}: `)),
        path,
      ).toContain(advice[path]);
    expect(warnings.join()).not.toContain('hunter2');
    expect(usual).toMatchObject(members);
    const position = (path: string) => warnings.findIndex((text) => text.startsWith(path));
    expect(position('startFromSnapshot')).toBeLessThan(position('affinity'));
  });

  it.for([
    [
      { auth: { client: { future: 'x', secureTransport: true }, rbac: { create: false } } },
      'auth.client.future: is ignored',
    ],
    [{ client: { secureTransport: true } }, 'client.secureTransport: is ignored: use tls.mode'],
    [{ replicaCount: 1 }, 'tls.mode: is mutual, because the parent chart has no auth values'],
    [{ persistence: { storageClass: '-' } }, 'persistence.storageClass: - is ignored'],
    [{ persistence: { storageClass: 'a' }, global: { storageClass: 'b' } }, 'takes precedence'],
    [{ service: { port: 2379, ports: { client: 1 } } }, 'service.ports.client: is ignored'],
    [{ service: { externalTrafficPolicy: 'Cluster', loadBalancerClass: '' } }, 'has no effect'],
    [{ image: { tag: '3.5.9-debian-11-r1' } }, 'image.tag: is ignored'],
    [{ image: { repository: 'bitnami/etcd' } }, 'they name an image of etcd'],
    [{ podAnnotations: { a: '{{ .Release.Name }}' } }, 'podAnnotations: is used as written'],
    [variable('ETCD_SNAPSHOT_COUNT', '9'), 'ETCD_SNAPSHOT_COUNT is ignored: use extraEnv'],
    [variable('ETCD_LISTEN_PEER_URLS', 'x'), 'is ignored: remove it; Binnacle manages'],
    [variable('ETCD_QUOTA_BACKEND_BYTES', null), 'is ignored: use storage.quota'],
    [{ autoCompactionRetention: 'soon' }, 'so the history is not compacted'],
    [{ autoCompactionMode: 'revision', autoCompactionRetention: '1h' }, 'is not compacted'],
  ] as const)('is reported: %j', async ([values, warning]) => {
    expect((await parent.render(values)).warnings.join('\n')).toContain(warning);
  });
});

it.for([
  [{ autoCompactionRetention: 3 }, 'periodic 180m'],
  [{ autoCompactionMode: 'periodic', autoCompactionRetention: '24' }, 'periodic 1440m'],
  [{ autoCompactionRetention: '1.5h10m1s' }, 'periodic 101m'],
  [{ autoCompactionMode: 'revision', autoCompactionRetention: 10_000_000 }, 'revision 10000000'],
  [{ autoCompactionMode: 'revision', autoCompactionRetention: '0' }, 'periodic 0'],
  [{ autoCompactionMode: 'periodic', autoCompactionRetention: '' }, 'periodic 0'],
  [{ autoCompactionMode: 'periodic', autoCompaction: { retention: '1d' } }, 'periodic 1440m'],
  [{ autoCompactionRetention: '1h', autoCompaction: { mode: 'none' } }, 'periodic 0'],
  [variable('ETCD_AUTO_COMPACTION_RETENTION', '2'), 'periodic 120m'],
] as const)('compacts as etcd does with %j', async ([values, expected]) => {
  const { flags } = await parent.render(values);
  expect(`${flags['auto-compaction-mode']} ${flags['auto-compaction-retention']}`).toBe(expected);
});

describe('the quota', () => {
  it.for([
    ['1Gi', {}, 512, true],
    ['2Gi', {}, 1024, true],
    ['2049Mi', {}, 2048, false],
    ['2Gi', quota(8192 * MIB), 1024, true],
    ['5Gi', quota(4096 * MIB), 4096, false],
    ['1Gi', { storage: { quota: '900MiB' }, ...quota(8192 * MIB) }, 900, false],
  ] as const)('fits a volume of %s with %j', async ([size, values, mebibytes, isReported]) => {
    const { flags, warnings } = await parent.render({ persistence: { size }, ...values });
    expect(Number(flags['quota-backend-bytes']) / MIB).toBe(mebibytes);
    expect(warnings.some((text) => text.startsWith('storage.quota'))).toBe(isReported);
  });

  it('is rejected if the user sets one that does not fit', async () => {
    const values = { persistence: { size: '1Gi' }, storage: { quota: '2GiB' } };
    await expect(parent.render(values)).rejects.toThrow('does not fit on a volume of 1Gi');
  });
});

it('tells a parent’s own key from a typo by its value', async () => {
  const own = { client: { secureTransport: false }, sidecar: { enabled: true }, images: ['a'] };
  const { warnings } = await parent.render(own);
  expect(warnings).toContain('sidecar: unknown key; did you mean sidecars?');
  await expect(parent.render({ storge: { size: '9Gi' } })).rejects.toThrow('did you mean storage?');
});

const DIGEST = `sha256:${'7'.repeat(64)}`;

it.for([
  [{ repository: 'team/store', digest: DIGEST }, `example.com/team/store@${DIGEST}`],
  [{ digest: DIGEST }, `example.com/binnacle@${DIGEST}`],
  [{ repository: 'team/binnacle-etcd' }, `example.com/team/binnacle-etcd:${VERSION}`],
  [{ registry: 'docker.io', repository: 'team/binnacle' }, `docker.io/team/binnacle:${VERSION}`],
  [{ registry: 'docker.io' }, `localhost/binnacle:${VERSION}`],
  [{ repository: 'bitnami/etcd', digest: DIGEST }, `example.com/binnacle:${VERSION}`],
  [{ repository: 'mirror/bitnami-etcd', digest: DIGEST }, `example.com/binnacle:${VERSION}`],
] as const)("with Bitnami's tag, the image values %j give %s", async ([image, expected]) => {
  const { set } = await parent.render({
    image: { registry: 'example.com', tag: '3.5.18-debian-12-r5', ...image },
  });
  expect(set.spec.template.spec?.containers[0]?.image).toBe(expected);
});
