// A mount point looks like a new destination while its file system is not mounted. So the node
// marks its backup directory when it first uses it, and requires that mark from then on.
import { mkdir, readFile, readdir, stat, writeFile } from 'node:fs/promises';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { codeOf } from '../../foundation/base/index.ts';
import { nodeBackup, type NodeBackup } from './backup-settings.ts';

const MARK = 'binnacle-destination';

/** On the node's own disk. It names the directory that was marked. */
const claimOf = ({ statusFile }: NodeBackup): string => join(dirname(statusFile), 'destination');

const isClaimed = async (node: NodeBackup): Promise<boolean> =>
  (await readFile(claimOf(node), 'utf8').catch(() => '')) === resolve(node.destination);

/**
 * @param hadBackups the node has seen backups there, so an empty directory is not the destination
 */
export async function markDestination(node: NodeBackup, hadBackups: boolean): Promise<void> {
  const { destination } = node;
  if (!isAbsolute(destination) || (await isClaimed(node))) return;
  await mkdir(destination, { recursive: true, mode: 0o700 });
  if (!hadBackups || (await readdir(destination)).length > 0)
    await writeFile(join(destination, MARK), '', { flush: true });
  await writeFile(claimOf(node), resolve(destination), { flush: true });
}

/** Undefined if the directory is mounted, or is not the node's own destination. */
export async function mountProblem(
  directory: string,
  node = nodeBackup(),
): Promise<string | undefined> {
  if (node === undefined || resolve(directory) !== resolve(node.destination)) return undefined;
  const mark = join(directory, MARK);
  if ((await stat(mark).catch(codeOf)) !== 'ENOENT' || !(await isClaimed(node))) return undefined;
  return `the backup directory ${directory} is not mounted, or was emptied: ${MARK} is missing. Mount it, or run \`touch ${mark}\` to use the directory as it is`;
}

/** Such backups are lost together with the node. */
export async function isOnNodeDisk({ destination, statusFile }: NodeBackup): Promise<boolean> {
  return Promise.all([stat(destination), stat(dirname(statusFile))]).then(
    ([backups, state]) => backups.dev === state.dev,
    () => false,
  );
}
