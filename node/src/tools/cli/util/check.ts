// `binnacle util check`: checks the integrity of a database file or a data directory.
import { stat } from 'node:fs/promises';
import { messageOf, pushAll } from '../../../foundation/base/index.ts';
import { Wal, checkFile, readValidSnapshots } from '../../../store/storage/index.ts';
import { assertFilesConsistent } from '../../../store/integrity/index.ts';
import type { DataPaths } from '../../../store/server-flags/index.ts';
import { withDecompressed } from '../../../operations/recovery/offline/compressed-snapshot.ts';
import { pathsOf, requireFile, type Tool } from '../../../operations/recovery/offline/world.ts';

export interface CheckReport {
  /** The paths that were checked. */
  readonly checked: readonly string[];
  /** One message per problem, with file and offset. */
  readonly problems: readonly string[];
}

/**
 * @param path a data directory or a file
 * @param walDir the WAL directory, if it is outside the data directory
 * @throws Error if the path does not exist
 */
export async function check(tool: Tool, path: string, walDir = ''): Promise<CheckReport> {
  await requireFile(tool, path);
  if ((await stat(path)).isDirectory()) return checkDataDir(tool, pathsOf(path, walDir));
  const problems = await withDecompressed(path, async (file) =>
    (await checkFile(tool.world, file)).map((problem) => problem.replaceAll(file, () => path)),
  );
  return { checked: [path], problems };
}

async function checkDataDir(tool: Tool, paths: DataPaths): Promise<CheckReport> {
  const checked: string[] = [];
  const problems: string[] = [];
  const { disk } = tool.world;
  if (await disk.exists(paths.database)) {
    checked.push(paths.database);
    pushAll(problems, await checkFile(tool.world, paths.database));
  } else problems.push(`${paths.database}: database not found`);
  if (await Wal.exists(disk, paths.walDir)) {
    checked.push(paths.walDir);
    pushAll(problems, await checkLog(tool, paths, problems.length === 0));
  } else problems.push(`${paths.walDir}: write-ahead log not found`);
  return { checked, problems };
}

async function checkLog(tool: Tool, paths: DataPaths, isDatabaseSound: boolean): Promise<string[]> {
  const { disk } = tool.world;
  try {
    const snapshots = await readValidSnapshots(disk, paths.walDir, tool.logger);
    const { index = 0, term = 0 } = snapshots.at(-1) ?? {};
    const log = await Wal.read(disk, paths.walDir, { index, term }, tool.logger);
    if (isDatabaseSound) await assertFilesConsistent(tool, paths, log, { index, term });
    return [];
  } catch (error) {
    return [messageOf(error)];
  }
}
