// Describes the state of a migration, for `binnacle migrate` and `binnacle doctor`.
import { compareVersions, majorMinor } from '../../../foundation/base/versions.ts';
import { MIN_CLUSTER_VERSION } from '../../../store/server-flags/version.ts';
import type { MigrationResponse } from '../../../foundation/wire/gen/migration.ts';

export type MigrationStatus = Omit<MigrationResponse, 'header'>;

/** `upgrading`: the version is older, but no reachable member keeps it. */
type MigrationState = 'undecided' | 'downgrading' | 'finalized' | 'reversible' | 'upgrading';

export function migrationState(status: MigrationStatus): MigrationState {
  const { clusterVersion, finalVersion, downgradeVersion, members } = status;
  if (clusterVersion === '' || clusterVersion === MIN_CLUSTER_VERSION) return 'undecided';
  if (downgradeVersion !== '') return 'downgrading';
  if (compareVersions(clusterVersion, finalVersion) >= 0) return 'finalized';
  return members.some((member) => member.keepsClusterVersion) ? 'reversible' : 'upgrading';
}

/** Follows the label `Cluster version:`. */
export function migrationSummary(status: MigrationStatus): string {
  const version = majorMinor(status.clusterVersion);
  switch (migrationState(status)) {
    case 'undecided':
      return 'not set until all members have started';
    case 'downgrading':
      return `${version}, downgrading to ${majorMinor(status.downgradeVersion)}`;
    case 'finalized':
      return `${version}, finalized. An older etcd starts only after a downgrade`;
    case 'reversible':
      return `${version}, reversible. You can roll back to etcd ${version} until you run \`binnacle migrate finalize\`${peerTlsCondition(status)}`;
    case 'upgrading':
      return `${version}, upgrading to ${majorMinor(status.finalVersion)} once all members support it. To be able to roll back, set --keep-cluster-version`;
  }
}

/**
 * etcd dials the stored peer URLs, whatever its flags say. The TLS mode rewrites their scheme, so
 * etcd's original settings may no longer match them.
 */
function peerTlsCondition({ members }: MigrationStatus): string {
  const urls = members.flatMap(({ peerUrls }) => peerUrls);
  const secure = urls.filter((url) => /^(https|unixs):/.test(url));
  if (urls.length === 0) return '';
  if (secure.length === 0) return ', if etcd runs without peer TLS: the stored peer URLs have none';
  if (secure.length === urls.length)
    return ', if etcd runs with peer TLS: the stored peer URLs require it';
  return ', if each etcd listens on its stored peer URL: only some of them use TLS';
}
