// Detects a volume that belongs to another pod. With swapped volumes, two members would listen at
// each other's address and every stream would be rejected. With a copied volume, two processes
// would vote under one ID.
import { KEEP_VOLUME } from '../../foundation/base/index.ts';
import type { MemberId } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../../store/apply/index.ts';
import type { Pods } from './pods.ts';
import type { BlockReason } from './situation.ts';

/**
 * Returns undefined if the volume is acceptable. A member that matches no pod of this StatefulSet
 * was imported with its data.
 */
export function foreignVolume(
  pods: Pick<Pods, 'nameOf' | 'ordinal' | 'ordinalOf'>,
  memberId: MemberId,
  members: readonly ClusterMember[],
): BlockReason | undefined {
  const self = members.find(({ id }) => id === memberId);
  const owner = self === undefined ? undefined : pods.ordinalOf(self);
  if (owner === undefined || owner === pods.ordinal) return undefined;
  const name = pods.nameOf(pods.ordinal);
  const other = pods.nameOf(owner);
  return {
    code: 'ForeignVolume',
    reason: `the volume of ${name} holds the data of ${other}. If the volumes were swapped, attach each to its own pod. If this one is a copy, ${KEEP_VOLUME}. Then delete the PersistentVolumeClaim and pod of ${name}; the member then rejoins with an empty volume`,
  };
}
