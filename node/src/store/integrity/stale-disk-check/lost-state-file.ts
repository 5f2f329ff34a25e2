// `member/lost-state` records that a member has lost state, until its disk has caught up. The peer
// that had the evidence may be unreachable at the next start.
import { jsonFromMembers, membersFromJson, type ClusterMember } from '../../apply/index.ts';
import type { Disk } from '../../../foundation/base/index.ts';
import type { DataPaths } from '../../server-flags/index.ts';
import { OwnedFile, type Owner } from '../files/owned-file.ts';

export interface LostState {
  readonly evidence: string;
  /** The members to wait for, which the disk may not know. */
  readonly members: readonly ClusterMember[];
}

export function saveLostState(disk: Disk, paths: DataPaths, owner: Owner, lost: LostState) {
  const lines = [lost.evidence, jsonFromMembers(lost.members)];
  return new OwnedFile(disk, paths.lostState, owner).write(lines);
}

/** A damaged file still proves that it was written. */
export async function readLostState(
  disk: Disk,
  paths: DataPaths,
  owner: Owner,
): Promise<LostState | undefined> {
  try {
    const [evidence, list = ''] = (await new OwnedFile(disk, paths.lostState, owner).read()) ?? [];
    return evidence === undefined ? undefined : { evidence, members: membersFromJson(list) };
  } catch {
    return { evidence: `${paths.lostState} exists`, members: [] };
  }
}
