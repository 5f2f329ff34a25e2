// Moves data between a member's data directory and its copy when the cluster's role changes. Every
// step can be repeated after a crash, and none deletes data.
import type { CopyPosition, Promotion } from '../standby-state/index.ts';
import {
  membersOfData,
  promotionIn,
  replaceMembers,
  setPromotion,
  writeInitialLog,
} from '../../store/member-data/index.ts';
import { finish } from '../recovery/point-in-time/restored-state.ts';
import { Copy, copyDirectories, pathsIn, renameDurably, setAside, type Place } from './copy.ts';
import { clusterOf } from './role.ts';

/**
 * Makes the copy the member's data if the promotion starts on it, and otherwise sets it aside.
 * Closes the copy.
 * @param beforeRename called just before the data appears
 */
export async function installCopy(
  place: Place & { readonly name: string },
  copy: Copy,
  promotion: Promotion | undefined,
  beforeRename: (promotion: Promotion) => Promise<void>,
): Promise<void> {
  const { world, logger, name, dataDir } = place;
  const { current } = copyDirectories(place);
  const isUsed = await prepare(place, copy, promotion).finally(() => copy.replay.close());
  if (promotion === undefined || !isUsed) {
    const path = await setAside(place, current);
    logger.warn('the cluster was promoted without this copy, which was renamed', { name, path });
    return;
  }
  const { snapDir, memberDir } = pathsIn(current);
  for (const directory of [snapDir, memberDir]) await world.disk.syncDirectory(directory);
  await setAside(place, dataDir);
  await beforeRename(promotion);
  await renameDurably(place, current, dataDir);
}

async function prepare(
  place: Place & { readonly name: string },
  copy: Copy,
  promotion: Promotion | undefined,
): Promise<boolean> {
  if (promotion?.voters[place.name] === undefined) return false;
  const { replay } = copy;
  const { backend } = replay;
  const cluster = clusterOf(promotion, place.name);
  if (promotionIn(backend.bucket('meta'))?.id !== promotion.id) {
    const { position, revisionBump, formerMembers } = promotion;
    if (copy.contentId !== position.contentId) return false;
    // Nothing is awaited here, so these changes are committed together.
    finish(replay, undefined);
    copy.setOrigin(undefined);
    replaceMembers(place, replay, cluster, formerMembers);
    if (revisionBump > 0) replay.breakWithPast(position.revision + revisionBump);
    setPromotion(backend.bucket('meta'), promotion);
  }
  const paths = pathsIn(copyDirectories(place).current);
  await place.world.disk.removeDirectory(paths.walDir);
  await writeInitialLog(place, backend, paths, cluster);
  return true;
}

/**
 * For a cluster that promotes itself: makes the member's database its copy, if that database has
 * the step-down. It then has every acknowledged write.
 */
export async function adoptOwnData(place: Place): Promise<void> {
  const { disk } = place.world;
  const own = pathsIn(place.dataDir);
  if (!(await disk.exists(own.database))) return;
  const { replay } = await Copy.open(place, place.dataDir);
  await replay.close();
  if (replay.stepDown.current === undefined) return;
  const { current } = copyDirectories(place);
  const copy = pathsIn(current);
  await setAside(place, current);
  await disk.makeDirectory(copy.snapDir);
  if (await disk.exists(own.checkpoint)) await disk.rename(own.checkpoint, copy.checkpoint);
  await renameDurably(place, own.database, copy.database);
  await disk.syncDirectory(own.snapDir);
}

/** Undefined unless the copy is the cluster's own data. */
export function positionOfOwnData({ replay, origin, contentId }: Copy): CopyPosition | undefined {
  const { backend, stepDown, index, revision } = replay;
  if (origin !== undefined || stepDown.current === undefined) return undefined;
  return {
    source: stepDown.current.successor,
    sourceId: '',
    sourceInstallation: stepDown.current.successorId,
    formerMembers: membersOfData(backend),
    epoch: promotionIn(backend.bucket('meta'))?.epoch ?? 0,
    timeline: '',
    index,
    contentId,
    completeUntilMs: 0,
    revision,
    highestRevision: revision,
    isAtEnd: true,
  };
}
