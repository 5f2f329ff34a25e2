// All Kubernetes objects of a cluster, grouped by Pulumi component.
import type { ClusterConfig } from '../config.ts';
import { hasClients } from '../config/clients.ts';
import { backupAccess, memberAccess, reconcileAccess } from './access.ts';
import { certManagerObjects } from './certificates.ts';
import { clientAccess, clientsDeployment } from './clients.ts';
import { disruptionBudget } from './disruption.ts';
import {
  backupBindingJob,
  backupClaim,
  backupCronJob,
  hasOwnBackupClaim,
  reconcileCronJob,
  reconcileJob,
} from './jobs.ts';
import { hasBootstrap, kitConfigMap } from './kit-json.ts';
import type { Manifest } from './manifest.ts';
import { dashboardConfigMap, prometheusRule, serviceMonitor } from './monitoring.ts';
import { networkPolicy } from './network-policy.ts';
import { archiveDeployment, bootstrapDeployment, bootstrappedStatefulSet } from './recovery.ts';
import { rolloutGate } from './rollout-gate.ts';
import { clientService, headlessService, memberServices } from './services.ts';
import { statefulSet } from './stateful-set.ts';
import type { Deployment, Kit, KubernetesObject } from './types.ts';

export type { Manifest } from './manifest.ts';
export type { Deployment, JsonObject, Kit, KubernetesObject } from './types.ts';

/** Builds a set of related objects. */
export type Maker = (kit: Kit) => readonly Manifest[];

/** One group per Pulumi component. */
export interface Groups<Member> {
  readonly cluster: readonly Member[];
  readonly certificates: readonly Member[];
  readonly backup: readonly Member[];
  readonly monitoring: readonly Member[];
}

const one =
  (make: (kit: Kit) => Manifest): Maker =>
  (kit) => [make(kit)];

/** Selects the objects to create. Reads only structural keys, which are never Pulumi Outputs. */
export function makersOf(config: ClusterConfig): Groups<Maker> {
  const { tls, networkPolicy: policy, disruptionBudget: budget, backup, monitoring } = config;
  const isScraped = monitoring.serviceMonitor.enabled || monitoring.scrapedOtherwise;
  // Decided here, so that in Pulumi the members do not depend on outputs in bootstrap.from.
  const isBootstrapped = hasBootstrap(config);
  const backupAccount: Maker = (kit) => backupAccess(kit, isBootstrapped);
  return {
    cluster: [
      (kit) => memberAccess(kit, isBootstrapped),
      one(kitConfigMap),
      one(headlessService),
      ...(policy.enabled ? [one(networkPolicy)] : []),
      ...(budget.enabled ? [one(disruptionBudget)] : []),
      one(isBootstrapped ? bootstrappedStatefulSet : statefulSet),
      one(rolloutGate),
      one(clientService),
      ...(config.memberServices.enabled ? [memberServices] : []),
    ],
    certificates: [
      reconcileAccess,
      ...(tls.issuer === 'cert-manager' ? [certManagerObjects] : []),
      ...(hasClients(config) ? [clientAccess, one(clientsDeployment)] : []),
      one(reconcileJob),
      one(reconcileCronJob),
    ],
    backup: [
      ...(backup.enabled || isBootstrapped ? [backupAccount] : []),
      ...(backup.enabled && hasOwnBackupClaim(backup)
        ? [one(backupClaim), one(backupBindingJob)]
        : []),
      ...(backup.enabled ? [one(backupCronJob)] : []),
      ...(backup.enabled && backup.continuous ? [one(archiveDeployment)] : []),
      ...(isBootstrapped ? [one(bootstrapDeployment)] : []),
    ],
    monitoring: [
      ...(monitoring.serviceMonitor.enabled ? [one(serviceMonitor)] : []),
      ...(isScraped && monitoring.prometheusRule.enabled ? [one(prometheusRule)] : []),
      ...(isScraped && monitoring.dashboard.enabled ? [one(dashboardConfigMap)] : []),
    ],
  };
}

/** A pure function of the configuration. The chart renders the same objects. */
export function kitObjects(config: ClusterConfig, deployment: Deployment): Manifest[] {
  const { cluster, certificates, backup, monitoring } = makersOf(config);
  const makers = [...cluster, ...certificates, ...backup, ...monitoring];
  return makers.flatMap((make) => make({ config, ...deployment }));
}

/**
 * A key for an object that does not depend on the cluster name, such as `service-headless`. It
 * omits the hash of a Job or rollout gate and the end of a client Role's name, so that Pulumi treats
 * successive ones as the same resource.
 */
export function keyOf({ kind, metadata }: KubernetesObject, cluster: string): string {
  const word = kind.replaceAll(/(?<=[a-z])[A-Z]/g, (letter) => `-${letter}`).toLowerCase();
  const rest = metadata.name.slice(cluster.length).replace(/:.*/, '');
  return `${word}${kind === 'Job' || kind === 'Deployment' ? rest.replace(/-[0-9a-f]{8}$/, '') : rest}`;
}
