// Where a local cluster's backups are stored, from the same keys that the chart has.
import { join } from 'node:path';
import { urlOf } from '../../operations/backup/destinations/urls.ts';
import type { BackupLocation } from '../../operations/recovery/bootstrap-from/source.ts';
import {
  destinationOf,
  standbySourceOf,
  type ClusterConfig,
  type DestinationConfig,
} from '../../operations/cluster-config/index.ts';
import type { Paths } from './paths.ts';

type Encryption = ClusterConfig['backup']['encryption'];

/**
 * A cluster.yaml that is shared with Kubernetes may name a bucket, which a local cluster writes to
 * only when it archives.
 */
export function ownLocation(paths: Paths, config: ClusterConfig): BackupLocation {
  const { destination, continuous, encryption } = config.backup;
  const used = continuous || destination.kind === 'directory';
  return locationOf(paths, used ? destination : { ...destination, kind: 'volume' }, {
    cluster: config.name,
    encryption,
  });
}

/** The backup settings that `ownLocation` does not follow. */
export function unusedBackupSettings(paths: Paths, config: ClusterConfig): string[] {
  const { destination, encryption } = config.backup;
  const used = ownLocation(paths, config);
  const { url } = locationOf(paths, destination, { cluster: config.name, encryption });
  const notes: string[] = [];
  if (url !== used.url)
    notes.push(
      `using ${used.url} instead of backup.destination (${url}), because a local cluster uses a bucket only with backup.continuous. To use it once, pass its URL to \`binnacle backup run\` or \`binnacle restore --from\``,
    );
  if (encryption.secret !== '' && used.keyFile === '')
    notes.push(
      'backups are not encrypted, because a local cluster cannot read backup.encryption.secret. Set backup.encryption.keyFile',
    );
  if (/^[~$]|:\/\//.test(destination.path) && url.endsWith(join('/', destination.path, '.')))
    notes.push(
      `backup.destination.path: ${destination.path} is taken literally, as the directory ${url}. To use another place, move any backups there and set its absolute path, or the kind of its bucket`,
    );
  return notes;
}

/** The location that bootstrap.from names. */
export function sourceLocation(paths: Paths, config: ClusterConfig): BackupLocation {
  const { destination, cluster, encryption } = config.bootstrap.from;
  const source = destination.kind === 'backup' ? config.backup.destination : destination;
  return locationOf(paths, source, { cluster: cluster || config.name, encryption });
}

/** The location that standby.from names, and what it selects there. */
export function standbyLocation(paths: Paths, config: ClusterConfig) {
  const { destination, encryption } = standbySourceOf(config);
  const { cluster, timeline } = config.standby.from;
  const location = locationOf(paths, destination, { cluster: cluster || config.name, encryption });
  return { ...location, kind: destination.kind, cluster, timeline };
}

function locationOf(
  paths: Paths,
  destination: DestinationConfig,
  { cluster, encryption: { keyFile } }: { cluster: string; encryption: Encryption },
): BackupLocation {
  const place = destinationOf(destination, cluster, join(paths.root, 'backups'));
  return {
    url: place.kind === 'volume' ? paths.resolve(place.path) : urlOf(place),
    keyFile: keyFile === '' ? '' : paths.resolve(keyFile),
  };
}

export const keyFlags = ({ keyFile }: BackupLocation): string[] =>
  keyFile === '' ? [] : [`--encryption-key-file=${keyFile}`];

/**
 * Settings in use that name Kubernetes objects. Ignoring them would, for example, archive without
 * encryption.
 */
export function localBackupProblems(config: ClusterConfig): string[] {
  const { backup } = config;
  const problems: string[] = [];
  const useKeyFile = 'a local cluster cannot read a Secret; use encryption.keyFile';
  if (backup.continuous && backup.encryption.secret !== '')
    problems.push(`backup.encryption.secret: ${useKeyFile}`);
  for (const section of ['bootstrap', 'standby'] as const) {
    const { destination, encryption } = config[section].from;
    if (destination.kind !== 'none' && encryption.secret !== '')
      problems.push(`${section}.from.encryption.secret: ${useKeyFile}`);
    if (destination.kind === 'volume')
      problems.push(
        `${section}.from.destination.kind: a local cluster cannot mount a volume; use kind: directory with a path`,
      );
  }
  return problems;
}
