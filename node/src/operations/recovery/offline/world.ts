// The environment of the offline tools. Logs go to stderr, because stdout is for results.
import { join, resolve } from 'node:path';
import type { Logger, World } from '../../../foundation/base/index.ts';
import {
  LockedError,
  MissingModuleError,
  createLogger,
  realWorld,
} from '../../../foundation/platform/index.ts';
import { dataPaths, type DataPaths } from '../../../store/server-flags/paths.ts';
import { Backend } from '../../../store/storage/index.ts';

export interface Tool {
  readonly world: World;
  readonly logger: Logger;
}

export function tool(): Tool {
  const logger = createLogger({ level: 'warn', outputs: ['stderr'], format: 'console' });
  return { world: realWorld(), logger };
}

/**
 * For commands that read a data directory, a database or a snapshot.
 * @throws Error if the file does not exist, or a running member is using it, whose writes in
 * progress would look like corruption
 */
export async function requireFile({ world }: Tool, path: string): Promise<void> {
  const { disk } = world;
  if (!(await disk.exists(path))) throw new Error(`stat ${path}: no such file or directory`);
  const database = resolve(path).endsWith('/member/snap/db') ? path : join(path, 'member/snap/db');
  try {
    if (await disk.exists(database)) await (await disk.open(database, 'readWrite')).close();
  } catch (error) {
    if (error instanceof MissingModuleError) throw error;
    // If this process cannot take a lock at all, assume that it is reading a copy.
    if (!(error instanceof LockedError)) return;
    const owner = error.processId === undefined ? '' : ` (process ${error.processId})`;
    throw new Error(
      `${path} is in use by a running member${owner}, and writes in progress would look like corruption. Stop the member, or use a copy from 'binnacle ctl snapshot save'`,
      { cause: error },
    );
  }
}

/** @throws Error if the directory holds no member */
export async function requireMember(
  { world }: Tool,
  { dataDir, snapDir }: DataPaths,
): Promise<void> {
  if (!(await world.disk.exists(snapDir)))
    throw new Error(`${dataDir} is not a member's data directory: ${snapDir} does not exist`);
}

export function pathsOf(dataDir: string, walDir = ''): DataPaths {
  return dataPaths({ dataDir, walDir });
}

/** Commits what `work` changes in a database that no member has open. */
export async function withBackend<T>(
  { world, logger }: Tool,
  database: string,
  work: (backend: Backend) => T,
): Promise<T> {
  const backend = await Backend.open(world, database, { logger });
  try {
    return work(backend);
  } finally {
    await backend.close();
  }
}
