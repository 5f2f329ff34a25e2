// Versions of the form major.minor.patch, as etcd and Binnacle write them.

const partsOf = (version: string): string[] => version.split('.');

/** `3.7.3` → `3.7` */
export const majorMinor = (version: string): string => partsOf(version).slice(0, 2).join('.');

/** Maps a server version to its cluster version: `3.7.3` → `3.7.0`. */
export function clusterVersionOf(version: string, minorsBack = 0): string {
  const [major = '0', minor = '0'] = partsOf(version);
  return `${major}.${Number(minor) - minorsBack}.0`;
}

/**
 * Returns a negative number, zero or a positive number if `a` is older than, equal to or newer than
 * `b`, and NaN if a part that decides is not a number.
 */
export function compareVersions(a: string, b: string): number {
  const left = partsOf(a).map(Number);
  const right = partsOf(b).map(Number);
  for (let i = 0; i < 3; i++) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
