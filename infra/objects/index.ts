// All Kubernetes objects of a cluster as a list. Tests check that the Pulumi components and the
// chart create the same ones.
import type { ClusterConfig } from '../../node/src/operations/cluster-config/index.ts';
import { clientEntries } from '../../node/src/operations/cluster-config/clients.ts';
import { hasSecondary } from '../../node/src/operations/cluster-config/secondary.ts';
import { backupAccess, memberAccess, reconcileAccess, type Access } from './access.ts';
import {
  caCertificate,
  caIssuer,
  CERTIFICATE_ROLES,
  certifiedClients,
  clientCertificate,
  roleCertificate,
  selfSignedIssuer,
} from './certificates.ts';
import { clientAccess } from './clients.ts';
import { disruptionBudget } from './disruption.ts';
import { backupBindingJob, backupClaim, backupCronJob, secondaryCronJob } from './jobs.ts';
import {
  hasBootstrap,
  hasBootstrapPod,
  hasOwnBackupClaim,
  hasSecondaryCheck,
} from '../../node/src/operations/cluster-config/kit-file.ts';
import { kitConfigMap } from './config-map.ts';
import type { Manifest } from './manifest.ts';
import { dashboardConfigMap, prometheusRule, serviceMonitor } from './monitoring.ts';
import {
  destinationPolicy,
  egressPolicy,
  hasEgressPolicies,
  networkPolicy,
} from './network-policy.ts';
import { reconcileCronJob, reconcileJob, reconcilerDeployment } from './reconciler.ts';
import {
  archiveDeployment,
  bootstrapDeployment,
  bootstrappedStatefulSet,
  secondaryCheckDeployment,
} from './recovery.ts';
import { rolloutGate } from './rollout-gate.ts';
import { clientService, headlessService, memberService } from './services.ts';
import { statefulSet } from './stateful-set.ts';
import type { Deployment, ClusterSetup } from './types.ts';

export type { Manifest } from './manifest.ts';
export type { Deployment, JsonObject, ClusterSetup, KubernetesObject } from './types.ts';

/** A pure function of the configuration. */
export function clusterObjects(config: ClusterConfig, deployment: Deployment): Manifest[] {
  return [members, reconciler, backups, monitoring].flatMap((part) =>
    part({ config, ...deployment }),
  );
}

const all = ({ account, role, binding }: Access): Manifest[] => [account, role, binding];

function members(setup: ClusterSetup): Manifest[] {
  const { config } = setup;
  const isBootstrapped = hasBootstrap(config);
  const addressed = config.memberServices.enabled ? config.members : 0;
  return [
    ...all(memberAccess(setup)),
    kitConfigMap(setup),
    headlessService(setup),
    ...(config.networkPolicy.enabled ? [networkPolicy(setup)] : []),
    ...(hasEgressPolicies(config) ? [egressPolicy(setup)] : []),
    ...(config.disruptionBudget.enabled ? [disruptionBudget(setup)] : []),
    isBootstrapped ? bootstrappedStatefulSet(setup) : statefulSet(setup),
    rolloutGate(setup),
    clientService(setup),
    ...Array.from({ length: addressed }, (_, ordinal) => memberService(setup, ordinal)),
  ];
}

function reconciler(setup: ClusterSetup): Manifest[] {
  const { config } = setup;
  return [
    ...all(reconcileAccess(setup)),
    ...(config.tls.issuer === 'cert-manager' ? certManagerObjects(setup) : []),
    ...clientEntries(config).flatMap(([client]) => Object.values(clientAccess(setup, client))),
    reconcilerDeployment(setup),
    reconcileJob(setup),
    reconcileCronJob(setup),
  ];
}

function certManagerObjects(setup: ClusterSetup): Manifest[] {
  const hasOwnCa = setup.config.tls.certManager.issuerName === '';
  return [
    ...(hasOwnCa ? [selfSignedIssuer(setup), caCertificate(setup), caIssuer(setup)] : []),
    ...CERTIFICATE_ROLES.map((role) => roleCertificate(setup, role)),
    ...certifiedClients(setup.config).map((client) => clientCertificate(setup, client)),
  ];
}

function backups(setup: ClusterSetup): Manifest[] {
  const { backup } = setup.config;
  if (!hasBootstrapPod(setup.config)) return [];
  return [
    ...all(backupAccess(setup)),
    ...(hasEgressPolicies(setup.config) ? [destinationPolicy(setup)] : []),
    ...(backup.enabled && hasOwnBackupClaim(backup)
      ? [backupClaim(setup), backupBindingJob(setup)]
      : []),
    ...(backup.enabled ? [backupCronJob(setup)] : []),
    ...(hasSecondary(backup) ? [secondaryCronJob(setup)] : []),
    ...(backup.enabled && backup.continuous ? [archiveDeployment(setup)] : []),
    bootstrapDeployment(setup),
    ...(hasSecondaryCheck(setup.config) ? [secondaryCheckDeployment(setup)] : []),
  ];
}

function monitoring(setup: ClusterSetup): Manifest[] {
  const wanted = setup.config.monitoring;
  const isScraped = wanted.serviceMonitor.enabled || wanted.scrapedOtherwise;
  return [
    ...(wanted.serviceMonitor.enabled ? [serviceMonitor(setup)] : []),
    ...(isScraped && wanted.prometheusRule.enabled ? [prometheusRule(setup)] : []),
    ...(isScraped && wanted.dashboard.enabled ? [dashboardConfigMap(setup)] : []),
  ];
}
