// kit.json, the jobs' configuration file, and the hash that creates a new Job when it changes.
import { createHash } from 'node:crypto';
import type { KitBackup, KitBootstrap, KitFile, KitTls } from '../../node/src/kubernetes/index.ts';
import type { ClusterConfig } from '../../node/src/cluster-config/index.ts';
import { hasClients, kitClientsOf } from '../../node/src/cluster-config/clients.ts';
import { configurationId } from '../../node/src/kubernetes/reconciler-status.ts';
import { commonOf, metadataOf, namesOf } from './names.ts';
import { withoutEmpty } from '../../node/src/kubernetes/without-empty.ts';
import type { Manifest } from './manifest.ts';
import type { ClusterSetup } from './types.ts';
import { destinationOf } from '../../node/src/cluster-config/destination.ts';
import { hasSecondary, secondaryOf } from '../../node/src/cluster-config/secondary.ts';

export const BACKUP_VOLUME_PATH = '/backup';
export const BACKUP_KEY_DIR = '/etc/binnacle/backup-key';
/** Other paths than the first destination's, so that neither can be mistaken for the other. */
export const SECONDARY_VOLUME_PATH = '/secondary-backup';
export const SECONDARY_KEY_DIR = '/etc/binnacle/secondary-key';
export const BOOTSTRAP_VOLUME_PATH = '/bootstrap';
export const BOOTSTRAP_KEY_DIR = '/etc/binnacle/bootstrap-key';

/** Members reload this file when it changes. It is written as JSON, which is valid YAML. */
export const AUDIT_POLICY = 'audit-policy.yaml';

export function kitFileOf(setup: ClusterSetup): KitFile {
  const { config, namespace } = setup;
  const common = commonOf(setup);
  return {
    name: config.name,
    namespace,
    clusterDomain: config.tls.clusterDomain,
    members: config.members,
    ...(config.stopped && { stopped: true }),
    ...(common && { common }),
    tls: tlsOf(setup),
    storage: storageOf(config.storage),
    backup: config.backup.enabled ? backupOf(setup) : null,
    ...(hasSecondary(config.backup) && { secondaryBackup: secondaryBackupOf(setup) }),
    ...(hasBootstrap(config) && { bootstrap: bootstrapOf(setup) }),
    ...(hasClients(config) && { clients: kitClientsOf(config) }),
  };
}

function storageOf(storage: ClusterConfig['storage']): KitFile['storage'] {
  const { size, generation, labels, annotations } = storage;
  const optional = withoutEmpty({ class: storage.class, labels, annotations });
  return { size, ...(generation > 1 && { generation }), ...optional };
}

/** Without TLS, their names are optional. */
export const hasProvidedSecrets = ({ issuer, provided }: ClusterConfig['tls']): boolean =>
  issuer === 'provided' && !Object.values(provided).includes('');

export function certificateRevisionOf({ config: { tls } }: ClusterSetup): string {
  const { mode, issuer, caGeneration, certificateGeneration, certificateLifetimeDays } = tls;
  const source = [issuer, tls.certManager.issuerName, tls.provided.clientSecret];
  return configurationId(
    [mode, source, caGeneration, certificateGeneration, certificateLifetimeDays].join(),
  );
}

function tlsOf(setup: ClusterSetup): KitTls {
  const { tls } = setup.config;
  const { serverTls, peerTls, clientTls } = namesOf(setup);
  const { issuerName, issuerKind } = tls.certManager;
  return {
    mode: tls.mode,
    issuer: tls.issuer,
    caGeneration: tls.caGeneration,
    ...(tls.certificateGeneration > 1 && { certificateGeneration: tls.certificateGeneration }),
    caLifetimeDays: tls.caLifetimeDays,
    certificateLifetimeDays: tls.certificateLifetimeDays,
    clientGraceSeconds: tls.clientGraceSeconds,
    ...(tls.oldCaIdleMinutes > 0 && { oldCaIdleMinutes: tls.oldCaIdleMinutes }),
    ...(tls.rotateInBackground && { rotateInBackground: true }),
    ...((tls.pinIssuer ?? (tls.issuer === 'cert-manager' && issuerName !== '')) && {
      pinIssuer: true,
    }),
    extraSans: tls.extraSans,
    serverSecret: serverTls,
    peerSecret: peerTls,
    clientSecret: clientTls,
    ...(tls.issuer === 'cert-manager' && { certManager: { issuerName, issuerKind } }),
    ...(hasProvidedSecrets(tls) && { provided: tls.provided }),
    ...(tls.trustBundle.name !== '' && { trustBundle: tls.trustBundle }),
  };
}

function backupOf({ config, namespace }: ClusterSetup): KitBackup {
  const { destination, retention, encryption, compression, verify, waitForRestore } = config.backup;
  return {
    destination: destinationOf(destination, `${namespace}/${config.name}`, BACKUP_VOLUME_PATH),
    retention,
    encryptionKeyFile: keyFileOf(encryption, BACKUP_KEY_DIR),
    ...(compression !== 'none' && { compression }),
    verify,
    ...(waitForRestore && { waitForRestore }),
    ...(hasOwnBackupClaim(config.backup) && { pruneWhenFull: true }),
  };
}

function secondaryBackupOf({
  config,
  namespace,
}: ClusterSetup): NonNullable<KitFile['secondaryBackup']> {
  const { destination, retention, encryption, compression, maxAgeHours } = secondaryOf(
    config.backup,
  );
  return {
    destination: destinationOf(destination, `${namespace}/${config.name}`, SECONDARY_VOLUME_PATH),
    retention,
    encryptionKeyFile: keyFileOf(encryption, SECONDARY_KEY_DIR),
    ...(compression !== 'none' && { compression }),
    verify: config.backup.verify,
    maxAgeHours,
  };
}

/** Whether the kit creates the backup volume. */
export function hasOwnBackupClaim({ destination }: ClusterConfig['backup']): boolean {
  return destination.kind === 'volume' && destination.volume.existingClaim === '';
}

export const hasBootstrap = ({ bootstrap }: ClusterConfig): boolean =>
  bootstrap.from.destination.kind !== 'none';

/**
 * The claim that only the bootstrap pod mounts; '' for none. A pod must not mount one claim as two
 * volumes.
 */
export function bootstrapClaimOf(setup: ClusterSetup): string {
  const { existingClaim } = setup.config.bootstrap.from.destination.volume;
  const { enabled, destination } = setup.config.backup;
  const own = destination.volume.existingClaim || namesOf(setup).backup;
  return enabled && destination.kind === 'volume' && existingClaim === own ? '' : existingClaim;
}

function bootstrapOf(setup: ClusterSetup): KitBootstrap {
  const { backup, bootstrap, name } = setup.config;
  const { destination, encryption, cluster, ...point } = bootstrap.from;
  const isOwn = destination.kind === 'backup';
  const source = cluster || `${setup.namespace}/${name}`;
  const volumePath = bootstrapClaimOf(setup) === '' ? BACKUP_VOLUME_PATH : BOOTSTRAP_VOLUME_PATH;
  return {
    ...point,
    destination: destinationOf(isOwn ? backup.destination : destination, source, volumePath),
    cluster: isOwn ? source : cluster,
    encryptionKeyFile: keyFileOf(encryption, BOOTSTRAP_KEY_DIR),
    allowUnverified: !backup.verify,
  };
}

function keyFileOf(
  { secret, keyFile }: ClusterConfig['backup']['encryption'],
  secretDirectory: string,
): string {
  return secret === '' ? keyFile : `${secretDirectory}/key`;
}

/** JSON with sorted keys and no whitespace, so that the chart produces the same bytes. */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'object' && each !== null && !Array.isArray(each)
      ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  );
}

/**
 * Eight hex digits for a Job name. Jobs are immutable, so `parts` must include everything that the
 * pod depends on, including the image.
 */
export function jobHash(...parts: readonly object[]): string {
  const text = parts.map(canonicalJson).join('\n');
  return createHash('sha256').update(text).digest('hex').slice(0, 8);
}

export function kitConfigMap(setup: ClusterSetup): Manifest<'ConfigMap'> {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: metadataOf(setup, namesOf(setup).config),
    data: {
      ...(setup.config.audit.path === ''
        ? {}
        : { [AUDIT_POLICY]: canonicalJson(setup.config.audit.policy) }),
      'kit.json': canonicalJson(kitFileOf(setup)),
    },
  };
}
