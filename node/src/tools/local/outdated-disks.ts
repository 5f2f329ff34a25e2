// Decides which data directories of a cluster are from before a restore. Such copies belong to
// another cluster ID. They cannot rejoin, and a majority of them would serve the old data.
import { formatId } from '../../foundation/base/index.ts';
import type { DiskSurvey } from '../../operations/recovery/quorum/older-data.ts';

type Disk = Pick<DiskSurvey, 'clusterId' | 'revision'>;

/** What is known about the cluster IDs, from outside the data directories. */
export interface Lineage {
  readonly recorded: string | undefined;
  /** Those of the data that restores have renamed. */
  readonly replaced: readonly string[];
  /** Those of restores that some members have yet to switch to. */
  readonly staged: readonly string[];
}

export function outdatedDisks<D extends Disk>(disks: readonly D[], lineage: Lineage): D[] {
  const idOf = ({ clusterId }: D): string => formatId(clusterId);
  if (disks.some((disk) => lineage.staged.includes(idOf(disk)))) return [];
  const kept = disks.filter((disk) => !lineage.replaced.includes(idOf(disk)));
  const candidates = kept.length > 0 ? kept : disks;
  // A restore raises the revision, unless the operator prevents it. The record can predate one.
  const [newest] = candidates.toSorted((a, b) => b.revision - a.revision);
  const current = candidates.find((disk) => idOf(disk) === lineage.recorded) ?? newest!;
  if (current.clusterId !== newest!.clusterId) return [];
  return disks.filter(({ clusterId }) => clusterId !== current.clusterId);
}

type Membership = Pick<DiskSurvey, 'memberId' | 'hasLaterMembers'> & {
  readonly members: readonly Pick<DiskSurvey['members'][number], 'id' | 'isLearner'>[];
};

/** Whether no disk knows of a voter whose disk is missing. */
export function isWholeCluster(disks: readonly Membership[]): boolean {
  const ids = new Set(disks.map(({ memberId }) => memberId));
  const isComplete = ({ members, hasLaterMembers }: Membership): boolean =>
    !hasLaterMembers &&
    members.length > 0 &&
    members.every(({ id, isLearner }) => isLearner || ids.has(id));
  return disks.length > 0 && disks.every(isComplete);
}
