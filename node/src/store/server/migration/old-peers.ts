// etcd 3.4 crashes on the entry with which a newer member publishes its attributes, and then on
// every restart. So a member must not start while one is running.
import { compareVersions } from '../../../foundation/base/versions.ts';
import type { ClusterMember } from '../../apply/index.ts';
import { ConfigError, MIN_CLUSTER_VERSION } from '../../server-flags/index.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';

const OLDEST_PEER_VERSION = '3.5.0';

const isTooOld = (version: string): boolean => compareVersions(version, OLDEST_PEER_VERSION) < 0;

/** @throws ConfigError */
export async function assertNoOldPeers(boot: Bootstrapped, calls: PeerCalls): Promise<void> {
  const { clusterVersion = MIN_CLUSTER_VERSION } = boot.membership;
  const isJoining = boot.remotes.length > 0;
  if (!isJoining && (clusterVersion === MIN_CLUSTER_VERSION || !isTooOld(clusterVersion))) return;
  const check = async ({ name, peerUrls }: ClusterMember): Promise<void> => {
    const version = (await calls.version(peerUrls))?.implemented;
    if (version === undefined || !isTooOld(version)) return;
    throw new ConfigError(
      `member ${name} runs etcd ${version}, which cannot be in one cluster with Binnacle. Stop all members before you replace them, or upgrade to etcd 3.5 first`,
    );
  };
  await Promise.all(boot.members.filter(({ id }) => id !== boot.localId).map(check));
}
