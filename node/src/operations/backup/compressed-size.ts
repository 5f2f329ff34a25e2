// Measures how large a compressed backup will be, by compressing a copy that is thrown away. An
// estimate from earlier backups would be wrong as soon as the data compresses differently.
import { messageOf } from '../../foundation/base/index.ts';
import { openClient, type ClusterAccess } from '../cluster-access/index.ts';
import { compress } from './compression.ts';
import { BackupError } from './errors.ts';
import { pinnedSnapshot } from './snapshot-stream.ts';
import { chooseMember, surveyMembers, withProgress } from './source.ts';
import { isStalled, unlessStalled } from './stalled-source.ts';

export async function compressedBytesOf(snapshot: AsyncIterable<Uint8Array>): Promise<number> {
  let bytes = 0;
  for await (const piece of compress(snapshot)) bytes += piece.length;
  return bytes;
}

/**
 * Tries one member at a time.
 * @throws BackupError Source
 */
export async function compressedBytesOfCluster(access: ClusterAccess): Promise<number> {
  using client = openClient(access);
  const members = await withProgress(await surveyMembers(client), access);
  const failed = new Set<bigint>();
  let problem = 'only learners are reachable';
  for (;;) {
    const member = chooseMember(members, failed);
    if (member === undefined)
      throw new BackupError('Source', `cannot measure the size of the next backup: ${problem}`);
    failed.add(member.id);
    // Waiting for the only source is better than failing.
    const hasOther = chooseMember(members, failed)?.isStalled === false;
    const givesUp = async () => hasOther && isStalled(member.endpoint, access);
    try {
      const pinned = await unlessStalled(pinnedSnapshot(client, member), givesUp);
      return await compressedBytesOf(pinned.bytes).finally(() => pinned.cancel());
    } catch (error) {
      problem = `copying ${member.name} failed: ${messageOf(error)}`;
    }
  }
}
