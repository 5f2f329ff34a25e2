// Replaces a stopped member's database with a downloaded copy. The log stays, so the member keeps
// its ID, its vote and every entry that it has acknowledged. After a crash, all steps are repeated.
import { v2StoreIn, positionIn, type BackendPosition } from '../../apply/index.ts';
import { messageOf, present, type Logger, type World } from '../../../foundation/base/index.ts';
import {
  ReadOnlyBackend,
  SnapshotFiles,
  Wal,
  readNewestSnapshot,
  verifyFile,
  type WalState,
} from '../../storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { Snapshot } from '../../../foundation/wire/gen/raft.ts';
import { dataPaths, type ServerConfig } from '../../server-flags/index.ts';
import { isDamage } from './damage.ts';
import { outvotedPath } from './outvoted-parts.ts';
import { Quarantine } from './quarantine.ts';

export interface InstallDeps {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly walSegmentBytes?: number | undefined;
  readonly onRebuilt?: ((reason: string) => void) | undefined;
}

/** The member's log after its newest snapshot. */
export interface OwnLog extends WalState {
  readonly start: { readonly index: number; readonly term: number };
  readonly ids: Metadata;
}

export async function readOwnLog({ config, world, logger }: InstallDeps): Promise<OwnLog> {
  const { walDir } = dataPaths(config);
  const newest = await readNewestSnapshot(world.disk, walDir, logger);
  const start = newest.snapshot ?? { index: 0, term: 0 };
  const log = await Wal.read(world.disk, walDir, start, logger);
  return { ...log, start, ids: decode(Metadata, log.metadata) };
}

/** Resolves with whether there was a usable copy. Any other copy is deleted. */
export async function installCopy(deps: InstallDeps): Promise<boolean> {
  const { config, world, logger } = deps;
  const { disk } = world;
  const paths = dataPaths(config);
  const quarantine = new Quarantine(world, config);
  if (!(await disk.exists(quarantine.copyPath))) return false;
  const log = await readOwnLog(deps);
  const copy = await readCopy(world, quarantine.copyPath, log);
  if (typeof copy === 'string') {
    logger.warn('discarded the copy of a peer', { path: quarantine.copyPath, reason: copy });
    await disk.remove(quarantine.copyPath);
    return false;
  }
  await quarantine.lift();
  await quarantine.keepDatabase();
  if (await disk.exists(outvotedPath(paths))) await disk.remove(outvotedPath(paths));
  const files = new SnapshotFiles(disk, paths.snapDir, logger);
  // Delete received snapshots, because the next start would use one instead of the copy.
  await files.releaseDatabases(Infinity);
  if (termAt(log, copy.index) !== copy.term) await record(deps, log, copy, files);
  await disk.rename(quarantine.copyPath, paths.database);
  await disk.syncDirectory(paths.snapDir);
  const kept = await quarantine.kept();
  logger.warn('rebuilt the database from a healthy member', {
    index: copy.index,
    kept: kept?.path,
  });
  const where = kept === undefined ? '' : `. The damaged database is kept as ${kept.path}`;
  deps.onRebuilt?.(`${config.name} rebuilt its database from a healthy member${where}`);
  return true;
}

interface Copy extends BackendPosition {
  readonly v2Store: Uint8Array;
}

/** Returns the copy's position, or why it must not be used. */
async function readCopy(world: World, path: string, log: OwnLog): Promise<Copy | string> {
  let copy: Copy;
  try {
    // Verify the file again, because it may have been on the disk for a long time.
    await verifyFile(world, path);
    const file = await ReadOnlyBackend.peek(world, path);
    try {
      copy = { ...positionIn((key) => file.get('meta', key)), v2Store: v2StoreIn(file) };
    } finally {
      await file.close();
    }
  } catch (error) {
    if (!isDamage(error)) throw error;
    return messageOf(error);
  }
  if (copy.index < log.start.index) return 'it is older than the log';
  const committed = Math.min(log.hardState.commit, copy.index);
  const term = termAt(log, committed) ?? copy.term;
  const contradicts = committed === copy.index ? copy.term !== term : copy.term < term;
  return contradicts ? `it contradicts entry ${committed}, which is committed here` : copy;
}

function termAt({ start, entries }: OwnLog, index: number): number | undefined {
  return index === start.index ? start.term : entries[index - start.index - 1]?.term;
}

/** Records a copy that is ahead of the log in the same way as a snapshot from the leader. */
async function record(
  { config, world, logger, walSegmentBytes: segmentBytes }: InstallDeps,
  { start, hardState }: OwnLog,
  { index, term, confState, v2Store }: Copy,
  files: SnapshotFiles,
): Promise<void> {
  const metadata = { index, term, confState: present(confState, 'a copy has a configuration') };
  await files.save(Snapshot.create({ data: v2Store, metadata }));
  const { walDir } = dataPaths(config);
  const { wal } = await Wal.open(world.disk, walDir, start, { logger, segmentBytes });
  // The member has not voted in a term that it has not seen.
  const voted = term > hardState.term ? { term, vote: 0n } : hardState;
  // At startup, a snapshot record is ignored unless the commit index on disk has reached it.
  await wal.saveSnapshot(metadata);
  await wal.save({ ...voted, commit: index }, [], true);
  await wal.close();
}
