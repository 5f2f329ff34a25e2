// Selects the disk to recover from and determines what may be lost.
import { formatId } from '../../../foundation/base/index.ts';
import type { DiskSurvey } from '../../../store/integrity/index.ts';

export interface RecoveryPlan {
  readonly survivor: DiskSurvey;
  /** Older disks, whose directories are renamed. */
  readonly others: readonly DiskSurvey[];
  /** One message for each possible loss. */
  readonly losses: readonly string[];
  /** Number of entries that are kept although this disk does not record them as committed. */
  readonly unsureEntries: number;
}

/**
 * Selects the most up-to-date log: highest last term, then highest last index (Raft paper, section
 * 5.4.1).
 * @throws Error if the disks belong to several clusters, or form a quorum that only needs to be
 * started
 */
export function planRecovery(disks: readonly DiskSurvey[], force: boolean): RecoveryPlan {
  requireOneCluster(disks);
  const newest = [...disks].sort(newestFirst);
  const membership = newest[0]?.members ?? [];
  const voters = membership.filter((member) => !member.isLearner);
  const isVoter = (disk: DiskSurvey) => voters.some(({ id }) => id === disk.memberId);
  const survivor = newest.find(isVoter);
  if (survivor === undefined) {
    throw new Error(
      'none of these disks belongs to a voting member, and a learner may be missing any amount of data. Find the disks of ' +
        `${voters.map(({ name, id }) => name || formatId(id)).join(', ')}, or restore a backup`,
    );
  }
  const stale = disks.filter((disk) => isVoter(disk) && disk.hasLostState === true);
  const remaining = disks.filter(isVoter).length - stale.length;
  const needed = Math.floor(voters.length / 2) + 1;
  // Members with stale disks also start once every voter responds.
  const isComplete = voters.length > 1 && remaining + stale.length === voters.length;
  if ((remaining >= needed || isComplete) && !force) {
    throw new Error(
      `these disks belong to ${disks.filter(isVoter).length} of ${voters.length} voters, which is a quorum: start the members normally, and no data is lost. If that is not possible, use --force to recover anyway`,
    );
  }
  const others = newest.filter((disk) => disk !== survivor);
  return {
    survivor,
    others,
    losses: lossesOf(survivor, newest, voters.length, remaining),
    unsureEntries: survivor.lastIndex - survivor.commitIndex,
  };
}

/** The member name, or its ID if it has no name. */
export function titleOf({ name, memberId }: DiskSurvey): string {
  return name === '' ? formatId(memberId) : name;
}

function newestFirst(a: DiskSurvey, b: DiskSurvey): number {
  return b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex;
}

function requireOneCluster(disks: readonly DiskSurvey[]): void {
  const clusters = Map.groupBy(disks, (disk) => disk.clusterId);
  if (clusters.size > 1) {
    const parts = [...clusters].map(
      ([id, of]) => `${formatId(id)}: ${of.map((disk) => disk.dataDir).join(', ')}`,
    );
    throw new Error(
      `the disks belong to different clusters: ${parts.join('; ')}. Specify the disks of one cluster only`,
    );
  }
  const members = Map.groupBy(disks, (disk) => disk.memberId);
  for (const [id, copies] of members) {
    if (copies.length === 1) continue;
    const dirs = copies.map((disk) => disk.dataDir).join(', ');
    throw new Error(
      `${dirs} are copies of the same member's disk (${formatId(id)}). Specify only one of them`,
    );
  }
}

function lossesOf(
  survivor: DiskSurvey,
  newest: readonly DiskSurvey[],
  voters: number,
  remaining: number,
): string[] {
  const losses: string[] = [];
  const needed = Math.floor(voters / 2) + 1;
  const absent = voters - remaining;
  if (absent >= needed) {
    const stale = newest.filter(({ hasLostState }) => hasLostState).map(titleOf);
    const including = stale.length === 0 ? '' : `, including the lost data of ${stale.join(', ')}`;
    losses.push(
      `writes after index ${survivor.lastIndex} that exist only on the ${absent} missing disks${including}; the remaining disks cannot show whether any were acknowledged`,
    );
  }
  const first = newest[0];
  if (first !== undefined && first !== survivor) {
    losses.push(
      `entries ${survivor.lastIndex + 1} to ${first.lastIndex}, which exist only on the learner ${titleOf(first)}`,
    );
  }
  return losses;
}
