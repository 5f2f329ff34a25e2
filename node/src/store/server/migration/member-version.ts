// The version that a member reports to its peers. The leader raises the cluster version to the
// lowest of these, so a member keeps the cluster version by reporting it as its own, whichever
// program leads.
import { clusterVersionOf, compareVersions } from '../../../foundation/base/versions.ts';
import type { Membership } from '../../apply/index.ts';
import { ETCD_VERSION, MIN_CLUSTER_VERSION, type ServerConfig } from '../../server-flags/index.ts';

export interface MemberVersion {
  /** The highest cluster version that the member allows. */
  readonly allowed: string;
  /** The etcd version that it implements. */
  readonly implemented: string;
  readonly keepsClusterVersion: boolean;
  /** It knows the entry of apply/step-down.ts. */
  readonly canStepDown: boolean;
}

interface VersionedMember {
  readonly config: Pick<ServerConfig, 'keepClusterVersion'>;
  readonly membership: Pick<Membership, 'clusterVersion' | 'downgrade'>;
}

export function localVersion(
  { config, membership }: VersionedMember,
  implemented = ETCD_VERSION,
): MemberVersion {
  const { clusterVersion = MIN_CLUSTER_VERSION, downgrade } = membership;
  const isKept =
    config.keepClusterVersion &&
    // A new cluster has the minimum until all of its members have responded.
    clusterVersion !== MIN_CLUSTER_VERSION &&
    // An etcd leader ends a downgrade once all members report the target version.
    !downgrade.enabled &&
    compareVersions(clusterVersion, clusterVersionOf(implemented)) < 0;
  return {
    allowed: isKept ? clusterVersion : implemented,
    implemented,
    keepsClusterVersion: config.keepClusterVersion,
    canStepDown: true,
  };
}

/** The fields of `/version` on the peer port. etcd ignores those that it does not know. */
export function versionFields(version: MemberVersion) {
  const { allowed, implemented, keepsClusterVersion, canStepDown } = version;
  return { etcdserver: allowed, ...(keepsClusterVersion && { implemented }), canStepDown };
}

/** @throws Error unless `body` is a response to `/version` */
export function versionFromJson(body: string): MemberVersion {
  // Validated below.
  const { etcdserver, implemented, canStepDown } = JSON.parse(body) as Record<string, unknown>;
  if (typeof etcdserver !== 'string') throw new Error('the response has no server version');
  const keepsClusterVersion = typeof implemented === 'string';
  return {
    allowed: etcdserver,
    implemented: keepsClusterVersion ? implemented : etcdserver,
    keepsClusterVersion,
    canStepDown: canStepDown === true,
  };
}
