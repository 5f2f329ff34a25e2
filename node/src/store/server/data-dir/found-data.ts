// Classifies what earlier starts left in a data directory.
import {
  EMPTY_BYTES,
  equalBytes,
  utf8FromText,
  type Logger,
  type World,
} from '../../../foundation/base/index.ts';
import { ReadOnlyBackend, Wal, readHasBegun } from '../../storage/index.ts';
import type { DataPaths } from '../../server-flags/index.ts';

/**
 * - `none`: nothing, or only what a first start creates before its log
 * - `unbegun`: a log from a first start that exited before contacting any peer. It lists no
 * members, so it is discarded.
 * - `database`: a non-empty database without a log
 * - `data`: a log to resume from
 */
export type FoundData = 'none' | 'unbegun' | 'database' | 'data';

/** @throws WalCorruptError, WalMismatchError, BackendCorruptError */
export async function findData(
  world: World,
  paths: Pick<DataPaths, 'walDir' | 'database'>,
  logger: Logger,
): Promise<FoundData> {
  const { disk } = world;
  const hasLog = await Wal.exists(disk, paths.walDir);
  if (hasLog && (await readHasBegun(disk, paths.walDir, logger))) return 'data';
  if (await holdsAnything(world, paths.database)) return hasLog ? 'data' : 'database';
  return hasLog ? 'unbegun' : 'none';
}

/** The only key that a first start writes before the member participates in raft. */
const PREPARED_KEY = utf8FromText('authRevision');

async function holdsAnything(world: World, database: string): Promise<boolean> {
  if (!(await world.disk.exists(database))) return false;
  const backend = await ReadOnlyBackend.open(world, database);
  try {
    let holds = false;
    for (const bucket of backend.bucketNames())
      backend.forEach(bucket, EMPTY_BYTES, undefined, (key) => {
        holds ||= !equalBytes(key, PREPARED_KEY);
        return !holds;
      });
    return holds;
  } finally {
    await backend.close();
  }
}
