// Contradictions among the keys for continuous archiving, encryption and bootstrap.from. The chart has the same in _backup-checks.tpl.
import { quantityValue, quotaBytes } from './quantity.ts';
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

function bootstrapProblems({ bootstrap: { from } }: ClusterConfig): KeyProblem[] {
  const { kind, volume, s3, path } = from.destination;
  const selectors = (['name', 'time', 'revision'] as const).filter((key) => Boolean(from[key]));
  const places = [
    ['volume', 'volume.existingClaim', volume.existingClaim],
    ['s3', 's3.bucket', s3.bucket],
    ...cloudPlaces(from.destination),
    ['directory', 'path', path],
  ] as const;
  return [
    ...placeProblems('bootstrap.from', kind, places),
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
export function podBackupProblems(config: ClusterConfig): KeyProblem[] {
  const { backup, bootstrap, extraVolumeMounts } = config;
  const { kind, volume } = backup.destination;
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
