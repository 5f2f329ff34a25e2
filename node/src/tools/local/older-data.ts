// Before the members start: if older copies of their data directories were put back, the
// cluster continues from them as after a recovery, and keeps the users that it last had.
import * as fs from 'node:fs';
import { openDestination } from '../../operations/backup/destinations/open-destination.ts';
import { readKeyFile } from '../../operations/backup/encryption.ts';
import { formatId, messageOf, waitAtMost } from '../../foundation/base/index.ts';
import { keepOnlyMember } from '../../operations/cluster-access/local-cluster.ts';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { realClock } from '../../foundation/platform/index.ts';
import { pathsOf, tool } from '../../operations/recovery/offline/world.ts';
import {
  furthestOf,
  isOlderThan,
  progressAtDestination,
  type DiskSurvey,
  type KnownProgress,
  type RecordedProgress,
} from '../../operations/recovery/quorum/older-data.ts';
import {
  planForDisks,
  recoverDisks,
  surveyDisks,
} from '../../operations/recovery/quorum/on-disks.ts';
import { oldDirectories, stagedRestore } from '../../store/member-data/index.ts';
import { surveyMembership } from '../../store/integrity/index.ts';
import { Problem } from '../terminal/problem.ts';
import { ownLocation } from './backup-location.ts';
import type { Notices } from './notices.ts';
import { isWholeCluster, outdatedDisks, type Lineage } from './outdated-disks.ts';
import type { Paths } from './paths.ts';
import { readProgress } from './progress-file.ts';
import { moveToRemoved } from './scaling.ts';
import { writeState, type ClusterState } from './state.ts';

/** An outage of the destination must not keep the cluster down. */
const LISTING_TIMEOUT_MS = 5_000;

/**
 * @returns whether state.json has changed
 * @throws Problem
 */
export async function continueFromOlderData(
  paths: Paths,
  config: ClusterConfig,
  state: ClusterState,
  notices: Notices,
): Promise<boolean> {
  const utility = tool();
  const disks = await disksOf(paths, state);
  if (disks.length === 0) return false;

  const record = readProgress(paths, state);
  if (new Set(disks.map(({ clusterId }) => clusterId)).size > 1)
    return dropOutdated(paths, state, disks, record, notices);
  const records = [
    record && (await isOlderThan(utility, disks, record)) ? record : undefined,
    await checkDestination(paths, config, disks, notices),
  ].filter((one) => one !== undefined);
  if (records.length === 0) return dropRemoved(paths, state, disks, record, notices);

  await continueFrom(disks, furthestOf(records), notices);
  return true;
}

/**
 * Whether the data directories are all those of a smaller cluster, as copies from before a scale-up
 * are. The other directories are then not lost.
 */
export async function predateScaleUp(paths: Paths, state: ClusterState): Promise<boolean> {
  const disks = await disksOf(paths, state);
  const record = readProgress(paths, state);
  const isOneCluster = new Set(disks.map(({ clusterId }) => clusterId)).size === 1;
  return (
    isOneCluster &&
    isWholeCluster(disks) &&
    record !== undefined &&
    (await isOlderThan(tool(), disks, record))
  );
}

function disksOf(paths: Paths, state: ClusterState): Promise<DiskSurvey[]> {
  const dataDirs = state.members
    .map(({ name }) => paths.dataDir(name))
    .filter((dataDir) => fs.existsSync(pathsOf(dataDir).walDir));
  // A disk that cannot be read may be the current one. Its member reports the damage.
  return surveyDisks(tool(), dataDirs).catch(() => []);
}

async function lineageOf(
  disks: readonly DiskSurvey[],
  record?: RecordedProgress,
): Promise<Lineage> {
  const utility = tool();
  const { disk } = utility.world;
  const replaced: string[] = [];
  const staged: string[] = [];
  for (const { dataDir } of disks) {
    for (const directory of await oldDirectories(disk, dataDir)) {
      // A restore also replaces data that cannot be read.
      const [old] = await surveyDisks(utility, [directory]).catch(() => []);
      if (old !== undefined) replaced.push(formatId(old.clusterId));
    }
    const restore = await stagedRestore(disk, dataDir);
    if (restore !== undefined) staged.push(restore.clusterId);
  }
  return { recorded: record?.clusterId, replaced, staged };
}

async function dropOutdated(
  paths: Paths,
  state: ClusterState,
  disks: readonly DiskSurvey[],
  record: RecordedProgress | undefined,
  notices: Notices,
): Promise<boolean> {
  const others = outdatedDisks(disks, await lineageOf(disks, record));
  if (others.length === 0) return false;
  const current = disks.filter((disk) => !others.includes(disk));
  markLeaving(paths, state, others, 'predates a restore', notices);
  // The disks with the right ID can be older copies too.
  const hasQuorum = current.length * 2 > state.members.length;
  const isOlder = record !== undefined && (await isOlderThan(tool(), current, record));
  if (hasQuorum && !isOlder) writeState(paths, state);
  else await continueFrom(current, record, notices);
  return true;
}

/** A recovery keeps the cluster ID, and removes all members but one. Their copies cannot rejoin. */
async function dropRemoved(
  paths: Paths,
  state: ClusterState,
  all: readonly DiskSurvey[],
  record: RecordedProgress | undefined,
  notices: Notices,
): Promise<boolean> {
  const voters = state.members.filter(({ phase }) => phase === 'member');
  const disks = all.filter(({ dataDir }) =>
    voters.some(({ name }) => paths.dataDir(name) === dataDir),
  );
  const views = await Promise.all(
    disks.map(({ dataDir, clusterId, memberId }) =>
      surveyMembership(tool(), pathsOf(dataDir).database, { clusterId, localId: memberId }),
    ),
  );
  const removed = disks.filter(({ memberId }) => views.some((view) => view.isRemoved(memberId)));
  if (removed.length === 0) return false;
  const kept = disks.filter((disk) => !removed.includes(disk));
  // After separate recoveries, each disk has removed the others.
  if (kept.length === 0) return false;
  const knowing = views.filter((view) => removed.every(({ memberId }) => view.isRemoved(memberId)));
  markLeaving(paths, state, removed, 'belongs to a member that was removed', notices);
  if (knowing.length * 2 > voters.length) writeState(paths, state);
  else await continueFrom(kept, record, notices);
  return true;
}

function markLeaving(
  paths: Paths,
  state: ClusterState,
  disks: readonly DiskSurvey[],
  reason: string,
  notices: Notices,
): void {
  for (const member of state.members) {
    if (!disks.some(({ dataDir }) => dataDir === paths.dataDir(member.name))) continue;
    const kept = moveToRemoved(paths, member.name);
    notices.warn(`the data of ${member.name} ${reason}, and is kept in ${kept}`);
    member.phase = 'leaving';
  }
}

async function continueFrom(
  disks: readonly DiskSurvey[],
  known: KnownProgress | undefined,
  notices: Notices,
) {
  const plan = await planForDisks(disks, true);
  await recoverDisks(tool(), plan, known);
  await keepOnlyMember(plan.survivor.dataDir);
  notices.warn(
    `the data is older than what this cluster last had. Continuing from ${plan.survivor.dataDir} as after a restore: the newest users and passwords are kept, the revision is raised, and leases expire`,
  );
}

/** The destination also knows if all of .binnacle was put back. */
async function checkDestination(
  paths: Paths,
  config: ClusterConfig,
  disks: readonly DiskSurvey[],
  notices: Notices,
): Promise<KnownProgress | undefined> {
  const { url, keyFile } = ownLocation(paths, config);
  if (!url.includes('://') && !fs.existsSync(url)) return undefined;
  const isOlder = Promise.withResolvers<'older'>();
  let isKnownOlder = false;
  const destination = await openDestination(url);
  try {
    const key = keyFile === '' ? undefined : await readKeyFile(keyFile);
    const source = { destination, key, note: (line: string) => notices.info(line) };
    const progress = progressAtDestination(source, disks, () => isOlder.resolve('older'));
    const listed = Promise.race([isOlder.promise, progress.then(() => 'current' as const)]);
    const outcome = await waitAtMost(realClock, LISTING_TIMEOUT_MS, listed);
    if (outcome === undefined) throw new Error('it did not respond in time');
    isKnownOlder = outcome === 'older';
    return await progress;
  } catch (error) {
    if (isKnownOlder)
      throw new Problem(
        `The data is older than its backups, and the newest users cannot be read from ${destination.label}: ${messageOf(error)}. Try again when it is available.`,
      );
    notices.warn(`cannot compare the data with ${destination.label}: ${messageOf(error)}`);
    return undefined;
  } finally {
    destination.close();
  }
}
