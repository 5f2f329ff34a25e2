// Recovery from quorum loss with the data directories of stopped members: the newest becomes a
// single-member cluster.
import { assertMovable } from '../../../store/member-data/index.ts';
import {
  forceNewClusterOffline,
  whileLocked,
  type KnownProgress,
} from '../../../store/server/index.ts';
import { surveyDisk, type DiskSurvey } from '../../../store/integrity/index.ts';
import { buildConfig } from '../../../store/server-flags/index.ts';
import { RealDisk } from '../../../foundation/platform/real-disk.ts';
import { pathsOf, type Tool } from '../offline/world.ts';
import { planRecovery, type RecoveryPlan } from './plan.ts';

export interface DiskPlan extends RecoveryPlan {
  /** The directories of `others`, and their new names. */
  readonly renames: readonly { readonly from: string; readonly to: string }[];
}

/** @throws LockedError if a member is running */
export async function surveyDisks(tool: Tool, dataDirs: readonly string[]): Promise<DiskSurvey[]> {
  const disks: DiskSurvey[] = [];
  for (const dataDir of dataDirs) {
    const paths = pathsOf(dataDir);
    const survey = () => surveyDisk(tool, dataDir);
    // A running member may be about to regain quorum, so its disk must not be inspected.
    const exists = await tool.world.disk.exists(paths.memberDir);
    disks.push(await (exists ? whileLocked(tool, paths, survey) : survey()));
  }
  return disks;
}

/**
 * Changes nothing.
 * @throws Error if recovery is unnecessary or impossible
 */
export async function planForDisks(
  disks: readonly DiskSurvey[],
  force: boolean,
): Promise<DiskPlan> {
  const plan = planRecovery(disks, force);
  for (const other of plan.others) await assertMovable(new RealDisk(), other.dataDir);
  const stamp = new Date().toISOString().replaceAll(/[:.]/g, '-');
  const renames = plan.others.map(({ dataDir }) => ({
    from: dataDir,
    to: `${dataDir.replace(/\/+$/, '')}.before-recovery-${stamp}`,
  }));
  return { ...plan, renames };
}

export async function recoverDisks(
  tool: Tool,
  { survivor, renames }: DiskPlan,
  known?: KnownProgress,
): Promise<void> {
  const paths = pathsOf(survivor.dataDir);
  const config = buildConfig(new Map([['data-dir', survivor.dataDir]]));
  await whileLocked(tool, paths, () => forceNewClusterOffline(tool, config, known));
  // Rename these last, so that they are untouched if recovering the survivor fails.
  for (const { from, to } of renames) await tool.world.disk.rename(from, to);
}
