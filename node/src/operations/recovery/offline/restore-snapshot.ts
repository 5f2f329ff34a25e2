// Creates a member's data directory for a new cluster from a snapshot file (etcd:
// etcdutl/snapshot/v3_snapshot.go, Restore). Validation runs before any write, and a later failure
// leaves no partial directory.
import { basename } from 'node:path';
import { AuthRecords } from '../../../store/auth/index.ts';
import { backupOf } from '../../backup/manifest.ts';
import { retireLeases } from '../../../store/lease/index.ts';
import type { DataPaths } from '../../../store/server-flags/paths.ts';
import {
  assertAdvertised,
  plannedCluster,
  writeRestoredMember,
} from '../../../store/member-data/index.ts';
import { checkFile } from '../../../store/storage/index.ts';
import type { BackupFileOptions } from './backup-file.ts';
import { withDecompressed } from './compressed-snapshot.ts';
import { copyDatabase, readSnapshotFile, type Progress } from './snapshot-file.ts';
import { pathsOf, requireFile, withBackend, type Tool } from './world.ts';

export interface RestoreOptions extends BackupFileOptions {
  /** If empty, the WAL is stored in the data directory. */
  readonly walDir: string;
  readonly advertisePeerUrls: readonly string[];
  readonly skipHashCheck: boolean;
  readonly progress?: Progress;
}

export interface RestoredSnapshot {
  readonly revision: number;
  /** Authentication is enabled, and nothing shows whether its users have changed since. */
  readonly hasUncheckedUsers: boolean;
}

/** @throws ConfigError, Error */
export async function restoreSnapshot(
  tool: Tool,
  options: RestoreOptions,
): Promise<RestoredSnapshot> {
  const cluster = plannedCluster(options, options.initialCluster);
  await assertAdvertised(options, cluster.local, options.initialCluster);
  const paths = pathsOf(options.dataDir, options.walDir);
  await requireEmpty(tool, paths);
  await requireFile(tool, options.snapshot);
  // Other members may be restored from a copy of the file, and must get the same data.
  const changes = cluster.members.length === 1 ? await changesFor(options) : undefined;
  const bumpRevision = changes?.bump ?? options.bumpRevision;
  const restored = await withDecompressed(options.snapshot, (snapshot) =>
    writeDataDir(tool, paths, cluster, { ...options, snapshot, bumpRevision, edit: changes?.edit }),
  );
  await changes?.record(restored.revision);
  return restored;
}

async function changesFor(options: RestoreOptions) {
  const name = backupOf(basename(options.snapshot))?.name;
  if (name === undefined || options.bumpRevision === 0) return undefined;
  // The backup code is loaded on demand, because other files do not need it.
  return (await import('./backup-file.ts')).changesForBackup(name, options);
}

async function writeDataDir(
  tool: Tool,
  paths: DataPaths,
  cluster: ReturnType<typeof plannedCluster>,
  options: RestoreOptions & { readonly edit: ((database: string) => Promise<unknown>) | undefined },
): Promise<RestoredSnapshot> {
  const databaseBytes = await readSnapshotFile(options.snapshot, options.skipHashCheck);
  const problems = await checkFile(tool.world, options.snapshot);
  if (problems.length > 0) throw new Error(problems.join('\n'));
  const { disk } = tool.world;
  const isNew = !(await disk.exists(paths.dataDir));
  try {
    await disk.makeDirectory(paths.snapDir);
    await copyDatabase(options.snapshot, databaseBytes, paths.database, options.progress);
    await disk.syncDirectory(paths.snapDir);
    let hasUncheckedUsers = false;
    if (options.edit) await options.edit(paths.database);
    else {
      hasUncheckedUsers = await withBackend(tool, paths.database, (backend) => {
        if (options.bumpRevision > 0) retireLeases(backend);
        return new AuthRecords(backend).isEnabled;
      });
    }
    const revision = await writeRestoredMember(tool, paths, cluster, options.bumpRevision);
    return { revision, hasUncheckedUsers };
  } catch (error) {
    await disk.removeDirectory(isNew ? paths.dataDir : paths.memberDir);
    await disk.removeDirectory(paths.walDir);
    throw error;
  }
}

async function requireEmpty({ world }: Tool, paths: DataPaths): Promise<void> {
  const { disk } = world;
  if ((await disk.exists(paths.dataDir)) && (await disk.list(paths.dataDir)).length > 0) {
    throw new Error(`data-dir ${JSON.stringify(paths.dataDir)} not empty or could not be read`);
  }
  if (await disk.exists(paths.walDir)) {
    throw new Error(`wal-dir ${JSON.stringify(paths.walDir)} exists`);
  }
}
