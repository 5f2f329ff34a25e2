// The keys of Bitnami's etcd chart, versions 8 to 12, and those that parent charts add to them.

const words = (text: string): string[] => text.trim().split(/\s+/);
const within = (section: string, keys: string): string[] =>
  words(keys).map((key) => `${section}.${key}`);

/** The scalar keys that a subchart translates one to one, and the keys that they set. */
export const VALUE_TARGETS: Readonly<Record<string, string>> = {
  autoCompactionMode: 'autoCompaction.mode',
  autoCompactionRetention: 'autoCompaction.retention',
  'persistence.size': 'storage.size',
  'persistence.storageClass': 'storage.class',
  replicaCount: 'members',
};

const TLS_KEYS = `caFilename certFilename certKeyFilename enableAuthentication existingSecret
  secureTransport useAutoTLS`;

/** Each is a scalar, a list, or a section whose contents need no examination. */
const CHART_KEYS = [
  ...words(`
    affinity args automountServiceAccountToken clusterDomain command common commonAnnotations
    commonLabels configuration containerSecurityContext customLivenessProbe customReadinessProbe
    customStartupProbe defrag diagnosticMode existingConfigmap extraDeploy extraEnvVars
    extraEnvVarsCM extraEnvVarsSecret extraVolumeClaimTemplates extraVolumeMounts extraVolumes
    fullnameOverride global hostAliases initContainers initialClusterState initialClusterToken
    kubeVersion lifecycleHooks livenessProbe logLevel maxProcs nameOverride namespaceOverride
    nodeAffinityPreset nodeSelector podAffinityPreset podAnnotations podAntiAffinityPreset podLabels
    podManagementPolicy podSecurityContext preUpgrade preUpgradeJob priorityClassName readinessProbe
    removeMemberOnContainerTermination resources resourcesPreset runtimeClassName schedulerName
    shareProcessNamespace sidecars startupProbe terminationGracePeriodSeconds tolerations
    topologySpreadConstraints updateStrategy usePasswordFiles volumePermissions`),
  ...Object.keys(VALUE_TARGETS),
  ...within('auth.client', TLS_KEYS),
  ...within('auth.peer', TLS_KEYS),
  ...within(
    'auth.rbac',
    'allowNoneAuthentication create enabled existingSecret existingSecretPasswordKey rootPassword',
  ),
  ...within(
    'auth.token',
    'enabled privateKey.existingSecret privateKey.filename signMethod ttl type',
  ),
  ...within('containerPorts', 'client metrics peer'),
  ...within('disasterRecovery', 'cronjob enabled pvc'),
  ...within('image', 'debug digest pullPolicy pullSecrets registry repository tag'),
  ...within('metrics', 'enabled podAnnotations podMonitor prometheusRule useSeparateEndpoint'),
  ...within(
    'networkPolicy',
    `allowExternal allowExternalEgress enabled extraEgress extraIngress ingressNSMatchLabels
    ingressNSPodMatchLabels`,
  ),
  ...within('pdb', 'create maxUnavailable minAvailable'),
  ...within('persistence', 'accessModes annotations enabled labels selector'),
  ...within('persistentVolumeClaimRetentionPolicy', 'enabled whenDeleted whenScaled'),
  ...within(
    'service',
    `annotations clientPortNameOverride clusterIP enabled externalIPs externalTrafficPolicy
    extraPorts headless.annotations loadBalancerClass loadBalancerIP loadBalancerSourceRanges
    metricsPortNameOverride nodePorts peerPortNameOverride ports.client ports.metrics ports.peer
    sessionAffinity sessionAffinityConfig type`,
  ),
  ...within('serviceAccount', 'annotations automountServiceAccountToken create labels name'),
  ...within('startFromSnapshot', 'enabled existingClaim snapshotFilename'),
];

/** APISIX, Milvus and Mayastor read these themselves, or still set them for an older chart. */
const PARENT_KEYS = words(`
  auth.tls client.secureTransport debug enabled externalUrl localpvScConfig name
  peer.secureTransport persistence.accessMode persistence.reclaimPolicy port prefix
  service.peerPort service.port timeout`);

/** A takeover sets this one, and it remains after a migration back. */
const OWN_KEY = 'auth.rbac.takenOver';

const KEYS = [...CHART_KEYS, ...PARENT_KEYS, OWN_KEY];

/**
 * Whether the dotted path is a known key, or is below one. False for a section that is examined key
 * by key, such as `service`.
 */
export const isBitnamiValue = (path: string): boolean =>
  KEYS.some((key) => path === key || path.startsWith(`${key}.`));
