// Snapshot files and the data directories of stopped members, as sources of a database. Neither is
// changed: all work is done on a copy or a view.
import { chmod, constants, copyFile, stat, truncate } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import type { SealingKey } from '../../backup/index.ts';
import { ifMissing } from '../../../foundation/base/index.ts';
import { createView } from '../../../foundation/platform/overlay-disk.ts';
import { SnapshotFiles, Wal, checkFile, readValidSnapshots } from '../../../store/storage/index.ts';
import { surveyDisk } from '../../../store/integrity/index.ts';
import { EntryType } from '../../../foundation/wire/gen/raft.ts';
import { isPlainSnapshot, unpack } from '../offline/compressed-snapshot.ts';
import { databaseBytesOf, verifyDigest, type Progress } from '../offline/snapshot-file.ts';
import { pathsOf, requireFile, tool } from '../offline/world.ts';
import { explainFullDisk, withDatabase } from '../point-in-time/replay-log.ts';

/** A state of a store. */
export interface DatabaseSource {
  /** What it is, such as `the snapshot /backups/etcd.db`. */
  readonly title: string;
  /** Creates a database file with that state, which the caller may change. */
  writeTo(path: string): Promise<void>;
  /** Reads a plain snapshot without a copy. */
  readonly inPlace?: InPlace;
}

interface InPlace {
  /** Like `writeTo`, for an OverlayDisk. Trust the content only once `verify` has resolved. */
  createView(path: string): Promise<void>;
  verify(): Promise<void>;
}

export interface LocalOptions {
  readonly key: SealingKey | undefined;
  readonly note: (line: string) => void;
  readonly progress?: Progress;
}

/** Undefined for anything else, which may be a backup destination. */
export async function localKindOf(path: string): Promise<'file' | 'data directory' | undefined> {
  if (path === '' || path.includes('://')) return undefined;
  const found = await stat(path).catch(ifMissing);
  if (found?.isDirectory() !== true) return found && 'file';
  const hasMember = await stat(pathsOf(dataDirOf(path)).snapDir).catch(ifMissing);
  return hasMember && 'data directory';
}

/** People also name the directory `member` in it. */
const dataDirOf = (path: string): string =>
  basename(resolve(path)) === 'member' ? dirname(resolve(path)) : path;

/** @param path for which `localKindOf` has a kind */
export async function localSource(path: string, options: LocalOptions): Promise<DatabaseSource> {
  const isFile = (await localKindOf(path)) === 'file';
  const write = isFile ? writeFromFile : writeFromDataDir;
  return {
    ...(isFile && (await isPlainSnapshot(path)) && { inPlace: await inPlace(path, options) }),
    title: `the ${isFile ? 'snapshot' : 'data directory'} ${resolve(path)}`,
    async writeTo(target) {
      try {
        await write(isFile ? path : dataDirOf(path), target, options);
      } catch (error) {
        if (error instanceof Error) error.message = error.message.replaceAll(target, () => path);
        throw explainFullDisk(error, target);
      }
    },
  };
}

async function inPlace(path: string, { progress }: LocalOptions): Promise<InPlace> {
  const databaseBytes = databaseBytesOf((await stat(path)).size);
  return {
    createView: async (view) => createView(path, databaseBytes, view),
    verify: () => verifyDigest(path, databaseBytes, progress),
  };
}

async function writeFromFile(path: string, target: string, options: LocalOptions): Promise<void> {
  await requireFile(tool(), path);
  if (!(await stat(path)).isFile())
    throw new Error(`${path} is a pipe or a device. Save the snapshot to a file first`);
  if (resolve(path).endsWith('/member/snap/db'))
    options.note(`${path} can lack the member's last writes. To get them, name its data directory`);
  const isUnpacked = await unpack(path, target, options);
  const whole = isUnpacked ? target : path;
  const { size } = await stat(whole);
  const databaseBytes = databaseBytesOf(size);
  await Promise.all([
    isUnpacked || copy(path, target),
    databaseBytes < size && verifyDigest(whole, databaseBytes, options.progress),
  ]);
  await truncate(target, databaseBytes);
  // A copy of a member's database has no digest. Nor has a snapshot that was cut off.
  if (databaseBytes === size) await requireIntact(target);
}

async function writeFromDataDir(dataDir: string, target: string, { note }: LocalOptions) {
  const { world, logger } = tool();
  const paths = pathsOf(dataDir);
  await requireFile(tool(), dataDir);
  if (!(await Wal.exists(world.disk, paths.walDir)))
    throw new Error(
      `${dataDir} has no write-ahead log in ${paths.walDir}. Put it there, or name the file ${paths.database}, which can lack the last writes`,
    );
  const { appliedIndex, commitIndex, lastIndex, members } = await surveyDisk(
    { world, logger },
    dataDir,
  );
  const start = (await readValidSnapshots(world.disk, paths.walDir, logger)).at(-1);
  const { index, term } = start ?? { index: 0, term: 0 };
  // The member may have stopped before it installed the leader's snapshot.
  const received = new SnapshotFiles(world.disk, paths.snapDir, logger).databasePath(index);
  await copy((await world.disk.exists(received)) ? received : paths.database, target);
  await requireIntact(target);

  const { entries } = await Wal.read(world.disk, paths.walDir, { index, term }, logger);
  // A member does not sync its commit index, but a single one commits all of its log when it starts.
  // The database of a new one may not list it yet.
  const changes = entries.filter(
    (one) => one.index > appliedIndex && one.type !== EntryType.EntryNormal,
  );
  const end = members.length + changes.length === 1 ? lastIndex : commitIndex;
  await withDatabase(target, async (replay) => {
    if (replay.index < index && replay.index > 0)
      throw new Error(
        `${paths.database} is at index ${replay.index}, but the log starts after ${index}. Use another member's data, or \`binnacle util salvage\``,
      );
    await replay.apply(entries.filter((entry) => entry.index <= end));
  });
  if (end < lastIndex)
    note(
      `warning: the last ${lastIndex - end} entries of the log are left out, because this member does not know whether they were committed`,
    );
}

/** The kernel copies, or shares the blocks. The copy would get the original's mode. */
async function copy(path: string, target: string): Promise<void> {
  await copyFile(path, target, constants.COPYFILE_FICLONE);
  await chmod(target, 0o600);
}

async function requireIntact(path: string): Promise<void> {
  const [problem] = await checkFile(tool().world, path);
  if (problem !== undefined)
    throw new Error(`not a complete snapshot or database of etcd or Binnacle: ${problem}`);
}
