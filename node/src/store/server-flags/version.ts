// Binnacle's version, and the etcd version whose behaviour it implements.
import manifest from '../../../../package.json' with { type: 'json' };

export const ETCD_VERSION = '3.7.3';
/** Peers with an older version are rejected. */
export const MIN_CLUSTER_VERSION = '3.0.0';
export const BINNACLE_VERSION: string = manifest.version;
