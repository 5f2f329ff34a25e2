// Contradictions among the keys for continuous archiving, encryption, backup.secondary and
// bootstrap.from. The chart has the same in _backup-checks.tpl.
import { posix } from 'node:path';
import { destinationOf, type DestinationConfig } from './destination.ts';
import { quantityValue, quotaBytes } from './quantity.ts';
import { hasSecondary } from './secondary.ts';
import type { ClusterConfig } from './shape.ts';
import { DISK, databaseDisk } from './sizing.ts';

/** A key and what is wrong with it. */
export type KeyProblem = readonly [path: string, message: string];

export const when = (isWrong: boolean, path: string, message: string): KeyProblem[] =>
  isWrong ? [[path, message]] : [];

/** Wherever the cluster runs. */
export function backupProblems(config: ClusterConfig): KeyProblem[] {
  const { backup, bootstrap } = config;
  const { kind, path } = backup.destination;
  return [
    ...placeProblems('backup', kind, [['directory', 'path', path]]),
    ...(backup.enabled || backup.continuous
      ? placeProblems('backup', kind, cloudPlaces(backup.destination))
      : []),
    ...twoKeys('backup', backup.encryption),
    ...twoKeys('bootstrap.from', bootstrap.from.encryption),
    ...secondaryProblems(backup.secondary),
    ...bootstrapProblems(config),
  ];
}

function twoKeys(
  section: string,
  { secret, keyFile }: ClusterConfig['backup']['encryption'],
): KeyProblem[] {
  return when(
    secret !== '' && keyFile !== '',
    `${section}.encryption.keyFile`,
    'cannot be combined with secret; to use several keys, put them in one of the two, one per line',
  );
}

/** A key that its kind requires, and that no other kind uses. */
type Place = readonly [kind: string, key: string, value: string];

const cloudPlaces = ({
  azure,
  gcs,
}: Pick<ClusterConfig['backup']['destination'], 'azure' | 'gcs'>): Place[] => [
  ['azure', 'azure.account', azure.account],
  ['azure', 'azure.container', azure.container],
  ['gcs', 'gcs.bucket', gcs.bucket],
];

const allPlaces = (destination: DestinationConfig): Place[] => [
  ['volume', 'volume.existingClaim', destination.volume.existingClaim],
  ['s3', 's3.bucket', destination.s3.bucket],
  ...cloudPlaces(destination),
  ['directory', 'path', destination.path],
];

function placeProblems(section: string, kind: string, places: readonly Place[]): KeyProblem[] {
  return places.flatMap(([own, key, value]) => [
    ...when(
      kind === own && value === '',
      `${section}.destination.${key}`,
      `is required with kind: ${own}`,
    ),
    ...when(
      kind !== own && value !== '',
      `${section}.destination.${key}`,
      `has no effect with kind: ${kind}; set kind: ${own}, or remove it`,
    ),
  ]);
}

function secondaryProblems(secondary: ClusterConfig['backup']['secondary']): KeyProblem[] {
  const { destination, encryption } = secondary;
  return [
    ...placeProblems('backup.secondary', destination.kind, allPlaces(destination)),
    ...when(
      destination.s3.serverSideEncryption !== 'aws:kms' && destination.s3.kmsKeyId !== '',
      'backup.secondary.destination.s3.kmsKeyId',
      'has no effect unless serverSideEncryption is aws:kms',
    ),
    ...twoKeys('backup.secondary', encryption),
  ];
}

/** Equal for two destinations that store their backups in the same place. */
function placeId(destination: DestinationConfig, name: string, namespace: string): string {
  if (destination.kind === 'volume')
    return `claim ${destination.volume.existingClaim || `${name}-backup`}`;
  const place = destinationOf(destination, `${namespace}/${name}`, '');
  if (place.kind === 'volume') return `directory ${posix.join(place.path, '.', '/')}`;
  const root = place.kind === 'azure' ? `${place.account}/${place.container}` : place.bucket;
  const endpoint = place.endpoint.toLowerCase().replace(/\/+$/, '');
  return `${place.kind} ${endpoint} ${root} ${place.prefix.replace(/^\/+|\/+$/g, '')}`;
}

function bootstrapProblems({ bootstrap: { from } }: ClusterConfig): KeyProblem[] {
  const { kind } = from.destination;
  const selectors = (['name', 'time', 'revision'] as const).filter((key) => Boolean(from[key]));
  return [
    ...placeProblems('bootstrap.from', kind, allPlaces(from.destination)),
    ...when(
      kind === 'none' && (selectors.length > 0 || from.cluster + from.timeline !== ''),
      'bootstrap.from.destination.kind',
      'is none, so the cluster would start empty; set it to backup, volume, s3, azure, gcs or directory',
    ),
    ...when(
      selectors.length > 1,
      'bootstrap.from',
      `sets ${selectors.join(' and ')}; set only one of name, time and revision`,
    ),
  ];
}

/** Only where the cluster runs in pods. */
export function podBackupProblems(config: ClusterConfig, namespace: string): KeyProblem[] {
  const { backup, bootstrap, extraVolumeMounts } = config;
  const { kind, volume } = backup.destination;
  const { secondary } = backup;
  const idOf = (destination: DestinationConfig) => placeId(destination, config.name, namespace);
  const mounts = extraVolumeMounts.map(({ mountPath }) => String(mountPath).replace(/\/*$/, '/'));
  const unmounted = (key: string, path: string): KeyProblem[] =>
    when(
      path !== '' && !mounts.some((mount) => `${path}/`.startsWith(mount)),
      key,
      `${path} is not on a volume in the pods; mount it with extraVolumes and extraVolumeMounts`,
    );
  return [
    ...when(
      backup.continuous && !backup.enabled,
      'backup.continuous',
      'needs a destination to archive to: set backup.enabled',
    ),
    ...when(
      bootstrap.from.destination.kind === 'backup' && !backup.enabled,
      'bootstrap.from.destination.kind',
      'is backup, but backups are disabled; set backup.enabled, or name another destination',
    ),
    ...when(
      backup.enabled && backup.continuous && kind === 'volume' && volume.existingClaim === '',
      'backup.continuous',
      'cannot use the default backup volume, which is ReadWriteOnce: the archiver and the backup Jobs may run on different nodes. Set backup.destination.kind: s3, azure or gcs, or name a ReadWriteMany claim in backup.destination.volume.existingClaim',
    ),
    ...when(
      hasSecondary(backup) && idOf(secondary.destination) === idOf(backup.destination),
      'backup.secondary.destination',
      "is the same place as backup.destination, so each retention would delete the other's backups; use another bucket, prefix, claim or path",
    ),
    ...unmounted('backup.secondary.destination.path', secondary.destination.path),
    ...unmounted('backup.secondary.encryption.keyFile', secondary.encryption.keyFile),
    ...unmounted('backup.destination.path', backup.destination.path),
    ...unmounted('backup.encryption.keyFile', backup.encryption.keyFile),
    ...unmounted('bootstrap.from.destination.path', bootstrap.from.destination.path),
    ...unmounted('bootstrap.from.encryption.keyFile', bootstrap.from.encryption.keyFile),
  ];
}

/** Disks that are too small for a database at its quota. */
export function diskWarnings(config: ClusterConfig): string[] {
  const { backup, bootstrap, resources, storage } = config;
  const needed = databaseDisk(config);
  const hasPods = backup.enabled || bootstrap.from.destination.kind !== 'none';
  const found: string[] = [];
  for (const kind of ['limits', 'requests'] as const) {
    const amount = resources[kind][DISK] ?? '';
    const isUsed = storage.ephemeral || (hasPods && backup.resources[kind][DISK] === undefined);
    if (!isUsed || !(quantityValue(amount) < quantityValue(needed))) continue;
    const effect =
      kind === 'limits'
        ? `is raised to ${needed} in pods that store a ${storage.quota} database on their node`
        : `is used as set, but pods that store a ${storage.quota} database on their node need ${needed}`;
    found.push(
      `resources.${kind}.${DISK}: ${amount} ${effect}; backup.resources sets it for backup pods only`,
    );
  }
  const { kind, volume } = backup.destination;
  const isOwn = backup.enabled && kind === 'volume' && volume.existingClaim === '';
  // The file system and the manifests take a part of the volume.
  if (isOwn && quantityValue(volume.size) < 2.2 * quotaBytes(storage.quota))
    found.push(
      `backup.destination.volume.size: ${volume.size} is too small for two backups of a ${storage.quota} database, so backups would stop before the quota is reached; raise it, or back up to object storage`,
    );
  return found;
}
