// Decides from a listing of the source whether a copy continues, or starts again from a base backup.
import { replacedBy, type PromotionMark } from '../../foundation/base/index.ts';
import type { Followed } from '../standby-state/index.ts';
import type { ArchiveCatalog } from '../backup/archive/catalog.ts';
import {
  compareTimelines,
  concurrentHistories,
  historyOf,
  latestTimeline,
} from '../backup/archive/history.ts';
import { baseAmong, recoverableRanges, selectTimelines } from '../backup/archive/ranges.ts';
import type { BaseBackup, Timeline } from '../backup/archive/timeline.ts';
import type { SealingKey } from '../backup/encryption.ts';
import { BackupError } from '../backup/errors.ts';
import { ownedBy, ownerText, type Owner } from '../backup/owner.ts';
import type { Origin } from './copy.ts';

/** A member without a copy waits this long for the base backup of a new timeline. */
const NEW_TIMELINE_MS = 5 * 60_000;

/** What standby.from selects at its destination. */
export interface Selection {
  readonly owner: Owner | undefined;
  /** Where several histories have the source's name: a timeline of the one to follow. */
  readonly timeline: string | undefined;
}

export interface Situation extends Selection {
  readonly label: string;
  readonly key: SealingKey | undefined;
  readonly nowMs: number;
  readonly copy: { readonly origin: Origin; readonly index: number } | undefined;
  /** What the cluster follows. It applies to a member without a copy. */
  readonly followed: Followed | undefined;
  /** In the order of their epochs. */
  readonly announced: readonly PromotionMark[];
  /** Why the copy cannot continue in its timeline, if it has just failed to. */
  readonly failure: 'hole' | 'damage' | undefined;
}

export interface Rebuild {
  readonly kind: 'restore';
  readonly timeline: Timeline;
  readonly base: BaseBackup;
  /** The new copy is known to have every write of the current one. */
  readonly containsCopy: boolean;
}

export type Choice =
  /** `foreign` is a later timeline of another installation with the source's name. */
  | { readonly kind: 'continue'; readonly foreign?: Timeline | undefined }
  | Rebuild
  /** The source has moved on, and cannot be followed there yet. */
  | { readonly kind: 'wait'; readonly timeline: Timeline };

/** @throws BackupError NotFound, Refused */
export function chooseBase(catalog: ArchiveCatalog, situation: Situation): Choice {
  const { copy, failure, nowMs, label } = situation;
  const named = timelinesOf(catalog, situation);
  const followed = followedIn(catalog, situation);
  const timelines = followed === undefined ? named : ofFollowed(named, followed, situation);
  const newest = timelines.at(-1);
  const foreign = named.at(-1) === newest ? undefined : named.at(-1);
  if (newest === undefined && foreign !== undefined)
    throw new BackupError('Refused', foreignProblem(foreign));
  if (newest === undefined)
    throw new BackupError(
      'NotFound',
      `there is no archive of the source at ${label}. Check standby.from, and set backup.continuous on the source`,
    );
  const own = timelines.find(({ id }) => id === copy?.origin.timeline);
  const latest = latestTimeline(timelines);
  const range = latest && recoverableRanges([latest]).at(-1);
  const base = range && baseAmong(range.bases, situation.key);
  const unchanged: Choice =
    own === newest ? { kind: 'continue', foreign } : { kind: 'wait', timeline: newest };
  if (range === undefined || base === undefined) return unchanged;
  const { timeline, to } = range;
  const containsCopy = contains(timelines, timeline, situation);
  const restore = { kind: 'restore', timeline, base, containsCopy } as const;
  if (copy === undefined) {
    const isPending = newest.ranges.length === 0 && nowMs - newest.start.timeMs < NEW_TIMELINE_MS;
    return isPending ? unchanged : restore;
  }
  if (timeline === own) {
    const helps = failure === 'hole' ? base.archive.end.index > copy.index : failure === 'damage';
    return helps && to.index > copy.index ? restore : unchanged;
  }
  if (own !== undefined && compareTimelines(timeline.id, own.id) < 0) return unchanged;
  if (followed !== undefined || isRelated(timelines, timeline, base, copy.origin)) return restore;
  throw new BackupError(
    'Refused',
    `timeline ${timeline.id} of ${ownerText(timeline.cluster)} belongs to a cluster that did not start from the data that this standby has. To keep that data, promote the standby with standby.promote: forced. To follow the new cluster, deploy a new standby`,
  );
}

export const foreignProblem = ({ id, cluster }: Timeline): string =>
  `timeline ${id} of ${ownerText(cluster)} belongs to another installation than the one that this standby follows. If that is a copy, give it a name of its own. If the source was installed again, set standby.from.timeline: ${id}`;

export function followedBy({ installation, sourceId, timeline }: Origin): Followed | undefined {
  return installation && { installation, clusterId: sourceId, timeline };
}

/** Undefined if the source has no known installation. The timelines' ancestry then decides. */
function followedIn(
  { timelines }: ArchiveCatalog,
  { timeline, copy, followed }: Situation,
): Followed | undefined {
  const { installation, cluster } = timelines.find(({ id }) => id === timeline) ?? {};
  const current = copy === undefined ? followed : followedBy(copy.origin);
  const isSelected = installation !== undefined && cluster !== undefined;
  if (!isSelected || installation.id === current?.installation.id) return current;
  return { installation, clusterId: cluster.id, timeline };
}

/** The timelines of an installation, and of those that have been promoted in its place. */
function ofFollowed(
  timelines: readonly Timeline[],
  { installation, clusterId, timeline }: Followed,
  { announced }: Situation,
): Timeline[] {
  const installations = new Set([installation.id]);
  const clusterIds = new Set([clusterId]);
  for (const one of announced) {
    const replaces =
      replacedBy(one).some((id) => installations.has(id)) || clusterIds.has(one.sourceId);
    if (!replaces || one.epoch <= installation.epoch) continue;
    if (one.installation !== undefined) installations.add(one.installation);
    clusterIds.add(one.clusterId);
  }
  return timelines.filter(
    (one) =>
      one.id === timeline ||
      (one.installation ? installations.has(one.installation.id) : clusterIds.has(one.cluster.id)),
  );
}

/** Whether a timeline continues the copy: after a gap, or after a planned move. */
function contains(
  timelines: readonly Timeline[],
  timeline: Timeline,
  { copy, failure, announced }: Situation,
): boolean {
  if (copy === undefined) return true;
  const { origin } = copy;
  // A segment that does not continue the copy can be of another history.
  if (timeline.id === origin.timeline) return failure === 'hole';
  const isMove = ({ kind, sourceId, clusterId }: PromotionMark): boolean =>
    kind === 'planned' && sourceId === origin.sourceId && clusterId === timeline.cluster.id;
  const isContinued = historyOf(timelines, timeline).some(({ id }) => id === origin.timeline);
  const hasGrown = timeline.end.revision >= origin.point.revision;
  return hasGrown && (isContinued || announced.some(isMove));
}

function timelinesOf(catalog: ArchiveCatalog, situation: Situation): Timeline[] {
  const { timeline, copy, label } = situation;
  // The selected timeline expires long before a standby that follows its successors.
  const hasExpired = copy !== undefined && !catalog.timelines.some(({ id }) => id === timeline);
  if (timeline === undefined || hasExpired) return ofOwner(catalog, situation);
  const selected = selectTimelines(catalog, { timeline }, label)[0]!;
  const all = ownedBy(catalog.timelines, selected.cluster);
  const [first] = historyOf(all, selected);
  const others = concurrentHistories(all, selected).flat();
  return all.filter((one) => !others.includes(one) && compareTimelines(one.id, first.id) >= 0);
}

function ofOwner({ timelines }: ArchiveCatalog, { owner, copy, label }: Situation): Timeline[] {
  const byName = Map.groupBy(ownedBy(timelines, owner), ({ cluster }) => ownerText(cluster));
  // Another cluster may have begun to archive there since.
  const followed = byName.get(copy?.origin.source ?? '');
  if (followed !== undefined || byName.size <= 1) return followed ?? [...byName.values()].flat();
  throw new BackupError(
    'NotFound',
    `${label} has the archives of several clusters (${[...byName.keys()].join(', ')}). Name the source in standby.from.cluster`,
  );
}

/** Whether a timeline is of the copy's cluster, or of one that was restored or promoted from it. */
function isRelated(
  timelines: readonly Timeline[],
  timeline: Timeline,
  { lineage }: BaseBackup,
  origin: Origin,
): boolean {
  if (lineage?.formerMembers?.some((id) => origin.formerMembers.includes(id))) return true;
  let current: Timeline | undefined = timeline;
  while (current !== undefined && current.reason !== 'unrelated') {
    const { previous, cluster }: Timeline = current;
    // An older backup does not show whose data a restored cluster has.
    if (cluster.id !== origin.sourceId && lineage !== undefined) return false;
    if (previous === origin.timeline) return true;
    current = timelines.find(({ id }) => id === previous && compareTimelines(id, current!.id) < 0);
  }
  return false;
}

/** What keeps the copy from being current while a choice holds, and since when. */
export function obstacleOf(choice: Choice, origin: Origin | undefined) {
  if (choice.kind === 'continue') return undefined;
  const { id, start } = choice.timeline;
  const problem =
    choice.kind === 'wait'
      ? `waiting for a base backup of timeline ${id}`
      : `base backup ${choice.base.name} could not be restored; the member's log has the reason`;
  return { problem, sinceMs: id === origin?.timeline ? origin.point.timeMs : start.timeMs };
}
