// Configurations for comparing the chart with infra/objects: each key on its own, plus pairwise
// combinations of the settings that add or remove objects.
import type { ClusterConfigInput } from '../../../node/src/operations/cluster-config/index.ts';
import { CLIENTS } from './clients.ts';
import { derivedConfigurations } from './key-coverage.ts';
import { RECOVERY } from './recovery.ts';
import { STANDBY } from './standby.ts';
import { SECONDARY } from './secondary.ts';

type Input = ClusterConfigInput;
type Named = readonly [string, Input];

const S3 = { bucket: 'backups', region: 'eu-central-1', endpoint: 'https://s3.example.com' };
/** What the restricted Pod Security Standard requires. Users must set it on their own sidecars. */
const RESTRICTED = {
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
};
const secrets = { serverSecret: 'web-tls', peerSecret: 'peers-tls', clientSecret: 'users-tls' };

/** Settings that add or remove objects or parts of them. Every pair of choices is covered. */
const CHOICES: readonly (readonly Input[])[] = [
  (['plain', 'server', 'mutual'] as const).map((mode) => ({ tls: { mode } })),
  [{}, { tls: { issuer: 'cert-manager' } }, { tls: { issuer: 'provided', provided: secrets } }],
  [
    {},
    { backup: { enabled: true } },
    { backup: { enabled: true, destination: { volume: { existingClaim: 'nas' } } } },
    {
      backup: { enabled: true, destination: { kind: 's3', s3: S3 }, encryption: { secret: 'key' } },
    },
    {
      backup: {
        enabled: true,
        verify: false,
        destination: { kind: 's3', s3: { ...S3, credentialsSecret: 's3-login' } },
      },
    },
  ],
  [
    {},
    { monitoring: { serviceMonitor: { enabled: true } } },
    { monitoring: { serviceMonitor: { enabled: true }, prometheusRule: { enabled: false } } },
    { monitoring: { serviceMonitor: { enabled: true }, dashboard: { enabled: false } } },
  ],
  [
    {},
    { networkPolicy: { enabled: false } },
    { networkPolicy: { clients: [{ podSelector: { matchLabels: { app: 'web' } } }] } },
  ],
  [
    { service: { type: 'ClusterIP' } },
    { service: { type: 'NodePort', nodePort: 32379 } },
    { service: { type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0/8'] } },
  ],
  [{ members: 1 }, { members: 3 }, { members: 5 }, { members: 9 }],
  [{}, { disruptionBudget: { enabled: false } }],
];

const TOLERATION = {
  key: 'dedicated',
  operator: 'Equal',
  value: 'db',
  effect: 'NoSchedule',
} as const;
const AFFINITY = {
  nodeAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [{ matchExpressions: [{ key: 'gpu', operator: 'DoesNotExist' }] }],
    },
  },
};

/** Every other key, one at a time. Booleans, enums and integers that are missing are derived. */
const SINGLE: readonly Input[] = [
  {},
  { image: { registry: '' } },
  { audit: { path: 'stdout' } },
  {
    audit: { path: '/var/log/audit/audit.log' },
    extraVolumes: [{ name: 'audit-log', emptyDir: {} }],
    extraVolumeMounts: [{ name: 'audit-log', mountPath: '/var/log/audit' }],
  },
  { backup: { enabled: true, retiredKeys: ['0123456789abcdef'] } },
  { tls: { certificateGeneration: 2 }, backup: { enabled: true, waitForRestore: true } },
  {
    audit: {
      path: '/var/lib/binnacle/audit/audit.log',
      mode: 'blocking',
      maxFiles: 3,
      policy: { rules: [{ level: 'request', prefixes: ['/a&b/'] }, { level: 'metadata' }] },
    },
  },
  { image: { registry: 'registry.example.com:5000/team', repository: 'a/b', tag: '1.10' } },
  { image: { digest: `sha256:${'0a'.repeat(32)}` } },
  { image: { pullPolicy: 'Always', pullSecrets: ['login', 'other', { name: 'login' }] } },
  {
    resources: { requests: { cpu: '1', memory: '1.5Gi' }, limits: { memory: '3G', cpu: '1500m' } },
  },
  { resources: { requests: { cpu: '', memory: '' }, limits: { memory: '' } } },
  { resources: { requests: { cpu: 0.5, memory: 1_500_000_000 }, limits: { cpu: 2 } } },
  {
    reconcile: {
      resources: { requests: { cpu: '', memory: '1Gi' }, limits: { memory: '2Gi', cpu: '1' } },
    },
  },
  {
    resources: { requests: { 'ephemeral-storage': '1Gi' }, limits: { 'ephemeral-storage': '2Gi' } },
    backup: { enabled: true },
  },
  { resources: { limits: { 'ephemeral-storage': '9Gi' } }, backup: { enabled: true } },
  { resources: { limits: { 'ephemeral-storage': '' } }, backup: { enabled: true } },
  { resources: { requests: { 'ephemeral-storage': '9Gi' } }, backup: { enabled: true } },
  { resources: { requests: { 'ephemeral-storage': '' } }, backup: { enabled: true } },
  { podSecurityContext: { fixedUser: false }, backup: { enabled: true } },
  { storage: { size: '20Gi', templateSize: '8Gi', class: 'fast', quota: '1.5 GiB' } },
  { storage: { size: '5Gi', templateSize: '8Gi', class: 'new', templateClass: '', generation: 2 } },
  { storage: { templateClass: 'old', generation: 3 } },
  { platform: 'openshift', backup: { enabled: true } },
  { placement: { whenUnsatisfiable: 'DoNotSchedule' } },
  { placement: { topologyKey: 'example.com/rack', whenUnsatisfiable: 'DoNotSchedule' } },
  {
    placement: {
      priorityClassName: 'important',
      affinity: {
        podAntiAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [
            {
              weight: 1,
              podAffinityTerm: {
                topologyKey: 'example.com/rack',
                labelSelector: { matchLabels: { app: 'cache' } },
              },
            },
          ],
        },
      },
    },
    backup: { enabled: true },
  },
  { service: { trafficDistribution: 'PreferClose' } },
  { networkPolicy: { defaultDeny: true }, backup: { enabled: true } },
  ...['http://store.example', 'https://store.example:9000/', 'http://[fd00::1]:9000'].map(
    (endpoint) => ({
      networkPolicy: { defaultDeny: true, egress: [{ ports: [{ port: 4317 }] }] },
      backup: {
        enabled: true,
        destination: { kind: 's3' as const, s3: { bucket: 'example', endpoint } },
      },
    }),
  ),
  { storage: { size: '2Gi' }, autoCompaction: { mode: 'periodic', retention: 5 } },
  { storage: { size: '1G' }, autoCompaction: { mode: 'periodic', retention: '12' } },
  { storage: { quota: '500MB', autoDefragment: false, dataCheck: false } },
  { storage: { size: '100Gi', quota: '33GB' }, backup: { enabled: true } },
  { storage: { size: '100Gi', quota: '32GiB' }, resources: { limits: { memory: 1_000_000_000 } } },
  { storage: { size: '100Gi', quota: '32GiB' }, resources: { limits: { memory: '' } } },
  {
    storage: { size: '100Gi', quota: '8GiB' },
    resources: { requests: { memory: '256Mi' }, limits: { memory: '2Gi' } },
  },
  { storage: { size: '5e9', templateSize: '4.E9' }, resources: { requests: { cpu: '.5' } } },
  {
    tls: {
      caGeneration: 7,
      caLifetimeDays: 100,
      certificateLifetimeDays: 10,
      clientGraceSeconds: 5,
      oldCaIdleMinutes: 30,
      rotateInBackground: false,
      pinIssuer: true,
    },
    monitoring: { serviceMonitor: { enabled: true } },
  },
  { tls: { renewal: { schedule: '*/5 1-5 * jan,mar SUN' } } },
  { tls: { extraSans: ['db.example.com', '*.db.example.com', '10.0.0.5', 'fd00::5'] } },
  { tls: { extraSans: ['db.example.com', '10.0.0.5', 'fd00::5'], issuer: 'cert-manager' } },
  { tls: { clusterDomain: 'cluster.example.com' } },
  { tls: { clusterDomain: 'cluster.example.com', issuer: 'cert-manager' } },
  { tls: { issuer: 'cert-manager', caGeneration: 2, certificateGeneration: 3 } },
  { tls: { trustBundle: { name: 'company-cas' } } },
  { tls: { issuer: 'cert-manager', trustBundle: { name: 'cas', kind: 'Secret', key: 'all.pem' } } },
  { tls: { issuer: 'provided', provided: { ...secrets, peerSecret: 'binnacle-peer-tls' } } },
  {
    tls: {
      issuer: 'provided',
      provided: {
        serverSecret: 'certs',
        peerSecret: 'certs',
        clientSecret: 'certs',
        serverKeys: { certificate: 'cert.pem', key: 'key.pem', ca: 'ca.pem' },
        peerKeys: { certificate: 'peer.pem', key: 'peer-key.pem', ca: 'peer-ca.pem' },
        clientKeys: { certificate: 'client.pem', key: 'client-key.pem', ca: 'ca.pem' },
      },
    },
  },
  { tls: { issuer: 'provided', provided: { ...secrets, peerKeys: { key: 'key.pem' } } } },
  { tls: { issuer: 'provided', mode: 'plain', provided: { serverSecret: 'web-tls' } } },
  {
    tls: {
      issuer: 'cert-manager',
      certManager: {
        issuerName: 'corporate',
        issuerKind: 'AWSPCAClusterIssuer',
        keyAlgorithm: 'RSA',
        issuerGroup: 'ca.example.com',
      },
    },
  },
  { placement: { nodeSelector: { disktype: 'ssd', 'example.com/on': 'true' } } },
  {
    placement: {
      tolerations: [TOLERATION, { operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 5 }],
    },
  },
  { rollout: { proofSeconds: 0, startTimeoutSeconds: 600, partition: 2 } },
  { placement: { leaderZones: ['eu-central-1a', '2'] } },
  {
    podSpec: {
      securityContext: { runAsUser: 1001, runAsGroup: 0, fsGroup: 1_000_680_000 },
      schedulerName: 'packing',
      runtimeClassName: 'gvisor',
      dnsConfig: { options: [{ name: 'ndots', value: '2' }] },
      hostUsers: false,
    },
    backup: { enabled: true },
  },
  {
    podSpec: {
      securityContext: {
        fsGroup: 1001,
        seccompProfile: { type: 'Localhost', localhostProfile: 'binnacle.json' },
      },
    },
    podSecurityContext: { fixedUser: false },
  },
  { placement: { affinity: AFFINITY, priorityClassName: 'high' } },
  { placement: { topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'DoNotSchedule' } },
  { members: 5, disruptionBudget: { maxUnavailable: 2 } },
  { disruptionBudget: { maxUnavailable: 0 } },
  { service: { annotations: { 'example.com/on': 'true', note: '<a> & "b"' } } },
  {
    service: {
      type: 'LoadBalancer',
      loadBalancerIP: '10.0.0.5',
      loadBalancerClass: 'service.k8s.aws/nlb',
      externalTrafficPolicy: 'Local',
      ipFamilyPolicy: 'PreferDualStack',
    },
  },
  {
    backup: {
      enabled: true,
      schedule: '@daily',
      maxAgeHours: 72,
      destination: { volume: { size: '100Gi', class: 'slow' } },
      retention: { count: 3, days: 14 },
    },
    monitoring: { serviceMonitor: { enabled: true } },
  },
  {
    backup: {
      enabled: true,
      destination: {
        kind: 's3',
        s3: {
          ...S3,
          prefix: 'a/b<c>&',
          forcePathStyle: false,
          serverSideEncryption: 'aws:kms',
          kmsKeyId: 'arn:aws:kms:1',
        },
      },
    },
  },
  { autoCompaction: { mode: 'periodic', retention: '2d' } },
  { autoCompaction: { mode: 'periodic', retention: '90m' } },
  { autoCompaction: { mode: 'revision', retention: 10_000_000 } },
  {
    monitoring: {
      serviceMonitor: { enabled: true, interval: '1m', labels: { release: 'prometheus' } },
      prometheusRule: { labels: { role: 'alerts' }, runbookBase: 'https://wiki.example.com/x#' },
      dashboard: { labels: { grafana_folder: 'stores' } },
    },
  },
  {
    commonLabels: { team: 'storage', empty: '', 'app.kubernetes.io/component': 'mine' },
    commonAnnotations: { owner: 'a & "b"', 'cert-manager.io/issue-temporary-certificate': 'true' },
    tls: { issuer: 'cert-manager' },
    backup: { enabled: true },
    service: { annotations: { owner: 'network' } },
  },
  {
    podLabels: { team: 'members', app: 'etcd', empty: '' },
    podAnnotations: { 'sidecar.istio.io/inject': 'false' },
    serviceAccount: {
      annotations: { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::1:role/backup' },
      memberAnnotations: { owner: 'storage' },
      reconcileAnnotations: { owner: 'platform' },
      backupAnnotations: { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::1:role/bucket' },
    },
    stopped: true,
    extraEnv: [
      { name: 'NODE_EXTRA_CA_CERTS', value: '/etc/ca/ca.crt' },
      // A reserved name, and a duplicate.
      { name: 'POD_NAME', value: 'mine' },

      { name: 'TZ', value: 'UTC' },
      { name: 'TZ', value: 'CET' },
    ],
    extraVolumes: [{ name: 'ca', configMap: { name: 'company-ca' } }],
    extraVolumeMounts: [{ name: 'ca', mountPath: '/etc/ca', readOnly: true }],
    backup: { enabled: true },
  },
  {
    memberServices: {
      enabled: true,
      type: 'NodePort',
      annotations: { 'external-dns.alpha.kubernetes.io/hostname': '%POD%.example.com' },
    },
    service: { appProtocol: 'kubernetes.io/h2c' },
    tls: { extraSans: ['*.example.com'] },
  },
  { storage: { ephemeral: true, size: '3Gi', quota: '1GiB' } },
  { storage: { labels: { team: 'storage' }, annotations: { 'example.com/backup': 'no' } } },
  {
    sidecars: [
      { name: 'proxy', image: 'example.com/proxy:1', args: ['--port=2379'], ...RESTRICTED },
    ],
    initContainers: [{ name: 'prepare', image: 'example.com/prepare:1', ...RESTRICTED }],
    disruptionBudget: { unhealthyPodEvictionPolicy: 'AlwaysAllow' },
    networkPolicy: { egress: [{ to: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }] },
    placement: {
      topologySpreadConstraints: [
        { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' },
        {
          maxSkew: 2,
          topologyKey: 'host',
          whenUnsatisfiable: 'ScheduleAnyway',
          labelSelector: { matchLabels: { app: 'x' } },
        },
      ],
    },
  },
  ...RECOVERY,
  ...STANDBY,
  ...SECONDARY,
  ...CLIENTS,
  { extraFlags: ['--heartbeat-interval=200', '--log-level=debug: "x"'] },
];

export function configurations(): Named[] {
  const written = [...SINGLE, ...pairs(CHOICES)];
  return [...written, ...derivedConfigurations(written)].map((input) => [
    JSON.stringify(input),
    input,
  ]);
}

/** Two choices can both set keys in the tls section. */
function joined(a: Input, b: Input): Input {
  return { ...a, ...b, tls: { ...a.tls, ...b.tls } };
}

/** A small set of configurations that covers every pair of choices from different lists. */
function pairs(lists: readonly (readonly Input[])[]): Input[] {
  const open = new Set<string>();
  const keyOf = (a: number, i: number, b: number, j: number): string => `${a}.${i} ${b}.${j}`;
  lists.forEach((first, a) =>
    lists.slice(a + 1).forEach((second, offset) => {
      for (const i of first.keys())
        for (const j of second.keys()) open.add(keyOf(a, i, a + 1 + offset, j));
    }),
  );
  const found: Input[] = [];
  while (open.size > 0) {
    const chosen = chooseRow(lists, open, keyOf);
    for (let a = 0; a < chosen.length; a++)
      for (let b = a + 1; b < chosen.length; b++) open.delete(keyOf(a, chosen[a]!, b, chosen[b]!));
    found.push(chosen.map((index, list) => lists[list]![index]!).reduce(joined));
  }
  return found;
}

/**
 * Starts from an uncovered pair, then greedily picks the choices that cover the most other pairs.
 */
function chooseRow(
  lists: readonly (readonly Input[])[],
  open: ReadonlySet<string>,
  keyOf: (a: number, i: number, b: number, j: number) => string,
): number[] {
  const [first = ''] = open;
  const row = new Map<number, number>();
  for (const part of first.split(' ')) {
    const [list = 0, index = 0] = part.split('.').map(Number);
    row.set(list, index);
  }
  for (const [list, choices] of lists.entries()) {
    if (row.has(list)) continue;
    const meets = [...choices.keys()].map(
      (index) =>
        [...row].filter(([other, at]) =>
          open.has(other < list ? keyOf(other, at, list, index) : keyOf(list, index, other, at)),
        ).length,
    );
    row.set(list, meets.indexOf(Math.max(...meets)));
  }
  return lists.map((_, list) => row.get(list) ?? 0);
}
