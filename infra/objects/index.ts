// All Kubernetes objects of a cluster as a list. Tests check that the Pulumi components and the chart create the same ones.
import type { ClusterConfig } from '../../node/src/cluster-config/index.ts';
import { clientEntries } from '../../node/src/cluster-config/clients.ts';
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
import { backupBindingJob, backupClaim, backupCronJob } from './jobs.ts';
import { hasBootstrap, hasOwnBackupClaim, kitConfigMap } from './kit-json.ts';
import type { Manifest } from './manifest.ts';
import { dashboardConfigMap, prometheusRule, serviceMonitor } from './monitoring.ts';
import {
  destinationPolicy,
  egressPolicy,
  hasEgressPolicies,
  networkPolicy,
} from './network-policy.ts';
import { reconcileCronJob, reconcileJob, reconcilerDeployment } from './reconciler.ts';
import { archiveDeployment, bootstrapDeployment, bootstrappedStatefulSet } from './recovery.ts';
import { rolloutGate } from './rollout-gate.ts';
import { clientService, headlessService, memberService } from './services.ts';
import { statefulSet } from './stateful-set.ts';
import type { Deployment, Kit } from './types.ts';

export type { Manifest } from './manifest.ts';
export type { Deployment, JsonObject, Kit, KubernetesObject } from './types.ts';

/** A pure function of the configuration. */
export function kitObjects(config: ClusterConfig, deployment: Deployment): Manifest[] {
  return [members, reconciler, backups, monitoring].flatMap((part) =>
    part({ config, ...deployment }),
  );
}

const all = ({ account, role, binding }: Access): Manifest[] => [account, role, binding];

function members(kit: Kit): Manifest[] {
  const { config } = kit;
  const isBootstrapped = hasBootstrap(config);
  const addressed = config.memberServices.enabled ? config.members : 0;
  return [
    ...all(memberAccess(kit, isBootstrapped)),
    kitConfigMap(kit),
    headlessService(kit),
    ...(config.networkPolicy.enabled ? [networkPolicy(kit)] : []),
    ...(hasEgressPolicies(config) ? [egressPolicy(kit)] : []),
    ...(config.disruptionBudget.enabled ? [disruptionBudget(kit)] : []),
    isBootstrapped ? bootstrappedStatefulSet(kit) : statefulSet(kit),
    rolloutGate(kit),
    clientService(kit),
    ...Array.from({ length: addressed }, (_, ordinal) => memberService(kit, ordinal)),
  ];
}

function reconciler(kit: Kit): Manifest[] {
  const { config } = kit;
  return [
    ...all(reconcileAccess(kit)),
    ...(config.tls.issuer === 'cert-manager' ? certManagerObjects(kit) : []),
    ...clientEntries(config).flatMap(([client]) => Object.values(clientAccess(kit, client))),
    reconcilerDeployment(kit),
    reconcileJob(kit),
    reconcileCronJob(kit),
  ];
}

function certManagerObjects(kit: Kit): Manifest[] {
  const hasOwnCa = kit.config.tls.certManager.issuerName === '';
  return [
    ...(hasOwnCa ? [selfSignedIssuer(kit), caCertificate(kit), caIssuer(kit)] : []),
    ...CERTIFICATE_ROLES.map((role) => roleCertificate(kit, role)),
    ...certifiedClients(kit.config).map((client) => clientCertificate(kit, client)),
  ];
}

function backups(kit: Kit): Manifest[] {
  const { backup } = kit.config;
  const isBootstrapped = hasBootstrap(kit.config);
  if (!backup.enabled && !isBootstrapped) return [];
  return [
    ...all(backupAccess(kit, isBootstrapped)),
    ...(hasEgressPolicies(kit.config) ? [destinationPolicy(kit)] : []),
    ...(backup.enabled && hasOwnBackupClaim(backup)
      ? [backupClaim(kit), backupBindingJob(kit)]
      : []),
    ...(backup.enabled ? [backupCronJob(kit)] : []),
    ...(backup.enabled && backup.continuous ? [archiveDeployment(kit)] : []),
    ...(isBootstrapped ? [bootstrapDeployment(kit)] : []),
  ];
}

function monitoring(kit: Kit): Manifest[] {
  const wanted = kit.config.monitoring;
  const isScraped = wanted.serviceMonitor.enabled || wanted.scrapedOtherwise;
  return [
    ...(wanted.serviceMonitor.enabled ? [serviceMonitor(kit)] : []),
    ...(isScraped && wanted.prometheusRule.enabled ? [prometheusRule(kit)] : []),
    ...(isScraped && wanted.dashboard.enabled ? [dashboardConfigMap(kit)] : []),
  ];
}
