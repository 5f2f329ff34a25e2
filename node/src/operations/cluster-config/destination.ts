// Converts the configuration of a backup destination to the form that the jobs read.
import type { KitBackup } from './kit-types.ts';
import type { ClusterConfig } from './shape.ts';

export type DestinationConfig =
  | ClusterConfig['backup']['destination']
  | ClusterConfig['backup']['secondary']['destination']
  | ClusterConfig['bootstrap']['from']['destination']
  | ClusterConfig['standby']['from']['destination'];

/**
 * @param cluster names the default prefix in a bucket
 * @param volumePath where a volume is mounted; only kind: directory has a path of its own
 */
export function destinationOf(
  destination: DestinationConfig,
  cluster: string,
  volumePath: string,
): KitBackup['destination'] {
  const { kind, path } = destination;
  const placeOf = <T extends { prefix: string; credentialsSecret: string }>(settings: T) => {
    const { credentialsSecret: _, ...place } = settings;
    return { ...place, prefix: settings.prefix || `${cluster}/` };
  };
  if (kind === 'azure') return { kind, ...placeOf(destination.azure) };
  if (kind === 'gcs') return { kind, ...placeOf(destination.gcs) };
  if (kind === 's3')
    return { kind, serverSideEncryption: 'none', kmsKeyId: '', ...placeOf(destination.s3) };
  return { kind: 'volume', path: path || volumePath };
}
