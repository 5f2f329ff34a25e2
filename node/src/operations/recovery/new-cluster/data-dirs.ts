// Restores a backup into the data directories of a new cluster that is not running yet.
import { copyFile, readdir } from 'node:fs/promises';
import { markRestoredAs } from '../../../store/server/index.ts';
import { parseInitialCluster } from '../../../store/server-flags/index.ts';
import { plannedCluster, writeRestoredMember } from '../../../store/member-data/index.ts';
import { BackupError } from '../../backup/errors.ts';
import type { ArchiveSource } from '../../backup/archive/ranges.ts';
import { ifMissing } from '../../../foundation/base/index.ts';
import { pathsOf, tool } from '../offline/world.ts';
import type { RestorePoint } from '../point-in-time/restore-point.ts';
import {
  buildDatabase,
  type AuthSummary,
  type RestoredState,
} from '../point-in-time/restored-state.ts';

export interface NewCluster {
  /** NAME=URL,… */
  readonly initialCluster: string;
  readonly token: string;
  /** Data directories by member name. Members that are not listed are restored elsewhere. */
  readonly dataDirs: ReadonlyMap<string, string>;
  readonly revisionBump: number;
}

/**
 * A failure leaves no files behind.
 * @throws BackupError, ConfigError
 */
export async function restoreNew(
  source: ArchiveSource,
  point: RestorePoint,
  target: NewCluster,
  edit?: (database: string) => Promise<AuthSummary>,
): Promise<{ revision: number; state: RestoredState | undefined; auth: AuthSummary | undefined }> {
  const { world, logger } = tool();
  const { members, made } = await checkNewCluster(target);
  let placed: string | undefined;
  let revision = 0;
  let state: RestoredState | undefined;
  let auth: AuthSummary | undefined;
  try {
    for (const { paths } of members) {
      await world.disk.makeDirectory(paths.snapDir);
      if (placed === undefined) {
        state = await buildDatabase(source, point, paths.database);
        auth = await edit?.(paths.database);
        placed = paths.database;
      } else await copyFile(placed, paths.database);
    }
    for (const { name, paths, cluster } of members) {
      revision = await writeRestoredMember({ world, logger }, paths, cluster, target.revisionBump);
      await world.disk.syncDirectory(paths.snapDir);
      if (members.length === 1) await markRestoredAs(paths.dataDir, name);
    }
  } catch (error) {
    for (const directory of made) await world.disk.removeDirectory(directory);
    throw error;
  }
  return { revision, state, auth };
}

/**
 * Changes nothing. `made` is what a restore creates.
 * @throws BackupError Refused, ConfigError
 */
export async function checkNewCluster({ initialCluster, token, dataDirs }: NewCluster) {
  const urls = parseInitialCluster(initialCluster);
  const members = [...dataDirs].map(([name, dataDir]) => ({
    name,
    paths: pathsOf(dataDir),
    cluster: plannedCluster(
      { name, initialClusterToken: token, advertisePeerUrls: urls.get(name) ?? [] },
      initialCluster,
    ),
  }));
  const made: string[] = [];
  for (const { paths } of members) {
    // An existing directory may be a mount point, or its parent may not be writable.
    made.push((await requireEmpty(paths.dataDir)) ? paths.memberDir : paths.dataDir);
  }
  return { members, made };
}

/** Returns whether the directory exists. */
async function requireEmpty(dataDir: string): Promise<boolean> {
  const found = await readdir(dataDir).catch(ifMissing);
  if (found !== undefined && found.length > 0) {
    throw new BackupError(
      'Refused',
      `${dataDir} is not empty, and a restore never overwrites data. To restore over a running cluster, use --in-place`,
    );
  }
  return found !== undefined;
}
