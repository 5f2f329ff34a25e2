import { expect, it } from 'vitest';
import { conventions } from './conventions.ts';
import { checkConfig } from '../../node/src/operations/cluster-config/index.ts';
import { OTHER_CHARTS } from '../../node/src/operations/cluster-config/other-charts.ts';
import { problemsOf } from '../../node/src/operations/cluster-config/problems.ts';

/** The validation error for the key at `path`. */
function said(path: string): string {
  const [first = '', ...rest] = path.split('.').reverse();
  const values = rest.reduce<object>((inner, key) => ({ [key]: inner }), { [first]: {} });
  const issues = checkConfig(values).error?.issues ?? [];
  return issues.flatMap((each) => problemsOf(each).map(({ message }) => message)).join();
}

/** Keys of Bitnami's chart version 12, including those in sections that both charts have. */
const BITNAMI = `
  affinity args auth autoCompactionMode
  autoCompactionRetention automountServiceAccountToken command configuration
  containerPorts containerSecurityContext customLivenessProbe
  customReadinessProbe customStartupProbe defrag diagnosticMode
  disasterRecovery existingConfigmap extraEnvVars
  extraEnvVarsCM extraEnvVarsSecret extraVolumeClaimTemplates hostAliases
  initialClusterToken kubeVersion lifecycleHooks livenessProbe
  logLevel maxProcs metrics namespaceOverride nodeAffinityPreset
  nodeSelector pdb persistence
  persistentVolumeClaimRetentionPolicy podAffinityPreset podAntiAffinityPreset
  podManagementPolicy preUpgradeJob priorityClassName readinessProbe
  replicaCount resourcesPreset runtimeClassName schedulerName
  shareProcessNamespace startFromSnapshot startupProbe
  terminationGracePeriodSeconds tolerations topologySpreadConstraints
  updateStrategy usePasswordFiles volumePermissions image.debug
  networkPolicy.allowExternal networkPolicy.allowExternalEgress
  networkPolicy.extraEgress networkPolicy.extraIngress
  networkPolicy.ingressNSMatchLabels networkPolicy.ingressNSPodMatchLabels
  podSecurityContext.enabled podSecurityContext.fsGroup podSecurityContext.fsGroupChangePolicy
  podSecurityContext.supplementalGroups podSecurityContext.sysctls
  service.clientPortNameOverride service.clusterIP service.enabled
  service.externalIPs service.extraPorts service.headless
  service.metricsPortNameOverride
  service.nodePorts service.peerPortNameOverride service.ports
  service.sessionAffinity service.sessionAffinityConfig
  serviceAccount.automountServiceAccountToken serviceAccount.create
  serviceAccount.labels serviceAccount.name`;

/** Keys of the chart that `helm create` generates. */
const CREATED = `
  autoscaling httpRoute imagePullSecrets ingress
  securityContext volumeMounts volumes serviceAccount.automount serviceMonitor
  podSecurityContext.runAsUser`;

/** The default key of Argo CD Image Updater. */
const BOTS = ' image.name imagePullPolicy';

it.each(`${BITNAMI}${CREATED}${BOTS}`.trim().split(/\s+/))(
  '%s is answered with what to do',
  (path) => {
    expect(said(path)).toMatch(/^is a key from another chart: /);
  },
);

it.each(Object.entries(OTHER_CHARTS))(
  'the advice for %s names an existing key: %s',
  (_, advice) => {
    const advised = [...advice.matchAll(/write ([a-zA-Z0-9.]+)/g)].map(([, path = '']) => path);
    const own = advised.filter((path) => !(path in conventions.shape));
    for (const path of own) expect(said(path), path).not.toMatch(/is (?:not )?a key/);
  },
);
