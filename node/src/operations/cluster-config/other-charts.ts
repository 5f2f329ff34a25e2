// Keys from other etcd charts, mainly Bitnami's, and their equivalents here.
// docs/tasks/migrate-from-bitnami.md explains how to migrate the data.
import { VALUE_TARGETS } from './bitnami-keys.ts';

export { VALUE_TARGETS, isBitnamiValue } from './bitnami-keys.ts';

const all = (keys: readonly string[], advice: string): Readonly<Record<string, string>> =>
  Object.fromEntries(keys.map((key) => [key, advice]));

const POD_FIELDS = [
  'dnsConfig',
  'dnsPolicy',
  'hostAliases',
  'runtimeClassName',
  'schedulerName',
  'shareProcessNamespace',
];

const SECURITY_FIELDS = [
  'fsGroup',
  'fsGroupChangePolicy',
  'runAsGroup',
  'runAsUser',
  'supplementalGroups',
  'sysctls',
];

const NETWORK_EGRESS = ['networkPolicy.allowExternalEgress', 'networkPolicy.extraEgress'];

const NETWORK_CLIENTS = [
  'networkPolicy.allowExternal',
  'networkPolicy.extraIngress',
  'networkPolicy.ingressNSMatchLabels',
  'networkPolicy.ingressNSPodMatchLabels',
];

export const OTHER_CHARTS: Readonly<Record<string, string>> = {
  ...all(
    ['command', 'diagnosticMode', 'lifecycleHooks', 'maxProcs'],
    'remove it; there is no equivalent',
  ),
  ...Object.fromEntries(POD_FIELDS.map((field) => [field, `use podSpec.${field}`])),
  ...Object.fromEntries(
    SECURITY_FIELDS.map((field) => [
      `podSecurityContext.${field}`,
      `use podSpec.securityContext.${field}`,
    ]),
  ),
  ...all(
    [
      'customLivenessProbe',
      'customReadinessProbe',
      'customStartupProbe',
      'livenessProbe',
      'readinessProbe',
      'startupProbe',
    ],
    'remove it; the probes are built in',
  ),
  ...all(
    [
      'automountServiceAccountToken',
      'serviceAccount.automount',
      'serviceAccount.automountServiceAccountToken',
      'serviceAccount.create',
      'serviceAccount.name',
    ],
    'remove it; members and jobs get their own ServiceAccounts with the permissions they need',
  ),
  ...all(
    [
      'service.clientPortNameOverride',
      'service.clusterIP',
      'service.enabled',
      'service.externalIPs',
      'service.extraPorts',
      'service.headless',
      'service.metricsPortNameOverride',
      'service.peerPortNameOverride',
      'service.sessionAffinity',
      'service.sessionAffinityConfig',
    ],
    'remove it, or add your own Service in extraDeploy',
  ),
  ...all(
    ['containerSecurityContext', 'securityContext'],
    'use podSpec.securityContext for the user and group; containers use the restricted Pod Security profile',
  ),
  'podSecurityContext.enabled':
    'use podSecurityContext.fixedUser: false if the platform assigns user IDs',
  ...all(NETWORK_EGRESS, 'use networkPolicy.egress'),
  ...all(NETWORK_CLIENTS, 'use networkPolicy.clients'),
  ...all(
    ['metrics', 'monitoring.enabled', 'serviceMonitor'],
    'use monitoring.serviceMonitor.enabled: true',
  ),
  ...all(
    ['httpRoute', 'ingress'],
    'use service.type: LoadBalancer, or add your own route in extraDeploy',
  ),
  ...Object.fromEntries(Object.entries(VALUE_TARGETS).map(([key, own]) => [key, `use ${own}`])),
  affinity: 'use placement.affinity',
  args: 'use extraFlags',
  auth: 'use tls.mode: mutual, server or plain; users and roles are part of the data and are preserved',
  autoscaling: 'use members',
  configuration: 'use extraFlags',
  containerPorts: 'remove it; the client port is 2379 and the peer port is 2380',
  defrag: 'remove it; members are defragmented automatically',
  disasterRecovery: 'use backup.enabled: true; no backups are taken without it',
  existingConfigmap: 'use extraFlags',
  extraEnvVars: 'use extraEnv',
  extraEnvVarsCM: 'use extraEnv, with valueFrom',
  extraEnvVarsSecret: 'use extraEnv, with valueFrom',
  extraVolumeClaimTemplates: 'use extraVolumes',
  imagePullPolicy: 'use image.pullPolicy',
  imagePullSecrets: 'use image.pullSecrets',
  initialClusterState: 'remove it; members determine this automatically',
  initialClusterToken: 'remove it; members determine this automatically',
  kubeVersion: 'remove it; pass --kube-version to helm',
  logLevel: 'use extraFlags: [--log-level=…]',
  namespaceOverride: 'remove it; pass --namespace to helm',
  nodeAffinityPreset: 'use placement.affinity',
  nodeSelector: 'use placement.nodeSelector',
  pdb: 'use disruptionBudget.maxUnavailable',
  persistence:
    'use storage.size and storage.class; for enabled: false, use storage.ephemeral: true',
  persistentVolumeClaimRetentionPolicy: 'remove it; volumes are always retained',
  podAffinityPreset: 'remove it, or use placement.affinity',
  podAntiAffinityPreset: 'use placement.topologyKey and placement.whenUnsatisfiable',
  podManagementPolicy: 'remove it; members always start in parallel',
  preUpgrade: 'remove it; members join and leave automatically',
  preUpgradeJob: 'remove it; members join and leave automatically',
  priorityClassName: 'use placement.priorityClassName',
  removeMemberOnContainerTermination: 'remove it; members join and leave automatically',
  replicas: 'use members',
  statefulset: 'use members',
  resourcesPreset: 'use resources',
  startFromSnapshot:
    'use bootstrap.from for a Binnacle backup, or restore an etcd snapshot with binnacle restore once the cluster is running',
  terminationGracePeriodSeconds: 'remove it; the grace period is 60 seconds',
  tolerations: 'use placement.tolerations',
  topologySpreadConstraints: 'use placement.topologySpreadConstraints',
  updateStrategy: 'remove it; members are updated one at a time',
  usePasswordFiles: 'remove it; members do not need passwords',
  volumePermissions: 'remove it; Kubernetes sets volume ownership through fsGroup',
  volumeMounts: 'use extraVolumeMounts',
  volumes: 'use extraVolumes',
  'image.name': 'use image.repository',
  'image.debug': 'use extraFlags: [--log-level=debug]',
  'serviceAccount.labels': 'use commonLabels',
  'service.nodePorts': 'use service.nodePort',
  'service.peerPort': 'remove it; the peer port is 2380',
  'service.port': 'remove it; the client port is 2379',
  'service.ports': 'remove it; the client port is 2379',
};

const OWN_CERTIFICATES =
  'use tls.issuer: provided and tls.provided; otherwise the certificates come from another CA, which your clients must trust';

const URGENT_PREFIXES = [
  'auth',
  'autoCompaction',
  'client',
  'peer',
  'persisten',
  'disasterRecovery',
  'startFromSnapshot',
  'extraVolumeClaimTemplates',
  'networkPolicy',
  'configuration',
  'existingConfigmap',
  'extraEnvVars',
  'args',
  'storage',
  'tls',
];

/**
 * How the chart treats Bitnami's values when it is a subchart (templates/_parents.tpl). A section
 * that appears here is examined key by key. The notes list every key that is not honored, with the
 * advice from `ignored` or from OTHER_CHARTS. A protection that would be lost fails the render
 * instead (templates/_protections.tpl).
 */
export const PARENT_VALUES = {
  honored: [
    'auth.client.enableAuthentication',
    'auth.client.secureTransport',
    'auth.rbac.create',
    'auth.rbac.enabled',
    'auth.rbac.takenOver',
    'auth.tls.enabled',
    // The entries of extraEnvVars are honored or listed one by one.
    'extraEnvVars',
    ...NETWORK_CLIENTS,
    ...NETWORK_EGRESS,
    'persistence.enabled',
    'service.port',
    'service.ports.client',
    ...Object.keys(VALUE_TARGETS),
  ].sort(),
  ignored: {
    ...all(
      ['auth.client.existingSecret', 'auth.peer.existingSecret', 'auth.tls.existingSecret'],
      OWN_CERTIFICATES,
    ),
    ...all(
      [
        'auth.client.caFilename',
        'auth.client.certFilename',
        'auth.client.certKeyFilename',
        'auth.peer.caFilename',
        'auth.peer.certFilename',
        'auth.peer.certKeyFilename',
        'auth.tls.certFilename',
        'auth.tls.certKeyFilename',
      ],
      'use tls.provided.serverKeys, peerKeys and clientKeys',
    ),
    ...all(
      ['auth.client.useAutoTLS', 'auth.peer.useAutoTLS'],
      'use tls.issuer: self, the default, which issues certificates unless tls.mode is plain',
    ),
    ...all(
      ['auth.peer.enableAuthentication', 'auth.peer.secureTransport', 'peer.secureTransport'],
      'use tls.mode: server or mutual; with plain, traffic between members is neither encrypted nor authenticated',
    ),
    'client.secureTransport': 'use tls.mode: server or mutual',
    ...all(
      [
        'auth.rbac.allowNoneAuthentication',
        'auth.rbac.existingSecret',
        'auth.rbac.existingSecretPasswordKey',
        'auth.rbac.rootPassword',
      ],
      'this chart neither creates root nor enables authentication; use tls.mode: mutual, or binnacle ctl user add and auth enable',
    ),
    ...all(
      [
        'auth.token.enabled',
        'auth.token.privateKey',
        'auth.token.signMethod',
        'auth.token.ttl',
        'auth.token.type',
      ],
      'use extraFlags: [--auth-token=…], and extraVolumes for a signing key',
    ),
    ...all(
      ['persistence.accessMode', 'persistence.accessModes'],
      'remove it; volumes are always ReadWriteOnce',
    ),
    'persistence.annotations': 'use storage.annotations',
    'persistence.labels': 'use storage.labels',
    'persistence.existingClaim': 'remove it; members use the claims data-NAME-0, data-NAME-1, …',
    'persistence.reclaimPolicy': 'use storage.class, with a StorageClass that has this policy',
    'persistence.selector':
      'use storage.class, or create the claims data-NAME-0, data-NAME-1, … with this selector first',
    'service.ports.metrics': 'remove it; the metrics port is 2381',
    'service.ports.peer': 'remove it; the peer port is 2380',
    'global.compatibility.openshift.adaptSecurityContext': 'use platform: openshift or generic',
    'global.security.allowInsecureImages': 'this chart accepts any image',
  },
  /** The notes list these first, because they concern security or data. */
  urgent: `^(${URGENT_PREFIXES.join('|')})`,
} as const;
