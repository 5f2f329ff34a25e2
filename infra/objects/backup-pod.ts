// The pod that reaches both the members and the backup destination: of backup Jobs, the archiver and the bootstrap Deployment.
import { BACKUP_KEY_DIR, BACKUP_VOLUME_PATH } from './kit-json.ts';
import { namesOf } from './names.ts';
import {
  certificateSource,
  container,
  env,
  KIT_DIR,
  KIT_ENV,
  kitVolume,
  loginSource,
  mount,
  podSpec,
  policySources,
  projected,
  resourcesOf,
  SECRET_MODE,
  TLS_DIR,
  withDisk,
} from './pods.ts';
import type { EnvVar, PodSpec, Volume, VolumeMount } from './manifest.ts';
import type { Kit } from './types.ts';

const CLIENT_TLS_DIR = '/etc/binnacle/client';

/** A volume and where it is mounted. */
export type Mounted = readonly [volume: Volume, mount: VolumeMount];

interface BackupPodOptions {
  readonly name: 'backup' | 'archive' | 'bootstrap';
  readonly args: readonly string[];
  readonly variables?: readonly EnvVar[];
  readonly mounted?: readonly Mounted[];
}

export function backupPodSpec(
  kit: Kit,
  { name, args, variables = [], mounted = [] }: BackupPodOptions,
): PodSpec {
  const names = namesOf(kit);
  const { enabled, destination, encryption } = kit.config.backup;
  const claimName = destination.volume.existingClaim || names.backup;
  const tls = projected('tls', [
    certificateSource(names.peerTls, 'peer'),
    loginSource(names.login),
    // Deployments start during the installation. The policy is written last, so they start with their certificates.
    ...policySources(names.policy, name === 'backup'),
  ]);
  const client = { secretName: names.clientTls, defaultMode: SECRET_MODE, optional: true };
  const all: Mounted[] = [
    [kitVolume(kit), mount('kit', KIT_DIR)],
    [{ name: 'client', secret: client }, mount('client', CLIENT_TLS_DIR)],
    [tls, mount('tls', TLS_DIR)],
    ...(enabled && destination.kind === 'volume'
      ? claimAt('backup', claimName, BACKUP_VOLUME_PATH, false)
      : []),
    ...(enabled ? secretAt('backup-key', encryption.secret, BACKUP_KEY_DIR) : []),
    ...mounted,
  ];
  const own = enabled && destination.kind === 's3' ? destination.s3.credentialsSecret : '';
  const main = container(kit, name, {
    args,
    variables: [KIT_ENV, env('BINNACLE_TLS_DIR', TLS_DIR), ...credentials(own), ...variables],
    mounts: all.map(([, where]) => where),
  });
  return {
    ...podSpec(
      kit,
      names.backup,
      all.map(([volume]) => volume),
    ),
    // A member's resources, because it opens a copy of the database.
    containers: [{ ...main, ...resourcesOf(withDisk(kit.config)) }],
  };
}

/** Nothing when the Secret is not named. */
export function secretAt(name: string, secretName: string, path: string): Mounted[] {
  if (secretName === '') return [];
  return [[{ name, secret: { secretName, defaultMode: SECRET_MODE } }, mount(name, path)]];
}

/** Nothing when the claim is not named. */
export function claimAt(
  name: string,
  claimName: string,
  path: string,
  isReadOnly: boolean,
): Mounted[] {
  if (claimName === '') return [];
  return [[{ name, persistentVolumeClaim: { claimName } }, mount(name, path, isReadOnly)]];
}

/** S3 credentials as environment variables; none when the Secret is not named. */
export function credentials(secret: string, prefix = ''): EnvVar[] {
  if (secret === '') return [];
  return ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'].map((key) => ({
    name: `${prefix}${key}`,
    valueFrom: { secretKeyRef: { name: secret, key } },
  }));
}
