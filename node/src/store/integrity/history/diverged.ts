// The marker of a member that stopped because the cluster's history contradicts its data. It keeps
// the member from starting, because the evidence may be gone by then, and the leader's next
// snapshot would overwrite the only copy of some writes.
import { textFromUtf8, utf8FromText, type Disk } from '../../../foundation/base/index.ts';
import { Wal } from '../../storage/index.ts';
import { dataPaths, type DataPaths, type ServerConfig } from '../../server-flags/index.ts';
import { removeFile } from '../files/owned-file.ts';
import { readSmallFile, writeSmallFile } from './small-file.ts';

export class DivergedError extends Error {
  override readonly name = 'DivergedError';
  readonly reason: string;

  constructor({ dataDir }: DataPaths, reason: string) {
    super(
      `this member has stopped because its data contradicts the cluster's history: ${reason}. Either the cluster lost committed writes when a disk was rolled back, only some members were restored, or this member's database is damaged. ${dataDir} is kept, and may hold the only copy of those writes. Copy it before you replace the member; see docs/tasks/disaster-recovery.md#recover-a-diverged-member`,
    );
    this.reason = reason;
  }
}

export function markDiverged(disk: Disk, paths: DataPaths, reason: string): Promise<void> {
  return writeSmallFile(disk, paths.diverged, utf8FromText(`${reason}\n`));
}

/** Returns the error that stopped the member, if it is marked. */
export async function divergenceIn(
  disk: Disk,
  paths: DataPaths,
): Promise<DivergedError | undefined> {
  const marker = await readSmallFile(disk, paths.diverged);
  if (marker === undefined) return undefined;
  return new DivergedError(paths, textFromUtf8(marker)?.trim() || `${paths.diverged} exists`);
}

/** @throws DivergedError if the member is marked, unless it has --force-new-cluster or no log */
export async function assertNotDiverged(disk: Disk, config: ServerConfig): Promise<void> {
  const paths = dataPaths(config);
  const error = await divergenceIn(disk, paths);
  if (error === undefined || config.forceNewCluster) return;
  if (await Wal.exists(disk, paths.walDir)) throw error;
  await forgetHistory(disk, paths);
}

/** Deletes the landmarks and the markers, for a data directory that starts a new history. */
export async function forgetHistory(disk: Disk, paths: DataPaths): Promise<void> {
  for (const path of [paths.history, paths.diverged, paths.lostState]) await removeFile(disk, path);
}
