// Data gives way only to a restore that a person asked for. bootstrap.from assumes that no volume
// has data, and a member of an older release does not know about the temporary member's.
import { KEEP_VOLUME } from '../../foundation/base/index.ts';
import {
  awaitsRestore,
  isAbandoned,
  isOverlooked,
  isSameData,
  isSurvivor,
  withoutRequest,
  type ClusterRecord,
  type DataMark,
} from '../kubernetes/index.ts';
import type { Data } from './disk.ts';
import type { Decision } from './situation.ts';

/** A member that has left the cluster, or took part in a restore, had no writes of its own. */
export const mustKeep = (name: string, disk: Data, record: ClusterRecord): boolean =>
  isOverlooked(record, disk) &&
  !disk.hasLeft &&
  !isAbandoned(record, disk) &&
  !isSurvivor(record, name, disk) &&
  !(disk.staged !== undefined && isSameData(record, disk.staged));

export const overlookedData = (name: string, { generation }: Data): Decision => ({
  kind: 'refuse',
  code: 'OverlookedData',
  reason: `${name} has data (generation ${generation}) from before an automatic restore, and may hold writes that the backup lacks. To continue from it, see "Data that a restore overlooked" in docs/tasks/disaster-recovery.md. To discard it, ${KEEP_VOLUME}. Then delete its PersistentVolumeClaim and pod`,
});

/**
 * Cancels an automatic restore in favor of data that has quorum. Undefined once it may have served
 * clients.
 */
export function withoutPlaceholder(
  record: ClusterRecord,
  data: DataMark,
): ClusterRecord | undefined {
  // Until the placeholder has started, its cluster ID is not final.
  if (!isOverlooked(record, data) || !awaitsRestore(record) || record.state !== 'founded')
    return undefined;
  const { clusterId, generation, givenUp } = withoutRequest(record);
  return { ...record, ...data, order: null, givenUp: [...givenUp, { clusterId, generation }] };
}
