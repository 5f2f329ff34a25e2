// Binnacle's version, and the etcd version whose behaviour it implements.
import manifest from '../../../package.json' with { type: 'json' };

export const ETCD_VERSION = '3.7.3';
/** Peers with an older version are rejected. */
export const MIN_CLUSTER_VERSION = '3.0.0';
export const BINNACLE_VERSION: string = manifest.version;

/** Maps a server version to its cluster version: `3.7.3` → `3.7.0`. */
export function clusterVersionOf(version: string): string {
  const [major = '0', minor = '0'] = version.split('.');
  return `${major}.${minor}.0`;
}

/**
 * Returns a negative number, zero or a positive number if `a` is older than, equal to or newer than
 * `b`.
 */
export function compareVersions(a: string, b: string): number {
  const left = a.split('.').map(Number);
  const right = b.split('.').map(Number);
  for (let i = 0; i < 3; i++) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
