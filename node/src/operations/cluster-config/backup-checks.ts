// Checks of backup settings that compare paths, places or sizes, and so do not fit the table in
// conflicts.ts. The chart has the same in _backup-checks.tpl.
import { posix } from 'node:path';
import { POD_CONFLICTS, conflictsIn } from './conflicts.ts';
import { destinationOf, type DestinationConfig } from './destination.ts';
import { quantityValue, quotaBytes } from './quantity.ts';
import { hasSecondary } from './secondary.ts';
import type { ClusterConfig } from './shape.ts';
import { DISK, databaseDisk } from './sizing.ts';
import { hasStandby, standbySourceOf } from './standby-source.ts';

/** A key and what is wrong with it. */
export type KeyProblem = readonly [path: string, message: string];

export const when = (isWrong: boolean, path: string, message: string): KeyProblem[] =>
  isWrong ? [[path, message]] : [];

/**
 * Equal for two destinations that store their backups in the same place.
 * @param cluster names the default prefix
 */
function placeId(destination: DestinationConfig, name: string, cluster: string): string {
  if (destination.kind === 'volume')
    return `claim ${destination.volume.existingClaim || `${name}-backup`}`;
  const place = destinationOf(destination, cluster, '');
  if (place.kind === 'volume') return `directory ${posix.join(place.path, '.', '/')}`;
  const root = place.kind === 'azure' ? `${place.account}/${place.container}` : place.bucket;
  const endpoint = place.endpoint.toLowerCase().replace(/\/+$/, '');
  return `${place.kind} ${endpoint} ${root} ${place.prefix.replace(/^\/+|\/+$/g, '')}`;
}

/**
 * Retention selects backups by place and cluster name, so a promoted cluster would delete those of
 * a source that shares both.
 * @param namespace '' for a local cluster
 */
export function standbyProblems(config: ClusterConfig, namespace: string): KeyProblem[] {
  const { name, backup, standby } = config;
  const own = namespace === '' ? name : `${namespace}/${name}`;
  if (!hasStandby(config) || ![own, ''].includes(standby.from.cluster)) return [];
  const source = placeId(standbySourceOf(config).destination, name, own);
  const written = [backup, ...(hasSecondary(backup) ? [backup.secondary] : [])];
  return when(
    written.some(({ destination }) => placeId(destination, name, own) === source),
    'standby.from',
    "names this cluster's own backups, which it would prune after a promotion; set standby.from.cluster to the source, or give each cluster its own prefix or path",
  );
}

/** Only where the cluster runs in pods. */
export function podBackupProblems(config: ClusterConfig, namespace: string): KeyProblem[] {
  const { backup, bootstrap, standby, extraVolumeMounts } = config;
  const { secondary } = backup;
  const idOf = (destination: DestinationConfig) =>
    placeId(destination, config.name, `${namespace}/${config.name}`);
  const mounts = extraVolumeMounts.map(({ mountPath }) => String(mountPath).replace(/\/*$/, '/'));
  const unmounted = (key: string, path: string): KeyProblem[] =>
    when(
      path !== '' && !mounts.some((mount) => `${path}/`.startsWith(mount)),
      key,
      `${path} is not on a volume in the pods; mount it with extraVolumes and extraVolumeMounts`,
    );
  return [
    ...conflictsIn(config, POD_CONFLICTS),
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
    ...unmounted('standby.from.destination.path', standby.from.destination.path),
    ...unmounted('standby.from.encryption.keyFile', standby.from.encryption.keyFile),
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
