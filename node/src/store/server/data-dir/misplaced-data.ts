// A restore writes one member into DIR, and several into DIR/NAME. A member that is started on the
// other of the two would bootstrap an empty cluster next to the restored data.
import { existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { codeOf, type Disk, type Logger } from '../../../foundation/base/index.ts';
import { RealDisk, syncDirectory } from '../../../foundation/platform/real-disk.ts';
import { ConfigError, dataPaths } from '../../server-flags/index.ts';
import { readIfExists, writeAtomically } from '../../member-data/index.ts';

/**
 * In the `member` directory of a member that was restored directly into DIR. It holds the member's
 * name.
 */
const RESTORED_AS = 'restored-as';

export function markRestoredAs(dataDir: string, name: string): Promise<void> {
  return writeAtomically(new RealDisk(), join(dataDir, 'member', RESTORED_AS), name);
}

/** If this member was restored into DIR and first starts on DIR/NAME, moves its data there. */
export async function claimRestoredData(
  dataDir: string,
  name: string,
  logger: Logger,
): Promise<void> {
  const given = resolve(dataDir);
  const from = join(dirname(given), 'member');
  const to = join(given, 'member');
  if (basename(given) !== name || existsSync(to) || existsSync(join(from, 'lock'))) return;
  // The parent directory may be another user's.
  if ((await readIfExists(new RealDisk(), join(from, RESTORED_AS)).catch(() => undefined)) !== name)
    return;
  await mkdir(given, { recursive: true, mode: 0o700 });
  try {
    await rename(from, to);
  } catch (error) {
    // On another file system, `rejectMisplacedData` names the directory to use.
    if (codeOf(error) === 'EXDEV') return;
    throw error;
  }
  await syncDirectory(given);
  await syncDirectory(dirname(given));
  logger.info('moved the restored data into the data directory', { from, to });
}

/**
 * For a data directory without data.
 * @throws ConfigError
 */
export async function rejectMisplacedData(
  disk: Disk,
  dataDir: string,
  name: string,
): Promise<void> {
  const given = resolve(dataDir);
  const candidates = [join(given, name), ...(basename(given) === name ? [dirname(given)] : [])];
  for (const candidate of candidates) {
    const { database, memberDir } = dataPaths({ dataDir: candidate, walDir: '' });
    // A directory that a member has run on is not the result of a restore that is still to be
    // started.
    // It may be another user's.
    const exists = (path: string) => disk.exists(path).catch(() => false);
    if (!(await exists(database)) || (await exists(join(memberDir, 'lock')))) continue;
    throw new ConfigError(
      `not bootstrapping an empty cluster: ${given} has no data, but ${candidate} has. Start the member with --data-dir ${candidate}, or choose another directory for a new cluster`,
    );
  }
}
