// `member/joined` holds the member list that a member joined, from before its log is created until
// the log has caught up. In between, the log and the database have only an earlier list, or none.
import { jsonFromMembers, membersFromJson, type ClusterMember } from '../../apply/index.ts';
import { formatId, messageOf, textFromUtf8, utf8FromText, type Disk } from '../../base/index.ts';
import { readSmallFile, writeSmallFile } from '../../integrity/index.ts';
import { ConfigError, type DataPaths } from '../../server-flags/index.ts';
import type { BootstrapPlan } from './bootstrap-plan.ts';

type Owner = Pick<BootstrapPlan, 'clusterId' | 'localId'>;

const headerOf = ({ clusterId, localId }: Owner): string =>
  `member ${formatId(localId)} of cluster ${formatId(clusterId)}`;

export function saveJoined(disk: Disk, paths: DataPaths, plan: BootstrapPlan): Promise<void> {
  const text = `${headerOf(plan)}\n${jsonFromMembers(plan.members)}\n`;
  return writeSmallFile(disk, paths.joined, utf8FromText(text));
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
  const bytes = await readSmallFile(disk, paths.joined);
  if (bytes === undefined) return undefined;
  const [header = '', list = ''] = (textFromUtf8(bytes) ?? '').split('\n');
  try {
    if (!/^member [\da-f]+ of cluster [\da-f]+$/.test(header)) throw new Error('invalid header');
    return header === headerOf(owner) ? membersFromJson(list) : undefined;
  } catch (error) {
    throw new ConfigError(
      `cannot read the member list in ${paths.joined}: ${messageOf(error)}. This member may not have caught up since it joined. Make sure that the other members are running and have a leader, then delete the file and start the member again`,
    );
  }
}

export async function forgetJoined(disk: Disk, paths: DataPaths): Promise<void> {
  if (!(await disk.exists(paths.joined))) return;
  await disk.remove(paths.joined);
  await disk.syncDirectory(paths.memberDir);
}
