// Each value of Bitnami's chart, with what it does to the objects, is carried over, has no effect,
// or stops the takeover. None is dropped.
import { expect, test } from 'vitest';
import { convertTls } from '../certificates.ts';
import { nestedAt, type Values } from '../findings.ts';
import { obstaclesOf } from '../obstacles.ts';
import {
  OWN_PODS,
  inContainer,
  inPod,
  inPolicy,
  inService,
  inSet,
  inTemplate,
  installation,
  withEnv,
  withObject,
} from '../testing/installation.ts';
import { convert } from './index.ts';

const HARMLESS = Symbol('harmless');
const REFUSED = Symbol('refused');
const TLS = '/opt/bitnami/etcd/certs';

const balancer = (spec: Values) => inService({ spec: { type: 'LoadBalancer', ...spec } });
const security = (securityContext: Values) => inContainer({ securityContext });
const podMetadata = (metadata: Values) => inTemplate({ metadata });
const claim = (body: Values) => ({ claim: body });
const from = (peer: Values) => inPolicy({ ingress: [{ from: [peer] }] });
const snapshots = (spec: Values) => withObject('CronJob', 'my-etcd-snapshotter', { spec });
const apart = {
  requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'x', labelSelector: OWN_PODS }],
};
const JWT = `jwt,priv-key=${TLS}/token/key.pem,sign-method=ES256,ttl=7m`;
const monitor = { selector: OWN_PODS, podMetricsEndpoints: [{ port: 'client', interval: '7s' }] };

/** The keys, their effect, and a part of the values that carries it over. */
const VALUES: [keys: string, effect: Values, result: string | symbol][] = [
  ['replicaCount', inSet({ spec: { replicas: 5 } }), '"members":5'],
  [
    'clusterDomain',
    withEnv({ ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://a.my-etcd-headless.db.svc.x:2380' }),
    '"clusterDomain":"x"',
  ],
  ['commonLabels', inSet({ metadata: { labels: { x: 'y' } } }), '"commonLabels":{"x":"y"}'],
  [
    'commonAnnotations',
    inSet({ metadata: { annotations: { x: 'y' } } }),
    '"commonAnnotations":{"x":"y"}',
  ],
  ['podLabels', podMetadata({ labels: { x: 'y' } }), '"podLabels":{"x":"y"}'],
  ['podAnnotations', podMetadata({ annotations: { x: 'y' } }), '"podAnnotations":{"x":"y"}'],
  [
    'image.pullSecrets global.imagePullSecrets',
    inPod({ imagePullSecrets: [{ name: 'x' }] }),
    '"pullSecrets":["x"]',
  ],
  ['logLevel image.debug', withEnv({ ETCD_LOG_LEVEL: 'debug' }), '--log-level=debug'],
  [
    'autoCompactionMode autoCompactionRetention',
    withEnv({ ETCD_AUTO_COMPACTION_MODE: 'revision', ETCD_AUTO_COMPACTION_RETENTION: '7' }),
    '"mode":"revision","retention":"7"',
  ],
  [
    'auth.token.type auth.token.signMethod auth.token.ttl auth.token.privateKey.filename auth.token.privateKey.existingSecret',
    withEnv({ ETCD_AUTH_TOKEN: JWT }),
    'sign-method=ES256,ttl=7m',
  ],
  [
    'auth.client.secureTransport auth.client.existingSecret auth.client.certFilename auth.client.certKeyFilename',
    withEnv({ ETCD_CERT_FILE: `${TLS}/client/absent.pem` }),
    REFUSED,
  ],
  [
    'auth.client.enableAuthentication auth.client.caFilename',
    withEnv({ ETCD_AUTO_TLS: 'true', ETCD_CLIENT_CERT_AUTH: 'true' }),
    REFUSED,
  ],
  ['auth.client.useAutoTLS', withEnv({ ETCD_AUTO_TLS: 'true' }), REFUSED],
  [
    'auth.peer.secureTransport auth.peer.existingSecret auth.peer.enableAuthentication',
    withEnv({ ETCD_PEER_CERT_FILE: `${TLS}/peer/cert.pem` }),
    REFUSED,
  ],
  ['auth.peer.useAutoTLS', withEnv({ ETCD_PEER_AUTO_TLS: 'true' }), REFUSED],
  ['extraEnvVars', withEnv({ ETCD_CIPHER_SUITES: 'A,B' }), '--cipher-suites=A,B'],
  ['extraEnvVars', withEnv({ ETCD_TLS_MIN_VERSION: 'TLS1.3' }), '--tls-min-version=TLS1.3'],
  [
    'extraEnvVars',
    withEnv({ ETCD_CLIENT_CERT_ALLOWED_HOSTNAME: 'x' }),
    '--client-cert-allowed-hostname=x',
  ],
  [
    'extraEnvVars',
    withEnv({ ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT: '7' }),
    '--compaction-batch-limit=7',
  ],
  ['extraEnvVars', withEnv({ ETCD_QUOTA_BACKEND_BYTES: '4294967296' }), '"quota":"4096MiB"'],
  ...[
    'ETCD_CLIENT_CRL_FILE',
    'ETCD_PEER_CRL_FILE',
    'ETCD_FORCE_NEW_CLUSTER',
    'ETCD_NOVEL',
    'TZ',
  ].map((name): [string, Values, symbol] => ['extraEnvVars', withEnv({ [name]: 'true' }), REFUSED]),
  [
    'extraEnvVarsCM extraEnvVarsSecret',
    inContainer({
      env: [
        {
          name: 'ETCD_MAX_TXN_OPS',
          value: '7',
          valueFrom: { secretKeyRef: { name: 'x', key: 'y' } },
        },
      ],
    }),
    '"secretKeyRef":{"name":"x"',
  ],
  ['args', inContainer({ args: ['etcd', '--max-txn-ops', '7'] }), '--max-txn-ops=7'],
  ['command diagnosticMode.enabled', inContainer({ command: ['sleep'] }), REFUSED],
  [
    'configuration existingConfigmap',
    {
      ...inContainer({ volumeMounts: [{ name: 'c', mountPath: '/opt/bitnami/etcd/conf/' }] }),
      ...inPod({ volumes: [{ name: 'c', configMap: {} }] }),
    },
    REFUSED,
  ],
  [
    'lifecycleHooks',
    inContainer({ lifecycle: { postStart: { exec: { command: ['x'] } } } }),
    REFUSED,
  ],
  [
    'removeMemberOnContainerTermination',
    inContainer({ lifecycle: { preStop: { exec: { command: ['prestop.sh'] } } } }),
    REFUSED,
  ],
  [
    'containerPorts.client service.ports.client',
    withEnv({ ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:7' }),
    REFUSED,
  ],
  ['sidecars', inPod({ containers: [{ name: 'x' }] }), REFUSED],
  ['initContainers', inPod({ initContainers: [{ name: 'x' }] }), REFUSED],
  [
    'extraVolumes extraVolumeMounts',
    inContainer({ volumeMounts: [{ name: 'x', mountPath: '/x' }] }),
    REFUSED,
  ],
  [
    'extraVolumeClaimTemplates',
    inSet({ spec: { volumeClaimTemplates: [{ metadata: { name: 'x' } }] } }),
    REFUSED,
  ],
  ['extraDeploy', withObject('Ingress', 'x'), REFUSED],
  [
    'resources resourcesPreset',
    inContainer({ resources: { limits: { memory: '7Gi' } } }),
    '"memory":"7Gi"',
  ],
  ['podSecurityContext.fsGroup', inPod({ securityContext: { fsGroup: 7 } }), '"fsGroup":7'],
  [
    'podSecurityContext.sysctls podSecurityContext.supplementalGroups',
    inPod({ securityContext: { supplementalGroups: [7] } }),
    '[7]',
  ],
  ['containerSecurityContext.runAsUser', security({ runAsUser: 7 }), '"runAsUser":7'],
  [
    'containerSecurityContext.seLinuxOptions containerSecurityContext.seccompProfile',
    security({ seLinuxOptions: { level: 'x' } }),
    '"level":"x"',
  ],
  [
    'podAntiAffinityPreset affinity',
    inPod({ affinity: { podAntiAffinity: apart } }),
    '"topologyKey":"x","labelSelector":{"matchLabels":{"app.kubernetes.io/name":"binnacle"',
  ],
  [
    'podAffinityPreset nodeAffinityPreset.key',
    inPod({ affinity: { nodeAffinity: { x: 'y' } } }),
    '"nodeAffinity":{"x":"y"}',
  ],
  [
    'topologySpreadConstraints',
    inPod({ topologySpreadConstraints: [{ labelSelector: OWN_PODS }] }),
    '[{"labelSelector":{"matchLabels":{"app.kubernetes.io/name":"binnacle"',
  ],
  ...[
    'nodeSelector',
    'tolerations',
    'priorityClassName',
    'schedulerName',
    'runtimeClassName',
    'hostAliases',
    'shareProcessNamespace',
  ].map((key): [string, Values, string] => [key, inPod({ [key]: 'x' }), `"${key}":"x"`]),
  ['service.type', balancer({}), '"type":"LoadBalancer"'],
  [
    'service.annotations',
    inService({ metadata: { annotations: { x: 'y' } } }),
    '"annotations":{"x":"y"}',
  ],
  ...[
    'loadBalancerIP',
    'loadBalancerClass',
    'loadBalancerSourceRanges',
    'externalTrafficPolicy',
  ].map((key): [string, Values, string] => [
    `service.${key}`,
    balancer({ [key]: 'x' }),
    `"${key}":"x"`,
  ]),
  ['service.nodePorts.client', { port: { nodePort: 30007 } }, '"nodePort":30007'],
  ['service.clientPortNameOverride', { port: { name: 'x' } }, REFUSED],
  ['service.externalIPs', inService({ spec: { externalIPs: ['x'] } }), REFUSED],
  [
    'service.sessionAffinity service.sessionAffinityConfig',
    inService({ spec: { sessionAffinity: 'ClientIP' } }),
    REFUSED,
  ],
  [
    'service.extraPorts metrics.useSeparateEndpoint service.ports.metrics',
    inService({ spec: { ports: [{ port: 7 }] } }),
    REFUSED,
  ],
  ['service.enabled', { port: { port: 0 } }, REFUSED],
  [
    'service.headless.annotations',
    withObject('Service', 'my-etcd-headless', { metadata: { annotations: { x: 'y' } } }),
    REFUSED,
  ],
  ['persistence.enabled', { claim: null }, REFUSED],
  [
    'persistence.size',
    claim({ spec: { resources: { requests: { storage: '7Gi' } } } }),
    '"size":"7Gi"',
  ],
  [
    'persistence.storageClass global.defaultStorageClass',
    claim({ spec: { storageClassName: 'x' } }),
    '"class":"x"',
  ],
  ['persistence.labels', claim({ metadata: { labels: { x: 'y' } } }), '"labels":{"x":"y"}'],
  [
    'persistence.annotations',
    claim({ metadata: { annotations: { x: 'y' } } }),
    '"annotations":{"x":"y"}',
  ],
  ['persistence.selector', claim({ spec: { selector: OWN_PODS } }), REFUSED],
  [
    'networkPolicy.allowExternal networkPolicy.extraIngress',
    from({ podSelector: { matchLabels: { x: 'y' } } }),
    '"clients":[{"podSelector":{"matchLabels":{"x":"y"}}}]',
  ],
  [
    'networkPolicy.ingressNSMatchLabels networkPolicy.ingressNSPodMatchLabels',
    from({ namespaceSelector: {} }),
    '"clients":[{"namespaceSelector":{}}]',
  ],
  [
    'networkPolicy.allowExternalEgress networkPolicy.extraEgress',
    inPolicy({ policyTypes: ['Egress'], egress: [{ ports: [{ port: 7 }] }] }),
    '"egress":[{"ports":[{"port":7}]}]',
  ],
  [
    'metrics.enabled metrics.podAnnotations',
    podMetadata({ annotations: { 'prometheus.io/port': '2379' } }),
    '"prometheus.io/port":"2381"',
  ],
  [
    'metrics.podMonitor.enabled metrics.podMonitor.interval',
    withObject('PodMonitor', 'x', { spec: monitor }),
    '"port":"metrics","interval":"7s"',
  ],
  [
    'metrics.prometheusRule.enabled metrics.prometheusRule.rules',
    withObject('PrometheusRule', 'x', { spec: { groups: ['y'] } }),
    '"groups":["y"]',
  ],
  [
    'disasterRecovery.enabled disasterRecovery.cronjob.schedule',
    snapshots({ schedule: '7 * * * *' }),
    '"enabled":true,"schedule":"7 * * * *"',
  ],
  [
    'disasterRecovery.cronjob.command',
    snapshots(
      nestedAt(['jobTemplate', 'spec', 'template', 'spec'], { containers: [{ command: ['x'] }] }),
    ),
    REFUSED,
  ],
  ['serviceAccount.name serviceAccount.create', inPod({ serviceAccountName: 'x' }), REFUSED],
  [
    'serviceAccount.annotations',
    {
      ...inPod({ serviceAccountName: 'x' }),
      ...withObject('ServiceAccount', 'x', { metadata: { annotations: { x: 'y' } } }),
    },
    '"memberAnnotations":{"x":"y"}',
  ],
  [
    'pdb.minAvailable pdb.maxUnavailable',
    withObject('PodDisruptionBudget', 'my-etcd', { spec: { minAvailable: 3 } }),
    '"maxUnavailable":0',
  ],
  [
    'pdb.create',
    withObject('PodDisruptionBudget', 'my-etcd', { spec: { minAvailable: '51%' } }),
    HARMLESS,
  ],
  ['networkPolicy.enabled', inPolicy({ ingress: [{ ports: [{ port: 2379 }] }] }), HARMLESS],
  ['defrag.enabled defrag.cronjob.schedule', withObject('CronJob', 'my-etcd-defrag'), HARMLESS],
  [
    'volumePermissions.enabled',
    inPod({ initContainers: [{ name: 'volume-permissions' }] }),
    HARMLESS,
  ],
  ['service.clusterIP', inService({ spec: { clusterIP: '10.0.0.7' } }), HARMLESS],
  [
    'updateStrategy.type podManagementPolicy',
    inSet({ spec: { updateStrategy: { type: 'OnDelete' } } }),
    HARMLESS,
  ],
  [
    'persistentVolumeClaimRetentionPolicy.whenDeleted',
    inSet({ spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } } }),
    HARMLESS,
  ],
  [
    'terminationGracePeriodSeconds automountServiceAccountToken',
    inPod({ terminationGracePeriodSeconds: 7 }),
    HARMLESS,
  ],
  [
    'livenessProbe.enabled readinessProbe.enabled startupProbe.enabled customLivenessProbe customReadinessProbe customStartupProbe',
    inContainer({ startupProbe: { periodSeconds: 7 } }),
    HARMLESS,
  ],
  [
    'image.registry image.repository image.tag image.digest image.pullPolicy global.imageRegistry',
    inContainer({ image: 'x' }),
    HARMLESS,
  ],
  [
    'containerSecurityContext.privileged containerSecurityContext.capabilities',
    security({ privileged: true }),
    HARMLESS,
  ],
  [
    'maxProcs initialClusterToken initialClusterState',
    withEnv({ GOMAXPROCS: '7', ETCD_INITIAL_CLUSTER_TOKEN: 'x' }),
    HARMLESS,
  ],
  [
    'startFromSnapshot.enabled startFromSnapshot.existingClaim',
    withEnv({ ETCD_START_FROM_SNAPSHOT: 'yes' }),
    HARMLESS,
  ],
  // The password is copied to a Secret, which is not among the values.
  [
    'auth.rbac.create auth.rbac.rootPassword auth.rbac.existingSecret auth.rbac.allowNoneAuthentication usePasswordFiles',
    withEnv({ ETCD_ROOT_PASSWORD: 'x' }),
    HARMLESS,
  ],
  [
    'preUpgradeJob.enabled kubeVersion nameOverride fullnameOverride namespaceOverride',
    {},
    HARMLESS,
  ],
  ['novel service.novel auth.rbac.novel', {}, REFUSED],
];

async function outcome(...changes: Values[]) {
  const found = installation(...changes);
  const kubectl = { get: async () => undefined }; // no Secret exists
  const tls = await convertTls({ kubectl, clientSecret: '', peerSecret: '' }, found, false);
  const { values, findings } = convert(found, tls);
  return {
    values: JSON.stringify(values),
    isRefused: [...obstaclesOf(found), ...findings].length > 0,
  };
}

test.each(
  VALUES.flatMap(([keys, ...rest]) => keys.split(' ').map((key) => [key, ...rest] as const)),
)('%s (%#)', async (key, effect, result) => {
  const path = key.split('.');
  const values = nestedAt(path.slice(0, -1), { [path.at(-1)!]: 'set' });
  const [before, after] = [await outcome(), await outcome(effect, { release: { values } })];
  expect([before.isRefused, after.isRefused]).toEqual([false, result === REFUSED]);
  if (result === HARMLESS) expect(after.values).toBe(before.values);
  if (typeof result !== 'string') return;
  expect(after.values).toContain(result);
  expect(before.values).not.toContain(result);
});

test.each([
  inPod({ hostNetwork: true }),
  inContainer({ volumeDevices: ['x'] }),
  inSet({ spec: { ordinals: { start: 1 } } }),
])('a field that no value sets stops it too: %j', async (change) =>
  expect((await outcome(change)).isRefused).toBe(true),
);

test('the user of the image stays', async () => {
  expect((await outcome()).values).toContain('"securityContext":{"runAsUser":1001}');
});

test('a quota that does not fit is lowered, and the plan says so', () => {
  const { values, notes } = convert(
    installation(claim({ spec: { resources: { requests: { storage: '2Gi' } } } })),
  );
  expect([values, notes]).toMatchObject([
    { storage: { quota: '1024MiB' } },
    [expect.stringContaining('1024MiB')],
  ]);
});

test("a subchart's values leave to the parent what it sets", () => {
  const of = (values: Values) =>
    convert(installation({ release: { path: ['etcd'], values } })).values;
  expect(of({ replicaCount: 3 })).not.toHaveProperty('members');
  expect(of({})).toHaveProperty('members', 3);
  expect(of({})).not.toHaveProperty('fullnameOverride');
});

test("the chart's policy does not open a port that another one closes", () => {
  const denyAll = {
    kind: 'NetworkPolicy',
    metadata: { name: 'deny' },
    spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
  };
  const { values } = convert(installation({ selecting: [denyAll] }));
  expect(values['networkPolicy']).toEqual({ clients: [expect.anything()], defaultDeny: true });
});
