// All Kubernetes objects of a cluster, grouped by Pulumi component.
import type { ClusterConfig } from '../config.ts';
import { hasClients } from '../config/clients.ts';
import { followsIssuer } from '../config/tls.ts';
import { backupAccess, memberAccess, reconcileAccess } from './access.ts';
import { certManagerObjects } from './certificates.ts';
import { clientAccess, clientsDeployment } from './clients.ts';
import { disruptionBudget } from './disruption.ts';
import {
  backupBindingJob,
  backupClaim,
  backupCronJob,
  hasOwnBackupClaim,
  imageCheckJob,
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

type Section = keyof ClusterConfig;

/** Builds a set of related objects. */
export interface Maker {
  readonly make: (kit: Kit) => readonly Manifest[];
  /** The sections that it reads. In Pulumi, its objects depend only on the outputs in these. */
  readonly reads: readonly Section[];
}

/** One group per Pulumi component. */
export interface Groups<Member> {
  readonly cluster: readonly Member[];
  readonly certificates: readonly Member[];
  readonly backup: readonly Member[];
  readonly monitoring: readonly Member[];
}

const maker = (make: (kit: Kit) => Manifest | Manifest[], ...reads: Section[]): Maker => ({
  make: (kit) => [make(kit)].flat(),
  reads: ['name', 'tls', ...reads],
});

const EXTRAS = ['extraEnv', 'extraVolumes', 'extraVolumeMounts'] as const;
const POD = ['image', 'placement', 'podAnnotations', 'podSecurityContext', ...EXTRAS] as const;
const DATA_POD = [...POD, 'resources', 'storage'] as const;
const FLAGS = ['audit', 'autoCompaction', 'extraFlags'] as const;
const MEMBER = [...DATA_POD, ...FLAGS, 'initContainers', 'sidecars'] as const;
const KIT_FILE = ['backup', 'bootstrap', 'clients', 'members', 'storage'] as const;

/** Only Pulumi can hold the other objects back until this one has succeeded. */
export const IMAGE_CHECK = maker(imageCheckJob, ...POD, 'reconcile');

/** Selects the objects to create. Reads only structural keys, which are never Pulumi Outputs. */
export function makersOf(config: ClusterConfig): Groups<Maker> {
  const { tls, networkPolicy: policy, disruptionBudget: budget, backup, monitoring } = config;
  const isScraped = monitoring.serviceMonitor.enabled || monitoring.scrapedOtherwise;
  // Decided here, so that in Pulumi the members do not depend on outputs in bootstrap.from.
  const isBootstrapped = hasBootstrap(config);
  const backupAccount = maker((kit) => backupAccess(kit, isBootstrapped), 'serviceAccount');
  return {
    cluster: [
      maker((kit) => memberAccess(kit, isBootstrapped), ...MEMBER, 'serviceAccount'),
      maker(kitConfigMap, ...KIT_FILE, 'audit'),
      maker(headlessService, 'service'),
      ...(policy.enabled ? [maker(networkPolicy, 'clients', 'networkPolicy')] : []),
      ...(budget.enabled ? [maker(disruptionBudget, 'disruptionBudget')] : []),
      maker(isBootstrapped ? bootstrappedStatefulSet : statefulSet, ...MEMBER, 'members'),
      maker(rolloutGate, ...MEMBER),
      maker(clientService, 'service'),
      ...(config.memberServices.enabled
        ? [maker(memberServices, 'memberServices', 'members', 'service')]
        : []),
    ],
    certificates: [
      maker(reconcileAccess, 'clients', 'serviceAccount'),
      ...(tls.issuer === 'cert-manager' ? [maker(certManagerObjects, 'clients')] : []),
      ...(hasClients(config) ? [maker(clientAccess, 'clients')] : []),
      ...(hasClients(config) || followsIssuer(tls)
        ? [maker(clientsDeployment, ...POD, 'reconcile')]
        : []),
      maker(reconcileJob, ...MEMBER, ...KIT_FILE, 'reconcile'),
      maker(reconcileCronJob, ...POD, 'reconcile'),
    ],
    backup: [
      ...(backup.enabled || isBootstrapped ? [backupAccount] : []),
      ...(backup.enabled && hasOwnBackupClaim(backup)
        ? [maker(backupClaim, 'backup'), maker(backupBindingJob, ...POD, 'reconcile')]
        : []),
      ...(backup.enabled ? [maker(backupCronJob, ...DATA_POD, 'backup')] : []),
      ...(backup.enabled && backup.continuous
        ? [maker(archiveDeployment, ...DATA_POD, ...KIT_FILE)]
        : []),
      ...(isBootstrapped ? [maker(bootstrapDeployment, ...DATA_POD, ...KIT_FILE)] : []),
    ],
    monitoring: [
      ...(monitoring.serviceMonitor.enabled ? [maker(serviceMonitor, 'monitoring')] : []),
      ...(isScraped && monitoring.prometheusRule.enabled
        ? [maker(prometheusRule, 'backup', 'members', 'monitoring')]
        : []),
      ...(isScraped && monitoring.dashboard.enabled
        ? [maker(dashboardConfigMap, 'monitoring')]
        : []),
    ],
  };
}

/** A pure function of the configuration. The chart renders the same objects. */
export function kitObjects(config: ClusterConfig, deployment: Deployment): Manifest[] {
  const { cluster, certificates, backup, monitoring } = makersOf(config);
  const makers = [...cluster, ...certificates, ...backup, ...monitoring];
  return makers.flatMap(({ make }) => make({ config, ...deployment }));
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
