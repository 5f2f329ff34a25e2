// Opens a member's data, and rebuilds the database first if it is damaged or an operator has
// requested that. A running member is repaired by repair.ts.
import { messageOf, pause } from '../../../foundation/base/index.ts';
import { SnapshotFiles, Wal, verifyFile } from '../../storage/index.ts';
import { dataPaths } from '../../server-flags/index.ts';
import { readLandmarks } from '../history/landmark-file.ts';
import { landmarkOf, withEntries, type Landmark } from '../history/landmarks.ts';
import type { PeerQueries } from '../deps.ts';
import { isDamage, remedy } from './damage.ts';
import { donorUrls, type DonorDeps } from './donors.ts';
import { Download } from './download.ts';
import { installCopy, readOwnLog, type OwnLog } from './install.ts';
import { Quarantine, markerPath } from './quarantine.ts';

/** After this many rounds the process exits, so that its supervisor reports the failure. */
const ROUNDS = 10;
const RETRY_MS = 2_000;

export interface RebuildOptions extends DonorDeps {
  readonly calls: PeerQueries;
  readonly onDamaged?: ((reason: string) => void) | undefined;
}

/** The database cannot be used, and no other member has provided one. */
export class NotRebuiltError extends Error {
  override readonly name = 'NotRebuiltError';
}

/**
 * @param open closes its files if it fails
 * @throws NotRebuiltError, or the error of `open`
 */
export async function openOrRebuild<T>(
  options: RebuildOptions,
  open: () => Promise<T>,
): Promise<T> {
  const { config, world, logger } = options;
  await followMarker(options);
  try {
    return await open();
  } catch (error) {
    if (!isDamage(error) || !(await Wal.exists(world.disk, dataPaths(config).walDir))) throw error;
    const cause = messageOf(error);
    options.onDamaged?.(`the database of ${config.name} is damaged: ${cause}`);
    const failure = await rebuild(options, { rounds: ROUNDS, cause });
    if (failure === undefined) return open();
    logger.error('data check found corruption', { reason: cause });
    const advice = remedy(config, failure.hasPeers);
    throw new NotRebuiltError(`the database is damaged: ${cause}. ${failure.text}${advice}`, {
      cause: error,
    });
  }
}

/** Resumes a rebuild that the previous process or an operator requested with a marker file. */
async function followMarker(options: RebuildOptions): Promise<void> {
  const { config, world } = options;
  const quarantine = new Quarantine(world, config);
  if (await installCopy(options)) return;
  const mark = await quarantine.current();
  if (mark === 'unreadable') {
    const cause = await damageOf(options);
    // Without a copy the member starts anyway, because it may be able to serve the other pages.
    if (cause !== undefined) await rebuild(options, { rounds: 1, cause });
    else await quarantine.lift();
  } else if (mark === 'requested') {
    const chosen = await quarantine.chosenPeer();
    const failure = await rebuild(options, { rounds: ROUNDS, chosen, cause: 'requested' });
    if (failure === undefined) return;
    throw new NotRebuiltError(
      `the database is in quarantine until it is rebuilt. ${failure.text || 'No peer is known; set --initial-cluster. '}The next start tries again. To start with the existing database, delete ${markerPath(dataPaths(config), mark)}`,
    );
  }
}

function damageOf({ config, world }: RebuildOptions): Promise<string | undefined> {
  // Opening the member reports any other error.
  return verifyFile(world, dataPaths(config).database).then(
    () => undefined,
    (error: unknown) => (isDamage(error) ? messageOf(error) : undefined),
  );
}

interface Attempt {
  readonly rounds: number;
  readonly cause: string;
  /** Set if an operator requested the rebuild: a peer, or empty for any. */
  readonly chosen?: string;
}

async function landmarksOnDisk(
  { config, world }: RebuildOptions,
  log: OwnLog,
): Promise<Landmark[]> {
  // Without the file, the log is the only evidence.
  const saved = await readLandmarks(world.disk, dataPaths(config), log.ids.clusterId).catch(
    () => [],
  );
  const committed = log.entries.filter(({ index }) => index <= log.hardState.commit);
  const last = committed.slice(-1).map(landmarkOf);
  return [...withEntries(saved, committed, { term: () => log.start.term }), log.start, ...last];
}

/** Resolves with undefined if the database was replaced. */
async function rebuild(
  options: RebuildOptions,
  { rounds, cause, chosen }: Attempt,
): Promise<{ hasPeers: boolean; text: string } | undefined> {
  const { config, world, logger } = options;
  const log = await readOwnLog(options);
  const urls = await donorUrls(options, log, chosen ?? '');
  const hasPeers = urls.length > 0;
  if (!hasPeers || !(config.dataCheck || chosen !== undefined)) return { hasPeers, text: '' };
  logger.warn('rebuilding the database from another member', { cause });
  await new SnapshotFiles(world.disk, dataPaths(config).snapDir, logger).removeOrphans();
  const { clusterId, nodeId: localId } = log.ids;
  const own = await landmarksOnDisk(options, log);
  const download = new Download({ ...options, clusterId, localId, landmarks: () => own });
  const request = { minIndex: log.start.index, isChosen: Boolean(chosen) };
  for (let round = 0; round < rounds; round++) {
    if (round > 0) await pause(world.clock, RETRY_MS);
    for (const url of urls)
      if ((await download.fromAny([url], request)) && (await installCopy(options)))
        return undefined;
  }
  return { hasPeers, text: `No member provided a copy (${download.failureText}). ` };
}
