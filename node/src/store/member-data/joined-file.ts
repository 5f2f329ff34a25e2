// `member/joined` holds the member list that a member joined, from before its log is created until
// the log has caught up. In between, the log and the database have only an earlier list, or none.
import { jsonFromMembers, membersFromJson, type ClusterMember } from '../apply/index.ts';
import { messageOf, type Disk } from '../../foundation/base/index.ts';
import { OwnedFile, ownerOf, removeFile, type Owner } from '../integrity/index.ts';
import { ConfigError, type DataPaths } from '../server-flags/index.ts';

export interface Joined extends Owner {
  readonly members: readonly ClusterMember[];
}

export function saveJoined(disk: Disk, paths: DataPaths, joined: Joined): Promise<void> {
  return new OwnedFile(disk, paths.joined, joined).write([jsonFromMembers(joined.members)]);
}

/**
 * Undefined if there is no file, or if it was left by another member that used this directory.
 * @throws ConfigError if the file is damaged
 */
export async function readJoined(
  disk: Disk,
  paths: DataPaths,
  owner: Owner,
): Promise<ClusterMember[] | undefined> {
  try {
    const lines = await new OwnedFile(disk, paths.joined, owner).read();
    return lines && membersFromJson(lines[0] ?? '');
  } catch (error) {
    throw new ConfigError(
      `cannot read the member list in ${paths.joined}: ${messageOf(error)}. This member may not have caught up since it joined. Make sure that the other members are running and have a leader, then delete the file and start the member again`,
    );
  }
}

/** The join that an earlier start began in a directory without a log, if its file is intact. */
export async function interruptedJoin(disk: Disk, paths: DataPaths): Promise<Joined | undefined> {
  const owner = await ownerOf(disk, paths.joined);
  const members = owner && (await readJoined(disk, paths, owner).catch(() => undefined));
  return members && { ...owner, members };
}

export const forgetJoined = (disk: Disk, paths: DataPaths): Promise<void> =>
  removeFile(disk, paths.joined);
