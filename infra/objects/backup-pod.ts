// The pod that reaches both the members and the backup destination: of backup Jobs, the archiver
// and the bootstrap Deployment.
import { backupResources } from './backup-resources.ts';
import { credentialsOf } from './cloud-credentials.ts';
import {
  BACKUP_KEY_DIR,
  BACKUP_VOLUME_PATH,
  SECONDARY_KEY_DIR,
  SECONDARY_VOLUME_PATH,
} from '../../node/src/operations/cluster-config/kit-file.ts';
import type { DestinationConfig } from '../../node/src/operations/cluster-config/destination.ts';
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
  SECRET_MODE,
  TLS_DIR,
} from './pods.ts';
import { withoutEmpty } from '../../node/src/operations/kubernetes/without-empty.ts';
import { secondaryOf } from '../../node/src/operations/cluster-config/secondary.ts';
import { resourcesOf } from '../../node/src/operations/cluster-config/sizing.ts';
import type { PodSpec, Volume, VolumeMount } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

const CLIENT_TLS_DIR = '/etc/binnacle/client';

/** A volume and where it is mounted. */
export type Mounted = readonly [volume: Volume, mount: VolumeMount];

interface BackupPodOptions {
  readonly name: 'backup' | 'archive' | 'bootstrap';
  readonly args: readonly string[];
  /** The pod gets the volume, key and credentials of backup.secondary instead of the first's. */
  readonly isSecondary?: boolean;
  /** Another destination that the pod reads. */
  readonly source?: DestinationConfig;
  readonly mounted?: readonly Mounted[];
}

export function backupPodSpec(
  setup: ClusterSetup,
  { name, args, isSecondary = false, source, mounted = [] }: BackupPodOptions,
): PodSpec {
  const names = namesOf(setup);
  const { backup } = setup.config;
  const { enabled } = backup;
  const { destination, encryption } = isSecondary ? secondaryOf(backup) : backup;
  const volumePath = isSecondary ? SECONDARY_VOLUME_PATH : BACKUP_VOLUME_PATH;
  const keyDir = isSecondary ? SECONDARY_KEY_DIR : BACKUP_KEY_DIR;
  const claimName = destination.volume.existingClaim || names.backup;
  const tls = projected('tls', [
    certificateSource(names.peerTls, 'peer'),
    loginSource(names.login),
    // Deployments start during the installation. The policy is written last, so they start with
    // their certificates.
    ...policySources(names.policy, name === 'backup'),
  ]);
  const client = { secretName: names.clientTls, defaultMode: SECRET_MODE, optional: true };
  const credentials = [
    credentialsOf(enabled ? destination : undefined, 'backup'),
    credentialsOf(source, 'bootstrap'),
  ];
  const all: Mounted[] = [
    [kitVolume(setup), mount('kit', KIT_DIR)],
    [{ name: 'client', secret: client }, mount('client', CLIENT_TLS_DIR)],
    [tls, mount('tls', TLS_DIR)],
    ...(enabled && destination.kind === 'volume'
      ? claimAt('backup', claimName, volumePath, false)
      : []),
    ...(enabled ? secretAt('backup-key', encryption.secret, keyDir) : []),
    ...mounted,
    ...credentials.flatMap(({ files }) =>
      files ? secretAt(files.volume, files.secret, files.path) : [],
    ),
  ];
  const variables = credentials.flatMap((each) => each.variables);
  const envFrom = credentials.flatMap((each) => each.envFrom);
  const resources = resourcesOf(backupResources(setup.config, name === 'archive'));
  const main = container(setup, name, {
    args,
    variables: [KIT_ENV, env('BINNACLE_TLS_DIR', TLS_DIR), ...variables],
    mounts: all.map(([, where]) => where),
  });
  return {
    ...podSpec(
      setup,
      names.backup,
      all.map(([volume]) => volume),
    ),
    containers: [{ ...main, ...withoutEmpty({ envFrom }), ...resources }],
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
