// Detects data that was copied from a cluster with a different namespace or name. It holds the
// original's peer URLs and one of its member IDs, so a member that started on it would join the
// original cluster and redirect that member's peer URL to itself.
import { KEEP_VOLUME } from '../../foundation/base/index.ts';
import type { MemberId } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../../store/apply/index.ts';
import type { Pods } from './pods.ts';
import type { BlockReason } from './situation.ts';

/**
 * A StatefulSet pod's host name. A different Service, cluster domain, scheme or port still means
 * the same cluster.
 */
const POD_HOST = /^(?<name>[^.]+)-\d+\.[^.]+\.(?<namespace>[^.]+)\.svc(\.|$)/;

type Here = Pick<Pods, 'namespace' | 'statefulSet' | 'ordinalOf'>;

export interface VolumeData {
  readonly memberId: MemberId;
  /** From the database. Empty shortly after the member joins. */
  readonly members: readonly ClusterMember[];
  /** `NAMESPACE/NAME` of the StatefulSet that created the member, if the volume records it. */
  readonly owner: string | undefined;
}

export const ownerOf = ({ namespace, statefulSet }: Omit<Here, 'ordinalOf'>): string =>
  `${namespace}/${statefulSet}`;

/** Describes the cluster that the data belongs to, or returns undefined if it is this one. */
export function originOf(here: Here, { memberId, members, owner }: VolumeData): string | undefined {
  const self = members.find(({ id }) => id === memberId);
  const urls = (self === undefined ? members : [self]).flatMap(({ peerUrls }) => peerUrls);
  const other = [owner, ...urls.map(ownerOfUrl)].find(
    (one) => one !== undefined && one !== ownerOf(here),
  );
  if (other !== undefined) return `StatefulSet ${other}`;
  // The data comes from outside Kubernetes. A single member is safe: it has no peers to contact and
  // takes the pod's name and URLs.
  if (self !== undefined && members.length > 1 && here.ordinalOf(self) === undefined)
    return `the cluster at ${urls.join(', ')}`;
  return undefined;
}

function ownerOfUrl(url: string): string | undefined {
  const { name, namespace } = POD_HOST.exec(URL.parse(url)?.hostname ?? '')?.groups ?? {};
  return name === undefined || namespace === undefined
    ? undefined
    : ownerOf({ namespace, statefulSet: name });
}

export function copiedData(pods: Pods, origin: string): BlockReason {
  const name = pods.nameOf(pods.ordinal);
  return {
    code: 'CopiedData',
    reason: `the data of ${name} belongs to ${origin}, not to ${ownerOf(pods)}. The member will not start or contact any peer, because it would displace a member of that cluster. To run the copy as an independent cluster: kubectl -n ${pods.namespace} exec -it ${name} -- binnacle recover --adopt. If only this volume is wrong, ${KEEP_VOLUME}. Then delete its PersistentVolumeClaim and the pod`,
  };
}
