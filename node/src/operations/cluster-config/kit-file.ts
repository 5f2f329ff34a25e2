// Derives what jobs need from the settings in kit.json: names, paths and inherited values. A setting
// that is not named here passes through unchanged.
import type { KitBackup, KitBootstrap, KitFile, KitTls } from './kit-types.ts';
import { withoutEmpty } from '../kubernetes/without-empty.ts';
import { hasClients, kitClientsOf } from './clients.ts';
import { destinationOf } from './destination.ts';
import { withJobKeys, type JobSettings } from './job-settings.ts';
import { providedSecrets, withoutUsualKeys } from './provided-secrets.ts';
import { hasSecondary, secondaryOf } from './secondary.ts';
import { clusterShape, type ClusterConfig } from './shape.ts';

export const BACKUP_VOLUME_PATH = '/backup';
export const BACKUP_KEY_DIR = '/etc/binnacle/backup-key';
/** Other paths than the first destination's, so that neither can be mistaken for the other. */
export const SECONDARY_VOLUME_PATH = '/secondary-backup';
export const SECONDARY_KEY_DIR = '/etc/binnacle/secondary-key';
export const BOOTSTRAP_VOLUME_PATH = '/bootstrap';
export const BOOTSTRAP_KEY_DIR = '/etc/binnacle/bootstrap-key';

type Tls = ClusterConfig['tls'];
type Backup = ClusterConfig['backup'];

export function kitFileOf(parsed: JobSettings): KitFile {
  // The schema has filled in defaults for the keys that installers do not pass.
  const settings = withJobKeys(parsed);
  const { installer, members, stopped, tls, backup } = settings;
  const { name, namespace } = installer;
  const named = { name, clients: settings.clients };
  const common = { labels: settings.commonLabels, annotations: settings.commonAnnotations };
  return {
    name,
    namespace,
    clusterDomain: tls.clusterDomain,
    members,
    stopped,
    ...withoutEmpty({ common: withoutEmpty(common) }),
    tls: tlsOf(name, tls),
    storage: { ...settings.storage, class: installer.storageClass },
    backup: backup.enabled ? backupOf(settings) : null,
    ...(hasSecondary(backup) && { secondaryBackup: secondaryBackupOf(settings) }),
    ...(hasBootstrap(settings) && { bootstrap: bootstrapOf(settings) }),
    ...(hasClients(named) && { clients: kitClientsOf(named) }),
  };
}

/** The configuration of a cluster that sets no other key. */
export function defaultKitFile(name: string, namespace: string): KitFile {
  const installer = { name, namespace, storageClass: '' };
  return kitFileOf({ ...clusterShape.parse({}), installer });
}

/** Without TLS, their names are optional. */
export const hasProvidedSecrets = ({ issuer, provided }: Tls): boolean =>
  issuer === 'provided' && !providedSecrets(provided).includes('');

/** The reconciler writes the Secrets that pods mount, so they must not be the user's. */
export function mountedSecret(name: string, { issuer, provided }: Tls, role: string): string {
  const usual = `${name}-${role}-tls`;
  const isTaken = issuer === 'provided' && providedSecrets(provided).includes(usual);
  return isTaken ? `${name}-${role}-active` : usual;
}

function tlsOf(name: string, tls: Tls): KitTls {
  const { clusterDomain: _, pinIssuer, certManager, provided, trustBundle, ...others } = tls;
  const usesCertManager = tls.issuer === 'cert-manager';
  return {
    ...others,
    pinIssuer: pinIssuer ?? (usesCertManager && certManager.issuerName !== ''),
    serverSecret: mountedSecret(name, tls, 'server'),
    peerSecret: mountedSecret(name, tls, 'peer'),
    clientSecret: mountedSecret(name, tls, 'client'),
    ...(usesCertManager && { certManager }),
    ...(hasProvidedSecrets(tls) && { provided: withoutUsualKeys(provided) }),
    ...(trustBundle.name !== '' && { trustBundle }),
  };
}

const clusterOf = ({ installer }: JobSettings) => `${installer.namespace}/${installer.name}`;

function backupOf(settings: JobSettings): KitBackup {
  const { backup, installer } = settings;
  const { enabled: _, secondary: __, destination, encryption, ...others } = backup;
  return {
    ...others,
    destination: destinationOf(destination, clusterOf(settings), BACKUP_VOLUME_PATH),
    encryptionKeyFile: keyFileOf(encryption, BACKUP_KEY_DIR),
    ...(hasOwnBackupClaim(backup) && { pruneWhenFull: true }),
    ...(installer.backupClaim && { claim: installer.backupClaim }),
  };
}

function secondaryBackupOf(settings: JobSettings): NonNullable<KitFile['secondaryBackup']> {
  const { destination, encryption, ...others } = secondaryOf(settings.backup);
  const { allowShorterRetention, allowUnencrypted, retiredKeys } = settings.backup;
  return {
    ...others,
    destination: destinationOf(destination, clusterOf(settings), SECONDARY_VOLUME_PATH),
    encryptionKeyFile: keyFileOf(encryption, SECONDARY_KEY_DIR),
    verify: settings.backup.verify,
    ...(allowShorterRetention && { allowShorterRetention }),
    ...(allowUnencrypted && { allowUnencrypted }),
    ...(retiredKeys && { retiredKeys }),
  };
}

/** Whether the kit creates the backup volume. */
export const hasOwnBackupClaim = ({ destination }: Backup): boolean =>
  destination.kind === 'volume' && destination.volume.existingClaim === '';

export const hasBootstrap = ({ bootstrap }: Pick<ClusterConfig, 'bootstrap'>): boolean =>
  bootstrap.from.destination.kind !== 'none';

/** Without bootstrap.from, that pod checks whether a new cluster has backups. */
export const hasBootstrapPod = (config: Pick<ClusterConfig, 'backup' | 'bootstrap'>): boolean =>
  config.backup.enabled || hasBootstrap(config);

/** Whether a new cluster waits until a pod has checked backup.secondary for its backups. */
export const hasSecondaryCheck = (config: Pick<ClusterConfig, 'backup' | 'bootstrap'>): boolean =>
  hasSecondary(config.backup) && !config.backup.startEmpty && !hasBootstrap(config);

/**
 * The claim that only the bootstrap pod mounts; '' for none. A pod must not mount one claim as two
 * volumes.
 */
export function bootstrapClaimOf(
  name: string,
  { backup, bootstrap }: Pick<ClusterConfig, 'backup' | 'bootstrap'>,
): string {
  const source = bootstrap.from.destination;
  if (source.kind !== 'volume') return '';
  const { enabled, destination } = backup;
  const isShared =
    enabled &&
    destination.kind === 'volume' &&
    source.volume.existingClaim === (destination.volume.existingClaim || `${name}-backup`);
  return isShared ? '' : source.volume.existingClaim;
}

function bootstrapOf(settings: JobSettings): KitBootstrap {
  const { backup, bootstrap, installer } = settings;
  const { destination, encryption, cluster, ...point } = bootstrap.from;
  const isOwn = destination.kind === 'backup';
  const source = cluster || clusterOf(settings);
  const hasClaim = bootstrapClaimOf(installer.name, settings) !== '';
  const volumePath = hasClaim ? BOOTSTRAP_VOLUME_PATH : BACKUP_VOLUME_PATH;
  return {
    ...point,
    destination: destinationOf(isOwn ? backup.destination : destination, source, volumePath),
    cluster: isOwn ? source : cluster,
    encryptionKeyFile: keyFileOf(encryption, BOOTSTRAP_KEY_DIR),
    allowUnverified: !backup.verify,
  };
}

export function keyFileOf(
  { secret, keyFile }: Backup['encryption'],
  secretDirectory: string,
): string {
  return secret === '' ? keyFile : `${secretDirectory}/key`;
}
