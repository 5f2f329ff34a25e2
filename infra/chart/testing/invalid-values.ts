// Values that the configuration schema rejects. The chart must reject them too.
import { CLIENT_CONTRADICTIONS, REFUSED_CLIENTS } from './clients.ts';
import type { Values } from './helm.ts';
import { RECOVERY_CONTRADICTIONS } from './recovery.ts';
import { STANDBY_CONTRADICTIONS } from './standby.ts';
import { SECONDARY_CONTRADICTIONS } from './secondary.ts';

const schedule = (text: string): Values => ({ backup: { schedule: text } });

/**
 * Conflicting keys. The chart must report the same messages as the schema. A rule in the table of
 * conflicts needs no case here.
 */
export const CONTRADICTIONS: readonly Values[] = [
  ...RECOVERY_CONTRADICTIONS,
  ...STANDBY_CONTRADICTIONS,
  ...SECONDARY_CONTRADICTIONS,
  ...CLIENT_CONTRADICTIONS,
  ...['/var/log/audit.log', '/var/lib/binnacle/../audit.log', '/var/lib/binnacle-x/a.log'].map(
    (path) => ({ audit: { path } }),
  ),
  {
    audit: { path: '/mnt/audit/audit.log' },
    extraVolumes: [{ name: 'audit-log', configMap: { name: 'x' } }],
    extraVolumeMounts: [{ name: 'audit-log', mountPath: '/mnt/audit/' }],
  },
  { podSpec: { nodeSelector: { disk: 'ssd' }, containers: [], hostNetwork: true, volumes: [] } },
  {
    podSpec: {
      schedulername: 'a',
      host_users: false,
      securityContext: { runasuser: 1 },
      dnsConfig: { option: [] },
    },
    sidecars: [{ name: 'a', env: [{ name: 'A', vaule: 'a' }], imagee: 'a' }],
    initContainers: [{ name: 'b', arg: [], comand: [] }],
    extraVolumes: [{ name: 'a', configmap: { name: 'a' } }],
    extraVolumeMounts: [{ name: 'a', mountPath: '/a', readonly: true }],
    extraEnv: [{ name: 'A', valueForm: {} }],
    placement: { affinity: { nodeAfinity: {} }, topologySpreadConstraints: [{ maxScew: 1 }] },
    networkPolicy: {
      enabled: true,
      clients: [{ podSelector: { matchLabel: {} } }],
      egress: [{ port: [] }],
    },
  },
  { podSpec: { securityContext: 'restricted' } },
  { podSpec: { securityContext: { runAsUser: '1001', runAsGroup: -1, fsGroup: 1.5 } } },
  { podSpec: { securityContext: { runAsUser: 0 } } },
  { storage: { size: '1Gi', quota: '2GiB' } },
  { storage: { size: '2Gi', quota: '2GiB' } },
  { storage: { quota: '1MiB' } },
  { storage: { size: '1Mi', quota: '16MiB' } },
  { storage: { size: '8Gi', templateSize: '9Gi' } },
  { backup: { destination: { volume: { size: '1Mi' } } } },
  { members: 5, disruptionBudget: { maxUnavailable: 3 } },
  { disruptionBudget: { maxUnavailable: 2 } },
  { members: 2, disruptionBudget: { maxUnavailable: 2 } },
  { resources: { requests: { memory: '4Gi' } } },
  { resources: { requests: { cpu: '2' }, limits: { cpu: '1500m' } } },
  { reconcile: { resources: { requests: { memory: '1Gi' } } } },
  ...['512m', '191Mi', 2_000_000].map((memory) => ({ resources: { limits: { memory } } })),
  {
    reconcile: { resources: { requests: { memory: '' }, limits: { memory: '64Mi' } } },
    backup: { resources: { limits: { memory: '512m' } } },
  },
  { service: { nodePort: 30000 } },
  { podLabels: { 'app.kubernetes.io/name': 'etcd', 'app.kubernetes.io/component': 'etcd' } },
  { service: { loadBalancerIP: '10.0.0.5' } },
  { service: { loadBalancerSourceRanges: ['10.0.0.0/8'] } },
  { service: { externalTrafficPolicy: 'Local' } },
  { extraFlags: ['--heartbeat-interval=200', '--data-dir=/x', '--initial-cluster=x'] },
  {
    extraVolumes: [
      { name: 'ca', emptyDir: {} },
      { name: 'tmp', emptyDir: {} },
    ],
  },
  { autoCompaction: { mode: 'periodic' } },
  { autoCompaction: { mode: 'periodic', retention: 0 } },
  { autoCompaction: { mode: 'periodic', retention: '1.5' } },
  { autoCompaction: { mode: 'revision', retention: '1h' } },
  { autoCompaction: { mode: 'revision', retention: 0 } },
  { autoCompaction: { retention: '1h' } },
  ...['0 25 * * *', '60 * * * *', '* * 0 * *', '* * * 13 *', '* * * * 7', '*/0 * * * *'].map(
    schedule,
  ),
  ...['5-1 * * * *', '1-2-3 * * * *', '1/2/3 * * * *', '1,,2 * * * *', 'mon * * * *'].map(schedule),
  { tls: { renewal: { schedule: '* * * foo *' } } },
  { resources: { limits: { 'nvidia.com/gpu': '0' } } },
];

/**
 * Individually invalid keys. One set of values can hold several, because all errors are reported.
 */
export const REFUSED: readonly Values[] = [
  {
    members: 0,
    replicas: 3,
    local: { clientPort: 0 },
    extraFlags: ['heartbeat-interval=1'],
    tls: {
      mode: 'off',
      issuer: 'letsencrypt',
      clusterDomain: 'cluster.local.',
      caGeneration: 0,
      renewal: { schedule: 'daily' },
      extraSans: ['https://x'],
    },
    backup: {
      schedule: '@often',
      retention: { count: 0 },
      destination: { s3: { bucket: 'My_Bucket', endpoint: 's3.example.com' } },
    },
    storage: { size: '8GiB', quota: '2KiB', class: 'Fast' },
    resources: { requests: { cpu: 'lots' } },
    service: {
      type: 'External',
      loadBalancerSourceRanges: ['x'],
      annotations: { a: 1 },
    },
    image: {
      registry: 'https://x',
      repository: 'Binnacle',
      digest: 'sha256:12',
      pullSecrets: [''],
    },
    monitoring: { serviceMonitor: { labels: { a: 'b c' } } },
    placement: { tolerations: [{ effect: 'Never' }] },
    networkPolicy: { clients: 'all' },
    extraEnv: [{ name: 'RETRIES', value: 3 }],
  },
  {
    members: 10,
    backup: { schedule: '* * * *' },
    resources: { requests: { cpu: 0 } },
    monitoring: { serviceMonitor: { labels: { a: true } } },
  },
  { members: '3', image: { tag: 1.1 } },
  { members: 2.5 },
  REFUSED_CLIENTS,
];
