// In-place restore: a complete data directory is staged next to the current one while the member
// keeps serving. Once committed, it replaces the current one at the next start. The commit is a
// single small file, so a crash leaves either the old data or the new, never a mixture.
import { dirname } from 'node:path';
import {
  formatId,
  createFreeSpaceCheck,
  ifMissing,
  type Disk,
} from '../../foundation/base/index.ts';
import { plannedCluster } from './bootstrap-plan.ts';
import { dataPaths } from '../server-flags/index.ts';
import { assertMovable } from './movable.ts';
import { placeSnapshot } from './place-snapshot.ts';
import { writeRestoredMember, type RestoreWorld } from './restored-member.ts';
import {
  readIfExists,
  removeOldData,
  siblingPaths,
  stagedDirectories,
  writeGeneration,
  writeAtomically,
} from './siblings.ts';

export interface StageRequest {
  readonly generation: number;
  /** This member's name in `members`. */
  readonly name: string;
  /** All members of the restored cluster, as NAME=URL,… */
  readonly members: string;
  /**
   * Member and cluster IDs derive from the token and the URLs, so a new token keeps old members out
   * of the restored cluster.
   */
  readonly token: string;
  readonly revisionBump: number;
  /** The hex digest of the snapshot. */
  readonly sha256: string;
  /** The snapshot size, or 0 if unknown. */
  readonly bytes: number;
}

export interface StagedRestore {
  readonly generation: number;
  readonly clusterId: string;
  readonly memberId: string;
  /** The latest revision after the restore. */
  readonly revision: number;
  readonly databaseBytes: number;
  readonly state: 'staged' | 'committed';
  /** An ISO 8601 time without colons, used to name the old data directory. */
  readonly stagedAt: string;
}

/**
 * Builds a data directory from a snapshot, verifying its SHA-256 and every page. Replaces any
 * previously staged restore.
 * @throws SnapshotError, ConfigError or a disk error, after removing the partial directory
 */
export async function stageRestore(
  tools: RestoreWorld,
  dataDir: string,
  content: AsyncIterable<Uint8Array>,
  request: StageRequest,
): Promise<StagedRestore> {
  const { disk } = tools.world;
  const siblings = siblingPaths(disk, dataDir);
  if (!siblings.isInside) await assertMovable(disk, dataDir);
  const cluster = plannedCluster(
    {
      name: request.name,
      initialClusterToken: request.token,
      advertisePeerUrls: urlsOf(request.members, request.name),
    },
    request.members,
  );
  await dropStaged(disk, dataDir);
  await removeOldData(disk, dataDir);
  const assertRoom = await createFreeSpaceCheck(disk, siblings.directory);
  await assertRoom(request.bytes);
  const directory = stagedDirectory(disk, dataDir, request.generation);
  const paths = dataPaths({ dataDir: directory, walDir: '' });
  try {
    await disk.makeDirectory(paths.snapDir);
    const { sha256 } = request;
    const { databaseBytes } = await placeSnapshot(tools.world, content, paths.database, sha256);
    const revision = await writeRestoredMember(tools, paths, cluster, request.revisionBump);
    await disk.syncDirectory(paths.snapDir);
    await disk.syncDirectory(dirname(directory));
    const staged: StagedRestore = {
      generation: request.generation,
      clusterId: formatId(cluster.clusterId),
      memberId: formatId(cluster.local.id),
      revision,
      databaseBytes,
      state: 'staged',
      stagedAt: new Date(tools.world.clock.wallMs()).toISOString().replaceAll(':', '-'),
    };
    await writeMarker(disk, dataDir, staged);
    return staged;
  } catch (error) {
    await disk.removeDirectory(directory);
    throw error;
  }
}

function urlsOf(members: string, name: string): string[] {
  const pairs = members.split(',').map((pair) => pair.split('='));
  return pairs.flatMap(([key, url]) => (key === name && url !== undefined ? [url] : []));
}

/** Returns the restore staged for this data directory, if any. */
export async function stagedRestore(
  disk: Disk,
  dataDir: string,
): Promise<StagedRestore | undefined> {
  const text = await readIfExists(disk, siblingPaths(disk, dataDir).marker);
  // Written atomically by writeMarker.
  return text === undefined ? undefined : (JSON.parse(text) as StagedRestore);
}

/** Discards the staged restore. Fails if it is already committed. */
export async function dropStaged(disk: Disk, dataDir: string): Promise<void> {
  const staged = await stagedRestore(disk, dataDir);
  if (staged?.state === 'committed')
    throw new Error('the restore is already committed and cannot be canceled');
  if (staged !== undefined) await disk.remove(siblingPaths(disk, dataDir).marker).catch(ifMissing);
  await removeStagedData(disk, dataDir, await stagedDirectories(disk, dataDir));
}

/**
 * Commits the restore, so that the next start uses it. Returns false if it is not staged here. Also
 * used for a member that was down when the others committed.
 * @param clusterId the restored cluster's ID, because another restore may have staged the same
 * generation
 */
export async function commitStaged(
  disk: Disk,
  dataDir: string,
  generation: number,
  clusterId: string,
): Promise<boolean> {
  const staged = await stagedRestore(disk, dataDir);
  if (staged?.generation !== generation || staged.clusterId !== clusterId) return false;
  if (staged.state !== 'committed')
    await writeMarker(disk, dataDir, { ...staged, state: 'committed' });
  return true;
}

/**
 * Swaps in a committed restore and renames the old data directory. Call at startup, before anything
 * reads the data. Resumes safely after a crash. Returns the restore, if there was one.
 */
export async function finishRestore({
  world,
  logger,
  dataDir,
}: RestoreWorld & { readonly dataDir: string }): Promise<StagedRestore | undefined> {
  const { disk } = world;
  const staged = await stagedRestore(disk, dataDir);
  if (staged === undefined) await removeUnfinished(disk, dataDir);
  if (staged?.state !== 'committed') return undefined;
  const { directory, marker, oldPrefix, isInside } = siblingPaths(disk, dataDir);
  const stagedDir = stagedDirectory(disk, dataDir, staged.generation);
  const aside = `${oldPrefix}${staged.stagedAt}`;
  // A mount point cannot be renamed, so its member directory is swapped instead.
  const swapped = (path: string): string => (isInside ? memberDirOf(path) : path);
  if (await disk.exists(swapped(stagedDir))) {
    // The process that committed the restore may have been killed before the marker was durable.
    await disk.syncDirectory(directory);
    if (await disk.exists(swapped(dataDir))) {
      // Take the lock to make sure that nothing else is using the old data.
      await disk.makeDirectory(memberDirOf(dataDir));
      const lock = await disk.lock(`${memberDirOf(dataDir)}/lock`);
      if (isInside) await disk.makeDirectory(aside);
      await disk.rename(swapped(dataDir), swapped(aside));
      await lock.release();
    }
    await disk.rename(swapped(stagedDir), swapped(dataDir));
    await disk.syncDirectory(directory);
  }
  await disk.removeDirectory(stagedDir);
  await writeGeneration(disk, dataDir, staged.generation);
  await disk.remove(marker);
  await disk.syncDirectory(directory);
  logger.warn('switched to the restored data; the previous data directory was renamed and kept', {
    generation: staged.generation,
    'cluster-id': staged.clusterId,
    revision: staged.revision,
    'data-dir': dataDir,
    'old-data-dir': aside,
  });
  return staged;
}

/**
 * Removes a partial staging directory. The previous process may have exited because the disk was
 * full, so the space is needed.
 */
async function removeUnfinished(disk: Disk, dataDir: string): Promise<void> {
  // If the parent directory is unreadable, nothing can have been staged in it.
  const found = await stagedDirectories(disk, dataDir).catch(() => []);
  await removeStagedData(disk, dataDir, found);
}

/** For data whose marker is gone. */
async function removeStagedData(disk: Disk, dataDir: string, paths: string[]): Promise<void> {
  if (paths.length === 0) return;
  // If a power failure brought the marker back, the partly deleted data could still be committed.
  await disk.syncDirectory(siblingPaths(disk, dataDir).directory);
  for (const path of paths) await disk.removeDirectory(path);
}

const memberDirOf = (dataDir: string): string => dataPaths({ dataDir, walDir: '' }).memberDir;

function stagedDirectory(disk: Disk, dataDir: string, generation: number): string {
  return `${siblingPaths(disk, dataDir).stagedPrefix}${generation}`;
}

function writeMarker(disk: Disk, dataDir: string, staged: StagedRestore): Promise<void> {
  return writeAtomically(disk, siblingPaths(disk, dataDir).marker, `${JSON.stringify(staged)}\n`);
}
